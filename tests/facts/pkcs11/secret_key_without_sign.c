// By default, a generated secret key can compute HMACs but cannot encrypt.
// Source: documented, https://docs.aws.amazon.com/cloudhsm/latest/userguide/pkcs11-attributes-interpreting.html
// Prints: sign 1, encrypt 0 CKR_OK
#include "fact.h"

CK_RV fact(CK_SESSION_HANDLE session) {
    CK_ULONG length = 32;
    CK_ATTRIBUTE template[] = {{CKA_VALUE_LEN, &length, sizeof length}};
    CK_OBJECT_HANDLE key;
    OK(f->C_GenerateKey(session, &(CK_MECHANISM){CKM_AES_KEY_GEN, NULL, 0}, template, 1, &key));
    CK_BBOOL sign = 2, encrypt = 2;
    CK_ATTRIBUTE uses[] = {{CKA_SIGN, &sign, sizeof sign}, {CKA_ENCRYPT, &encrypt, sizeof encrypt}};
    CK_RV code = f->C_GetAttributeValue(session, key, uses, 2);
    printf("sign %d, encrypt %d ", sign, encrypt);
    return code;
}
