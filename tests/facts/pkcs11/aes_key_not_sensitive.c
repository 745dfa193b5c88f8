// An AES key may be generated with CKA_SENSITIVE false. Cosmian's KMS reports CKR_ATTRIBUTE_VALUE_INVALID instead.
// Source: documented, https://docs.aws.amazon.com/cloudhsm/latest/userguide/pkcs11-attributes-interpreting.html
// Prints: CKR_OK
#include "fact.h"

CK_RV fact(CK_SESSION_HANDLE session) {
    CK_MECHANISM generation = {CKM_AES_KEY_GEN, NULL, 0};
    CK_ULONG length = 32;
    CK_BBOOL sensitive = CK_FALSE;
    CK_ATTRIBUTE template[] = {FLAG(CKA_VALUE_LEN, length), FLAG(CKA_SENSITIVE, sensitive)};
    CK_OBJECT_HANDLE key;
    return f->C_GenerateKey(session, &generation, template, COUNT(template), &key);
}
