// C_SeedRandom is not supported.
// Source: documented, https://docs.aws.amazon.com/cloudhsm/latest/userguide/pkcs11-apis.html
// Prints: CKR_FUNCTION_NOT_SUPPORTED
#include "fact.h"

CK_RV fact(CK_SESSION_HANDLE session) {
    return f->C_SeedRandom(session, (CK_BYTE_PTR) "seed", 4);
}
