/* Finds the HSMs of this user as the provider for Java does, and connects to their daemons. */
#ifndef HSMBRIDGE_DAEMON_H
#define HSMBRIDGE_DAEMON_H

#include <stdbool.h>
#include <stddef.h>

enum { ANSWER_SECONDS = 60 };

/* Where the HSM of a slot is. */
typedef struct {
    char socket[104];  /* of a daemon, or of a relay to one that is elsewhere */
    char cluster[256]; /* its identifier; empty for the HSM of the home */
    char options[256]; /* what the configuration says, for the daemon */
    char more[64];     /* what else it says, which an older daemon may ignore */
} Place;

/* Writes the path of the HSM's folder; returns false if none is known, or it is longer than that. */
bool find_home(char *path, size_t size);

/* Finds the slots that the configuration names, or the one of the home; returns how many, 0 if that fails. */
size_t find_places(const char *home, Place *places, size_t most);

/* Connects to the daemon at a socket, which may be started if none runs. Returns a socket, or -1.
 *
 * The other side, its socket and its folder belong to this user or to root, so that it may have a password. */
int connect_to_daemon(const char *home, const char *socket, bool may_start);

#endif
