// The standard AES key wrap is not supported: AWS has its own mechanisms.
// Source: seen, SDK 5.18, https://github.com/Princemachiavelli/cakeys/tree/6d4beab9b0/profiles/modules/aws-cloudhsm
// Prints: CKR_MECHANISM_INVALID
#include "fact.h"

CK_RV fact(CK_SESSION_HANDLE session) {
    CK_BYTE wrapped[64];
    CK_ULONG length = sizeof wrapped;
    CK_MECHANISM wrapping = {CKM_AES_KEY_WRAP, NULL, 0};
    return f->C_WrapKey(session, &wrapping, aes_key(session), aes_key(session), wrapped, &length);
}
