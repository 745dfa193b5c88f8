// CKA_WRAP_TEMPLATE of an AES key can be read. xipki and Mastercard's pkcs11-tools avoid that.
// Source: documented, https://docs.aws.amazon.com/cloudhsm/latest/userguide/pkcs11-attributes-interpreting.html
// Prints: CKR_OK
#include "fact.h"

CK_RV fact(CK_SESSION_HANDLE session) {
    CK_ATTRIBUTE asked[] = {{CKA_WRAP_TEMPLATE, NULL, 0}};
    return f->C_GetAttributeValue(session, aes_key(session), asked, 1);
}
