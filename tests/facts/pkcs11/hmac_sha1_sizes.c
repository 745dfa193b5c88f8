// The library lists key sizes of 1 to 64 bytes for HMAC with SHA-1.
// Source: seen, SDK 5.18, https://github.com/Princemachiavelli/cakeys/tree/6d4beab9b0/profiles/modules/aws-cloudhsm
// Prints: 1 to 64 CKR_OK
#include "fact.h"

CK_RV fact(CK_SESSION_HANDLE session) {
    (void)session;
    CK_MECHANISM_INFO info = {0};
    CK_RV code = f->C_GetMechanismInfo(slot(), CKM_SHA_1_HMAC, &info);
    printf("%lu to %lu ", info.ulMinKeySize, info.ulMaxKeySize);
    return code;
}
