// CKM_AES_CMAC is listed as able to derive keys.
// Source: seen, client SDK 5.18.1
// Prints: 1 CKR_OK
#include "fact.h"

CK_RV fact(CK_SESSION_HANDLE session) {
    (void)session;
    CK_MECHANISM_INFO info = {0};
    CK_RV code = f->C_GetMechanismInfo(slot(), CKM_AES_CMAC, &info);
    printf("%d ", !!(info.flags & CKF_DERIVE));
    return code;
}
