// C_SeedRandom is not supported.
// Source: documented, user guide, "Supported API operations for the PKCS #11 library"
// Prints: CKR_FUNCTION_NOT_SUPPORTED
#include "fact.h"

CK_RV fact(CK_SESSION_HANDLE session) {
    return f->C_SeedRandom(session, (CK_BYTE_PTR) "seed", 4);
}
