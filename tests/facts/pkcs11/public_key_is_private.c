// CKA_PRIVATE of a public key defaults to true.
// Source: seen, client SDK 5.18.1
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
