#include "log.h"
#include "settings.h"

#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

int open_log(void) {
    static const char NAME[] = "HSMBRIDGE_PKCS11_LOG";
    char target[4096];
    if (!setting(NAME, target, sizeof target)) return -1;
    if (strcmp(target, "stderr") == 0) return STDERR_FILENO;
    return path_setting(NAME, target, sizeof target) ? open(target, O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0600)
                                                     : -1;
}

void close_log(int log) {
    if (log >= 0 && log != STDERR_FILENO) close(log);
}

void log_refusal(const char *method, CK_RV code, const uint8_t *reason, size_t length) {
    int log = open_log();
    if (log < 0) return;
    struct timespec now;
    struct tm utc;
    char date[32], line[4096];
    clock_gettime(CLOCK_REALTIME, &now);
    gmtime_r(&now.tv_sec, &utc);
    strftime(date, sizeof date, "%Y-%m-%dT%H:%M:%S", &utc);
    int size = snprintf(line, sizeof line, "%s.%03ldZ ERROR [%ld] %s: 0x%08lx %.*s\n", date, now.tv_nsec / 1000000,
                        (long)getpid(), method, code, (int)length, (const char *)reason);
    if (size > 0 && (size_t)size >= sizeof line) size = sizeof line - 1;
    /* One write, so that lines of several programs do not mix. */
    if (size > 0 && write(log, line, (size_t)size) < 0) { /* a failure to log is ignored */
    }
    close_log(log);
}
