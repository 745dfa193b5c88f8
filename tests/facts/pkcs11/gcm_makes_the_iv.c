// AES-GCM expects 12 zero bytes as IV, and overwrites them with the HSM's IV.
// Source: documented, https://docs.aws.amazon.com/cloudhsm/latest/userguide/pkcs11-mechanisms.html
// Prints: written CKR_OK
#include "fact.h"

CK_RV fact(CK_SESSION_HANDLE session) {
    CK_BYTE iv[12] = {0}, zeros[12] = {0}, data[16] = {0}, encrypted[32];
    CK_ULONG length = sizeof encrypted;
    CK_GCM_PARAMS parameters = {.pIv = iv, .ulIvLen = 12, .ulIvBits = 96, .ulTagBits = 128};
    CK_MECHANISM gcm = {CKM_AES_GCM, &parameters, sizeof parameters};
    CK_RV code = f->C_EncryptInit(session, &gcm, aes_key(session));
    if (!code) code = f->C_Encrypt(session, data, sizeof data, encrypted, &length);
    printf("%s ", memcmp(iv, zeros, sizeof iv) ? "written" : "zero");
    return code;
}
