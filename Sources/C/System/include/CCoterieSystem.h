// System calls whose constants Swift's Glibc module does not expose.
#ifndef COTERIE_SYSTEM_H
#define COTERIE_SYSTEM_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

/// Reads what is in memory, without waiting for the disk: by preadv2 with RWF_NOWAIT, or after asking mincore where the system or
/// the file system (tmpfs, overlayfs) has no such flag. Returns the bytes read, or -1 with errno, EAGAIN where the data is not in memory.
ssize_t coterie_read_now(int fd, void *buffer, size_t count, int64_t offset);

/// Has the system read a part of a file anew in pieces of 2 MiB, and waits for that (Linux 5.18 and a file system with large folios).
/// Advice: it does nothing elsewhere, nor where `offset` or `count` is no multiple of that size; and changes nothing of the content.
void coterie_read_huge_pages(int fd, int64_t offset, size_t count);

/// Reads of this open file no longer note when they were made (Linux: O_NOATIME). Does nothing where the system cannot, or will not
/// since the file is somebody else's.
void coterie_skip_access_times(int fd);

/// Makes written data durable: fdatasync on Linux, F_FULLFSYNC on Darwin.
int coterie_data_sync(int fd);

/// Makes a file or a directory durable with its metadata: fsync on Linux, F_FULLFSYNC on Darwin, where fsync leaves it in the drive's cache.
int coterie_full_sync(int fd);

/// How many bytes an unprivileged user may still write to the file system of this descriptor; -1 where it does not tell.
int64_t coterie_free_bytes(int fd);

/// How often the calling thread has waited for something, as opposed to: for a processor (Linux: ru_nvcsw of getrusage).
/// Returns -1 where the system cannot tell.
int64_t coterie_thread_waits(void);

/// Has the calling thread ask for short slices of a processor, so that it may interrupt others when it is woken; its share stays the same
/// (Linux since 6.12: EEVDF's `sched_runtime`). Does nothing elsewhere, and to a thread that has not the usual policy.
void coterie_thread_takes_short_turns(void);

/// Blocks the calling thread for so many nanoseconds, below a second, or until a signal comes.
void coterie_sleep(int64_t nanoseconds);

/// The time of day, in milliseconds since 1970.
int64_t coterie_wall_clock(void);

/// Allows this process as many open files as the system lets it have. Returns how many that are, or -1 with errno.
int64_t coterie_allow_open_files(void);

/// Sends a text to the Unix datagram socket with this path, or with this abstract name behind an `@`. Waits at most a second for a busy
/// receiver. Returns 0, or -1 with errno.
int coterie_send_datagram(const char *name, const char *text);

#endif
