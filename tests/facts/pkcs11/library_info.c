// The library identifies itself as CloudHSM's, for PKCS#11 2.40.
// Source: seen, SDK 5.18, https://github.com/Princemachiavelli/cakeys/tree/6d4beab9b0/profiles/modules/aws-cloudhsm
// Prints: CloudHSM 2.40 CKR_OK
#include "fact.h"

CK_RV fact(CK_SESSION_HANDLE session) {
    (void)session;
    CK_INFO info;
    CK_RV code = f->C_GetInfo(&info);
    printf("%.8s %d.%d ", info.manufacturerID, info.cryptokiVersion.major, info.cryptokiVersion.minor);
    return code;
}
