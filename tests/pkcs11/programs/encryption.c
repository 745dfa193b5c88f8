/* Every cipher, at once and in parts; the HSM makes the IV of GCM. */
#include "check.h"

static CK_SESSION_HANDLE with;

static void check_round_trip(CK_MECHANISM_TYPE type, void *parameter, CK_ULONG size, CK_OBJECT_HANDLE key,
                             CK_ULONG data_length, CK_ULONG expected) {
    CK_MECHANISM mechanism = {type, parameter, size};
    CK_BYTE data[100], whole[200], parts[200], back[200];
    CK_ULONG length = 0, part, done = 0;
    for (CK_ULONG each = 0; each < data_length; each++) data[each] = (CK_BYTE)each;
    OK(f->C_EncryptInit(with, &mechanism, key));
    OK(f->C_Encrypt(with, data, data_length, NULL, &length));
    ASSERT(length == expected);
    OK(f->C_Encrypt(with, data, data_length, whole, &length));
    ASSERT(length == expected);
    OK(f->C_EncryptInit(with, &mechanism, key));
    for (CK_ULONG each = 0; each < data_length; each += 7) {
        part = sizeof parts - done;
        OK(f->C_EncryptUpdate(with, data + each, data_length - each < 7 ? data_length - each : 7, parts + done, &part));
        done += part;
    }
    part = sizeof parts - done;
    OK(f->C_EncryptFinal(with, parts + done, &part));
    ASSERT(done + part == expected && !memcmp(whole, parts, expected));

    length = sizeof back;
    OK(f->C_DecryptInit(with, &mechanism, key));
    OK(f->C_Decrypt(with, whole, expected, back, &length));
    ASSERT(length == data_length && !memcmp(back, data, length));
    OK(f->C_DecryptInit(with, &mechanism, key));
    done = 0;
    for (CK_ULONG each = 0; each < expected; each += 9) {
        part = sizeof back - done;
        OK(f->C_DecryptUpdate(with, whole + each, expected - each < 9 ? expected - each : 9, back + done, &part));
        done += part;
    }
    part = sizeof back - done;
    OK(f->C_DecryptFinal(with, back + done, &part));
    ASSERT(done + part == data_length && !memcmp(back, data, data_length));
}

static void gcm(CK_OBJECT_HANDLE key) {
    CK_BYTE iv[12] = {0}, sealed[64], opened[64];
    CK_ULONG length = sizeof sealed, back = sizeof opened;
    CK_GCM_PARAMS parameter = {iv, sizeof iv, 0, TEXT("aad"), 128};
    CK_MECHANISM mechanism = {CKM_AES_GCM, &parameter, sizeof parameter};
    OK(f->C_EncryptInit(with, &mechanism, key));
    length = 24;
    EXPECT(CKR_BUFFER_TOO_SMALL, f->C_Encrypt(with, TEXT("plaintext"), sealed, &length));
    ASSERT(length == 9 + 16);
    OK(f->C_Encrypt(with, TEXT("plaintext"), sealed, &length));
    OK(f->C_DecryptInit(with, &mechanism, key));
    OK(f->C_Decrypt(with, sealed, length, opened, &back));
    ASSERT(back == 9 && !memcmp(opened, "plaintext", 9));
    sealed[0] ^= 1;
    OK(f->C_DecryptInit(with, &mechanism, key));
    EXPECT(CKR_ENCRYPTED_DATA_INVALID, f->C_Decrypt(with, sealed, length, opened, &back));
}

