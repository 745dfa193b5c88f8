// Pure Ed25519 takes no data in parts. The code is inferred.
// Source: documented, https://docs.aws.amazon.com/cloudhsm/latest/userguide/pkcs11-mechanisms.html
// Prints: CKR_FUNCTION_NOT_SUPPORTED
// Needs: non-FIPS mode
#include "fact.h"

CK_RV fact(CK_SESSION_HANDLE session) {
    CK_BYTE ed25519[] = {0x06, 0x03, 0x2b, 0x65, 0x70};
    CK_MECHANISM generation = {CKM_EC_KEY_PAIR_GEN, NULL, 0}, eddsa = {CKM_CLOUDHSM_EDDSA, NULL, 0};
    CK_ATTRIBUTE of_public = BYTES(CKA_EC_PARAMS, ed25519), of_private = FLAG(CKA_SIGN, yes);
    CK_OBJECT_HANDLE public, private;
    OK(f->C_GenerateKeyPair(session, &generation, &of_public, 1, &of_private, 1, &public, &private));
    OK(f->C_SignInit(session, &eddsa, private));
    return f->C_SignUpdate(session, TEXT("part"));
}
