/* Cryptoki's functions for the library, slots, tokens, sessions and login. */
#include "structures.h"

#include <string.h>

#define MANUFACTURER "CloudHSM"
/* Fills a text field of a structure, which Cryptoki pads with blanks. */
#define FILL(field, text) memcpy(memset(field, ' ', sizeof(field)), text, strlen(text))

#define POINTER(name, arguments) name,
static const CK_FUNCTION_LIST FUNCTIONS = {{CRYPTOKI_VERSION_MAJOR, CRYPTOKI_VERSION_MINOR}, CK_EACH_FUNCTION(POINTER)};
#undef POINTER

CK_RV C_Initialize(CK_VOID_PTR pInitArgs) {
    const CK_C_INITIALIZE_ARGS *args = pInitArgs;
    if (args) {
        bool has_any = args->CreateMutex || args->DestroyMutex || args->LockMutex || args->UnlockMutex;
        bool has_all = args->CreateMutex && args->DestroyMutex && args->LockMutex && args->UnlockMutex;
        if (args->pReserved || (has_any && !has_all)) {
            return logged(CKR_ARGUMENTS_BAD);
        }
        /* Only the system's locks are used. */
        if (has_any && !(args->flags & CKF_OS_LOCKING_OK)) {
            return logged(CKR_CANT_LOCK);
        }
    }
    return logged(open_library());
}

CK_RV C_Finalize(CK_VOID_PTR pReserved) {
    if (pReserved) {
        return logged(CKR_ARGUMENTS_BAD);
    }
    return logged(close_library());
}

CK_RV C_GetFunctionList(CK_FUNCTION_LIST_PTR_PTR ppFunctionList) {
    if (!ppFunctionList) {
        return logged(CKR_ARGUMENTS_BAD);
    }
    *ppFunctionList = (CK_FUNCTION_LIST_PTR)&FUNCTIONS;
    return logged(CKR_OK);
}

CK_RV C_GetInfo(CK_INFO_PTR pInfo) {
    CK_RV rv = require_open();
    if (rv != CKR_OK) {
        return logged(rv);
    }
    if (!pInfo) {
        return logged(CKR_ARGUMENTS_BAD);
    }

    *pInfo = (CK_INFO){.cryptokiVersion = FUNCTIONS.version, .libraryVersion = library_version()};
    FILL(pInfo->manufacturerID, MANUFACTURER);
    FILL(pInfo->libraryDescription, "hsmbridge");
    return logged(CKR_OK);
}

CK_RV C_GetSlotList(CK_BBOOL tokenPresent, CK_SLOT_ID_PTR pSlotList, CK_ULONG_PTR pulCount) {
    (void)tokenPresent; /* every slot has its token */
    CK_RV rv = require_open();
    if (rv != CKR_OK) {
        return logged(rv);
    }
    if (!pulCount) {
        return logged(CKR_ARGUMENTS_BAD);
    }

    CK_ULONG count = count_slots();
    if (pSlotList && *pulCount < count) {
        rv = CKR_BUFFER_TOO_SMALL;
    } else if (pSlotList) {
        for (CK_ULONG each = 0; each < count; each++) {
            pSlotList[each] = FIRST_SLOT + each;
        }
    }
    *pulCount = count;
    return logged(rv);
}

CK_RV C_GetSlotInfo(CK_SLOT_ID slotID, CK_SLOT_INFO_PTR pInfo) {
    CK_RV rv = require_slot(slotID);
    if (rv != CKR_OK) {
        return logged(rv);
    }
    if (!pInfo) {
        return logged(CKR_ARGUMENTS_BAD);
    }

    *pInfo = (CK_SLOT_INFO){.flags = CKF_TOKEN_PRESENT | CKF_HW_SLOT};
    FILL(pInfo->slotDescription, MANUFACTURER);
    FILL(pInfo->manufacturerID, MANUFACTURER);
    return logged(CKR_OK);
}

/* Begins a call of the slot that needs a place for its result. */
static Call begin_query(CK_SLOT_ID slot, const void *target, const char *method, size_t arguments) {
    Call call = begin_slot_call(slot, method, arguments);
    if (call.rv == CKR_OK && !target) {
        call.rv = CKR_ARGUMENTS_BAD;
    }
    return call;
}

CK_RV C_GetTokenInfo(CK_SLOT_ID slotID, CK_TOKEN_INFO_PTR pInfo) {
    Call call = begin_query(slotID, pInfo, "describe", 0);
    if (exchange(&call)) {
        size_t length;
        const uint8_t *bytes = read_bytes(&call.result, &length);
        *pInfo = (CK_TOKEN_INFO){0};
        if (bytes && length <= sizeof *pInfo) {
            memcpy(pInfo, bytes, length);
        }

        for (CK_SESSION_HANDLE each = next_session(slotID, 0); each; each = next_session(slotID, each)) {
            CK_SESSION_INFO session = {0};
            find_session(each, &session);
            pInfo->ulSessionCount++;
            if (session.flags & CKF_RW_SESSION) {
                pInfo->ulRwSessionCount++;
            }
        }
    }
    return logged(end_call(&call));
}

