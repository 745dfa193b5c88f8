// Brainpool curves are not supported.
// Source: seen, SDK 5.18, https://github.com/Princemachiavelli/cakeys/tree/6d4beab9b0/profiles/modules/aws-cloudhsm
// Prints: CKR_ATTRIBUTE_VALUE_INVALID
#include "fact.h"

CK_RV fact(CK_SESSION_HANDLE session) {
    CK_BYTE brainpool_p256r1[] = {0x06, 0x09, 0x2b, 0x24, 0x03, 0x03, 0x02, 0x08, 0x01, 0x01, 0x07};
    CK_ATTRIBUTE template[] = {{CKA_EC_PARAMS, brainpool_p256r1, sizeof brainpool_p256r1}};
    CK_MECHANISM generation = {CKM_EC_KEY_PAIR_GEN, NULL, 0};
    CK_OBJECT_HANDLE public, private;
    ec_pair(session, &public, &private);
    return f->C_GenerateKeyPair(session, &generation, template, 1, NULL, 0, &public, &private);
}
