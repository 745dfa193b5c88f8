// CKM_RSA_X_509 does not wrap keys; CKM_RSA_PKCS does.
// Source: seen, SDK 5.18, https://github.com/Princemachiavelli/cakeys/tree/6d4beab9b0/profiles/modules/aws-cloudhsm
// Prints: 0 CKR_OK
#include "fact.h"

CK_RV fact(CK_SESSION_HANDLE session) {
    (void)session;
    CK_MECHANISM_INFO info = {0};
    CK_RV code = f->C_GetMechanismInfo(slot(), CKM_RSA_X_509, &info);
    printf("%d ", !!(info.flags & CKF_WRAP));
    return code;
}
