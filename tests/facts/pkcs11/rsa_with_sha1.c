// RSA signs with SHA-1 in every mode.
// Source: seen, SDK 5.18, https://github.com/Princemachiavelli/cakeys/tree/6d4beab9b0/profiles/modules/aws-cloudhsm
// Prints: CKR_OK
#include "fact.h"

CK_RV fact(CK_SESSION_HANDLE session) {
    CK_OBJECT_HANDLE public, private;
    rsa_pair(session, &public, &private);
    CK_BYTE data[1] = {0}, signature[256];
    CK_ULONG length = sizeof signature;
    CK_RV code = f->C_SignInit(session, &(CK_MECHANISM){CKM_SHA1_RSA_PKCS, NULL, 0}, private);
    return code ? code : f->C_Sign(session, data, sizeof data, signature, &length);
}
