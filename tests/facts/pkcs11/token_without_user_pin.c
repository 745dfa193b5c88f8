// The token lacks the flag CKF_USER_PIN_INITIALIZED, so that libp11 logs in only if it is forced to.
// Source: seen, SDK 5.18, https://github.com/Princemachiavelli/cakeys/tree/6d4beab9b0/profiles/modules/aws-cloudhsm
// Prints: login 1, initialized 1, user PIN 0 CKR_OK
#include "fact.h"

CK_RV fact(CK_SESSION_HANDLE session) {
    (void)session;
    CK_TOKEN_INFO info;
    CK_RV code = f->C_GetTokenInfo(slot(), &info);
    printf("login %d, initialized %d, user PIN %d ", !!(info.flags & CKF_LOGIN_REQUIRED),
           !!(info.flags & CKF_TOKEN_INITIALIZED), !!(info.flags & CKF_USER_PIN_INITIALIZED));
    return code;
}
