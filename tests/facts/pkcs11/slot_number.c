// The number of the first slot does not fit into 32 bits.
// Source: seen, https://github.com/aws-samples/aws-cloudhsm-pkcs11-examples/pull/64
// Prints: 0x2000000000000001 CKR_OK
#include "fact.h"

CK_RV fact(CK_SESSION_HANDLE session) {
    (void)session;
    printf("0x%lx ", slot());
    return CKR_OK;
}
