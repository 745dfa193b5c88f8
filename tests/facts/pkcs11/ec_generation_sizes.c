// The library lists curves of 256 to 521 bits for key generation, although P-224 works too.
// Source: seen, SDK 5.18, https://github.com/Princemachiavelli/cakeys/tree/6d4beab9b0/profiles/modules/aws-cloudhsm
// Prints: 256 to 521 CKR_OK
#include "fact.h"

CK_RV fact(CK_SESSION_HANDLE session) {
    (void)session;
    CK_MECHANISM_INFO info = {0};
    CK_RV code = f->C_GetMechanismInfo(slot(), CKM_EC_KEY_PAIR_GEN, &info);
    printf("%lu to %lu ", info.ulMinKeySize, info.ulMaxKeySize);
    return code;
}
