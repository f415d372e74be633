// Frames and records are a few hundred bytes, and each is summed up several times on its way: zlib's tables take a
// nanosecond for each byte, folding takes a tenth of it.
//
// The folding is that of V. Gopal and others, "Fast CRC computation for generic polynomials using PCLMULQDQ instruction"
// (Intel, 2009), for the reflected polynomial 0xEDB88320. The constants are powers of x modulo the polynomial.

#include "CCoterieChecksum.h"

#include <zlib.h>

#if defined(__x86_64__)
#include <immintrin.h>
#include <string.h>

#define FOLDING __attribute__((target("pclmul,sse4.1")))

/// Moves a remainder on by as many bits as the constants say, and adds the bytes that lie there.
FOLDING static inline __m128i fold(__m128i sum, __m128i constants, __m128i next) {
    __m128i low = _mm_clmulepi64_si128(sum, constants, 0x00);
    __m128i high = _mm_clmulepi64_si128(sum, constants, 0x11);
    return _mm_xor_si128(_mm_xor_si128(low, high), next);
}

FOLDING static inline __m128i load(const uint8_t *bytes) { return _mm_loadu_si128((const __m128i *)bytes); }

/// The last `rest` bytes, fewer than 16, behind a sum: its first bytes are moved on by 16, and the others make one piece with the rest.
/// 16 bytes or more must lie before `end`.
FOLDING static inline __m128i fold_rest(__m128i sum, __m128i constants, const uint8_t *end, size_t rest) {
    static const int8_t places[48] = {
        -1, -1, -1, -1, -1, -1, -1, -1, -1, -1, -1, -1, -1, -1, -1, -1, 0,  1,  2,  3,  4,  5,  6,  7,
        8,  9,  10, 11, 12, 13, 14, 15, -1, -1, -1, -1, -1, -1, -1, -1, -1, -1, -1, -1, -1, -1, -1, -1};
    __m128i up = load((const uint8_t *)places + rest), down = load((const uint8_t *)places + 16 + rest);
    // Where the sum's bytes have moved away, the rest comes.
    __m128i last = _mm_and_si128(load(end - 16), _mm_cmpgt_epi8(_mm_setzero_si128(), down));
    return fold(_mm_shuffle_epi8(sum, up), constants, _mm_or_si128(_mm_shuffle_epi8(sum, down), last));
}

/// From 128 bits to 64, to 32 and their remainder.
FOLDING static inline uint32_t reduce(__m128i a) {
    const __m128i by96 = _mm_set_epi64x(0x00ccaa009e, 0);
    const __m128i by64 = _mm_set_epi64x(0, 0x0163cd6124);
    const __m128i polynomial = _mm_set_epi64x(0x01f7011641, 0x01db710641);
    const __m128i even = _mm_setr_epi32(~0, 0, ~0, 0);

    a = _mm_xor_si128(_mm_srli_si128(a, 8), _mm_clmulepi64_si128(a, by96, 0x10));
    a = _mm_xor_si128(_mm_srli_si128(a, 4), _mm_clmulepi64_si128(_mm_and_si128(a, even), by64, 0x00));
    __m128i quotient = _mm_and_si128(_mm_clmulepi64_si128(_mm_and_si128(a, even), polynomial, 0x10), even);
    return (uint32_t)_mm_extract_epi32(_mm_xor_si128(a, _mm_clmulepi64_si128(quotient, polynomial, 0x00)), 1);
}

/// `count`: 4 to 15, as most keys have. They are the end of one piece, whose zeros in front add nothing.
FOLDING static uint32_t padded(uint32_t sum, const uint8_t *bytes, size_t count) {
    // Read from both ends, which may overlap.
    size_t half = count >= 8 ? 8 : 4;
    uint64_t first = 0, last = 0;
    if (half == 8) {
        memcpy(&first, bytes, 8);
        memcpy(&last, bytes + count - 8, 8);
    } else {
        memcpy(&first, bytes, 4);
        memcpy(&last, bytes + count - 4, 4);
    }
    __uint128_t piece = ((first | (__uint128_t)last << 8 * (count - half)) ^ sum) << 8 * (16 - count);
    return reduce(_mm_set_epi64x((int64_t)(piece >> 64), (int64_t)piece));
}

#define BY_128 _mm_set_epi64x(0x00ccaa009e, 0x01751997d0)

/// `count`: at least 16. `sum` is added to the first 16; it is not inverted, neither before nor after.
FOLDING static uint32_t folded(__m128i sum, const uint8_t *bytes, size_t count) {
    const __m128i by512 = _mm_set_epi64x(0x01c6e41596, 0x0154442bd4);
    const __m128i by128 = BY_128;

    __m128i a = _mm_xor_si128(load(bytes), sum);
    size_t at = 16;
    if (count >= 64) {
        __m128i b = load(bytes + 16), c = load(bytes + 32), d = load(bytes + 48);
        for (at = 64; at + 64 <= count; at += 64) {
            a = fold(a, by512, load(bytes + at));
            b = fold(b, by512, load(bytes + at + 16));
            c = fold(c, by512, load(bytes + at + 32));
            d = fold(d, by512, load(bytes + at + 48));
        }
        a = fold(fold(fold(a, by128, b), by128, c), by128, d);
    }
    for (; at + 16 <= count; at += 16) a = fold(a, by128, load(bytes + at));
    if (at < count) a = fold_rest(a, by128, bytes + count, count - at);
    return reduce(a);
}

/// The same behind 16 more bytes.
FOLDING static uint32_t folded_behind(uint64_t low, uint64_t high, const uint8_t *bytes, size_t count) {
    return folded(fold(_mm_set_epi64x((int64_t)high, (int64_t)low), BY_128, _mm_setzero_si128()), bytes, count);
}

static inline int can_fold(void) { return __builtin_cpu_supports("pclmul") && __builtin_cpu_supports("sse4.1"); }

#endif

uint32_t coterie_crc32(uint32_t seed, const uint8_t *bytes, size_t count) {
#if defined(__x86_64__)
    if (count >= 4 && can_fold()) {
        return ~(count >= 16 ? folded(_mm_cvtsi32_si128((int)~seed), bytes, count) : padded(~seed, bytes, count));
    }
#endif
    return (uint32_t)crc32_z(seed, bytes, count);
}

uint32_t coterie_crc32_behind(uint32_t seed, uint64_t low, uint64_t high, const uint8_t *bytes, size_t count) {
#if defined(__x86_64__)
    if (count >= 16 && can_fold()) return ~folded_behind(low ^ (uint32_t)~seed, high, bytes, count);
#endif
#if __BYTE_ORDER__ == __ORDER_BIG_ENDIAN__
    uint64_t first[2] = {__builtin_bswap64(low), __builtin_bswap64(high)};
#else
    uint64_t first[2] = {low, high};
#endif
    seed = coterie_crc32(seed, (const uint8_t *)first, sizeof first);
    return count == 0 ? seed : coterie_crc32(seed, bytes, count);
}
