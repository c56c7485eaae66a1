// Counts the heap allocations of Martlet nodes. Load it with LD_PRELOAD, which also makes a node use the C library's heap.
//
// ALLOCATION_COUNTER names a file of eight bytes, to which all nodes add. Other programs are not counted.
#include <errno.h>
#include <fcntl.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

void *__libc_malloc(size_t size);
void *__libc_calloc(size_t count, size_t size);
void *__libc_realloc(void *block, size_t size);
void *__libc_memalign(size_t alignment, size_t size);

static uint64_t *counter;

__attribute__((constructor)) static void map_counter(int argc, char **argv) {
    const char *path = getenv("ALLOCATION_COUNTER");
    if (!path || argc < 2 || strcmp(argv[1], "node") != 0) return;
    int file = open(path, O_RDWR | O_CLOEXEC);
    void *mapped = mmap(NULL, sizeof *counter, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
    if (mapped == MAP_FAILED) abort();
    close(file);
    counter = mapped;
}

static void *counted(void *block) {
    if (counter) __atomic_fetch_add(counter, 1, __ATOMIC_RELAXED);
    return block;
}

void *malloc(size_t size) { return counted(__libc_malloc(size)); }
void *calloc(size_t count, size_t size) { return counted(__libc_calloc(count, size)); }
void *realloc(void *block, size_t size) { return counted(__libc_realloc(block, size)); }
void *aligned_alloc(size_t alignment, size_t size) { return counted(__libc_memalign(alignment, size)); }

int posix_memalign(void **result, size_t alignment, size_t size) {
    void *block = aligned_alloc(alignment, size);
    if (!block) return ENOMEM;
    *result = block;
    return 0;
}
