// The processor's instruction for which Swift has no word.
#ifndef COTERIE_PREFETCH_H
#define COTERIE_PREFETCH_H

/// Has the line of memory at `address` brought into the caches, without waiting for it. Any address is allowed.
static inline void coterie_prefetch(const void *address) { __builtin_prefetch(address); }

/// The same of a line that is about to be written: other processors give their copies up.
static inline void coterie_prefetch_to_write(const void *address) {
#if defined(__x86_64__)
    // The builtin gives this instruction only where the compiler is told that the processor has it.
    __asm__ volatile("prefetchw (%0)" : : "r"(address));
#else
    __builtin_prefetch(address, 1);
#endif
}

#endif