CK_RV C_GetMechanismList(CK_SLOT_ID slotID, CK_MECHANISM_TYPE_PTR pMechanismList, CK_ULONG_PTR pulCount) {
    Call call = begin_query(slotID, pulCount, "mechanisms", 0);
    if (exchange(&call)) {
        size_t count = read_array(&call.result);
        if (pMechanismList && *pulCount < count) {
            call.rv = CKR_BUFFER_TOO_SMALL;
        } else if (pMechanismList) {
            for (size_t each = 0; each < count; each++) {
                pMechanismList[each] = (CK_MECHANISM_TYPE)read_number(&call.result);
            }
        }
        *pulCount = count;
    }
    return logged(end_call(&call));
}

CK_RV C_GetMechanismInfo(CK_SLOT_ID slotID, CK_MECHANISM_TYPE type, CK_MECHANISM_INFO_PTR pInfo) {
    Call call = begin_query(slotID, pInfo, "mechanism", 1);
    write_number(&call.request, type);

    if (exchange(&call)) {
        read_array(&call.result);
        pInfo->ulMinKeySize = (CK_ULONG)read_number(&call.result);
        pInfo->ulMaxKeySize = (CK_ULONG)read_number(&call.result);
        pInfo->flags = (CK_FLAGS)read_number(&call.result);
    }
    return logged(end_call(&call));
}

CK_RV C_OpenSession(CK_SLOT_ID slotID, CK_FLAGS flags, CK_VOID_PTR pApplication, CK_NOTIFY Notify,
                    CK_SESSION_HANDLE_PTR phSession) {
    CK_RV rv = require_slot(slotID);
    if (rv != CKR_OK) {
        return logged(rv);
    }
    if (!phSession) {
        return logged(CKR_ARGUMENTS_BAD);
    }

    if ((pApplication || Notify) && !is_standard(slotID)) {
        rv = refuse_as_aws(slotID, CKR_ARGUMENTS_BAD, "standard-sessions", "a callback");
        note_reason("Nothing is ever notified: give no callback. HSMBRIDGE_PKCS11=standard allows it.");
        return logged(rv);
    }
    if (pApplication || Notify) {
        send_call(begin_slot_call(slotID, "callback", 0)); /* for the report; the session opens in any case */
    }

    if (!(flags & CKF_SERIAL_SESSION)) {
        return logged(CKR_SESSION_PARALLEL_NOT_SUPPORTED);
    }
    if (!open_session(slotID, flags & (CKF_SERIAL_SESSION | CKF_RW_SESSION), phSession)) {
        return logged(refuse_as_aws(slotID, CKR_SESSION_COUNT, "quota", "sessions"));
    }
    return logged(CKR_OK);
}

CK_RV C_CloseSession(CK_SESSION_HANDLE hSession) {
    return logged(close_session(hSession));
}

CK_RV C_CloseAllSessions(CK_SLOT_ID slotID) {
    CK_RV rv = require_slot(slotID);
    CK_SESSION_HANDLE session = 0;
    while (rv == CKR_OK) {
        session = next_session(slotID, session);
        if (!session) {
            break;
        }
        rv = C_CloseSession(session);
    }
    return logged(rv);
}

CK_RV C_GetSessionInfo(CK_SESSION_HANDLE hSession, CK_SESSION_INFO_PTR pInfo) {
    CK_SESSION_INFO found;
    CK_RV rv = find_session(hSession, &found);
    if (rv != CKR_OK) {
        return logged(rv);
    }
    if (!pInfo) {
        return logged(CKR_ARGUMENTS_BAD);
    }

    *pInfo = found;
    Call call = begin_call(hSession, "state", 0);
    exchange(&call);
    read_handle(&call, &pInfo->state);
    return logged(end_call(&call));
}

CK_RV C_Login(CK_SESSION_HANDLE hSession, CK_USER_TYPE userType, CK_UTF8CHAR_PTR pPin, CK_ULONG ulPinLen) {
    Call call = begin_call(hSession, "login", 2);
    if (call.rv == CKR_OK && !pPin) {
        call.rv = CKR_ARGUMENTS_BAD;
    }
    write_number(&call.request, userType);
    write_data(&call, pPin, ulPinLen);

    if (exchange(&call)) {
        remember_login(FIRST_SLOT + call.slot, pPin, ulPinLen);
    }
    return logged(end_call(&call));
}

CK_RV C_Logout(CK_SESSION_HANDLE hSession) {
    CK_SESSION_INFO found;
    CK_RV rv = find_session(hSession, &found);
    if (rv == CKR_OK) {
        rv = send_call(begin_call(hSession, "logout", 0));
    }
    if (rv == CKR_OK) {
        remember_login(found.slotID, NULL, 0);
    }
    return logged(rv);
}

static CK_RV refuse_parallel(CK_SESSION_HANDLE session) {
    CK_SESSION_INFO found;
    CK_RV rv = find_session(session, &found);
    return rv == CKR_OK ? CKR_FUNCTION_NOT_PARALLEL : rv;
}

CK_RV C_GetFunctionStatus(CK_SESSION_HANDLE hSession) {
    return logged(refuse_parallel(hSession));
}

CK_RV C_CancelFunction(CK_SESSION_HANDLE hSession) {
    return logged(refuse_parallel(hSession));
}
