/* Import, wrap, unwrap, derive, find and read keys. */
#include "check.h"

static CK_SESSION_HANDLE with;
static CK_OBJECT_CLASS secret_class = CKO_SECRET_KEY, private_class = CKO_PRIVATE_KEY;
static CK_KEY_TYPE aes = CKK_AES, ec = CKK_EC;

static CK_ULONG find(CK_ATTRIBUTE *template, CK_ULONG count, CK_OBJECT_HANDLE *keys, CK_ULONG most) {
    CK_ULONG number, counted;
    OK(f->C_FindObjectsInit(with, template, count));
    EXPECT(CKR_OPERATION_ACTIVE, f->C_FindObjectsInit(with, template, count));
    OK(f->C_FindObjects(with, NULL, most, &counted));
    OK(f->C_FindObjects(with, keys, most, &number));
    ASSERT(counted == number);
    OK(f->C_FindObjectsFinal(with));
    EXPECT(CKR_OPERATION_NOT_INITIALIZED, f->C_FindObjectsFinal(with));
    return number;
}

static void check_import(void) {
    CK_BYTE value[16] = {1}, label[] = "imported", read[64];
    CK_ATTRIBUTE template[] = {
        FLAG(CKA_CLASS, secret_class), FLAG(CKA_KEY_TYPE, aes), BYTES(CKA_VALUE, value),
        FLAG(CKA_ENCRYPT, yes),        {CKA_LABEL, label, 8},
    };
    CK_OBJECT_HANDLE key, again;
    CK_ULONG value_length;
    CK_MECHANISM ecb = {CKM_AES_ECB, NULL, 0};
    OK(f->C_CreateObject(with, template, COUNT(template), &key));
    OK(f->C_EncryptInit(with, &ecb, key));
    EXPECT(CKR_KEY_FUNCTION_NOT_PERMITTED, f->C_DecryptInit(with, &ecb, key));
    ASSERT(find(&template[4], 1, &again, 1) == 1 && again == key);

    CK_ATTRIBUTE attributes[] = {
        FLAG(CKA_VALUE_LEN, value_length), {CKA_LABEL, read, sizeof read}, {CKA_LABEL, NULL, 0}};
    OK(f->C_GetAttributeValue(with, key, attributes, COUNT(attributes)));
    ASSERT(value_length == 16 && attributes[1].ulValueLen == 8 && !memcmp(read, label, 8) &&
           attributes[2].ulValueLen == 8);
    CK_ATTRIBUTE small = {CKA_LABEL, read, 3}, sensitive = {CKA_VALUE, read, sizeof read},
                 unknown = {CKA_MODULUS, read, sizeof read};
    EXPECT(CKR_BUFFER_TOO_SMALL, f->C_GetAttributeValue(with, key, &small, 1));
    EXPECT(CKR_ATTRIBUTE_SENSITIVE, f->C_GetAttributeValue(with, key, &sensitive, 1));
    EXPECT(CKR_ATTRIBUTE_TYPE_INVALID, f->C_GetAttributeValue(with, key, &unknown, 1));
    ASSERT(small.ulValueLen == CK_UNAVAILABLE_INFORMATION && sensitive.ulValueLen == CK_UNAVAILABLE_INFORMATION);
    OK(f->C_DestroyObject(with, key));
    EXPECT(CKR_OBJECT_HANDLE_INVALID, f->C_DestroyObject(with, key));
    ASSERT(find(&template[4], 1, &again, 1) == 0);
}

static void check_wrap(CK_MECHANISM_TYPE type, void *parameter, CK_ULONG size, CK_OBJECT_HANDLE wrapping,
                       CK_OBJECT_HANDLE unwrapping) {
    CK_MECHANISM mechanism = {type, parameter, size};
    CK_OBJECT_HANDLE public, private, key = aes_key(with), back;
    CK_BYTE wrapped[3000];
    CK_ULONG length = 0;
    OK(f->C_WrapKey(with, &mechanism, wrapping, key, NULL, &length));
    ASSERT(length >= 32);
    OK(f->C_WrapKey(with, &mechanism, wrapping, key, wrapped, &length));
    CK_ATTRIBUTE of_secret[] = {FLAG(CKA_CLASS, secret_class), FLAG(CKA_KEY_TYPE, aes), FLAG(CKA_ENCRYPT, yes)};
    OK(f->C_UnwrapKey(with, &mechanism, unwrapping, wrapped, length, of_secret, COUNT(of_secret), &back));
    CK_BYTE check[2][3];
    CK_ATTRIBUTE first = BYTES(CKA_CHECK_VALUE, check[0]), second = BYTES(CKA_CHECK_VALUE, check[1]);
    OK(f->C_GetAttributeValue(with, key, &first, 1));
    OK(f->C_GetAttributeValue(with, back, &second, 1));
    ASSERT(!memcmp(check[0], check[1], 3));
    if (type == CKM_RSA_PKCS_OAEP || type == CKM_CLOUDHSM_AES_KEY_WRAP_NO_PAD) return;

    ec_pair(with, &public, &private);
    length = sizeof wrapped;
    memset(parameter ? ((CK_GCM_PARAMS *)parameter)->pIv : wrapped, 0, type == CKM_AES_GCM ? 12 : 0);
    OK(f->C_WrapKey(with, &mechanism, wrapping, private, wrapped, &length));
    CK_ATTRIBUTE of_private[] = {FLAG(CKA_CLASS, private_class), FLAG(CKA_KEY_TYPE, ec), FLAG(CKA_SIGN, yes)};
    OK(f->C_UnwrapKey(with, &mechanism, unwrapping, wrapped, length, of_private, COUNT(of_private), &back));
    wrapped[length - 1] ^= 1;
    EXPECT(CKR_WRAPPED_KEY_INVALID,
           f->C_UnwrapKey(with, &mechanism, unwrapping, wrapped, length, of_private, COUNT(of_private), &back));
}

