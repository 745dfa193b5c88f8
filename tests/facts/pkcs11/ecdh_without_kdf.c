// ECDH without a key derivation function is disabled.
// Source: seen, SDK 5.18, https://github.com/Princemachiavelli/cakeys/tree/6d4beab9b0/profiles/modules/aws-cloudhsm
// Prints: CKR_ATTRIBUTE_VALUE_INVALID
#include "fact.h"

CK_RV fact(CK_SESSION_HANDLE session) {
    CK_OBJECT_HANDLE public, private, secret;
    ec_pair(session, &public, &private);
    CK_BYTE point[67];
    CK_ATTRIBUTE asked[] = {{CKA_EC_POINT, point, sizeof point}};
    OK(f->C_GetAttributeValue(session, public, asked, 1));
    CK_ECDH1_DERIVE_PARAMS parameters = {CKD_NULL, 0, NULL, sizeof point, point};
    CK_OBJECT_CLASS class = CKO_SECRET_KEY;
    CK_KEY_TYPE type = CKK_GENERIC_SECRET;
    CK_ULONG length = 32;
    CK_ATTRIBUTE template[] = {
        {CKA_CLASS, &class, sizeof class},
        {CKA_KEY_TYPE, &type, sizeof type},
        {CKA_VALUE_LEN, &length, sizeof length},
    };
    CK_MECHANISM ecdh = {CKM_ECDH1_DERIVE, &parameters, sizeof parameters};
    return f->C_DeriveKey(session, &ecdh, private, template, 3, &secret);
}
