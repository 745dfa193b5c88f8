// A template cannot have CKA_SIGN_RECOVER, not even as false. Mastercard's pkcs11-tools leaves it out for CloudHSM.
// Source: documented, https://docs.aws.amazon.com/cloudhsm/latest/userguide/pkcs11-attributes-interpreting.html
// Prints: CKR_TEMPLATE_INCONSISTENT
#include "fact.h"

CK_RV fact(CK_SESSION_HANDLE session) {
    CK_MECHANISM generation = {CKM_EC_KEY_PAIR_GEN, NULL, 0};
    CK_BBOOL no = CK_FALSE;
    CK_ATTRIBUTE of_public[] = {BYTES(CKA_EC_PARAMS, P256)};
    CK_ATTRIBUTE of_private[] = {FLAG(CKA_SIGN, no), FLAG(CKA_SIGN_RECOVER, no)};
    CK_OBJECT_HANDLE public, private;
    ec_pair(session, &public, &private);
    return f->C_GenerateKeyPair(session, &generation, of_public, 1, of_private, COUNT(of_private), &public, &private);
}
