// Adds a millisecond to each read of a table file, as if the kernel had not cached it. Load it with LD_PRELOAD.
//
// SLOW_READ_COUNTERS names a file of two 64-bit counters: the reads of all threads, and those of the event loops.
#define _GNU_SOURCE
#include <fcntl.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

static uint64_t *counters;

__attribute__((constructor)) static void map_counters(void) {
    const char *path = getenv("SLOW_READ_COUNTERS");
    if (!path) return;
    int file = open(path, O_RDWR | O_CLOEXEC);
    counters = mmap(NULL, 2 * sizeof *counters, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
    if (counters == MAP_FAILED) abort();
    close(file);
}

static int is_table(int file) {
    char link[32], path[4096];
    snprintf(link, sizeof link, "/proc/self/fd/%d", file);
    ssize_t length = readlink(link, path, sizeof path);
    return length > 4 && memcmp(path + length - 4, ".sst", 4) == 0;
}

ssize_t pread(int file, void *bytes, size_t count, off_t offset) {
    if (counters && is_table(file)) {
        char thread[16] = "";
        prctl(PR_GET_NAME, thread);
        __atomic_fetch_add(&counters[0], 1, __ATOMIC_RELAXED);
        if (strncmp(thread, "NIO-ELT", 7) == 0) __atomic_fetch_add(&counters[1], 1, __ATOMIC_RELAXED);
        usleep(1000);
    }
    return syscall(SYS_pread64, file, bytes, count, offset);
}

ssize_t pread64(int file, void *bytes, size_t count, off64_t offset) { return pread(file, bytes, count, offset); }
