/* The connections to an HSM's daemon, the login that they share, and the calls that they carry. */
#pragma once

#include "daemon.h"
#include "message.h"

#include <pthread.h>

enum {
    LENGTH_BYTES = 4, /* in front of a message */
    MAX_MESSAGE = 1024 * 1024,
    MAX_PIECE = 1000 * 1000, /* bytes of data in one message, leaving room for its other fields */
    MAX_LINKS = 16,
    MAX_PIN = 512,
    TOKEN_BYTES = 32,
    NO_SESSION = 0, /* in the place of a session's number, in a call of the slot */
};

/* One call of the daemon. While `rv` is CKR_OK, the request can be written, and after `exchange` the result read. */
typedef struct {
    CK_RV rv;
    CK_SESSION_HANDLE session;
    size_t slot;
    size_t link;
    size_t start; /* of the request, after a deferred one */
    const char *method;
    bool is_optional; /* it is not worth a new connection */
    bool has_finding; /* the daemon has refused it, and recorded a finding */
    Writer request;
    Writer answer;
    Reader result;
} Call;

/* A connection. The daemon keeps a session's state with its connection, so all its calls must use the same one. */
typedef struct {
    pthread_mutex_t lock;
    int socket;
    size_t sessions;
} Link;

/* An HSM. */
typedef struct {
    Place place;
    Link links[MAX_LINKS];
    pthread_mutex_t opening;    /* held to open a session, or to close the last one and log out */
    pthread_mutex_t joining;    /* guards the fields below */
    uint8_t token[TOKEN_BYTES]; /* with which a connection joins the others */
    bool joined;
    uint8_t pin[MAX_PIN];
    size_t pin_length;
} Slot;

/* Writes a request's head: room for its length, its number, the method, and the number of arguments. */
void write_request(Call *call, const char *method, size_t arguments);

/* Connects if necessary, sends a request and reads the answer; the caller holds the link's lock. */
void call_daemon(const char *home, Slot *slot, Link *link, Call *call);
void disconnect(Link *link);

/* Frees the call's buffers, and returns its code. */
CK_RV end_call(Call *call);

/* Stores the PIN, to log in again after a restart of the daemon; NULL forgets it. */
void keep_pin(Slot *slot, const CK_UTF8CHAR *pin, size_t length);
void forget_daemon_session(Slot *slot);
