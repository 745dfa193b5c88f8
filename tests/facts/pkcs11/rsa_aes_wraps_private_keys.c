// CKM_RSA_AES_KEY_WRAP wraps EC private keys, and unwraps them.
// Source: seen, SDK 5.18, https://github.com/Princemachiavelli/cakeys/tree/6d4beab9b0/profiles/modules/aws-cloudhsm
// Prints: CKR_OK
#include "fact.h"

CK_RV fact(CK_SESSION_HANDLE session) {
    CK_OBJECT_HANDLE wrapping, unwrapping, public, private, back;
    rsa_pair(session, &wrapping, &unwrapping);
    ec_pair(session, &public, &private);
    CK_RSA_PKCS_OAEP_PARAMS oaep = {CKM_SHA256, CKG_MGF1_SHA256, CKZ_DATA_SPECIFIED, NULL, 0};
    CK_RSA_AES_KEY_WRAP_PARAMS parameters = {256, &oaep};
    CK_MECHANISM wrap = {CKM_RSA_AES_KEY_WRAP, &parameters, sizeof parameters};
    CK_BYTE wrapped[1000];
    CK_ULONG length = sizeof wrapped;
    OK(f->C_WrapKey(session, &wrap, wrapping, private, wrapped, &length));
    CK_OBJECT_CLASS class = CKO_PRIVATE_KEY;
    CK_KEY_TYPE type = CKK_EC;
    CK_ATTRIBUTE template[] = {{CKA_CLASS, &class, sizeof class}, {CKA_KEY_TYPE, &type, sizeof type}};
    return f->C_UnwrapKey(session, &wrap, unwrapping, wrapped, length, template, 2, &back);
}
