// A private key whose template has no CKA_SIGN does not sign.
// Source: documented, https://docs.aws.amazon.com/cloudhsm/latest/userguide/pkcs11-attributes-interpreting.html
// Prints: CKR_KEY_FUNCTION_NOT_PERMITTED
#include "fact.h"

CK_RV fact(CK_SESSION_HANDLE session) {
    CK_ATTRIBUTE curve[] = {{CKA_EC_PARAMS, P256, sizeof P256}};
    CK_MECHANISM generation = {CKM_EC_KEY_PAIR_GEN, NULL, 0};
    CK_OBJECT_HANDLE public, private;
    OK(f->C_GenerateKeyPair(session, &generation, curve, 1, NULL, 0, &public, &private));
    return f->C_SignInit(session, &(CK_MECHANISM){CKM_ECDSA, NULL, 0}, private);
}
