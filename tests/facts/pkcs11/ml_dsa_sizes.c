// AWS's mechanism 0x8000001C generates ML-DSA keys. Its sizes are the bytes of the public key.
// Source: seen, SDK 5.18, https://github.com/Princemachiavelli/cakeys/tree/6d4beab9b0/profiles/modules/aws-cloudhsm
// Prints: 1312 to 2592 CKR_OK
#include "fact.h"

CK_RV fact(CK_SESSION_HANDLE session) {
    (void)session;
    CK_MECHANISM_INFO info = {0};
    CK_RV code = f->C_GetMechanismInfo(slot(), CKM_VENDOR_DEFINED | 0x1c, &info);
    printf("%lu to %lu ", info.ulMinKeySize, info.ulMaxKeySize);
    return code;
}
