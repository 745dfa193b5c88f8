/* Finds the HSMs, and connects to their daemons.
 *
 * daemon.c does so for the user's home, as the provider for Java does. The libraries of a tree have tree/relay.c
 * instead, for which the home is the tree. Both note the reason when they fail. */
#ifndef HSMBRIDGE_DAEMON_H
#define HSMBRIDGE_DAEMON_H

#include "cryptoki_names.h"
#include "settings.h"

#include <stddef.h>
#include <sys/socket.h>

/* macOS lacks these two flags. `prepare_socket` has the same effects there, a moment later. */
#ifdef __APPLE__
#define SOCK_CLOEXEC 0
#ifndef MSG_NOSIGNAL
#define MSG_NOSIGNAL 0
#endif
#endif

enum {
    ANSWER_SECONDS = 60,
    MAX_FIELD = 256,
};

/* The address and options of a slot's HSM. */
typedef struct {
    /* Of a daemon, or of a relay to one that is elsewhere; in a tree, the relay's name for it. */
    char socket[MAX_PATH_BYTES];
    char cluster[MAX_FIELD]; /* its identifier; empty for the HSM of the home */
    char options[MAX_FIELD]; /* options from the configuration, for the daemon */
    char more[MAX_FIELD];    /* further options, for the report and the switches of a tree */
} Place;

/* Writes the path of the home; returns false if there is none, or it is too long. */
bool find_home(char *path, size_t size);

/* Finds the slots that the configuration names, or the one of the home; returns their number, or 0. */
size_t find_places(const char *home, Place *places, size_t capacity);

/* Connects to the daemon at a socket, which may be started if none runs. Returns a socket, or -1.
 *
 * The other side belongs to this user or to root, so it is safe to send a password. */
int connect_to_daemon(const char *home, const char *socket, bool may_start);

/* Writes the path of the command that starts daemons; returns false if there is none, as in a tree. */
bool find_command(const char *home, char *program, size_t size);

/* Returns the version of AWS's client that the library stands for. */
CK_VERSION library_version(void);

#endif
