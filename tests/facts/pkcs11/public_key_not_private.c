// A public key cannot have CKA_PRIVATE false.
// Source: seen, SDK 5.18, https://github.com/Princemachiavelli/cakeys/tree/6d4beab9b0/profiles/modules/aws-cloudhsm
// Prints: CKR_ATTRIBUTE_VALUE_INVALID
#include "fact.h"

CK_RV fact(CK_SESSION_HANDLE session) {
    CK_BBOOL no = CK_FALSE;
    CK_ATTRIBUTE template[] = {{CKA_EC_PARAMS, P256, sizeof P256}, {CKA_PRIVATE, &no, sizeof no}};
    CK_MECHANISM generation = {CKM_EC_KEY_PAIR_GEN, NULL, 0};
    CK_OBJECT_HANDLE public, private;
    ec_pair(session, &public, &private);
    return f->C_GenerateKeyPair(session, &generation, template, 2, NULL, 0, &public, &private);
}
