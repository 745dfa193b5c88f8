// A read-only session cannot create keys, not even session keys.
// Source: seen, SDK 5.18, https://github.com/Princemachiavelli/cakeys/tree/6d4beab9b0/profiles/modules/aws-cloudhsm
// Prints: CKR_SESSION_READ_ONLY
#include "fact.h"

CK_RV fact(CK_SESSION_HANDLE session) {
    OK(f->C_OpenSession(slot(), CKF_SERIAL_SESSION, NULL, NULL, &session));
    CK_ULONG length = 32;
    CK_ATTRIBUTE template[] = {{CKA_VALUE_LEN, &length, sizeof length}};
    CK_OBJECT_HANDLE key;
    CK_RV code = f->C_GenerateKey(session, &(CK_MECHANISM){CKM_AES_KEY_GEN, NULL, 0}, template, 1, &key);
    f->C_CloseSession(session);
    return code;
}