int main(int count, char **words) {
    with = begin(count, words);
    CK_OBJECT_HANDLE key = aes_key(with), public, private;
    CK_BYTE iv[16] = {1, 2, 3};
    CK_AES_CTR_PARAMS counter = {
        128, {0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xfe}};
    check_round_trip(CKM_AES_ECB, NULL, 0, key, 64, 64);
    check_round_trip(CKM_AES_CBC, iv, sizeof iv, key, 64, 64);
    check_round_trip(CKM_AES_CBC_PAD, iv, sizeof iv, key, 64, 80);
    check_round_trip(CKM_AES_CBC_PAD, iv, sizeof iv, key, 61, 64);
    check_round_trip(CKM_AES_CTR, &counter, sizeof counter, key, 61, 61);
    gcm(key);

    CK_MECHANISM ecb = {CKM_AES_ECB, NULL, 0};
    CK_BYTE out[300], back[300];
    CK_ULONG length = sizeof out;
    OK(f->C_EncryptInit(with, &ecb, key));
    EXPECT(CKR_DATA_LEN_RANGE, f->C_Encrypt(with, TEXT("no whole block"), out, &length));

    /* More than the library takes at once, or than a message does, ends the operation too. */
    static const CK_ULONG MUCH[] = {16384, 2 << 20};
    CK_BYTE_PTR data = calloc(1, MUCH[1]);
    for (size_t each = 0; each < COUNT(MUCH); each++) {
        CK_ULONG room = MUCH[each];
        OK(f->C_EncryptInit(with, &(CK_MECHANISM){CKM_AES_CBC, iv, sizeof iv}, key));
        EXPECT(CKR_DATA_LEN_RANGE, f->C_Encrypt(with, data, MUCH[each], data, &room));
    }
    CK_ULONG room = MUCH[1] - 1, none = 0;
    OK(f->C_EncryptInit(with, &ecb, key));
    EXPECT(CKR_BUFFER_TOO_SMALL, f->C_EncryptUpdate(with, data, MUCH[1], data, &room));
    ASSERT(room == MUCH[1]);
    OK(f->C_EncryptUpdate(with, data, MUCH[1], data, &room));
    ASSERT(room == MUCH[1] && !memcmp(data, data + room - 16, 16));
    OK(f->C_EncryptFinal(with, out, &none));
    free(data);
    EXPECT(CKR_OPERATION_NOT_INITIALIZED, f->C_Encrypt(with, TEXT("no whole block"), out, &length));

    /* AWS's user guide has a limit for each mechanism. */
    CK_GCM_PARAMS without = {NULL, 12, 96, TEXT("aad"), 128};
    CK_MECHANISM gcm_own = {CKM_CLOUDHSM_AES_GCM, &without, sizeof without};
    CK_BYTE most[16225] = {0}, sealed[16300];
    length = sizeof sealed;
    OK(f->C_EncryptInit(with, &gcm_own, key));
    OK(f->C_Encrypt(with, most, 16224, sealed, &length));
    ASSERT(length == 12 + 16224 + 16); /* the vendor's variant puts the IV first */
    CK_ULONG opened = sizeof sealed;
    OK(f->C_DecryptInit(with, &gcm_own, key));
    OK(f->C_Decrypt(with, sealed, length, sealed, &opened));
    ASSERT(opened == 16224 && !memcmp(sealed, most, opened));
    OK(f->C_EncryptInit(with, &gcm_own, key));
    length = sizeof sealed;
    EXPECT(CKR_DATA_LEN_RANGE, f->C_Encrypt(with, most, 16225, sealed, &length));

    rsa_pair(with, &public, &private);
    CK_RSA_PKCS_OAEP_PARAMS oaep = {CKM_SHA256, CKG_MGF1_SHA256, CKZ_DATA_SPECIFIED, NULL, 0};
    CK_MECHANISM rsa = {CKM_RSA_PKCS_OAEP, &oaep, sizeof oaep};
    length = sizeof out;
    OK(f->C_EncryptInit(with, &rsa, public));
    OK(f->C_Encrypt(with, TEXT("plaintext"), out, &length));
    ASSERT(length == 256);
    CK_ULONG back_length = sizeof back;
    OK(f->C_DecryptInit(with, &rsa, private));
    OK(f->C_Decrypt(with, out, length, back, &back_length));
    ASSERT(back_length == 9 && !memcmp(back, "plaintext", 9));
    return 0;
}
