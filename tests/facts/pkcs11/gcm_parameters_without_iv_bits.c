// AES-GCM wraps only with the 48-byte parameter structure that has ulIvBits.
// Source: seen, https://github.com/besu-eth/besu-hsm-plugin
// Prints: CKR_MECHANISM_PARAM_INVALID
#include "fact.h"

CK_RV fact(CK_SESSION_HANDLE session) {
    struct {
        CK_BYTE_PTR iv;
        CK_ULONG iv_length;
        CK_BYTE_PTR additional;
        CK_ULONG additional_length, tag_bits;
    } parameters = {(CK_BYTE[12]){0}, 12, NULL, 0, 128};
    CK_MECHANISM gcm = {CKM_AES_GCM, &parameters, sizeof parameters};
    CK_BYTE wrapped[64];
    CK_ULONG length = sizeof wrapped;
    return f->C_WrapKey(session, &gcm, aes_key(session), aes_key(session), wrapped, &length);
}
