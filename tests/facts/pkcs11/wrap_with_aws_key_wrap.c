// AWS's mechanism 0x80002109 wraps a key as RFC 3394: eight bytes longer than the key.
// Source: documented, https://docs.aws.amazon.com/cloudhsm/latest/userguide/pkcs11-mechanisms.html
// Prints: 40 CKR_OK
#include "fact.h"

CK_RV fact(CK_SESSION_HANDLE session) {
    CK_BYTE wrapped[64];
    CK_ULONG length = sizeof wrapped;
    CK_MECHANISM wrapping = {CKM_VENDOR_DEFINED | CKM_AES_KEY_WRAP, NULL, 0};
    CK_RV code = f->C_WrapKey(session, &wrapping, aes_key(session), aes_key(session), wrapped, &length);
    printf("%lu ", length);
    return code;
}
