// Two keys may have one CKA_ID. An hsm1.medium refused that.
// Source: inferred, https://github.com/awsdocs/aws-cloudhsm-user-guide/issues/26 says that it was mended
// Prints: CKR_OK
#include "fact.h"

CK_RV fact(CK_SESSION_HANDLE session) {
    CK_MECHANISM generation = {CKM_AES_KEY_GEN, NULL, 0};
    CK_ULONG length = 32;
    CK_ATTRIBUTE template[] = {FLAG(CKA_VALUE_LEN, length), {CKA_ID, TEXT(label)}};
    CK_OBJECT_HANDLE first, second;
    OK(f->C_GenerateKey(session, &generation, template, COUNT(template), &first));
    return f->C_GenerateKey(session, &generation, template, COUNT(template), &second);
}
