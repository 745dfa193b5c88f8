// RSA keys of 6144 bits cannot be generated.
// Source: seen, SDK 5.18, https://github.com/Princemachiavelli/cakeys/tree/6d4beab9b0/profiles/modules/aws-cloudhsm
// Prints: CKR_ATTRIBUTE_VALUE_INVALID
#include "fact.h"

CK_RV fact(CK_SESSION_HANDLE session) {
    CK_ULONG bits = 6144;
    CK_BYTE exponent[] = {1, 0, 1};
    CK_ATTRIBUTE template[] = {
        {CKA_MODULUS_BITS, &bits, sizeof bits},
        {CKA_PUBLIC_EXPONENT, exponent, sizeof exponent},
    };
    CK_MECHANISM generation = {CKM_RSA_PKCS_KEY_PAIR_GEN, NULL, 0};
    CK_OBJECT_HANDLE public, private;
    rsa_pair(session, &public, &private);
    return f->C_GenerateKeyPair(session, &generation, template, 2, NULL, 0, &public, &private);
}
