// HMAC keys are generic secrets: the key type CKK_SHA256_HMAC is refused.
// Source: seen, SDK 5.18, https://github.com/Princemachiavelli/cakeys/tree/6d4beab9b0/profiles/modules/aws-cloudhsm
// Prints: CKR_ATTRIBUTE_VALUE_INVALID
#include "fact.h"

CK_RV fact(CK_SESSION_HANDLE session) {
    CK_ULONG length = 32;
    CK_KEY_TYPE type = CKK_SHA256_HMAC;
    CK_ATTRIBUTE template[] = {{CKA_VALUE_LEN, &length, sizeof length}, {CKA_KEY_TYPE, &type, sizeof type}};
    CK_OBJECT_HANDLE key;
    generic_secret(session);
    return f->C_GenerateKey(session, &(CK_MECHANISM){CKM_GENERIC_SECRET_KEY_GEN, NULL, 0}, template, 2, &key);
}
