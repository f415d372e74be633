// What makes counts of instructions repeatable: requests to callgrind, and clocks that move only when they are set.
// Only coterie-dev links this. Outside of callgrind the requests do nothing.
#ifndef COTERIE_COUNTING_H
#define COTERIE_COUNTING_H

#include <stdbool.h>
#include <stdint.h>

/// Has callgrind instrument the program, or stop that. A program runs several times as fast without.
void coterie_instrument(bool is_on);

/// Whether callgrind counts what the calling thread does from now on. Returns the former state; a thread begins with false.
bool coterie_count(bool is_on);

/// Has callgrind write its counts to a file, under this name, and begin again at zero.
void coterie_dump_counts(const char *name);

/// From now on every clock of the process shows this time, which is above zero. The time of day counts from a fixed day in 2027.
/// Does nothing without glibc.
void coterie_set_clocks(int64_t nanoseconds);

#endif
