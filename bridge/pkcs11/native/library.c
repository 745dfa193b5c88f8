#define _GNU_SOURCE /* strcasestr */
#include "library.h"
#include "settings.h"

#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

enum {
    MAX_SLOTS = 16,
    /* A request "begin" has its length, an array, its number and its method in front of the arguments. */
    BEGIN_HEAD_BYTES = LENGTH_BYTES + COUNT_HEAD_BYTES + NUMBER_BYTES + COUNT_HEAD_BYTES + sizeof "begin" - 1,
    BEGIN_ARGUMENTS = 4, /* session, operation, mechanism and key */
};

/* Most programs begin the same operation again and again. Once the daemon has allowed it, the request to begin it is
 * deferred, and sent together with the session's next request. */
typedef struct {
    CK_SESSION_HANDLE handle; /* 0 if there is no session */
    CK_FLAGS flags;
    size_t slot;
    size_t link;
    Writer beginning; /* the last request that began an operation and was allowed */
    const char *operation;
    unsigned long changes; /* library.changes at that time */
    bool finished;         /* whether that operation has finished */
    bool deferred;         /* whether `beginning` must be sent before the next request */
} Session;

static struct {
    pthread_mutex_t lock; /* guards everything that the slots' own locks do not */
    _Atomic bool open;
    _Atomic bool may_open_again;    /* see `start_over` */
    _Atomic size_t earlier_openers; /* those whom a later one has replaced; each may still close the library */
    _Atomic size_t slot_count;
    char home[MAX_PATH_BYTES];
    Slot slots[MAX_SLOTS];
    Session sessions[MAX_SESSIONS];
    CK_SESSION_HANDLE opened; /* grows with each session */
    unsigned long changes;    /* counts calls that may change a key's permissions */
} library;

static pthread_once_t once = PTHREAD_ONCE_INIT;
static thread_local FailedRequests failed;

/* Returns a session, or NULL; the caller holds the lock. */
static Session *look_up(CK_SESSION_HANDLE session) {
    Session *found = &library.sessions[session % MAX_SESSIONS];
    if (!session || found->handle != session) {
        return NULL;
    }
    return found;
}

static void forget_session(CK_SESSION_HANDLE session) {
    pthread_mutex_lock(&library.lock);
    Session *entry = look_up(session);
    if (entry) {
        library.slots[entry->slot].links[entry->link].sessions--;
        discard(&entry->beginning);
        *entry = (Session){0};
    }
    pthread_mutex_unlock(&library.lock);
}

static void close_everything(void) {
    for (CK_SLOT_ID each = 0; each < MAX_SLOTS; each++) {
        Slot *slot = &library.slots[each];
        for (Link *link = slot->links; link != slot->links + MAX_LINKS; link++) {
            pthread_mutex_lock(&link->lock); /* waits for another thread's call */
            disconnect(link);
            pthread_mutex_unlock(&link->lock);
        }

        forget_daemon_session(slot);
        CK_SLOT_ID id = FIRST_SLOT + each;
        for (CK_SESSION_HANDLE at = next_session(id, 0); at; at = next_session(id, at)) {
            forget_session(at);
        }
    }
}

static void make_locks(void) {
    for (Slot *slot = library.slots; slot != library.slots + MAX_SLOTS; slot++) {
        pthread_mutex_init(&slot->opening, NULL);
        pthread_mutex_init(&slot->joining, NULL);
        for (size_t each = 0; each < MAX_LINKS; each++) {
            pthread_mutex_init(&slot->links[each].lock, NULL);
        }
    }
}

/* Holding the lock keeps the state consistent while the host program forks. */
static void before_fork(void) {
    pthread_mutex_lock(&library.lock);
}

static void after_fork(void) {
    pthread_mutex_unlock(&library.lock);
}

/* The child has copies of the sockets, and locks that its parent's threads may have held. */
static void reset_in_child(void) {
    library.open = false;
    after_fork();
    make_locks();
    close_everything();
}

