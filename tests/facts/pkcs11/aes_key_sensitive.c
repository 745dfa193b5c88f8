// An AES key may be generated with CKA_SENSITIVE true. Cosmian's KMS reports CKR_ATTRIBUTE_VALUE_INVALID instead.
// Source: documented, https://github.com/aws-samples/aws-cloudhsm-pkcs11-examples, src/generate/aes_generate.c
// Prints: CKR_OK
#include "fact.h"

CK_RV fact(CK_SESSION_HANDLE session) {
    CK_MECHANISM generation = {CKM_AES_KEY_GEN, NULL, 0};
    CK_ULONG length = 32;
    CK_ATTRIBUTE template[] = {FLAG(CKA_VALUE_LEN, length), FLAG(CKA_SENSITIVE, yes)};
    CK_OBJECT_HANDLE key;
    return f->C_GenerateKey(session, &generation, template, COUNT(template), &key);
}
