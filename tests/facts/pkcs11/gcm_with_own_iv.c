// AES-GCM does not encrypt with a program's own IV.
// Source: seen, SDK 5.18, https://github.com/Princemachiavelli/cakeys/tree/6d4beab9b0/profiles/modules/aws-cloudhsm
// Prints: CKR_MECHANISM_PARAM_INVALID
#include "fact.h"

CK_RV fact(CK_SESSION_HANDLE session) {
    CK_BYTE iv[12] = {1}, data[16] = {0}, encrypted[32];
    CK_ULONG length = sizeof encrypted;
    CK_GCM_PARAMS parameters = {.pIv = iv, .ulIvLen = 12, .ulIvBits = 96, .ulTagBits = 128};
    CK_MECHANISM gcm = {CKM_AES_GCM, &parameters, sizeof parameters};
    CK_RV code = f->C_EncryptInit(session, &gcm, aes_key(session));
    return code ? code : f->C_Encrypt(session, data, sizeof data, encrypted, &length);
}
