// C_GetObjectSize is not supported.
// Source: documented, https://docs.aws.amazon.com/cloudhsm/latest/userguide/pkcs11-apis.html
// Prints: CKR_FUNCTION_NOT_SUPPORTED
#include "fact.h"

CK_RV fact(CK_SESSION_HANDLE session) {
    CK_ULONG size;
    return f->C_GetObjectSize(session, aes_key(session), &size);
}
