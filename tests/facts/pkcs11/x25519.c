// X25519 is not supported.
// Source: seen, SDK 5.18, https://github.com/Princemachiavelli/cakeys/tree/6d4beab9b0/profiles/modules/aws-cloudhsm
// Prints: CKR_MECHANISM_INVALID
#include "fact.h"

CK_RV fact(CK_SESSION_HANDLE session) {
    CK_BYTE x25519[] = {0x06, 0x03, 0x2b, 0x65, 0x6e};
    CK_ATTRIBUTE template[] = {{CKA_EC_PARAMS, x25519, sizeof x25519}};
    CK_MECHANISM generation = {0x1056, NULL, 0}; /* CKM_EC_MONTGOMERY_KEY_PAIR_GEN of PKCS#11 3.0 */
    CK_OBJECT_HANDLE public, private;
    ec_pair(session, &public, &private);
    return f->C_GenerateKeyPair(session, &generation, template, 1, NULL, 0, &public, &private);
}
