// The processor's instruction for which Swift has no word.
#ifndef COTERIE_PREFETCH_H
#define COTERIE_PREFETCH_H

/// Has the line of memory at `address` brought into the caches, without waiting for it. Any address is allowed.
static inline void coterie_prefetch(const void *address) { __builtin_prefetch(address); }

/// The same of a line that is about to be written. Baseline x86-64 has no instruction for this, and prefetches it for reading.
static inline void coterie_prefetch_to_write(const void *address) { __builtin_prefetch(address, 1); }

#endif
