// Valgrind's client requests are a fixed sequence of instructions without effect. They are spelled out here, so that the program is the
// same whether or not valgrind's headers were installed when it was built.

#define _GNU_SOURCE
#include "CCoterieCounting.h"

#include <dlfcn.h>
#include <time.h>
#include <unistd.h>

/// The numbers of callgrind.h.
enum request { TOGGLE_COLLECT = 2, DUMP_STATS_AT = 3, START_INSTRUMENTATION = 4, STOP_INSTRUMENTATION = 5 };

static void ask_callgrind(enum request request, const void *argument) {
    volatile uintptr_t words[6] = {('C' << 24 | 'T' << 16) + request, (uintptr_t)argument};
#if defined(__x86_64__)
    __asm__ volatile("rolq $3, %%rdi; rolq $13, %%rdi; rolq $61, %%rdi; rolq $51, %%rdi; xchgq %%rbx, %%rbx"
                     :
                     : "a"(words)
                     : "rdx", "cc", "memory");
#elif defined(__aarch64__)
    __asm__ volatile("mov x4, %0\n ror x12, x12, #3\n ror x12, x12, #13\n ror x12, x12, #51\n ror x12, x12, #61\n orr x10, x10, x10"
                     :
                     : "r"(words)
                     : "x3", "x4", "cc", "memory");
#else
    (void)words;
#endif
}

void coterie_instrument(bool is_on) { ask_callgrind(is_on ? START_INSTRUMENTATION : STOP_INSTRUMENTATION, NULL); }

bool coterie_count(bool is_on) {
    static _Thread_local bool is_counting;
    bool was_counting = is_counting;
    is_counting = is_on;
    if (is_on != was_counting) ask_callgrind(TOGGLE_COLLECT, NULL);
    return was_counting;
}

void coterie_dump_counts(const char *name) { ask_callgrind(DUMP_STATS_AT, name); }

#if defined(__GLIBC__)
#include <sys/syscall.h>

/// Zero until the clocks are set.
static _Atomic int64_t set_time;
static int (*system_clock)(clockid_t, struct timespec *);

/// Not at the first use: that may be the allocator's, and `dlsym` allocates.
__attribute__((constructor)) static void find_system_clock(void) { system_clock = dlsym(RTLD_NEXT, "clock_gettime"); }

/// Takes the place of the C library's function in the whole program, so that no reader of a clock can be forgotten.
int clock_gettime(clockid_t clock, struct timespec *time) {
    int64_t now = set_time;
    if (now == 0) return system_clock ? system_clock(clock, time) : (int)syscall(SYS_clock_gettime, clock, time);
    time_t origin = clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE ? 1800000000 : 0;
    *time = (struct timespec){.tv_sec = origin + now / 1000000000, .tv_nsec = now % 1000000000};
    return 0;
}

void coterie_set_clocks(int64_t nanoseconds) { set_time = nanoseconds; }
#else
void coterie_set_clocks(int64_t nanoseconds) { (void)nanoseconds; }
#endif
