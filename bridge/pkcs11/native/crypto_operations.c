/* Cryptoki's functions to encrypt, decrypt, digest, sign and verify, in one part or several. */
#define _GNU_SOURCE /* dladdr */
#include "structures.h"

#include <dlfcn.h>
#include <string.h>

enum {
    MAX_DATA = MAX_MESSAGE - 64,  /* leaves room for the method and the other arguments */
    REPORTED_BEGINNING = 1 << 19, /* as much as bridge/engine/findings/fallbacks.py compares */
};

/* Begins an operation; a digest has no key. An IV from the HSM is copied into the caller's parameter. */
static CK_RV begin_operation(CK_SESSION_HANDLE session, const char *operation, CK_MECHANISM_PTR mechanism,
                             CK_OBJECT_HANDLE key) {
    Call call = begin_call(session, "begin", 3);
    write_text(&call.request, operation);
    write_mechanism(&call, mechanism);
    write_number(&call.request, key);
    if (try_defer(&call)) {
        return end_call(&call);
    }

    exchange(&call);
    if (next_kind(&call.result) == NOTHING) {
        remember_beginning(&call, operation);
    }
    return_iv(&call, mechanism);
    return end_call(&call);
}

/* Ends a call. Any error ends the operation, so cancel it in the daemon after errors that were found here. */
static CK_RV end_operation_call(Call *call, const char *operation) {
    CK_RV rv = end_call(call);
    if (rv == CKR_ARGUMENTS_BAD || rv == CKR_DATA_LEN_RANGE || rv == CKR_HOST_MEMORY) {
        Call cancel = begin_call(call->session, "cancel", 1);
        write_text(&cancel.request, operation);
        send_call(cancel);
    }
    return rv;
}

static CK_RV send_data(CK_SESSION_HANDLE session, const char *method, const char *operation, const CK_BYTE *data,
                       CK_ULONG length) {
    Call call = begin_call(session, method, 2);
    write_text(&call.request, operation);
    write_data(&call, data, length);

    exchange(&call);
    return end_operation_call(&call, operation);
}

/* Sends pieces of the data with `method`, until the rest fits into one message. */
static CK_RV send_ahead(CK_SESSION_HANDLE session, const char *method, const char *operation, const CK_BYTE **data,
                        CK_ULONG *length) {
    CK_RV rv = CKR_OK;
    while (rv == CKR_OK && *data && *length > MAX_PIECE) {
        rv = send_data(session, method, operation, *data, MAX_PIECE);
        *data += MAX_PIECE;
        *length -= MAX_PIECE;
    }
    return rv;
}

/* Runs a whole operation, its next part or its end, as `method` says, and copies the result to `target`. */
static CK_RV transform(CK_SESSION_HANDLE session, const char *method, const char *operation, const void *data,
                       CK_ULONG length, CK_BYTE_PTR target, CK_ULONG_PTR room) {
    Call call = begin_call(session, method, 3);
    write_text(&call.request, operation);
    write_data(&call, data, length);
    write_room(&call, target, room);

    exchange(&call);
    read_output(&call, target, room);
    if (target && strcmp(method, "whole") == 0) {
        mark_finished(&call, operation);
    }
    return end_operation_call(&call, operation);
}

/* Encrypts or decrypts at once. Of data that fit into no message, the daemon gets the beginning, for the report. */
static CK_RV transform_whole(CK_SESSION_HANDLE session, const char *operation, const CK_BYTE *data, CK_ULONG length,
                             CK_BYTE_PTR target, CK_ULONG_PTR room) {
    if (data && room && length > MAX_DATA) {
        (void)send_data(session, "tooLong", operation, data, REPORTED_BEGINNING);
    }
    return transform(session, "whole", operation, data, length, target, room);
}

/* Runs a whole operation that hashes its data, and so accepts any length. */
static CK_RV transform_long(CK_SESSION_HANDLE session, const char *operation, const CK_BYTE *data, CK_ULONG length,
                            CK_BYTE_PTR target, CK_ULONG_PTR room) {
    if (target && room && length > MAX_PIECE) {
        /* Check the room first: data that was sent cannot be taken back. */
        CK_ULONG needed = 0;
        CK_RV rv = transform(session, "whole", operation, NULL, 0, NULL, &needed);
        if (rv != CKR_OK) {
            return rv;
        }
        if (needed > *room) {
            *room = needed;
            return CKR_BUFFER_TOO_SMALL;
        }

        rv = send_ahead(session, "ahead", operation, &data, &length);
        if (rv != CKR_OK) {
            return rv;
        }
    }

    /* A query for the result's length needs no data. */
    if (!target) {
        length = 0;
    }
    return transform(session, "whole", operation, data, length, target, room);
}

/* Encrypts or decrypts the next part, in pieces of whole blocks if it is too long for one message. */
static CK_RV transform_part(CK_SESSION_HANDLE session, const char *operation, const CK_BYTE *data, CK_ULONG length,
                            CK_BYTE_PTR target, CK_ULONG_PTR room) {
    if (!data || !room || length <= MAX_PIECE) {
        return transform(session, "next", operation, data, length, target, room);
    }

    /* Whole pieces give as many bytes as they have, so ask only for the size of the last one. */
    CK_ULONG ahead = (length - 1) / MAX_PIECE * MAX_PIECE;
    CK_ULONG needed = 0;
    CK_RV rv = transform(session, "next", operation, data + ahead, length - ahead, NULL, &needed);
    if (rv != CKR_OK) {
        return rv;
    }

    needed += ahead;
    if (target && *room >= needed) {
        CK_ULONG done = 0;
        for (CK_ULONG at = 0; rv == CKR_OK && at < length; at += MAX_PIECE) {
            CK_ULONG part = *room - done;
            CK_ULONG piece = at < ahead ? MAX_PIECE : length - ahead;
            rv = transform(session, "next", operation, data + at, piece, target + done, &part);
            done += part;
        }
        needed = done;
    } else if (target) {
        rv = CKR_BUFFER_TOO_SMALL;
    }
    *room = needed;
    return rv;
}

