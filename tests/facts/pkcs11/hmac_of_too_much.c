// HMAC with SHA-256 accepts at most 16,288 bytes of data. The code is inferred.
// Source: documented, https://docs.aws.amazon.com/cloudhsm/latest/userguide/pkcs11-mechanisms.html
// Prints: CKR_DATA_LEN_RANGE
#include "fact.h"

CK_RV fact(CK_SESSION_HANDLE session) {
    static CK_BYTE data[16289];
    CK_BYTE mac[32];
    CK_ULONG length = sizeof mac;
    CK_MECHANISM hmac = {CKM_SHA256_HMAC, NULL, 0};
    CK_OBJECT_HANDLE key;
    CK_ULONG size = 32;
    CK_ATTRIBUTE template[] = {{CKA_VALUE_LEN, &size, sizeof size}};
    CK_MECHANISM generation = {CKM_GENERIC_SECRET_KEY_GEN, NULL, 0};
    OK(f->C_GenerateKey(session, &generation, template, 1, &key));
    OK(f->C_SignInit(session, &hmac, key));
    OK(f->C_Sign(session, data, 16288, mac, &length));
    OK(f->C_SignInit(session, &hmac, key));
    return f->C_Sign(session, data, 16289, mac, &length);
}
