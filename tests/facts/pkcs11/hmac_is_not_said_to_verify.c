// HMAC mechanisms are listed for signing only, but they verify too.
// Source: seen, client SDK 5.18.1
// Prints: 0 CKR_OK
#include "fact.h"

CK_RV fact(CK_SESSION_HANDLE session) {
    (void)session;
    CK_MECHANISM_INFO info = {0};
    CK_RV code = f->C_GetMechanismInfo(slot(), CKM_SHA256_HMAC, &info);
    printf("%d ", !!(info.flags & CKF_VERIFY));
    return code;
}
