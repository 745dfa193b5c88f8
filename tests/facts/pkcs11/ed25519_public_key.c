// An Ed25519 key has the type CKK_EC, and its CKA_EC_POINT is the whole 44-byte SubjectPublicKeyInfo.
// Source: seen, SDK 5.18, https://github.com/Princemachiavelli/cakeys, crates/aws-cloudhsm
// Prints: type 0x3, 44 bytes CKR_OK
// Needs: non-FIPS mode
#include "fact.h"

CK_RV fact(CK_SESSION_HANDLE session) {
    CK_BYTE ed25519[] = {0x06, 0x03, 0x2b, 0x65, 0x70}, point[100];
    CK_ATTRIBUTE template[] = {{CKA_EC_PARAMS, ed25519, sizeof ed25519}};
    CK_MECHANISM generation = {CKM_EC_KEY_PAIR_GEN, NULL, 0};
    CK_OBJECT_HANDLE public, private;
    OK(f->C_GenerateKeyPair(session, &generation, template, 1, NULL, 0, &public, &private));
    CK_KEY_TYPE type;
    CK_ATTRIBUTE asked[] = {{CKA_KEY_TYPE, &type, sizeof type}, {CKA_EC_POINT, point, sizeof point}};
    CK_RV code = f->C_GetAttributeValue(session, public, asked, 2);
    if (!code) printf("type 0x%lx, %lu bytes ", type, asked[1].ulValueLen);
    return code;
}