static CK_RV add_part(CK_SESSION_HANDLE session, const char *operation, const CK_BYTE *data, CK_ULONG length) {
    CK_RV rv = send_ahead(session, "part", operation, &data, &length);
    if (rv != CKR_OK) {
        return rv;
    }
    return send_data(session, "part", operation, data, length);
}

/* Functions that differ in their names alone. */
#define BEGINS(name, operation) \
    CK_RV name(CK_SESSION_HANDLE session, CK_MECHANISM_PTR mechanism, CK_OBJECT_HANDLE key) { \
        return logged(begin_operation(session, operation, mechanism, key)); \
    }
#define TAKES_PARTS(name, operation) \
    CK_RV name(CK_SESSION_HANDLE session, CK_BYTE_PTR part, CK_ULONG length) { \
        return logged(add_part(session, operation, part, length)); \
    }
#define TRANSFORMS(name, function, ...) \
    CK_RV name(CK_SESSION_HANDLE session, CK_BYTE_PTR data, CK_ULONG length, CK_BYTE_PTR target, CK_ULONG_PTR room) { \
        return logged(function(session, __VA_ARGS__, data, length, target, room)); \
    }
#define ENDS(name, operation) \
    CK_RV name(CK_SESSION_HANDLE session, CK_BYTE_PTR target, CK_ULONG_PTR room) { \
        return logged(transform(session, "last", operation, NULL, 0, target, room)); \
    }

/* SunPKCS11 passes a copy of the IV, and frees it unread. Other Java wrappers can read it, so ask for the library. */
static bool is_in_sun_pkcs11(const void *address) {
    Dl_info library;
    return dladdr(address, &library) && library.dli_fname && strstr(library.dli_fname, "libj2pkcs11.");
}

CK_RV C_EncryptInit(CK_SESSION_HANDLE session, CK_MECHANISM_PTR mechanism, CK_OBJECT_HANDLE key) {
    CK_RV rv = begin_operation(session, "encrypt", mechanism, key);
    if (rv == CKR_OK && mechanism->mechanism == CKM_AES_GCM && is_in_sun_pkcs11(__builtin_return_address(0))) {
        rv = send_call(begin_call(session, "dropsIv", 0));
    }
    return logged(rv);
}

TRANSFORMS(C_Encrypt, transform_whole, "encrypt")
TRANSFORMS(C_EncryptUpdate, transform_part, "encrypt")
ENDS(C_EncryptFinal, "encrypt")

BEGINS(C_DecryptInit, "decrypt")
TRANSFORMS(C_Decrypt, transform_whole, "decrypt")
TRANSFORMS(C_DecryptUpdate, transform_part, "decrypt")
ENDS(C_DecryptFinal, "decrypt")

CK_RV C_DigestInit(CK_SESSION_HANDLE hSession, CK_MECHANISM_PTR pMechanism) {
    return logged(begin_operation(hSession, "digest", pMechanism, CK_INVALID_HANDLE));
}

TRANSFORMS(C_Digest, transform_long, "digest")
TAKES_PARTS(C_DigestUpdate, "digest")
ENDS(C_DigestFinal, "digest")

BEGINS(C_SignInit, "sign")
TRANSFORMS(C_Sign, transform_long, "sign")
TAKES_PARTS(C_SignUpdate, "sign")
ENDS(C_SignFinal, "sign")

BEGINS(C_VerifyInit, "verify")
TAKES_PARTS(C_VerifyUpdate, "verify")

static CK_RV verify(CK_SESSION_HANDLE session, const char *method, const CK_BYTE *data, CK_ULONG length,
                    const CK_BYTE *signature, CK_ULONG signature_length) {
    Call call = begin_call(session, method, 2);
    write_data(&call, data, length);
    write_data(&call, signature, signature_length);

    exchange(&call);
    if (strcmp(method, "check") == 0) {
        mark_finished(&call, "verify");
    }
    return end_operation_call(&call, "verify");
}

CK_RV C_Verify(CK_SESSION_HANDLE hSession, CK_BYTE_PTR pData, CK_ULONG ulDataLen, CK_BYTE_PTR pSignature,
               CK_ULONG ulSignatureLen) {
    const CK_BYTE *data = pData;
    CK_RV rv = send_ahead(hSession, "ahead", "verify", &data, &ulDataLen);
    if (rv != CKR_OK) {
        return logged(rv);
    }
    return logged(verify(hSession, "check", data, ulDataLen, pSignature, ulSignatureLen));
}

CK_RV C_VerifyFinal(CK_SESSION_HANDLE hSession, CK_BYTE_PTR pSignature, CK_ULONG ulSignatureLen) {
    return logged(verify(hSession, "checkLast", NULL, 0, pSignature, ulSignatureLen));
}
