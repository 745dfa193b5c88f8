// Ed25519 keys come from CKM_EC_KEY_PAIR_GEN, but not in FIPS mode.
// Source: seen, SDK 5.18, https://github.com/Princemachiavelli/cakeys, crates/aws-cloudhsm
// Prints: CKR_OK
// Prints in FIPS mode: CKR_ATTRIBUTE_VALUE_INVALID
#include "fact.h"

CK_RV fact(CK_SESSION_HANDLE session) {
    CK_BYTE ed25519[] = {0x06, 0x03, 0x2b, 0x65, 0x70};
    CK_ATTRIBUTE template[] = {{CKA_EC_PARAMS, ed25519, sizeof ed25519}};
    CK_MECHANISM generation = {CKM_EC_KEY_PAIR_GEN, NULL, 0};
    CK_OBJECT_HANDLE public, private;
    ec_pair(session, &public, &private);
    return f->C_GenerateKeyPair(session, &generation, template, 1, NULL, 0, &public, &private);
}
