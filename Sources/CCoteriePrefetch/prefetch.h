// The processor's instruction for which Swift has no word.
#ifndef COTERIE_PREFETCH_H
#define COTERIE_PREFETCH_H

/// Has the line of memory at `address` brought into the caches, without waiting for it. Any address is allowed.
static inline void coterie_prefetch(const void *address) { __builtin_prefetch(address); }

#endif
