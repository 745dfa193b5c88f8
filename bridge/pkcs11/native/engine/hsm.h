/* What the engine asks of the HSM, through Cryptoki. Each function logs why it fails. */
#pragma once

#include "libcrypto.h"

#include "../failures.h"
#include "../library.h"

enum { MAX_PUBLIC_BYTES = 2048 };

/* A private key in the HSM, as a reference file names it; bridge/cli/formats/reference_pem.py has the format. */
typedef struct {
    CK_OBJECT_HANDLE handle;
    CK_ATTRIBUTE_TYPE attribute; /* CKA_MODULUS or CKA_EC_POINT */
    size_t length;
    CK_BYTE value[MAX_PUBLIC_BYTES]; /* of that attribute */
} Reference;

/* A reference's private value begins with the mark and the handle. */
#define MARK "hsmbridge"
enum { MARK_BYTES = sizeof MARK - 1, PLACEHOLDER_BYTES = MARK_BYTES + 8 };

/* Returns whether a key's private value is that of a reference, and then sets the handle. */
bool read_placeholder(const BIGNUM *private_value, Reference *reference);
void write_placeholder(CK_OBJECT_HANDLE handle, CK_BYTE placeholder[PLACEHOLDER_BYTES]);

/* Connects and logs in, unless this process has done so. */
bool log_in(void);

/* Signs or decrypts. `length` is the room in `result`, and then the length of the result. */
bool sign_in_hsm(const Reference *key, CK_MECHANISM_TYPE mechanism, const CK_BYTE *data, size_t data_length,
                 CK_BYTE *result, CK_ULONG *length);
bool decrypt_in_hsm(const Reference *key, CK_MECHANISM_TYPE mechanism, const CK_BYTE *data, size_t data_length,
                    CK_BYTE *result, CK_ULONG *length);

/* Generates a persistent key pair with one or two `sizes` attributes; `key` names the attribute to read of it. */
bool generate_in_hsm(CK_MECHANISM_TYPE mechanism, const CK_ATTRIBUTE *sizes, size_t count, Reference *key);

/* Logs and reports that the engine refuses an operation, as AWS's does. */
void refuse_operation(const char *operation, CK_RV code, const char *finding, const char *reason);