static void prepare(void) {
    for (Slot *slot = library.slots; slot != library.slots + MAX_SLOTS; slot++) {
        for (size_t each = 0; each < MAX_LINKS; each++) {
            slot->links[each].socket = -1;
        }
    }

    pthread_mutex_init(&library.lock, NULL);
    make_locks();
    pthread_atfork(before_fork, after_fork, reset_in_child);
}

/* Finds the home and its slots, and marks the library as open; `places` has room for MAX_SLOTS. */
static CK_RV set_up_slots(Place *places) {
    char home[sizeof library.home];

    /* No lock here: this may take long, and other threads may fork. */
    if (!find_home(home, sizeof home)) {
        return CKR_GENERAL_ERROR;
    }
    size_t count = find_places(home, places, MAX_SLOTS);
    if (!count) {
        return CKR_GENERAL_ERROR;
    }

    CK_RV rv = CKR_CRYPTOKI_ALREADY_INITIALIZED;
    pthread_mutex_lock(&library.lock);
    if (!library.open) {
        memcpy(library.home, home, sizeof home);
        for (size_t each = 0; each < count; each++) {
            library.slots[each].place = places[each];
        }
        library.slot_count = count;
        library.open = true;
        rv = CKR_OK;
    }
    pthread_mutex_unlock(&library.lock);
    return rv;
}

void start_over(void) {
    if (require_open() == CKR_OK) {
        close_everything();
        library.may_open_again = true;
    }
}

bool disconnect_all(void) {
    bool was_connected = false;
    for (Slot *slot = library.slots; require_open() == CKR_OK && slot != library.slots + count_slots(); slot++) {
        for (Link *link = slot->links; link != slot->links + MAX_LINKS; link++) {
            pthread_mutex_lock(&link->lock); /* waits for another thread's call */
            was_connected |= link->socket >= 0;
            disconnect(link);
            pthread_mutex_unlock(&link->lock);
        }
    }
    return was_connected;
}

CK_RV open_library(void) {
    if (atomic_exchange(&library.may_open_again, false) && require_open() == CKR_OK) {
        close_library();
        library.earlier_openers++;
    }
    if (require_open() == CKR_OK) {
        return CKR_CRYPTOKI_ALREADY_INITIALIZED;
    }

    Place *places = calloc(MAX_SLOTS, sizeof *places); /* too large for a small stack */
    if (!places) {
        return CKR_HOST_MEMORY;
    }
    CK_RV rv = set_up_slots(places);
    free(places);
    if (rv != CKR_OK) {
        return rv;
    }

    /* Check that the HSM is there. */
    if (send_call(begin_slot_call(FIRST_SLOT, "mechanisms", 0)) != CKR_OK) {
        close_library();
        return CKR_GENERAL_ERROR;
    }
    return CKR_OK;
}

CK_RV close_library(void) {
    pthread_once(&once, prepare);
    if (atomic_exchange(&library.open, false)) {
        close_everything();
    } else if (library.earlier_openers) {
        library.earlier_openers--;
    } else {
        return CKR_CRYPTOKI_NOT_INITIALIZED;
    }
    return CKR_OK;
}

