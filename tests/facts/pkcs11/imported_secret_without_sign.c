// An imported secret key whose template has no CKA_SIGN computes no HMAC.
// Source: documented, https://docs.aws.amazon.com/cloudhsm/latest/userguide/pkcs11-attributes-interpreting.html
// Prints: CKR_KEY_FUNCTION_NOT_PERMITTED
#include "fact.h"

CK_RV fact(CK_SESSION_HANDLE session) {
    CK_OBJECT_CLASS class = CKO_SECRET_KEY;
    CK_KEY_TYPE type = CKK_GENERIC_SECRET;
    CK_BYTE value[32] = {1};
    CK_ATTRIBUTE template[] = {FLAG(CKA_CLASS, class), FLAG(CKA_KEY_TYPE, type), BYTES(CKA_VALUE, value)};
    CK_OBJECT_HANDLE key;
    OK(f->C_CreateObject(session, template, COUNT(template), &key));
    return f->C_SignInit(session, &(CK_MECHANISM){CKM_SHA256_HMAC, NULL, 0}, key);
}
