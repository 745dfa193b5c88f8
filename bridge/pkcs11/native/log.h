/* Logs the reason for a refusal, which a return code cannot carry. */
#pragma once

#include "pkcs11.h"

#include <stddef.h>
#include <stdint.h>

/* Writes a line to the file that HSMBRIDGE_PKCS11_LOG names, or to standard error if it is `stderr`. */
void log_refusal(const char *method, CK_RV code, const uint8_t *reason, size_t length);
#define log_reason(method, code, text) log_refusal(method, code, (const uint8_t *)(text), strlen(text))

/* Opens that file, for a child process to write to; returns -1 if there is none. */
int open_log(void);
void close_log(int log);
