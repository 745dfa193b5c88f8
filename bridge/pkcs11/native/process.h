/* Runs programs, and makes sockets, without disturbing the program that has loaded this library. */
#pragma once

#include <stddef.h>
#include <stdint.h>

enum { NO_STREAM = -1, WITH_OUTPUT = -2 };

/* A program to run. `input` and `errors` are descriptors or NO_STREAM; `errors` may be WITH_OUTPUT too. */
typedef struct {
    const char *program;
    char *const *arguments;
    char *const *variables;
    int input;
    int errors;
} Command;

/* Runs a program, reads its output until that is closed, and returns whether it succeeded. */
bool run_program(const Command *command, char *text, size_t size);

/* Reads a text until the other side closes, or the buffer is full. */
void read_text(int descriptor, char *text, size_t size);

/* Sends all bytes; returns false if the connection ends or stalls. */
bool send_all(int socket, const uint8_t *bytes, size_t length);

/* Receives exactly that many bytes; returns false if the connection ends or stalls. */
bool receive_all(int socket, uint8_t *bytes, size_t length);

/* Makes two connected sockets that no program inherits; returns false on failure. */
bool make_socket_pair(int ends[2]);

/* Keeps a socket from other programs, limits its waits to ANSWER_SECONDS, and keeps it from raising SIGPIPE. */
void prepare_socket(int socket);
