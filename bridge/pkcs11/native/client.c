#define _GNU_SOURCE /* strcasestr */
#include "client.h"

#include <stdatomic.h>
#include <string.h>

enum { MOST_SLOTS = 16 };

/* Most programs begin the same operation again and again. The daemon has allowed it once, so that it need not be asked
 * before the next request of the session brings it. */
typedef struct {
    CK_SESSION_HANDLE handle; /* 0 if there is no session */
    CK_FLAGS flags;
    size_t slot, link;
    Writer beginning; /* the last request that began an operation and was allowed */
    const char *operation;
    unsigned long changes; /* there were so many then */
    bool over;             /* whether that operation is */
    bool waits;            /* whether it has to be sent before the next request */
} Session;

static struct {
    pthread_mutex_t lock; /* for all but what the slots' own locks are for */
    _Atomic bool open;
    _Atomic size_t slot_count;
    char home[4096];
    Slot slots[MOST_SLOTS];
    Session sessions[MOST_SESSIONS];
    CK_SESSION_HANDLE opened; /* grows with each session */
    unsigned long changes;    /* calls that may change what a key may do */
} library;

static pthread_once_t once = PTHREAD_ONCE_INIT;

static void forget_session(CK_SESSION_HANDLE session);

/* Ends all connections, sessions and logins of a library that is closed. */
static void forget_everything(void) {
    for (CK_SLOT_ID each = 0; each < MOST_SLOTS; each++) {
        Slot *slot = &library.slots[each];
        for (Link *link = slot->links; link != slot->links + MOST_LINKS; link++) {
            pthread_mutex_lock(&link->turn); /* a call that another thread still makes ends first */
            disconnect(link);
            pthread_mutex_unlock(&link->turn);
        }
        leave(slot);
        for (CK_SESSION_HANDLE of = 0; (of = next_session(FIRST_SLOT + each, of)) != 0;) forget_session(of);
    }
}

static void make_locks(void) {
    for (Slot *slot = library.slots; slot != library.slots + MOST_SLOTS; slot++) {
        pthread_mutex_init(&slot->opening, NULL);
        pthread_mutex_init(&slot->joining, NULL);
        for (size_t each = 0; each < MOST_LINKS; each++) pthread_mutex_init(&slot->links[each].turn, NULL);
    }
}

/* What the library's lock is for is whole when the host program forks. */
static void before_fork(void) {
    pthread_mutex_lock(&library.lock);
}

static void after_fork(void) {
    pthread_mutex_unlock(&library.lock);
}

/* The child has copies of the sockets, and locks that its parent's threads may have held. */
static void begin_anew_in_child(void) {
    library.open = false;
    after_fork();
    make_locks();
    forget_everything();
}

static void prepare(void) {
    for (Slot *slot = library.slots; slot != library.slots + MOST_SLOTS; slot++) {
        for (size_t each = 0; each < MOST_LINKS; each++) slot->links[each].socket = -1;
    }
    pthread_mutex_init(&library.lock, NULL);
    make_locks();
    pthread_atfork(before_fork, after_fork, begin_anew_in_child);
}

CK_RV open_library(void) {
    Place places[MOST_SLOTS];
    char home[sizeof library.home];
    if (require_open() == CKR_OK) return CKR_CRYPTOKI_ALREADY_INITIALIZED;
    /* This may take long, and others may want to fork. */
    size_t count = find_home(home, sizeof home) ? find_places(home, places, MOST_SLOTS) : 0;
    if (!count) return CKR_GENERAL_ERROR;
    CK_RV rv = CKR_CRYPTOKI_ALREADY_INITIALIZED;
    pthread_mutex_lock(&library.lock);
    if (!library.open) {
        memcpy(library.home, home, sizeof home);
        for (size_t each = 0; each < count; each++) library.slots[each].place = places[each];
        library.slot_count = count;
        library.open = true;
        rv = CKR_OK;
    }
    pthread_mutex_unlock(&library.lock);
    if (rv != CKR_OK) return rv;
    if (tell(begin_of_slot(FIRST_SLOT, "mechanisms", 0)) == CKR_OK) return CKR_OK; /* the HSM is there */
    close_library();
    return CKR_GENERAL_ERROR;
}

CK_RV close_library(void) {
    pthread_once(&once, prepare);
    if (!atomic_exchange(&library.open, false)) return CKR_CRYPTOKI_NOT_INITIALIZED;
    forget_everything();
    return CKR_OK;
}

