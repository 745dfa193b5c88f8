/* Required and optional attributes of templates, and the templates that a wrapping key check_nested_templates. */
#include <pkcs11t.h>

#include "check.h"

static CK_SESSION_HANDLE with;
static CK_BBOOL no = CK_FALSE;
static CK_OBJECT_CLASS secret_class = CKO_SECRET_KEY, public_class = CKO_PUBLIC_KEY;
static CK_KEY_TYPE aes = CKK_AES, hmac = CKK_SHA256_HMAC, ec = CKK_EC;
static CK_ULONG length = 32;

static CK_BBOOL flag_of(CK_OBJECT_HANDLE key, CK_ATTRIBUTE_TYPE type) {
    CK_BBOOL value = 2;
    OK(f->C_GetAttributeValue(with, key, &(CK_ATTRIBUTE)FLAG(type, value), 1));
    return value;
}

/* An unwrapping key's template overrides the defaults; it conflicts only with the caller's attributes. */
static void check_nested_templates(void) {
    CK_MECHANISM generation = {CKM_AES_KEY_GEN, NULL, 0}, padded = {CKM_CLOUDHSM_AES_KEY_WRAP_PKCS5_PAD, NULL, 0};
    CK_ATTRIBUTE only[] = {FLAG(CKA_KEY_TYPE, aes)}, of_unwrapped[] = {FLAG(CKA_ENCRYPT, yes), FLAG(CKA_SIGN, no)};
    CK_ATTRIBUTE template[] = {
        FLAG(CKA_VALUE_LEN, length),    FLAG(CKA_WRAP, yes),
        FLAG(CKA_UNWRAP, yes),          FLAG(CKA_TRUSTED, no),
        BYTES(CKA_WRAP_TEMPLATE, only), BYTES(CKA_UNWRAP_TEMPLATE, of_unwrapped),
    };
    CK_OBJECT_HANDLE wrapping, back, public, private;
    CK_BYTE wrapped[300], iv[] = {0xa6, 0xa6, 0xa6, 0xa6, 0xa6, 0xa6, 0xa6, 0xa6};
    CK_ULONG size = sizeof wrapped;
    OK(f->C_GenerateKey(with, &generation, template, COUNT(template), &wrapping));
    OK(f->C_WrapKey(with, &padded, wrapping, aes_key(with), wrapped, &size));
    CK_ATTRIBUTE wanted[] = {FLAG(CKA_CLASS, secret_class), FLAG(CKA_KEY_TYPE, aes), FLAG(CKA_SIGN, yes)};
    CK_MECHANISM with_iv = {CKM_CLOUDHSM_AES_KEY_WRAP_PKCS5_PAD, iv, sizeof iv};
    OK(f->C_UnwrapKey(with, &with_iv, wrapping, wrapped, size, wanted, 2, &back));
    ASSERT(flag_of(back, CKA_ENCRYPT) && !flag_of(back, CKA_DECRYPT) && !flag_of(back, CKA_SIGN));
    EXPECT(CKR_TEMPLATE_INCONSISTENT, f->C_UnwrapKey(with, &padded, wrapping, wrapped, size, wanted, 3, &back));
    iv[0] = 0;
    EXPECT(CKR_MECHANISM_PARAM_INVALID, f->C_UnwrapKey(with, &with_iv, wrapping, wrapped, size, wanted, 2, &back));

    ec_pair(with, &public, &private);
    EXPECT(CKR_KEY_HANDLE_INVALID, f->C_WrapKey(with, &padded, wrapping, private, wrapped, &size));
    EXPECT(CKR_WRAPPING_KEY_TYPE_INCONSISTENT,
           f->C_WrapKey(with, &(CK_MECHANISM){CKM_RSA_PKCS, NULL, 0}, wrapping, back, wrapped, &size));
    EXPECT(CKR_UNWRAPPING_KEY_TYPE_INCONSISTENT,
           f->C_UnwrapKey(with, &(CK_MECHANISM){CKM_RSA_PKCS, NULL, 0}, wrapping, wrapped, size, wanted, 2, &back));
}

