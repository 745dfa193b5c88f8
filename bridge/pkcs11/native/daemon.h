/* Finds the HSMs of this user as the provider for Java does, and connects to their daemons. */
#ifndef HSMBRIDGE_DAEMON_H
#define HSMBRIDGE_DAEMON_H

#include <stdbool.h>
#include <stddef.h>

enum { ANSWER_SECONDS = 60 };

/* The address and options of a slot's HSM. */
typedef struct {
    char socket[104];  /* of a daemon, or of a relay to one that is elsewhere */
    char cluster[256]; /* its identifier; empty for the HSM of the home */
    char options[256]; /* options from the configuration, for the daemon */
    char more[64];     /* further options, which an older daemon may ignore */
} Place;

/* Writes the path of the HSM's folder; returns false if there is none, or it is too long. */
bool find_home(char *path, size_t size);

/* Finds the slots that the configuration names, or the one of the home; returns their number, or 0. */
size_t find_places(const char *home, Place *places, size_t capacity);

/* Connects to the daemon at a socket, which may be started if none runs. Returns a socket, or -1.
 *
 * The other side, its socket and its folder belong to this user or to root, so it is safe to send a password. */
int connect_to_daemon(const char *home, const char *socket, bool may_start);

#endif
