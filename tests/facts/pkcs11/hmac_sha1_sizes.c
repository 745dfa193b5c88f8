// The library lists key sizes of 1 to 64 bytes for HMAC with SHA-1.
// Source: seen, hsm2m.medium with client SDK 5.18.1
// Prints: 1 to 64 CKR_OK
#include "fact.h"

CK_RV fact(CK_SESSION_HANDLE session) {
    (void)session;
    CK_MECHANISM_INFO info = {0};
    CK_RV code = f->C_GetMechanismInfo(slot(), CKM_SHA_1_HMAC, &info);
    printf("%lu to %lu ", info.ulMinKeySize, info.ulMaxKeySize);
    return code;
}
