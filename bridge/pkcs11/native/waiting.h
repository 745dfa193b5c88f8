/* Waiting for the daemon's answer. */
#pragma once

/* Waits until a socket has bytes or has ended; returns false after ANSWER_SECONDS. */
bool await_answer(int socket);

/* Forgets the threads that wait: a forked child has none of them. */
void forget_waiting_threads(void);
