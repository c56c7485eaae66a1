// Preloaded into a node: every sync takes 200 ms longer while the file named by SLOW_SYNC_FLAG exists.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

static int delayed(const char *name, int descriptor) {
    const char *flag = getenv("SLOW_SYNC_FLAG");
    if (flag && access(flag, F_OK) == 0) nanosleep(&(struct timespec){.tv_nsec = 200000000}, NULL);
    int (*original)(int) = dlsym(RTLD_NEXT, name);
    return original(descriptor);
}

int fsync(int descriptor) { return delayed("fsync", descriptor); }
int fdatasync(int descriptor) { return delayed("fdatasync", descriptor); }
