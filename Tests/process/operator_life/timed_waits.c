/* Preloaded beside wrong_clock.c. The kernel compares a wait's deadline with the real date, so under a clock that is
   weeks ahead, a wait of a millisecond would last for weeks. This moves such deadlines to the monotonic clock. */
#define _GNU_SOURCE
#include <pthread.h>
#include <semaphore.h>
#include <stdlib.h>
#include <time.h>

#define NANOSECONDS 1000000000L

static struct timespec monotonic(const struct timespec *deadline) {
    struct timespec wall, now;
    clock_gettime(CLOCK_REALTIME, &wall);
    clock_gettime(CLOCK_MONOTONIC, &now);
    /* A condition variable may use either clock, and does not tell which. */
    if (labs(deadline->tv_sec - now.tv_sec) < labs(deadline->tv_sec - wall.tv_sec)) return *deadline;
    long nanoseconds = NANOSECONDS + now.tv_nsec + deadline->tv_nsec - wall.tv_nsec;
    long seconds = now.tv_sec + (deadline->tv_sec - wall.tv_sec) - 1 + nanoseconds / NANOSECONDS;
    return seconds < 0 ? now : (struct timespec){seconds, nanoseconds % NANOSECONDS};
}

int pthread_cond_timedwait(pthread_cond_t *condition, pthread_mutex_t *mutex, const struct timespec *deadline) {
    struct timespec end = monotonic(deadline);
    return pthread_cond_clockwait(condition, mutex, CLOCK_MONOTONIC, &end);
}

int sem_timedwait(sem_t *semaphore, const struct timespec *deadline) {
    struct timespec end = monotonic(deadline);
    return sem_clockwait(semaphore, CLOCK_MONOTONIC, &end);
}
