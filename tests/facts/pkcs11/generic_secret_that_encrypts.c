// A generic secret cannot have CKA_ENCRYPT true.
// Source: documented, https://docs.aws.amazon.com/cloudhsm/latest/userguide/pkcs11-attributes-interpreting.html
// Prints: CKR_TEMPLATE_INCONSISTENT
#include "fact.h"

CK_RV fact(CK_SESSION_HANDLE session) {
    CK_MECHANISM generation = {CKM_GENERIC_SECRET_KEY_GEN, NULL, 0};
    CK_ULONG length = 32;
    CK_BBOOL encrypts = CK_TRUE;
    CK_ATTRIBUTE template[] = {FLAG(CKA_VALUE_LEN, length), FLAG(CKA_ENCRYPT, encrypts)};
    CK_OBJECT_HANDLE key;
    generic_secret(session);
    return f->C_GenerateKey(session, &generation, template, COUNT(template), &key);
}
