/* Invalid arguments are refused, and nothing crashes. */
#include "check.h"

int main(int count, char **words) {
    CK_SESSION_HANDLE with = begin(count, words);
    CK_OBJECT_HANDLE key = aes_key(with), made;
    CK_MECHANISM ecb = {CKM_AES_ECB, NULL, 0}, cbc = {CKM_AES_CBC, NULL, 0}, generation = {CKM_AES_KEY_GEN, NULL, 0};
    CK_MECHANISM sha = {CKM_SHA256, NULL, 0};
    CK_BYTE data[16] = {0};
    CK_ULONG length = 32, count_of = 0;
    EXPECT(CKR_ARGUMENTS_BAD, f->C_GetSlotList(CK_TRUE, NULL, NULL));
    EXPECT(CKR_BUFFER_TOO_SMALL, f->C_GetSlotList(CK_TRUE, &(CK_SLOT_ID){0}, &count_of));
    EXPECT(CKR_ARGUMENTS_BAD, f->C_GetInfo(NULL));
    EXPECT(CKR_ARGUMENTS_BAD, f->C_GetTokenInfo(slot(), NULL));
    EXPECT(CKR_MECHANISM_INVALID, f->C_GetMechanismInfo(slot(), CKM_TWOFISH_CBC, &(CK_MECHANISM_INFO){0}));
    OK(f->C_GetMechanismInfo(slot(), CKM_AES_KEY_WRAP, &(CK_MECHANISM_INFO){0})); /* which C_WrapKey refuses */
    EXPECT(CKR_ARGUMENTS_BAD, f->C_EncryptInit(with, NULL, key));
    EXPECT(CKR_MECHANISM_PARAM_INVALID, f->C_EncryptInit(with, &cbc, key));
    EXPECT(CKR_MECHANISM_PARAM_INVALID, f->C_EncryptInit(with, &(CK_MECHANISM){CKM_AES_CBC, data, 8}, key));
    EXPECT(CKR_MECHANISM_PARAM_INVALID, f->C_DigestInit(with, &(CK_MECHANISM){CKM_SHA256, data, 8}));
    EXPECT(CKR_SESSION_HANDLE_INVALID, f->C_EncryptInit(~0UL, &ecb, key));
    OK(f->C_EncryptInit(with, &ecb, key));
    EXPECT(CKR_OPERATION_ACTIVE, f->C_EncryptInit(with, &ecb, key));
    EXPECT(CKR_ARGUMENTS_BAD, f->C_Encrypt(with, NULL, 16, data, &length));
    OK(f->C_EncryptInit(with, &ecb, key)); /* an error ended the other one */
    EXPECT(CKR_ARGUMENTS_BAD, f->C_EncryptUpdate(with, data, 16, data, NULL));
    OK(f->C_DigestInit(with, &sha));
    EXPECT(CKR_ARGUMENTS_BAD, f->C_DigestUpdate(with, NULL, 16));
    EXPECT(CKR_OPERATION_NOT_INITIALIZED, f->C_DigestUpdate(with, data, 16));

    /* After a part, only another part or the end may follow. */
    OK(f->C_EncryptInit(with, &ecb, key));
    OK(f->C_EncryptUpdate(with, data, 16, data, &length));
    EXPECT(CKR_OPERATION_NOT_INITIALIZED, f->C_Encrypt(with, data, 16, data, &length));
    /* A wrong parameter is refused before the data come. */
    CK_GCM_PARAMS gcm = {(CK_BYTE[12]){0}, 12, 0, NULL, 0, 7};
    EXPECT(CKR_MECHANISM_PARAM_INVALID, f->C_EncryptInit(with, &(CK_MECHANISM){CKM_AES_CBC, data, 15}, key));
    EXPECT(CKR_MECHANISM_PARAM_INVALID, f->C_EncryptInit(with, &(CK_MECHANISM){CKM_AES_GCM, &gcm, sizeof gcm}, key));
    CK_OBJECT_HANDLE public, private;
    CK_RSA_PKCS_PSS_PARAMS other_hash = {CKM_SHA_1, CKG_MGF1_SHA1, 20}, long_salt = {CKM_SHA256, CKG_MGF1_SHA256, 223};
    CK_RSA_PKCS_OAEP_PARAMS no_hash = {CKM_MD5, CKG_MGF1_SHA1, CKZ_DATA_SPECIFIED, NULL, 0};
    rsa_pair(with, &public, &private);
    EXPECT(CKR_MECHANISM_PARAM_INVALID,
           f->C_SignInit(with, &(CK_MECHANISM){CKM_SHA256_RSA_PKCS_PSS, &other_hash, sizeof other_hash}, private));
    EXPECT(CKR_MECHANISM_PARAM_INVALID,
           f->C_SignInit(with, &(CK_MECHANISM){CKM_RSA_PKCS_PSS, &long_salt, sizeof long_salt}, private));
    EXPECT(CKR_MECHANISM_PARAM_INVALID,
           f->C_EncryptInit(with, &(CK_MECHANISM){CKM_RSA_PKCS_OAEP, &no_hash, sizeof no_hash}, public));

    CK_ATTRIBUTE lies[] = {{CKA_VALUE_LEN, &length, ~0UL}};
    CK_ATTRIBUTE empty[] = {{CKA_VALUE_LEN, NULL, 8}};
    CK_ATTRIBUTE short_value[] = {{CKA_VALUE_LEN, &length, 4}};
    CK_ATTRIBUTE twice[] = {FLAG(CKA_VALUE_LEN, length), FLAG(CKA_VALUE_LEN, length)};
    CK_ATTRIBUTE unknown[] = {FLAG(CKA_VALUE_LEN, length), FLAG(CKA_ALLOWED_MECHANISMS, length)};
    CK_ATTRIBUTE large[] = {FLAG(CKA_VALUE_LEN, length), {CKA_LABEL, calloc(1, 1 << 20), 1 << 20}};
    CK_ULONG numbers[] = {1, 8, 8};
    CK_ATTRIBUTE made_up[] = {FLAG(CKA_VALUE_LEN, length), BYTES(CKF_ARRAY_ATTRIBUTE | 0x999, numbers)};
    CK_ATTRIBUTE computed[] = {FLAG(CKA_VALUE_LEN, length), FLAG(CKA_LOCAL, yes)};
    EXPECT(CKR_ATTRIBUTE_VALUE_INVALID, f->C_GenerateKey(with, &generation, lies, 1, &made));
    EXPECT(CKR_ATTRIBUTE_VALUE_INVALID, f->C_GenerateKey(with, &generation, empty, 1, &made));
    EXPECT(CKR_ATTRIBUTE_VALUE_INVALID, f->C_GenerateKey(with, &generation, short_value, 1, &made));
    EXPECT(CKR_TEMPLATE_INCONSISTENT, f->C_GenerateKey(with, &generation, twice, 2, &made));
    EXPECT(CKR_ATTRIBUTE_TYPE_INVALID, f->C_GenerateKey(with, &generation, unknown, 2, &made));
    EXPECT(CKR_ATTRIBUTE_TYPE_INVALID, f->C_GenerateKey(with, &generation, made_up, 2, &made));
    EXPECT(CKR_ATTRIBUTE_VALUE_INVALID, f->C_GenerateKey(with, &generation, large, 2, &made));
    EXPECT(CKR_ATTRIBUTE_READ_ONLY, f->C_GenerateKey(with, &generation, computed, 2, &made));
    EXPECT(CKR_ARGUMENTS_BAD, f->C_GenerateKey(with, &generation, NULL, 2, &made));
    EXPECT(CKR_ARGUMENTS_BAD, f->C_GenerateKey(with, &generation, twice, 1, NULL));
    CK_ULONG unknown_class = 0x7777;
    EXPECT(CKR_ATTRIBUTE_VALUE_INVALID,
           f->C_CreateObject(with, &(CK_ATTRIBUTE){CKA_CLASS, &unknown_class, 8}, 1, &made));
    return 0;
}
