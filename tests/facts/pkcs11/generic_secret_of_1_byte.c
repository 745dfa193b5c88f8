// A generic secret can have one byte, but not in FIPS mode.
// Source: seen, SDK 5.18, https://github.com/Princemachiavelli/cakeys/tree/6d4beab9b0/profiles/modules/aws-cloudhsm
// Prints: CKR_OK
// Prints in FIPS mode: CKR_FUNCTION_FAILED
#include "fact.h"

CK_RV fact(CK_SESSION_HANDLE session) {
    CK_ULONG length = 1;
    CK_ATTRIBUTE template[] = {{CKA_VALUE_LEN, &length, sizeof length}};
    CK_OBJECT_HANDLE key;
    generic_secret(session);
    return f->C_GenerateKey(session, &(CK_MECHANISM){CKM_GENERIC_SECRET_KEY_GEN, NULL, 0}, template, 1, &key);
}
