/* A thread that waits alone polls first. io.hsmbridge.socket.Poller has the same rule, and explains it. */
#include "waiting.h"

#include "daemon.h"

#include <poll.h>
#include <sched.h>
#include <stdatomic.h>
#include <time.h>

enum {
    POLL_NANOSECONDS = 300'000,
    SHARED_NANOSECONDS = 15'000,
    MAX_PAUSE = 127,
    NANOSECONDS_PER_SECOND = 1'000'000'000,
    ANSWER_MILLISECONDS = 1000 * ANSWER_SECONDS,
};

static atomic_int waiting_threads;
static thread_local int pause_length;
static thread_local int sleeps;

static long long now(void) {
    struct timespec time;
    clock_gettime(CLOCK_MONOTONIC, &time);
    return (long long)time.tv_sec * NANOSECONDS_PER_SECOND + time.tv_nsec;
}

static bool is_ready(int socket, int milliseconds) {
    /* Not recv: Linux also wakes that when the daemon reads the request, which costs the daemon a tenth. */
    return poll(&(struct pollfd){.fd = socket, .events = POLLIN}, 1, milliseconds) != 0;
}

static bool comes_soon(int socket) {
    long long start = now();
    while (!is_ready(socket, 0)) {
        long long before = now();
        sched_yield();
        if (before - start > POLL_NANOSECONDS || now() - before > SHARED_NANOSECONDS) {
            return false;
        }
    }
    return true;
}

static bool poll_unless_paused(int socket) {
    if (sleeps > 0) {
        sleeps--;
        return false;
    }

    if (comes_soon(socket)) {
        pause_length /= 2;
        return true;
    }
    sleeps = pause_length;
    pause_length = pause_length < MAX_PAUSE ? 2 * pause_length + 1 : MAX_PAUSE;
    return false;
}

void forget_waiting_threads(void) {
    waiting_threads = 0;
}

bool await_answer(int socket) {
    bool is_alone = waiting_threads++ == 0;
    bool has_answer = (is_alone && poll_unless_paused(socket)) || is_ready(socket, ANSWER_MILLISECONDS);
    waiting_threads--;
    return has_answer;
}
