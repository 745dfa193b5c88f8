// An ECDSA signature is r and s concatenated.
// Source: documented, the standard, PKCS#11 2.40
// Prints: 64 CKR_OK
#include "fact.h"

CK_RV fact(CK_SESSION_HANDLE session) {
    CK_OBJECT_HANDLE public, private;
    ec_pair(session, &public, &private);
    CK_BYTE data[100] = {0}, signature[200];
    CK_ULONG length = sizeof signature;
    CK_RV code = f->C_SignInit(session, &(CK_MECHANISM){CKM_ECDSA_SHA256, NULL, 0}, private);
    if (!code) code = f->C_Sign(session, data, sizeof data, signature, &length);
    printf("%lu ", length);
    return code;
}
