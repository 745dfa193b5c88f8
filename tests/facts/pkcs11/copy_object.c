// C_CopyObject is not supported.
// Source: documented, https://docs.aws.amazon.com/cloudhsm/latest/userguide/pkcs11-apis.html
// Prints: CKR_FUNCTION_NOT_SUPPORTED
#include "fact.h"

CK_RV fact(CK_SESSION_HANDLE session) {
    CK_OBJECT_HANDLE copy;
    return f->C_CopyObject(session, aes_key(session), NULL, 0, &copy);
}
