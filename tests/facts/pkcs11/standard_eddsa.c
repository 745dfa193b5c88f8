// The standard CKM_EDDSA is not supported: AWS has its own mechanism.
// Source: seen, SDK 5.18, https://github.com/Princemachiavelli/cakeys/tree/6d4beab9b0/profiles/modules/aws-cloudhsm
// Prints: CKR_MECHANISM_INVALID
#include "fact.h"

CK_RV fact(CK_SESSION_HANDLE session) {
    (void)session;
    CK_MECHANISM_INFO info;
    return f->C_GetMechanismInfo(slot(), CKM_EDDSA, &info);
}
