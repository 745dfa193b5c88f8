// AES-CBC with padding takes 20,000 bytes in one call.
// Source: inferred, no limit is published: https://docs.aws.amazon.com/cloudhsm/latest/userguide/pkcs11-mechanisms.html
// Prints: CKR_OK
#include "fact.h"

CK_RV fact(CK_SESSION_HANDLE session) {
    static CK_BYTE data[20000], encrypted[20016];
    CK_BYTE iv[16] = {1};
    CK_ULONG length = sizeof encrypted;
    CK_MECHANISM cbc = {CKM_AES_CBC_PAD, iv, sizeof iv};
    OK(f->C_EncryptInit(session, &cbc, aes_key(session)));
    return f->C_Encrypt(session, data, sizeof data, encrypted, &length);
}
