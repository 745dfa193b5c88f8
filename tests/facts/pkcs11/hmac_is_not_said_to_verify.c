// HMAC mechanisms are listed for signing only, but they verify too.
// Source: seen, SDK 5.18, https://github.com/Princemachiavelli/cakeys/tree/6d4beab9b0/profiles/modules/aws-cloudhsm
// Prints: 0 CKR_OK
#include "fact.h"

CK_RV fact(CK_SESSION_HANDLE session) {
    (void)session;
    CK_MECHANISM_INFO info = {0};
    CK_RV code = f->C_GetMechanismInfo(slot(), CKM_SHA256_HMAC, &info);
    printf("%d ", !!(info.flags & CKF_VERIFY));
    return code;
}