/* The program unloads the library without closing it, or ends: then other threads may still be in a call. */
__attribute__((destructor)) static void unload(void) {
    if (!atomic_exchange(&library.open, false)) return;
    for (Slot *slot = library.slots; slot != library.slots + MOST_SLOTS; slot++) {
        for (Link *link = slot->links; link != slot->links + MOST_LINKS; link++) {
            if (pthread_mutex_trylock(&link->turn) != 0) continue;
            disconnect(link);
            pthread_mutex_unlock(&link->turn);
        }
    }
}

CK_RV require_open(void) {
    pthread_once(&once, prepare);
    return library.open ? CKR_OK : CKR_CRYPTOKI_NOT_INITIALIZED;
}

CK_ULONG count_slots(void) {
    return library.slot_count;
}

CK_RV require_slot(CK_SLOT_ID slot) {
    CK_RV rv = require_open();
    return rv == CKR_OK && slot - FIRST_SLOT >= count_slots() ? CKR_SLOT_ID_INVALID : rv;
}

bool is_standard(CK_SLOT_ID slot) {
    return strcasestr(library.slots[slot - FIRST_SLOT].place.options, "standard") != NULL;
}

CK_RV open_session(CK_SLOT_ID slot, CK_FLAGS flags, CK_SESSION_HANDLE *session) {
    size_t place = 0, link = 0;
    Slot *of = &library.slots[slot - FIRST_SLOT];
    Link *links = of->links;
    pthread_mutex_lock(&of->opening);
    pthread_mutex_lock(&library.lock);
    while (place < MOST_SESSIONS && library.sessions[place].handle) place++;
    if (place < MOST_SESSIONS) {
        for (size_t each = 1; each < MOST_LINKS; each++) {
            if (links[each].sessions < links[link].sessions) link = each;
        }
        links[link].sessions++;
        library.opened += MOST_SESSIONS; /* so that no handle comes again */
        *session = library.opened + place;
        library.sessions[place] =
            (Session){.handle = *session, .flags = flags, .slot = slot - FIRST_SLOT, .link = link};
    }
    pthread_mutex_unlock(&library.lock);
    pthread_mutex_unlock(&of->opening);
    return place < MOST_SESSIONS ? CKR_OK : CKR_SESSION_COUNT;
}

/* Finds a session, or NULL; for who holds the lock. */
static Session *look_up(CK_SESSION_HANDLE session) {
    Session *found = &library.sessions[session % MOST_SESSIONS];
    return session && found->handle == session ? found : NULL;
}

CK_RV find_session(CK_SESSION_HANDLE session, CK_SESSION_INFO *found) {
    CK_RV rv = require_open();
    if (rv != CKR_OK) return rv;
    pthread_mutex_lock(&library.lock);
    const Session *of = look_up(session);
    if (of) *found = (CK_SESSION_INFO){.slotID = FIRST_SLOT + of->slot, .flags = of->flags};
    pthread_mutex_unlock(&library.lock);
    return of ? CKR_OK : CKR_SESSION_HANDLE_INVALID;
}

static void forget_session(CK_SESSION_HANDLE session) {
    pthread_mutex_lock(&library.lock);
    Session *of = look_up(session);
    if (of) {
        library.slots[of->slot].links[of->link].sessions--;
        discard(&of->beginning);
        *of = (Session){0};
    }
    pthread_mutex_unlock(&library.lock);
}

CK_SESSION_HANDLE next_session(CK_SLOT_ID slot, CK_SESSION_HANDLE after) {
    CK_SESSION_HANDLE found = 0;
    pthread_mutex_lock(&library.lock);
    for (size_t place = after ? after % MOST_SESSIONS + 1 : 0; place < MOST_SESSIONS && !found; place++) {
        if (library.sessions[place].slot == slot - FIRST_SLOT) found = library.sessions[place].handle;
    }
    pthread_mutex_unlock(&library.lock);
    return found;
}

void remember_login(CK_SLOT_ID slot, const CK_UTF8CHAR *pin, size_t length) {
    keep_pin(&library.slots[slot - FIRST_SLOT], pin, length);
}

Call begin_of_slot(CK_SLOT_ID slot, const char *method, size_t arguments) {
    Call call = {.rv = require_slot(slot), .slot = slot - FIRST_SLOT};
    if (call.rv != CKR_OK) return call;
    write_request(&call, method, 1 + arguments);
    write_number(&call.request, 0);
    return call;
}

