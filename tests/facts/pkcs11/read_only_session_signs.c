// A read-only session can be opened, and can sign.
// Source: seen, https://github.com/OpenSC/libp11/issues/412; the user guide still says that none can be opened
// Prints: CKR_OK
#include "fact.h"

CK_RV fact(CK_SESSION_HANDLE session) {
    CK_OBJECT_HANDLE public, private;
    ec_pair(session, &public, &private);
    CK_SESSION_HANDLE reading;
    OK(f->C_OpenSession(slot(), CKF_SERIAL_SESSION, NULL, NULL, &reading));
    CK_BYTE digest[32] = {0}, signature[64];
    CK_ULONG length = sizeof signature;
    CK_RV code = f->C_SignInit(reading, &(CK_MECHANISM){CKM_ECDSA, NULL, 0}, private);
    if (!code) code = f->C_Sign(reading, digest, sizeof digest, signature, &length);
    f->C_CloseSession(reading);
    return code;
}
