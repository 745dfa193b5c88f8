// Triple DES keys are generated, but not in FIPS mode.
// Source: seen, SDK 5.18, https://github.com/Princemachiavelli/cakeys/tree/6d4beab9b0/profiles/modules/aws-cloudhsm
// Prints: CKR_OK
// Prints in FIPS mode: CKR_FUNCTION_FAILED
#include "fact.h"

CK_RV fact(CK_SESSION_HANDLE session) {
    CK_OBJECT_HANDLE key;
    return f->C_GenerateKey(session, &(CK_MECHANISM){CKM_DES3_KEY_GEN, NULL, 0}, NULL, 0, &key);
}
