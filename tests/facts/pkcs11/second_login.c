// A program logs in once for all of its sessions.
// Source: seen, https://github.com/aws-samples/aws-cloudhsm-pkcs11-examples/pull/64
// Prints: CKR_USER_ALREADY_LOGGED_IN
#include "fact.h"

CK_RV fact(CK_SESSION_HANDLE session) {
    return f->C_Login(session, CKU_USER, (CK_BYTE_PTR)pin, strlen(pin));
}
