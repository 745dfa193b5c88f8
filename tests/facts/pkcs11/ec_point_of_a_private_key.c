// Only the public key of a pair has CKA_EC_POINT.
// Source: documented, https://docs.aws.amazon.com/cloudhsm/latest/userguide/pkcs11-attributes-interpreting.html
// Prints: CKR_ATTRIBUTE_TYPE_INVALID
#include "fact.h"

CK_RV fact(CK_SESSION_HANDLE session) {
    CK_OBJECT_HANDLE public, private;
    CK_BYTE point[67];
    ec_pair(session, &public, &private);
    return f->C_GetAttributeValue(session, private, &(CK_ATTRIBUTE)BYTES(CKA_EC_POINT, point), 1);
}
