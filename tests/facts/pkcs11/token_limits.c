// A program has 1024 sessions at most, and a password 8 to 32 characters.
// Source: seen, SDK 5.18, https://github.com/Princemachiavelli/cakeys/tree/6d4beab9b0/profiles/modules/aws-cloudhsm
// Prints: 1024 sessions, PIN 8 to 32 CKR_OK
#include "fact.h"

CK_RV fact(CK_SESSION_HANDLE session) {
    (void)session;
    CK_TOKEN_INFO info;
    CK_RV code = f->C_GetTokenInfo(slot(), &info);
    printf("%lu sessions, PIN %lu to %lu ", info.ulMaxSessionCount, info.ulMinPinLen, info.ulMaxPinLen);
    return code;
}
