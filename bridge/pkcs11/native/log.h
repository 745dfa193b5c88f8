/* Logs refused calls with their reasons, which a return code cannot carry. */
#pragma once

#include "cryptoki_names.h"

#include <stddef.h>

/* Keeps the reason why this thread's call is about to fail; a later one replaces it. */
void note_reason(const char *format, ...) __attribute__((format(printf, 1, 2)));
const char *noted_reason(void);
bool has_reason(void);
void forget_reason(void);

/* Sends the noted reason to standard error too, wherever the log goes. A process shows only the first such reason. */
void show_reason(void);

/* Logs the code of a function with the noted reason unless it succeeded, and returns the code.
 *
 * The line goes to the configured log, and to the file that HSMBRIDGE_PKCS11_LOG names, or `stderr`. */
CK_RV log_result(const char *function, CK_RV code);

/* Sets the log of the configuration file, or for NULL none. The fields are separated by tabs: the interval; the file,
 * or nothing for standard error; and the advice that goes to standard error if the file cannot be written. */
void configure_log(char *fields);

/* Opens the file of HSMBRIDGE_PKCS11_LOG, for a child process to write to; returns -1 if there is none. */
int open_log(void);
void close_log(int log);
