// Keys have no CKA_START_DATE.
// Source: inferred, https://github.com/Cosmian/kms says so in crate/hsm/aws_cloudhsm/src/lib.rs
// Prints: CKR_ATTRIBUTE_TYPE_INVALID
#include "fact.h"

CK_RV fact(CK_SESSION_HANDLE session) {
    CK_BYTE date[8];
    CK_ATTRIBUTE asked[] = {BYTES(CKA_START_DATE, date)};
    return f->C_GetAttributeValue(session, aes_key(session), asked, 1);
}
