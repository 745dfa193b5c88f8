// C_OpenSession refuses a callback.
// Source: seen, https://github.com/openssl-projects/pkcs11-provider/issues/342
// Prints: CKR_ARGUMENTS_BAD
#include "fact.h"

static CK_RV notified(CK_SESSION_HANDLE session, CK_NOTIFICATION event, CK_VOID_PTR application) {
    (void)session, (void)event, (void)application;
    return CKR_OK;
}

CK_RV fact(CK_SESSION_HANDLE session) {
    return f->C_OpenSession(slot(), CKF_SERIAL_SESSION | CKF_RW_SESSION, NULL, notified, &session);
}