Call begin(CK_SESSION_HANDLE session, const char *method, size_t arguments) {
    Call call = {.rv = require_open(), .session = session};
    if (call.rv != CKR_OK) return call;
    pthread_mutex_lock(&library.lock);
    Session *of = look_up(session);
    if (!of) {
        pthread_mutex_unlock(&library.lock);
        return (Call){.rv = CKR_SESSION_HANDLE_INVALID};
    }
    call.slot = of->slot;
    call.link = of->link;
    bool may_write = (of->flags & CKF_RW_SESSION) != 0;
    bool at_once = of->waits && strcmp(method, "whole") == 0;
    if (at_once) {
        enum { HEAD = LENGTH_BYTES + 5 + 9 + 5 + 5 }; /* the array, the number and "begin", in front of the arguments */
        write_request(&call, "atOnce", 4 + arguments);
        write_raw(&call.request, of->beginning.bytes + HEAD, of->beginning.length - HEAD);
    } else if (of->waits) {
        write_raw(&call.request, of->beginning.bytes, of->beginning.length);
        call.start = call.request.length;
    }
    of->waits = false;
    if (strcmp(method, "begin") != 0 && strcmp(method, "whole") != 0 && strcmp(method, "check") != 0) library.changes++;
    pthread_mutex_unlock(&library.lock);
    if (at_once) return call;
    write_request(&call, method, 1 + arguments);
    /* With its lowest bit a session tells whether it may write. */
    write_number(&call.request, 2 * session + may_write);
    return call;
}

bool may_wait(const Call *call) {
    if (call->rv != CKR_OK || call->request.failed) return false;
    bool waits = false;
    pthread_mutex_lock(&library.lock);
    Session *of = look_up(call->session);
    if (of) {
        const Writer *last = &of->beginning, *now = &call->request;
        /* The length of the request is written only when it is sent. */
        waits = of->over && of->changes == library.changes && !call->start && last->length == now->length &&
                memcmp(last->bytes + LENGTH_BYTES, now->bytes + LENGTH_BYTES, now->length - LENGTH_BYTES) == 0;
        of->over = false;
        of->waits = waits;
    }
    pthread_mutex_unlock(&library.lock);
    return waits;
}

void remember_beginning(const Call *call, const char *operation) {
    if (call->rv != CKR_OK) return;
    pthread_mutex_lock(&library.lock);
    Session *of = look_up(call->session);
    if (of) {
        discard(&of->beginning);
        write_raw(&of->beginning, call->request.bytes + call->start, call->request.length - call->start);
        of->operation = operation;
        of->changes = library.changes;
    }
    pthread_mutex_unlock(&library.lock);
}

void operation_is_over(const Call *call, const char *operation) {
    if (call->rv != CKR_OK) return;
    pthread_mutex_lock(&library.lock);
    Session *of = look_up(call->session);
    if (of) of->over = of->beginning.length && strcmp(of->operation, operation) == 0;
    pthread_mutex_unlock(&library.lock);
}

bool exchange(Call *call) {
    if (call->rv == CKR_OK && call->request.failed) call->rv = CKR_HOST_MEMORY;
    if (call->rv == CKR_OK && call->request.length - call->start - LENGTH_BYTES > MOST_MESSAGE)
        call->rv = CKR_DATA_LEN_RANGE;
    if (call->rv != CKR_OK) {
        /* Keep the beginning of an operation that the request would have brought. */
        pthread_mutex_lock(&library.lock);
        Session *of = look_up(call->session);
        if (of && call->start) of->waits = true;
        pthread_mutex_unlock(&library.lock);
        return false;
    }
    Slot *slot = &library.slots[call->slot];
    Link *link = &slot->links[call->link];
    pthread_mutex_lock(&link->turn);
    call->rv = require_open(); /* another thread may have closed the library */
    if (call->rv == CKR_OK) converse(library.home, slot, link, call);
    pthread_mutex_unlock(&link->turn);
    return call->rv == CKR_OK;
}

CK_RV tell(Call call) {
    exchange(&call);
    return end(&call);
}

/* Ends a session; the login ends with the last one of the slot. */
CK_RV C_CloseSession(CK_SESSION_HANDLE session) {
    CK_SESSION_INFO found;
    CK_RV rv = find_session(session, &found);
    if (rv != CKR_OK) return rv;
    tell(begin(session, "closeSession", 0)); /* without the daemon, its keys are gone anyway */
    Slot *of = &library.slots[found.slotID - FIRST_SLOT];
    pthread_mutex_lock(&of->opening);
    forget_session(session);
    if (!next_session(found.slotID, 0)) {
        remember_login(found.slotID, NULL, 0);
        tell(begin_of_slot(found.slotID, "leave", 0));
    }
    pthread_mutex_unlock(&of->opening);
    return CKR_OK;
}
