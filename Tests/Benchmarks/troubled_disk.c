// Preloaded into nodes by troubled_disk.py: while there is a file $DISK_TROUBLE/PID.KIND, that process's fsyncs are of that kind.

#include <errno.h>
#include <limits.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include <unistd.h>

static bool is(const char *kind) {
    char path[PATH_MAX];
    snprintf(path, sizeof path, "%s/%d.%s", getenv("DISK_TROUBLE"), getpid(), kind);
    return access(path, F_OK) == 0;
}

int fdatasync(int file) {
    while (is("hanging")) usleep(10 * 1000);
    if (is("slow")) usleep(100 * 1000);
    if (is("failing")) {
        errno = EIO;
        return -1;
    }
    return (int)syscall(SYS_fdatasync, file);
}
