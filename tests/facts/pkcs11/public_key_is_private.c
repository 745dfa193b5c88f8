// CKA_PRIVATE of a public key defaults to true.
// Source: seen, SDK 5.18, https://github.com/Princemachiavelli/cakeys/tree/6d4beab9b0/profiles/modules/aws-cloudhsm
// Prints: 1 CKR_OK
#include "fact.h"

CK_RV fact(CK_SESSION_HANDLE session) {
    CK_OBJECT_HANDLE public, private;
    ec_pair(session, &public, &private);
    CK_BBOOL value = 2;
    CK_ATTRIBUTE asked[] = {{CKA_PRIVATE, &value, sizeof value}};
    CK_RV code = f->C_GetAttributeValue(session, public, asked, 1);
    printf("%d ", value);
    return code;
}
