// ECDSA signs with SHA-1, but not in FIPS mode.
// Source: seen, SDK 5.18, https://github.com/Princemachiavelli/cakeys/tree/6d4beab9b0/profiles/modules/aws-cloudhsm
// Prints: CKR_OK
// Prints in FIPS mode: CKR_FUNCTION_FAILED
#include "fact.h"

CK_RV fact(CK_SESSION_HANDLE session) {
    CK_OBJECT_HANDLE public, private;
    ec_pair(session, &public, &private);
    CK_BYTE data[1] = {0}, signature[64];
    CK_ULONG length = sizeof signature;
    OK(f->C_SignInit(session, &(CK_MECHANISM){CKM_ECDSA_SHA256, NULL, 0}, private));
    OK(f->C_Sign(session, data, sizeof data, signature, &length));
    CK_RV code = f->C_SignInit(session, &(CK_MECHANISM){CKM_ECDSA_SHA1, NULL, 0}, private);
    return code ? code : f->C_Sign(session, data, sizeof data, signature, &length);
}