/* Runs at dlclose or exit without C_Finalize; other threads may still be in a call. */
__attribute__((destructor)) static void unload(void) {
    if (!atomic_exchange(&library.open, false)) {
        return;
    }

    for (Slot *slot = library.slots; slot != library.slots + MAX_SLOTS; slot++) {
        for (Link *link = slot->links; link != slot->links + MAX_LINKS; link++) {
            if (pthread_mutex_trylock(&link->lock) != 0) {
                continue;
            }
            disconnect(link);
            pthread_mutex_unlock(&link->lock);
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
    if (rv == CKR_OK && slot - FIRST_SLOT >= count_slots()) {
        return CKR_SLOT_ID_INVALID;
    }
    return rv;
}

bool is_standard(CK_SLOT_ID slot) {
    return strcasestr(library.slots[slot - FIRST_SLOT].place.options, "standard") != NULL;
}

bool open_session(CK_SLOT_ID slot, CK_FLAGS flags, CK_SESSION_HANDLE *session) {
    size_t place = 0;
    size_t link = 0;
    Slot *entry = &library.slots[slot - FIRST_SLOT];
    Link *links = entry->links;

    pthread_mutex_lock(&entry->opening);
    pthread_mutex_lock(&library.lock);
    while (place < MAX_SESSIONS && library.sessions[place].handle) {
        place++;
    }
    if (place < MAX_SESSIONS) {
        for (size_t each = 1; each < MAX_LINKS; each++) {
            if (links[each].sessions < links[link].sessions) {
                link = each;
            }
        }
        links[link].sessions++;

        library.opened += MAX_SESSIONS; /* so that no handle is reused */
        *session = library.opened + place;
        library.sessions[place] =
            (Session){.handle = *session, .flags = flags, .slot = slot - FIRST_SLOT, .link = link};
    }
    pthread_mutex_unlock(&library.lock);
    pthread_mutex_unlock(&entry->opening);
    return place < MAX_SESSIONS;
}

CK_RV find_session(CK_SESSION_HANDLE session, CK_SESSION_INFO *found) {
    CK_RV rv = require_open();
    if (rv != CKR_OK) {
        return rv;
    }

    pthread_mutex_lock(&library.lock);
    const Session *entry = look_up(session);
    if (entry) {
        *found = (CK_SESSION_INFO){.slotID = FIRST_SLOT + entry->slot, .flags = entry->flags};
    }
    pthread_mutex_unlock(&library.lock);
    return entry ? CKR_OK : CKR_SESSION_HANDLE_INVALID;
}

CK_SESSION_HANDLE next_session(CK_SLOT_ID slot, CK_SESSION_HANDLE after) {
    CK_SESSION_HANDLE found = 0;
    size_t first = after ? after % MAX_SESSIONS + 1 : 0;

    pthread_mutex_lock(&library.lock);
    for (size_t place = first; place < MAX_SESSIONS && !found; place++) {
        if (library.sessions[place].slot == slot - FIRST_SLOT) {
            found = library.sessions[place].handle;
        }
    }
    pthread_mutex_unlock(&library.lock);
    return found;
}

void remember_login(CK_SLOT_ID slot, const CK_UTF8CHAR *pin, size_t length) {
    keep_pin(&library.slots[slot - FIRST_SLOT], pin, length);
}

Call begin_slot_call(CK_SLOT_ID slot, const char *method, size_t arguments) {
    Call call = {.rv = require_slot(slot), .slot = slot - FIRST_SLOT};
    if (call.rv != CKR_OK) {
        return call;
    }

    write_request(&call, method, 1 + arguments);
    write_number(&call.request, NO_SESSION);
    return call;
}

Call begin_call(CK_SESSION_HANDLE session, const char *method, size_t arguments) {
    Call call = {.rv = require_open(), .session = session};
    if (call.rv != CKR_OK) {
        return call;
    }

    pthread_mutex_lock(&library.lock);
    Session *entry = look_up(session);
    if (!entry) {
        pthread_mutex_unlock(&library.lock);
        return (Call){.rv = CKR_SESSION_HANDLE_INVALID};
    }
    call.slot = entry->slot;
    call.link = entry->link;
    bool may_write = (entry->flags & CKF_RW_SESSION) != 0;

    bool at_once = entry->deferred && strcmp(method, "whole") == 0;
    if (at_once) {
        write_request(&call, "atOnce", BEGIN_ARGUMENTS + arguments);
        write_raw(&call.request, entry->beginning.bytes + BEGIN_HEAD_BYTES, entry->beginning.length - BEGIN_HEAD_BYTES);
    } else if (entry->deferred) {
        write_raw(&call.request, entry->beginning.bytes, entry->beginning.length);
        call.start = call.request.length;
    }
    entry->deferred = false;

    if (strcmp(method, "begin") != 0 && strcmp(method, "whole") != 0 && strcmp(method, "check") != 0) {
        library.changes++;
    }
    pthread_mutex_unlock(&library.lock);
    if (at_once) {
        return call;
    }

    write_request(&call, method, 1 + arguments);
    /* The lowest bit of a session's number is set if it may write. */
    write_number(&call.request, session << 1 | may_write);
    return call;
}

bool try_defer(const Call *call) {
    if (call->rv != CKR_OK || call->request.failed) {
        return false;
    }

    bool waits = false;
    pthread_mutex_lock(&library.lock);
    Session *entry = look_up(call->session);
    if (entry) {
        const Writer *last = &entry->beginning;
        const Writer *now = &call->request;
        bool may_repeat = entry->finished && entry->changes == library.changes && !call->start;
        /* The length of the request is written only when it is sent. */
        waits = may_repeat && last->length == now->length &&
                memcmp(last->bytes + LENGTH_BYTES, now->bytes + LENGTH_BYTES, now->length - LENGTH_BYTES) == 0;
        entry->finished = false;
        entry->deferred = waits;
    }
    pthread_mutex_unlock(&library.lock);
    return waits;
}

void remember_beginning(const Call *call, const char *operation) {
    if (call->rv != CKR_OK) {
        return;
    }

    pthread_mutex_lock(&library.lock);
    Session *entry = look_up(call->session);
    if (entry) {
        discard(&entry->beginning);
        write_raw(&entry->beginning, call->request.bytes + call->start, call->request.length - call->start);
        entry->operation = operation;
        entry->changes = library.changes;
    }
    pthread_mutex_unlock(&library.lock);
}

void mark_finished(const Call *call, const char *operation) {
    if (call->rv != CKR_OK) {
        return;
    }

    pthread_mutex_lock(&library.lock);
    Session *entry = look_up(call->session);
    if (entry) {
        entry->finished = entry->beginning.length && strcmp(entry->operation, operation) == 0;
    }
    pthread_mutex_unlock(&library.lock);
}

static void note_failed_request(const Call *call) {
    failed.slot = call->slot;
    failed.link = call->answer.bytes ? call->link : 0; /* a session's connection opens with its first request */
    failed.has_finding |= call->has_finding;
}

FailedRequests take_failed_requests(void) {
    FailedRequests taken = failed;
    failed = (FailedRequests){0};
    return taken;
}

bool exchange(Call *call) {
    if (call->rv == CKR_OK && call->request.failed) {
        call->rv = CKR_HOST_MEMORY;
    }
    if (call->rv == CKR_OK && call->request.length - call->start - LENGTH_BYTES > MAX_MESSAGE) {
        call->rv = CKR_DATA_LEN_RANGE;
    }

    if (call->rv != CKR_OK) {
        /* The deferred request was not sent, so defer it again. */
        pthread_mutex_lock(&library.lock);
        Session *entry = look_up(call->session);
        if (entry && call->start) {
            entry->deferred = true;
        }
        pthread_mutex_unlock(&library.lock);
        note_failed_request(call);
        return false;
    }

    Slot *slot = &library.slots[call->slot];
    Link *link = &slot->links[call->link];
    pthread_mutex_lock(&link->lock);
    call->rv = require_open(); /* another thread may have closed the library */
    if (call->rv == CKR_OK) {
        call_daemon(library.home, slot, link, call);
    }
    pthread_mutex_unlock(&link->lock);

    if (call->rv != CKR_OK) {
        note_failed_request(call);
        return false;
    }
    return true;
}

CK_RV send_call(Call call) {
    exchange(&call);
    return end_call(&call);
}

CK_RV close_session(CK_SESSION_HANDLE session) {
    CK_SESSION_INFO found;
    CK_RV rv = find_session(session, &found);
    if (rv != CKR_OK) {
        return rv;
    }
    send_call(begin_call(session, "closeSession", 0)); /* without the daemon, its keys are gone anyway */

    Slot *entry = &library.slots[found.slotID - FIRST_SLOT];
    pthread_mutex_lock(&entry->opening);
    forget_session(session);
    if (!next_session(found.slotID, 0)) {
        remember_login(found.slotID, NULL, 0);
        send_call(begin_slot_call(found.slotID, "leave", 0));
    }
    pthread_mutex_unlock(&entry->opening);
    return CKR_OK;
}
