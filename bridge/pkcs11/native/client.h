/* The library between C_Initialize and C_Finalize: its slots and its sessions. */
#ifndef HSMBRIDGE_CLIENT_H
#define HSMBRIDGE_CLIENT_H

#include "link.h"

#define FIRST_SLOT 0x2000000000000001UL
enum { MOST_SESSIONS = 1024 };

CK_RV open_library(void);
CK_RV close_library(void);
CK_RV require_open(void);
CK_ULONG count_slots(void);
CK_RV require_slot(CK_SLOT_ID slot);
/* Tells whether the user wants what PKCS#11 has and AWS's library refuses. */
bool is_standard(CK_SLOT_ID slot);

CK_RV open_session(CK_SLOT_ID slot, CK_FLAGS flags, CK_SESSION_HANDLE *session);
/* Tells the slot and the flags of a session. */
CK_RV find_session(CK_SESSION_HANDLE session, CK_SESSION_INFO *found);
/* Returns the next session of a slot, the first one after 0; or 0. */
CK_SESSION_HANDLE next_session(CK_SLOT_ID slot, CK_SESSION_HANDLE after);

/* Begins a request of a session, or of the slot. */
Call begin_of_slot(CK_SLOT_ID slot, const char *method, size_t arguments);
Call begin(CK_SESSION_HANDLE session, const char *method, size_t arguments);
/* Sends it, reads the answer's code, and tells whether the call succeeded. */
bool exchange(Call *call);
/* Sends a request whose answer has only a code, and ends the call. */
CK_RV tell(Call call);

/* Tells whether a request to begin an operation need not be sent before the next one. */
bool may_wait(const Call *call);
/* Keeps a request that began an operation; the name outlives it. */
void remember_beginning(const Call *call, const char *operation);
/* Notes that a call succeeded which ends an operation. */
void operation_is_over(const Call *call, const char *operation);

/* Keeps the PIN of a login, which a new session with a daemon that was restarted needs; NULL forgets it. */
void remember_login(CK_SLOT_ID slot, const CK_UTF8CHAR *pin, size_t length);

#endif
