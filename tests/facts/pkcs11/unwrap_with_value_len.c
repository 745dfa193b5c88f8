// C_UnwrapKey refuses a template with CKA_VALUE_LEN.
// Source: seen, SDK 5.18, https://github.com/Princemachiavelli/cakeys/tree/6d4beab9b0/profiles/modules/aws-cloudhsm
// Prints: CKR_ATTRIBUTE_TYPE_INVALID
#include "fact.h"

CK_RV fact(CK_SESSION_HANDLE session) {
    CK_OBJECT_HANDLE wrapping = aes_key(session), key;
    CK_MECHANISM wrap = {CKM_VENDOR_DEFINED | CKM_AES_KEY_WRAP, NULL, 0};
    CK_BYTE wrapped[64];
    CK_ULONG size = sizeof wrapped, length = 32;
    OK(f->C_WrapKey(session, &wrap, wrapping, aes_key(session), wrapped, &size));
    CK_OBJECT_CLASS class = CKO_SECRET_KEY;
    CK_KEY_TYPE type = CKK_AES;
    CK_ATTRIBUTE template[] = {
        {CKA_CLASS, &class, sizeof class},
        {CKA_KEY_TYPE, &type, sizeof type},
        {CKA_VALUE_LEN, &length, sizeof length},
    };
    return f->C_UnwrapKey(session, &wrap, wrapping, wrapped, size, template, 3, &key);
}