static void check_derive(void) {
    CK_OBJECT_HANDLE public[2], private[2], secret[2];
    CK_BYTE point[67], check[2][3];
    CK_ULONG length = 32;
    ec_pair(with, &public[0], &private[0]);
    ec_pair(with, &public[1], &private[1]);
    for (int side = 0; side < 2; side++) {
        CK_ATTRIBUTE others = BYTES(CKA_EC_POINT, point), attributes = BYTES(CKA_CHECK_VALUE, check[side]);
        OK(f->C_GetAttributeValue(with, public[1 - side], &others, 1));
        CK_ECDH1_DERIVE_PARAMS parameter = {CKD_CLOUDHSM_X963_SHA256_KDF, 0, NULL, 65, point + 2};
        CK_MECHANISM ecdh = {CKM_ECDH1_DERIVE, &parameter, sizeof parameter};
        CK_ATTRIBUTE template[] = {FLAG(CKA_CLASS, secret_class), FLAG(CKA_KEY_TYPE, aes), FLAG(CKA_VALUE_LEN, length),
                                   FLAG(CKA_ENCRYPT, yes)};
        OK(f->C_DeriveKey(with, &ecdh, private[side], template, COUNT(template), &secret[side]));
        OK(f->C_GetAttributeValue(with, secret[side], &attributes, 1));
    }
    ASSERT(!memcmp(check[0], check[1], 3));

    CK_SP800_108_COUNTER_FORMAT counter = {32};
    CK_SP800_108_DKM_LENGTH_FORMAT format = {SP800_108_DKM_LENGTH_SUM_OF_KEYS, 32};
    CK_PRF_DATA_PARAM data[] = {
        {SP800_108_COUNTER_FORMAT, &counter, sizeof counter},
        {SP800_108_PRF_LABEL, TEXT("label")},
        {SP800_108_PRF_CONTEXT, TEXT("context")},
        {SP800_108_DKM_FORMAT, &format, sizeof format},
    };
    CK_SP800_108_KDF_PARAMS parameter = {CKM_AES_CMAC, COUNT(data), data};
    CK_MECHANISM kdf = {CKM_SP800_108_COUNTER_KDF, &parameter, sizeof parameter};
    CK_ATTRIBUTE template[] = {FLAG(CKA_CLASS, secret_class), FLAG(CKA_KEY_TYPE, aes), FLAG(CKA_VALUE_LEN, length)};
    CK_PRF_DATA_PARAM in_order[] = {
        {CK_SP800_108_ITERATION_VARIABLE, &counter, sizeof counter},
        {CK_SP800_108_BYTE_ARRAY, "label\0context", 13},
        {CK_SP800_108_DKM_LENGTH, &format, sizeof format},
    };
    CK_OBJECT_HANDLE base = aes_key(with);
    for (int side = 0; side < 2; side++) {
        CK_ATTRIBUTE attributes = BYTES(CKA_CHECK_VALUE, check[side]);
        OK(f->C_DeriveKey(with, &kdf, base, template, COUNT(template), &secret[side]));
        OK(f->C_GetAttributeValue(with, secret[side], &attributes, 1));
        parameter = (CK_SP800_108_KDF_PARAMS){CKM_AES_CMAC, COUNT(in_order), in_order};
    }
    ASSERT(!memcmp(check[0], check[1], 3));
}

int main(int count, char **words) {
    with = begin(count, words);
    CK_OBJECT_HANDLE public, private, wrapping = aes_key(with);
    check_import();
    check_wrap(CKM_CLOUDHSM_AES_KEY_WRAP_NO_PAD, NULL, 0, wrapping, wrapping);
    check_wrap(CKM_CLOUDHSM_AES_KEY_WRAP_PKCS5_PAD, NULL, 0, wrapping, wrapping);
    check_wrap(CKM_CLOUDHSM_AES_KEY_WRAP_ZERO_PAD, NULL, 0, wrapping, wrapping);
    CK_BYTE iv[12] = {0};
    CK_GCM_PARAMS gcm = {iv, sizeof iv, 0, NULL, 0, 128};
    check_wrap(CKM_AES_GCM, &gcm, sizeof gcm, wrapping, wrapping);
    rsa_pair(with, &public, &private);
    CK_RSA_PKCS_OAEP_PARAMS oaep = {CKM_SHA256, CKG_MGF1_SHA256, CKZ_DATA_SPECIFIED, NULL, 0};
    check_wrap(CKM_RSA_PKCS_OAEP, &oaep, sizeof oaep, public, private);
    CK_RSA_AES_KEY_WRAP_PARAMS both = {256, &oaep};
    CK_MECHANISM rsa_aes = {CKM_RSA_AES_KEY_WRAP, &both, sizeof both};
    CK_BYTE wrapped[1000];
    CK_ULONG length = sizeof wrapped;
    OK(f->C_WrapKey(with, &rsa_aes, public, wrapping, wrapped, &length));
    EXPECT(CKR_WRAPPING_KEY_HANDLE_INVALID, f->C_WrapKey(with, &rsa_aes, 4711, wrapping, wrapped, &length));
    EXPECT(CKR_KEY_HANDLE_INVALID, f->C_WrapKey(with, &rsa_aes, public, 4711, wrapped, &length));
    gcm.ulIvLen = 11;
    CK_MECHANISM short_iv = {CKM_AES_GCM, &gcm, sizeof gcm};
    EXPECT(CKR_MECHANISM_PARAM_INVALID, f->C_WrapKey(with, &short_iv, wrapping, wrapping, wrapped, &length));
    check_derive();
    return 0;
}
