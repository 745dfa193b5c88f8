// RSA with PKCS#1 v1.5 padding decrypts, but not in FIPS mode.
// Source: seen, SDK 5.18, https://github.com/Princemachiavelli/cakeys/tree/6d4beab9b0/profiles/modules/aws-cloudhsm
// Prints: secret CKR_OK
// Prints in FIPS mode: …CKR_ENCRYPTED_DATA_INVALID
#include "fact.h"

CK_RV fact(CK_SESSION_HANDLE session) {
    CK_OBJECT_HANDLE public, private;
    rsa_pair(session, &public, &private);
    CK_BYTE padded[256], encrypted[256], text[256] = {0};
    memset(padded, 0xff, sizeof padded);
    padded[0] = 0;
    padded[1] = 2;
    memcpy(padded + sizeof padded - 7, "\0secret", 7);
    CK_ULONG length = sizeof encrypted, text_length = sizeof text;
    CK_MECHANISM unpadded = {CKM_RSA_X_509, NULL, 0}, pkcs1 = {CKM_RSA_PKCS, NULL, 0};
    OK(f->C_EncryptInit(session, &unpadded, public));
    OK(f->C_Encrypt(session, padded, sizeof padded, encrypted, &length));
    CK_RV code = f->C_DecryptInit(session, &pkcs1, private);
    if (!code) code = f->C_Decrypt(session, encrypted, length, text, &text_length);
    printf("%s ", text);
    return code;
}
