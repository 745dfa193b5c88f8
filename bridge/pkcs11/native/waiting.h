/* Waiting for the daemon's answer. */
#pragma once

/* Waits until a socket has bytes or has ended; returns false after ANSWER_SECONDS. */
bool await_answer(int socket);
