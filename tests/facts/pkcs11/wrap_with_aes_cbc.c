// AES-CBC cannot wrap keys.
// Source: seen, the README of https://github.com/besu-eth/besu-hsm-plugin
// Prints: CKR_MECHANISM_INVALID
#include "fact.h"

CK_RV fact(CK_SESSION_HANDLE session) {
    CK_BYTE iv[16] = {0}, wrapped[64];
    CK_ULONG length = sizeof wrapped;
    CK_MECHANISM wrapping = {CKM_AES_CBC, iv, sizeof iv};
    return f->C_WrapKey(session, &wrapping, aes_key(session), aes_key(session), wrapped, &length);
}
