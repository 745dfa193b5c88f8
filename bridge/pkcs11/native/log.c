#include "log.h"
#include "settings.h"

#include <fcntl.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

enum {
    MAX_REASON = 2048,
    MAX_LINE = MAX_REASON + 128,
    MAX_INTERVAL = 16,
    MAX_DATE = 32,
    DAY_SECONDS = 24 * 60 * 60,
    WEEK_DAYS = 7,
    MONDAY = 1, /* in tm_wday */
    NANOSECONDS_PER_MILLISECOND = 1000000,
};

static thread_local char reason[MAX_REASON];
static thread_local bool is_for_user;
static _Atomic bool has_shown_reason;

static struct {
    _Atomic bool is_set;
    _Atomic bool has_advised;
    char file[MAX_PATH_BYTES];
    char interval[MAX_INTERVAL];
    char advice[MAX_REASON];
} configured;

void note_reason(const char *format, ...) {
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(reason, sizeof reason, format, arguments);
    va_end(arguments);
}

const char *noted_reason(void) {
    return reason;
}

bool has_reason(void) {
    return *reason != '\0';
}

void forget_reason(void) {
    *reason = '\0';
    is_for_user = false;
}

void show_reason(void) {
    is_for_user = true;
}

void configure_log(char *fields) {
    configured.is_set = false;
    const char *interval = strsep(&fields, "\t");
    const char *file = strsep(&fields, "\t");
    if (!fields) {
        return;
    }

    if (!joined(configured.file, sizeof configured.file, file, "")) {
        *configured.file = '\0';
    }
    joined(configured.interval, sizeof configured.interval, interval, "");
    joined(configured.advice, sizeof configured.advice, fields, "\n");
    configured.is_set = true;
}

static int open_for_appending(const char *file, int flags) {
    return open(file, O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC | flags, S_IRUSR | S_IWUSR);
}

int open_log(void) {
    static const char NAME[] = "HSMBRIDGE_PKCS11_LOG";
    char target[MAX_PATH_BYTES];
    if (!setting(NAME, target, sizeof target)) {
        return -1;
    }
    if (strcmp(target, "stderr") == 0) {
        return STDERR_FILENO;
    }
    if (!path_setting(NAME, target, sizeof target)) {
        return -1;
    }
    return open_for_appending(target, 0);
}

void close_log(int log) {
    if (log >= 0 && log != STDERR_FILENO) {
        close(log);
    }
}

/* Writes with one call, so that lines of several programs do not mix. */
static void write_line(int log, const char *line) {
    if (log >= 0 && write(log, line, strlen(line)) < 0) { /* a failure to log is ignored */
    }
}

/* Writes the end of a log file's name: the date on which its interval began, as bridge/client/log.py does. */
static void write_suffix(time_t now, char *suffix, size_t size) {
    struct tm utc;
    gmtime_r(&now, &utc);
    if (strcmp(configured.interval, "weekly") == 0) {
        int days_since_monday = (utc.tm_wday - MONDAY + WEEK_DAYS) % WEEK_DAYS;
        time_t monday = now - days_since_monday * DAY_SECONDS;
        gmtime_r(&monday, &utc);
    }

    if (strcmp(configured.interval, "never") == 0) {
        *suffix = '\0';
    } else if (strcmp(configured.interval, "hourly") == 0) {
        strftime(suffix, size, ".%Y-%m-%d-%H", &utc);
    } else {
        strftime(suffix, size, ".%Y-%m-%d", &utc);
    }
}

/* Opens the configured log, or else returns standard error, as AWS's client does; -1 if there is none. */
static int open_configured_log(time_t now) {
    if (!configured.is_set) {
        return -1;
    }
    if (!*configured.file) {
        return STDERR_FILENO;
    }

    char suffix[MAX_DATE];
    char file[sizeof configured.file + sizeof suffix];
    write_suffix(now, suffix, sizeof suffix);
    joined(file, sizeof file, configured.file, suffix);

    /* All users can write to a tree's run/. Only a name without a date may be a link, such as /dev/stdout. */
    int flags = *suffix ? O_NOFOLLOW : 0;
    int log = open_for_appending(file, flags);
    if (log >= 0) {
        return log;
    }

    if (!atomic_exchange(&configured.has_advised, true)) {
        write_line(STDERR_FILENO, configured.advice);
    }
    return STDERR_FILENO;
}

static void log_refusal(const char *function, CK_RV code) {
    struct timespec now;
    struct tm utc;
    char date[MAX_DATE];
    clock_gettime(CLOCK_REALTIME, &now);
    gmtime_r(&now.tv_sec, &utc);
    strftime(date, sizeof date, "%Y-%m-%dT%H:%M:%S", &utc);
    long milliseconds = now.tv_nsec / NANOSECONDS_PER_MILLISECOND;

    char line[MAX_LINE];
    const char *space = *reason ? " " : "";
    snprintf(line, sizeof line, "%s.%03ldZ ERROR [%ld] %s: 0x%08lx%s%s\n", date, milliseconds, (long)getpid(), function,
             code, space, reason);

    int named = open_log();
    int own = open_configured_log(now.tv_sec);
    write_line(named, line);
    if (own != named) {
        write_line(own, line);
    }

    /* Most programs end if the library does not start, and a container takes its log files with it. */
    bool is_start = code == CKR_GENERAL_ERROR && strcmp(function, "C_Initialize") == 0;
    bool must_show = (is_start && own >= 0) || (is_for_user && !atomic_exchange(&has_shown_reason, true));
    if (must_show && own != STDERR_FILENO && named != STDERR_FILENO) {
        write_line(STDERR_FILENO, line);
    }
    close_log(named);
    close_log(own);
}

CK_RV log_result(const char *function, CK_RV code) {
    /* With a buffer that is too small, programs ask for the length. */
    if (code != CKR_OK && code != CKR_BUFFER_TOO_SMALL) {
        log_refusal(function, code);
    }
    forget_reason();
    return code;
}
