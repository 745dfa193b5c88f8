/* Tries the calls that AWS's library refuses, and prints the code of each. */
#include "check.h"

#define TRY(name, call) printf("%s 0x%lx\n", name, call)

static CK_SESSION_HANDLE with;
static CK_BBOOL no = CK_FALSE;
static CK_ULONG length = 32;
static CK_MECHANISM aes = {CKM_AES_KEY_GEN, NULL, 0};
static CK_BYTE data[20000];

static CK_RV wrap(CK_MECHANISM_TYPE type, void *parameter, CK_ULONG size, CK_OBJECT_HANDLE by) {
    CK_ULONG room = sizeof data;
    return f->C_WrapKey(with, &(CK_MECHANISM){type, parameter, size}, by, aes_key(with), data, &room);
}

static void with_oaep(void) {
    CK_OBJECT_HANDLE public, private;
    rsa_pair(with, &public, &private);
    CK_RSA_PKCS_OAEP_PARAMS mixed = {CKM_SHA256, CKG_MGF1_SHA1, CKZ_DATA_SPECIFIED, NULL, 0};
    CK_RSA_PKCS_OAEP_PARAMS labelled = {CKM_SHA256, CKG_MGF1_SHA256, CKZ_DATA_SPECIFIED, "label", 5};
    CK_RSA_AES_KEY_WRAP_PARAMS outer = {256, &mixed};
    TRY("two-hashes", f->C_EncryptInit(session(), &(CK_MECHANISM){CKM_RSA_PKCS_OAEP, &mixed, sizeof mixed}, public));
    TRY("two-hashes-within", wrap(CKM_RSA_AES_KEY_WRAP, &outer, sizeof outer, public));
    CK_RSA_PKCS_OAEP_PARAMS empty = {CKM_SHA256, CKG_MGF1_SHA256, CKZ_DATA_SPECIFIED, "", 0};
    TRY("label-pointer", wrap(CKM_RSA_PKCS_OAEP, &empty, sizeof empty, public));
    TRY("label", wrap(CKM_RSA_PKCS_OAEP, &labelled, sizeof labelled, public));
}

static void with_templates(void) {
    CK_OBJECT_HANDLE key, other;
    CK_ATTRIBUTE template[] = {FLAG(CKA_VALUE_LEN, length), FLAG(CKA_SENSITIVE, no), FLAG(CKA_PRIVATE, no)};
    OK(f->C_GenerateKey(with, &aes, template, 2, &key));
    TRY("value", f->C_GetAttributeValue(with, key, &(CK_ATTRIBUTE){CKA_VALUE, data, 32}, 1));
    /* A session with a connection of its own uses the key. */
    TRY("no-encrypt", f->C_EncryptInit(session(), &(CK_MECHANISM){CKM_AES_ECB, NULL, 0}, key));
    TRY("no-wrap", wrap(CKM_CLOUDHSM_AES_KEY_WRAP_NO_PAD, NULL, 0, key));
    TRY("not-private", f->C_GenerateKey(with, &aes, template, 3, &other));
    TRY("change", f->C_SetAttributeValue(with, key, &(CK_ATTRIBUTE){CKA_LABEL, "new", 3}, 1));
    CK_ULONG bits = 2048;
    TRY("exponent", f->C_GenerateKeyPair(with, &(CK_MECHANISM){CKM_RSA_PKCS_KEY_PAIR_GEN, NULL, 0},
                                         &(CK_ATTRIBUTE)FLAG(CKA_MODULUS_BITS, bits), 1, NULL, 0, &key, &other));
}

static void with_sessions(void) {
    CK_SESSION_HANDLE other;
    CK_OBJECT_HANDLE key;
    TRY("callback", f->C_OpenSession(slot(), CKF_SERIAL_SESSION, &other, NULL, &other));
    OK(f->C_OpenSession(slot(), CKF_SERIAL_SESSION, NULL, NULL, &other));
    TRY("read-only", f->C_GenerateKey(other, &aes, &(CK_ATTRIBUTE)FLAG(CKA_VALUE_LEN, length), 1, &key));
}

static void with_mechanisms(void) {
    CK_OBJECT_HANDLE public, private;
    CK_ULONG room = sizeof data;
    TRY("key-wrap", wrap(CKM_AES_KEY_WRAP, NULL, 0, aes_key(with)));
    CK_BYTE ed25519[] = {0x06, 0x03, 0x2b, 0x65, 0x70};
    CK_MECHANISM edwards = {0x1055, NULL, 0};
    TRY("numbers", f->C_GenerateKeyPair(with, &edwards, &(CK_ATTRIBUTE)BYTES(CKA_EC_PARAMS, ed25519), 1, NULL, 0,
                                        &public, &private));
    OK(f->C_EncryptInit(with, &(CK_MECHANISM){CKM_AES_ECB, NULL, 0}, aes_key(with)));
    TRY("unlisted-size", f->C_Encrypt(with, data, sizeof data, data, &room));
    CK_BYTE iv[16] = {0};
    OK(f->C_EncryptInit(with, &(CK_MECHANISM){CKM_AES_CBC, iv, sizeof iv}, aes_key(with)));
    TRY("size", f->C_Encrypt(with, data, sizeof data, data, &room));
}

static void with_gcm(void) {
    CK_BYTE iv[12] = {0};
    CK_GCM_PARAMS parameter = {iv, sizeof iv, 96, NULL, 0, 128};
    CK_MECHANISM own = {CKM_CLOUDHSM_AES_GCM, &parameter, sizeof parameter};
    TRY("iv-pointer", f->C_EncryptInit(session(), &own, aes_key(with)));
}

static void with_standard_kdf(void) {
    CK_OBJECT_HANDLE public, private, secret;
    CK_BYTE point[67];
    ec_pair(with, &public, &private);
    OK(f->C_GetAttributeValue(with, public, &(CK_ATTRIBUTE)BYTES(CKA_EC_POINT, point), 1));

    CK_ECDH1_DERIVE_PARAMS parameter = {CKD_SHA256_KDF, 0, NULL, sizeof point, point};
    CK_MECHANISM ecdh = {CKM_ECDH1_DERIVE, &parameter, sizeof parameter};
    CK_OBJECT_CLASS class = CKO_SECRET_KEY;
    CK_KEY_TYPE type = CKK_AES;
    CK_ATTRIBUTE template[] = {FLAG(CKA_CLASS, class), FLAG(CKA_KEY_TYPE, type), FLAG(CKA_VALUE_LEN, length)};
    TRY("kdf", f->C_DeriveKey(with, &ecdh, private, template, COUNT(template), &secret));
}

int main(int count, char **words) {
    with = begin(count, words);
    with_oaep();
    with_templates();
    with_sessions();
    with_mechanisms();
    with_gcm();
    with_standard_kdf();
    return 0;
}
