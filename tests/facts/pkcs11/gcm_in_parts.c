// AES-GCM takes no data in parts.
// Source: documented, https://docs.aws.amazon.com/cloudhsm/latest/userguide/ki-pkcs11-sdk.html
// Prints: CKR_MECHANISM_INVALID
#include "fact.h"

CK_RV fact(CK_SESSION_HANDLE session) {
    CK_BYTE iv[12] = {0}, data[16] = {0}, encrypted[32];
    CK_ULONG length = sizeof encrypted;
    CK_GCM_PARAMS parameters = {.pIv = iv, .ulIvLen = 12, .ulIvBits = 96, .ulTagBits = 128};
    CK_MECHANISM gcm = {CKM_AES_GCM, &parameters, sizeof parameters};
    OK(f->C_EncryptInit(session, &gcm, aes_key(session)));
    return f->C_EncryptUpdate(session, data, sizeof data, encrypted, &length);
}
