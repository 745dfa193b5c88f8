#include "settings.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* Not secure_getenv: that also affects web servers whose only privilege is to use port 443. */
#ifdef __APPLE__
#define is_setuid issetugid
#else
#include <sys/auxv.h>

static bool is_setuid(void) {
    return getauxval(AT_UID) != getauxval(AT_EUID) || getauxval(AT_GID) != getauxval(AT_EGID);
}
#endif

const char *variable(const char *name) {
    if (is_setuid()) {
        return NULL;
    }
    const char *value = getenv(name);
    return value && *value ? value : NULL;
}

bool joined(char *text, size_t size, const char *first, const char *second) {
    int length = snprintf(text, size, "%s%s", first, second);
    return length >= 0 && (size_t)length < size;
}

bool setting(const char *name, char *value, size_t size) {
    const char *given = variable(name);
    if (!given || !joined(value, size, given, "")) {
        return false;
    }

    size_t length = strlen(value);
    while (length && strchr("\r\n", value[length - 1])) {
        value[--length] = '\0';
    }
    return length > 0;
}

bool path_setting(const char *name, char *path, size_t size) {
    char value[MAX_PATH_BYTES];
    const char *user = variable("HOME");
    if (!setting(name, value, sizeof value)) {
        return false;
    }

    bool has_tilde = value[0] == '~' && (value[1] == '/' || value[1] == '\0');
    if (user && has_tilde) {
        return joined(path, size, user, value + 1);
    }
    if (*value == '/') {
        return joined(path, size, value, "");
    }

    char folder[MAX_PATH_BYTES];
    if (!getcwd(folder, sizeof folder)) {
        return false;
    }
    int length = snprintf(path, size, "%s/%s", folder, value);
    return length >= 0 && (size_t)length < size;
}
