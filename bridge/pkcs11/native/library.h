/* The library between C_Initialize and C_Finalize: its slots and its sessions. */
#pragma once

#include "link.h"

#define FIRST_SLOT 0x2000000000000001UL
enum { MAX_SESSIONS = 1024 };

/* What a thread's failed requests have left: the slot and connection of the last one, and whether any had a finding.
 * If none has failed, it names the first connection of the first slot. */
typedef struct {
    size_t slot;
    size_t link;
    bool has_finding;
} FailedRequests;

CK_RV open_library(void);
CK_RV close_library(void);
CK_RV require_open(void);
/* Ends all sessions and the login, and lets `open_library` succeed once more. */
void start_over(void);
/* Ends the connections, but keeps sessions and PIN for the next ones. Returns whether there were any. */
bool disconnect_all(void);
CK_ULONG count_slots(void);
CK_RV require_slot(CK_SLOT_ID slot);
/* Returns whether the user allows what PKCS#11 specifies and AWS's library refuses. */
bool is_standard(CK_SLOT_ID slot);

/* Returns false if MAX_SESSIONS are open. */
bool open_session(CK_SLOT_ID slot, CK_FLAGS flags, CK_SESSION_HANDLE *session);
/* Ends a session; the login ends with the last one of the slot. */
CK_RV close_session(CK_SESSION_HANDLE session);
/* Looks up a session's slot and flags. */
CK_RV find_session(CK_SESSION_HANDLE session, CK_SESSION_INFO *found);
/* Returns a slot's next session, the first one for 0; returns 0 at the end. */
CK_SESSION_HANDLE next_session(CK_SLOT_ID slot, CK_SESSION_HANDLE after);

/* Begins a request of a session, or of the slot. */
Call begin_slot_call(CK_SLOT_ID slot, const char *method, size_t arguments);
Call begin_call(CK_SESSION_HANDLE session, const char *method, size_t arguments);
/* Sends the request, reads the answer's code, and returns whether the call succeeded. */
bool exchange(Call *call);
/* Sends a request whose answer has only a code, and ends the call. */
CK_RV send_call(Call call);
/* Returns what `exchange` has noted about this thread's failed requests, and forgets it. */
FailedRequests take_failed_requests(void);

/* Defers a request that begins the same operation as before; returns whether it did. */
bool try_defer(const Call *call);
/* Stores a request that began an operation; `operation` must be a static string. */
void remember_beginning(const Call *call, const char *operation);
/* Records that an operation has finished, if the call succeeded. */
void mark_finished(const Call *call, const char *operation);

/* Stores the PIN, to log in again after a restart of the daemon; NULL forgets it. */
void remember_login(CK_SLOT_ID slot, const CK_UTF8CHAR *pin, size_t length);
