// A generic secret may have CKA_ENCRYPT false, although the attribute is listed as unsupported.
// Source: inferred, libraries set every flag
// Prints: CKR_OK
#include "fact.h"

CK_RV fact(CK_SESSION_HANDLE session) {
    CK_MECHANISM generation = {CKM_GENERIC_SECRET_KEY_GEN, NULL, 0};
    CK_ULONG length = 32;
    CK_BBOOL encrypts = CK_FALSE;
    CK_ATTRIBUTE template[] = {FLAG(CKA_VALUE_LEN, length), FLAG(CKA_ENCRYPT, encrypts)};
    CK_OBJECT_HANDLE key;
    generic_secret(session);
    return f->C_GenerateKey(session, &generation, template, COUNT(template), &key);
}
