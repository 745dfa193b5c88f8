// Keys have no CKA_ALLOWED_MECHANISMS.
// Source: seen, SDK 5.18, https://github.com/Princemachiavelli/cakeys/tree/6d4beab9b0/profiles/modules/aws-cloudhsm
// Prints: CKR_ATTRIBUTE_TYPE_INVALID
#include "fact.h"

CK_RV fact(CK_SESSION_HANDLE session) {
    CK_MECHANISM_TYPE allowed[8];
    CK_ATTRIBUTE asked[] = {{CKA_ALLOWED_MECHANISMS, allowed, sizeof allowed}};
    return f->C_GetAttributeValue(session, aes_key(session), asked, 1);
}
