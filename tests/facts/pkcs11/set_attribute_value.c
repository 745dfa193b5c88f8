// C_SetAttributeValue cannot change a key; cloudhsm-cli can.
// Source: documented, https://docs.aws.amazon.com/cloudhsm/latest/userguide/pkcs11-apis.html
// Prints: CKR_FUNCTION_NOT_SUPPORTED
#include "fact.h"

CK_RV fact(CK_SESSION_HANDLE session) {
    CK_ATTRIBUTE changed[] = {{CKA_LABEL, TEXT(label)}};
    return f->C_SetAttributeValue(session, aes_key(session), changed, 1);
}
