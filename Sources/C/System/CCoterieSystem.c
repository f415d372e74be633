#define _GNU_SOURCE
#include "CCoterieSystem.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <sched.h>
#include <stddef.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/statvfs.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <sys/un.h>
#include <time.h>
#include <unistd.h>

/// The mapping is never touched, so it reads nothing and raises no signal.
static bool is_in_memory(int fd, size_t count, int64_t offset) {
    const size_t page = (size_t)sysconf(_SC_PAGESIZE);
    const size_t lead = (size_t)offset % page, length = lead + count;
    char *start = mmap(NULL, length, PROT_READ, MAP_SHARED, fd, (off_t)(offset - (int64_t)lead));
    if (start == MAP_FAILED) return false;
    unsigned char pages[256];
    const size_t most = sizeof pages * page;
    bool is_there = true;
    for (size_t place = 0; is_there && place < length; place += most) {
        const size_t part = length - place < most ? length - place : most;
        is_there = mincore(start + place, part, (void *)pages) == 0;
        for (size_t number = 0; is_there && number * page < part; number++) is_there = pages[number] & 1;
    }
    munmap(start, length);
    return is_there;
}

ssize_t coterie_read_now(int fd, void *buffer, size_t count, int64_t offset) {
#if defined(__linux__) && defined(RWF_NOWAIT)
    struct iovec vector = {.iov_base = buffer, .iov_len = count};
    const ssize_t result = preadv2(fd, &vector, 1, (off_t)offset, RWF_NOWAIT);
    if (result >= 0 || (errno != EOPNOTSUPP && errno != ENOSYS)) return result;
#endif
    if (is_in_memory(fd, count, offset)) return pread(fd, buffer, count, (off_t)offset);
    errno = EAGAIN;
    return -1;
}

void coterie_read_huge_pages(int fd, int64_t offset, size_t count) {
#if defined(MADV_HUGEPAGE) && defined(MADV_POPULATE_READ)
    const size_t page = 4096, huge = 2 << 20;
    if (sysconf(_SC_PAGESIZE) != (long)page || (size_t)offset % huge != 0 || count % huge != 0) return;
    // Only a mapping can ask for them. It is never touched: what cannot be read is an error of madvise, and no signal.
    char *start = mmap(NULL, count, PROT_READ, MAP_SHARED, fd, (off_t)offset);
    if (start == MAP_FAILED) return;
    if (madvise(start, count, MADV_HUGEPAGE) == 0 && madvise(start, count, MADV_RANDOM) == 0) {
        // Any small page is in the way, such as that of the read which has missed. One that is not written yet stays.
        posix_fadvise(fd, (off_t)offset, (off_t)count, POSIX_FADV_DONTNEED);
        for (size_t place = 0; place < count; place += huge) madvise(start + place, page, MADV_POPULATE_READ);
    }
    munmap(start, count);
#else
    (void)fd; (void)offset; (void)count;
#endif
}

void coterie_skip_access_times(int fd) {
#if defined(O_NOATIME)
    int flags = fcntl(fd, F_GETFL);
    if (flags >= 0) fcntl(fd, F_SETFL, flags | O_NOATIME);
#else
    (void)fd;
#endif
}

int coterie_data_sync(int fd) {
#if defined(__APPLE__)
    return fcntl(fd, F_FULLFSYNC);
#else
    return fdatasync(fd);
#endif
}

int coterie_full_sync(int fd) {
#if defined(__APPLE__)
    return fcntl(fd, F_FULLFSYNC);
#else
    return fsync(fd);
#endif
}

int64_t coterie_free_bytes(int fd) {
    struct statvfs status;
    if (fstatvfs(fd, &status) != 0) return -1;
    // A tmpfs without a size, and some FUSE file systems.
    if (status.f_blocks == 0 || status.f_frsize == 0) {
        errno = ENOTSUP;
        return -1;
    }
    // Others claim more than a signed number holds.
    const uint64_t most = (UINT64_C(1) << 60) / status.f_frsize;
    return (int64_t)((status.f_bavail < most ? status.f_bavail : most) * status.f_frsize);
}

int64_t coterie_thread_waits(void) {
#if defined(RUSAGE_THREAD)
    struct rusage usage;
    return getrusage(RUSAGE_THREAD, &usage) == 0 ? (int64_t)usage.ru_nvcsw : -1;
#else
    return -1;
#endif
}

#if defined(SYS_sched_setattr)
/// The kernel's `sched_attr` in its first version, which older C libraries do not declare.
struct scheduling {
    uint32_t size, policy;
    uint64_t flags;
    int32_t nice;
    uint32_t priority;
    uint64_t slice, deadline, period;
};

/// Half of a millisecond. A thread interrupts those that have longer ones, and the usual slice is 0.7 ms at least.
static const uint64_t short_slice = 500000;

void coterie_thread_takes_short_turns(void) {
    struct scheduling scheduling;
    if (syscall(SYS_sched_getattr, 0, &scheduling, sizeof scheduling, 0) != 0 || scheduling.policy != SCHED_OTHER) return;
    scheduling.slice = short_slice;
    syscall(SYS_sched_setattr, 0, &scheduling, 0);
}
#else
void coterie_thread_takes_short_turns(void) {}
#endif

void coterie_sleep(int64_t nanoseconds) { nanosleep(&(struct timespec){.tv_nsec = (long)nanoseconds}, NULL); }

int64_t coterie_wall_clock(void) {
    struct timespec time;
    clock_gettime(CLOCK_REALTIME, &time);
    return (int64_t)time.tv_sec * 1000 + time.tv_nsec / 1000000;
}

int64_t coterie_allow_open_files(void) {
    struct rlimit limit;
    if (getrlimit(RLIMIT_NOFILE, &limit) != 0) return -1;
    rlim_t wanted = limit.rlim_max;
#if defined(__APPLE__)
    if (wanted > OPEN_MAX) wanted = OPEN_MAX;
#endif
    if (wanted > limit.rlim_cur) {
        limit.rlim_cur = wanted;
        if (setrlimit(RLIMIT_NOFILE, &limit) != 0) return -1;
    }
    return limit.rlim_cur > INT32_MAX ? INT32_MAX : (int64_t)limit.rlim_cur;
}

int coterie_send_datagram(const char *name, const char *text) {
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    const size_t length = strlen(name);
    if (length >= sizeof address.sun_path) {
        errno = ENAMETOOLONG;
        return -1;
    }
    memcpy(address.sun_path, name, length);
    // An abstract name begins with a zero, and ends where the address's length says.
    if (name[0] == '@') address.sun_path[0] = 0;
    const socklen_t size = (socklen_t)(offsetof(struct sockaddr_un, sun_path) + length + (name[0] != '@'));
    const int fd = socket(AF_UNIX, SOCK_DGRAM, 0);
    if (fd < 0) return -1;
    const struct timeval timeout = {.tv_sec = 1};
    setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof timeout);
    const ssize_t sent = sendto(fd, text, strlen(text), 0, (const struct sockaddr *)&address, size);
    const int reason = errno;
    close(fd);
    errno = reason;
    return sent < 0 ? -1 : 0;
}
