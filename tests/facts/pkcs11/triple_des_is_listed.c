// CKM_DES3_ECB is listed in every mode, with keys of 24 bytes.
// Source: seen, SDK 5.18, https://github.com/Princemachiavelli/cakeys/tree/6d4beab9b0/profiles/modules/aws-cloudhsm
// Prints: 24 to 24 CKR_OK
#include "fact.h"

CK_RV fact(CK_SESSION_HANDLE session) {
    (void)session;
    CK_MECHANISM_INFO info = {0};
    CK_RV code = f->C_GetMechanismInfo(slot(), CKM_DES3_ECB, &info);
    printf("%lu to %lu ", info.ulMinKeySize, info.ulMaxKeySize);
    return code;
}