static void check_required_attributes(void) {
    CK_BYTE value[32] = {1}, point[65] = {4};
    CK_OBJECT_HANDLE made;
    CK_ATTRIBUTE of_secret[] = {FLAG(CKA_CLASS, secret_class), BYTES(CKA_VALUE, value), FLAG(CKA_KEY_TYPE, hmac)};
    EXPECT(CKR_TEMPLATE_INCOMPLETE, f->C_CreateObject(with, of_secret, 2, &made));
    EXPECT(CKR_ATTRIBUTE_VALUE_INVALID, f->C_CreateObject(with, of_secret, 3, &made));
    CK_ATTRIBUTE of_public[] = {FLAG(CKA_CLASS, public_class), BYTES(CKA_EC_PARAMS, P256), BYTES(CKA_EC_POINT, point)};
    EXPECT(CKR_TEMPLATE_INCOMPLETE, f->C_CreateObject(with, of_public, COUNT(of_public), &made));
}

/* The secret itself stays sensitive, and can be wrapped. */
static void check_plain_ecdh(void) {
    CK_OBJECT_HANDLE public, private, secret;
    CK_BYTE point[67];
    CK_ATTRIBUTE others = BYTES(CKA_EC_POINT, point);
    ec_pair(with, &public, &private);
    OK(f->C_GetAttributeValue(with, public, &others, 1));
    CK_ECDH1_DERIVE_PARAMS parameter = {CKD_NULL, 0, NULL, sizeof point, point};
    CK_MECHANISM ecdh = {CKM_ECDH1_DERIVE, &parameter, sizeof parameter};
    CK_ATTRIBUTE template[] = {FLAG(CKA_CLASS, secret_class), FLAG(CKA_KEY_TYPE, aes), FLAG(CKA_VALUE_LEN, length),
                               FLAG(CKA_SENSITIVE, no)};
    EXPECT(CKR_TEMPLATE_INCOMPLETE, f->C_DeriveKey(with, &ecdh, private, template, 2, &secret));
    OK(f->C_DeriveKey(with, &ecdh, private, template, 3, &secret));
    EXPECT(CKR_ATTRIBUTE_VALUE_INVALID, f->C_DeriveKey(with, &ecdh, private, template, 4, &secret));
    template[3].type = CKA_EXTRACTABLE;
    EXPECT(CKR_ATTRIBUTE_VALUE_INVALID, f->C_DeriveKey(with, &ecdh, private, template, 4, &secret));
}

/* Ed25519 keys report CKK_EC, and are generated and found with it. */
static void check_ed25519(void) {
    CK_BYTE ed25519[] = {0x06, 0x03, 0x2b, 0x65, 0x70};
    CK_MECHANISM generation = {CKM_EC_KEY_PAIR_GEN, NULL, 0};
    CK_ATTRIBUTE of_public[] = {FLAG(CKA_KEY_TYPE, ec), BYTES(CKA_EC_PARAMS, ed25519)},
                 of_private[] = {FLAG(CKA_KEY_TYPE, ec), {CKA_LABEL, "edwards", 7}};
    CK_OBJECT_HANDLE public, private, found;
    CK_ULONG number;
    OK(f->C_GenerateKeyPair(with, &generation, of_public, 2, of_private, 2, &public, &private));
    OK(f->C_FindObjectsInit(with, of_private, 2));
    OK(f->C_FindObjects(with, &found, 1, &number));
    OK(f->C_FindObjectsFinal(with));
    ASSERT(number == 1 && found == private);
}

int main(int count, char **words) {
    with = begin(count, words);
    check_nested_templates();
    check_required_attributes();
    check_plain_ecdh();
    check_ed25519();
    return 0;
}
