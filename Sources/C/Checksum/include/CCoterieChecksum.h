// CRC-32 as in zlib, by the processor's carry-less multiplication where it has one.
#ifndef COTERIE_CHECKSUM_H
#define COTERIE_CHECKSUM_H

#include <stddef.h>
#include <stdint.h>

/// The checksum of `count` bytes, continuing from `seed`: the same number as zlib's `crc32_z` gives. (Pure: so Swift need not
/// count the references that it holds across the call.)
__attribute__((pure)) uint32_t coterie_crc32(uint32_t seed, const uint8_t *bytes, size_t count);

/// The same of sixteen bytes, given as two little-endian numbers, and `count` more.
__attribute__((pure)) uint32_t coterie_crc32_behind(uint32_t seed, uint64_t low, uint64_t high, const uint8_t *bytes, size_t count);

#endif
