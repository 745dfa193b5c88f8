#include "release.h"

#include "daemon.h"
#include "log.h"
#include "settings.h"

#include <stdio.h>
#include <string.h>

enum { MAX_RELEASE = 128, MAX_TEXT = 2 * MAX_PATH_BYTES };

void note_other_release(const char *part, const char *release, const char *remedy) {
    note_reason(RULE_RELEASE_MISMATCH, "This library", RELEASE, part, release ? release : RULE_RELEASE_UNNAMED, remedy);
    show_reason();
}

/* Writes " --home FOLDER", quoted for a shell. */
static void write_home_option(char *option, size_t size, const char *home) {
    static const char QUOTE[] = "'\\''";
    size_t used = (size_t)snprintf(option, size, " --home '");
    for (; *home && used + sizeof QUOTE + 1 < size; home++) {
        if (*home == '\'') {
            used += (size_t)snprintf(option + used, size - used, "%s", QUOTE);
        } else {
            option[used++] = *home;
        }
    }
    snprintf(option + used, size - used, "'");
}

void note_other_daemon(const char *own_home, const char *socket) {
    /* The refusal begins with the daemon's release, up to a colon. */
    char named[MAX_RELEASE];
    const char *refusal = noted_reason();
    snprintf(named, sizeof named, "%.*s", (int)strcspn(refusal, ":"), refusal);
    const char *release = strncmp(named, "hsmbridge ", strlen("hsmbridge ")) == 0 ? named : NULL;

    const char *file = strrchr(socket, '/');
    if (!file || strcmp(file, "/" RULE_FILE_SOCKET) != 0) { /* a relay leads to the daemon */
        note_other_release("the server in its configuration", release, RULE_RELEASE_REMEDY_FOR_SERVER);
        return;
    }

    char home[MAX_PATH_BYTES];
    char part[MAX_TEXT];
    char option[MAX_PATH_BYTES];
    char remedy[MAX_TEXT];
    snprintf(home, sizeof home, "%.*s", (int)(file - socket), socket);
    snprintf(part, sizeof part, "the daemon of %s", home);
    write_home_option(option, sizeof option, home);
    snprintf(remedy, sizeof remedy, RULE_RELEASE_REMEDY_FOR_DAEMON, option);
    note_other_release(part, release, remedy);

    char command[MAX_PATH_BYTES];
    if (find_command(own_home, command, sizeof command)) {
        char mismatch[MAX_TEXT];
        snprintf(mismatch, sizeof mismatch, "%s", noted_reason());
        note_reason("%s " RULE_RELEASE_COMMAND, mismatch, command);
    }
}
