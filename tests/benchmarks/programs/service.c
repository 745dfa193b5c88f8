/* Reads lines of an operation, a size and seconds; prints the seconds that the operation takes once.
 *
 * Service.java has the same operations. Only what stands in TIMED counts.
 */
#include "check.h"

#include <time.h>

enum { RECORD = 1024, TAG = 16, MAX_DATA = 1 << 20, MAX_KEYS = 10000, LABEL = 32 };

#define TIMED(statements) \
    do { \
        measured -= now(); \
        statements; \
        measured += now(); \
    } while (0)

static CK_BBOOL no = CK_FALSE;
static CK_OBJECT_CLASS secret_class = CKO_SECRET_KEY, private_class = CKO_PRIVATE_KEY;
static CK_KEY_TYPE aes_type = CKK_AES, rsa_type = CKK_RSA;
static CK_ULONG aes_length = 32;

static bool is_cloudhsm; /* it has mechanisms of its own for wrapping, ECDH and GCM */
static double measured;
static CK_SESSION_HANDLE with;
static CK_ULONG size, length;
static CK_OBJECT_HANDLE master, public, private;
static CK_BYTE data[MAX_DATA], result[MAX_DATA + TAG];

static double now(void) {
    struct timespec time;
    clock_gettime(CLOCK_MONOTONIC, &time);
    return (double)time.tv_sec + (double)time.tv_nsec / 1e9;
}

static CK_MECHANISM_PTR plain(CK_MECHANISM_TYPE type) {
    static CK_MECHANISM mechanism;
    mechanism.mechanism = type;
    return &mechanism;
}

static CK_OBJECT_HANDLE new_aes(CK_BBOOL token, const char *label) {
    CK_ATTRIBUTE template[] = {FLAG(CKA_VALUE_LEN, aes_length),
                               FLAG(CKA_TOKEN, token),
                               FLAG(CKA_EXTRACTABLE, yes),
                               FLAG(CKA_ENCRYPT, yes),
                               {CKA_LABEL, TEXT(label)}};
    CK_OBJECT_HANDLE key;
    OK(f->C_GenerateKey(with, plain(CKM_AES_KEY_GEN), template, COUNT(template), &key));
    return key;
}

static void destroy(CK_OBJECT_HANDLE key) {
    OK(f->C_DestroyObject(with, key));
}

static void wrap(CK_OBJECT_HANDLE key) {
    length = sizeof result;
    CK_MECHANISM_PTR mechanism = plain(is_cloudhsm ? CKM_CLOUDHSM_AES_KEY_WRAP_NO_PAD : CKM_AES_KEY_WRAP);
    OK(f->C_WrapKey(with, mechanism, master, key, result, &length));
}

static CK_OBJECT_HANDLE unwrap(void) {
    CK_ATTRIBUTE template[] = {FLAG(CKA_CLASS, secret_class), FLAG(CKA_KEY_TYPE, aes_type), FLAG(CKA_DECRYPT, yes)};
    CK_MECHANISM_PTR mechanism = plain(is_cloudhsm ? CKM_CLOUDHSM_AES_KEY_WRAP_NO_PAD : CKM_AES_KEY_WRAP);
    CK_OBJECT_HANDLE key;
    OK(f->C_UnwrapKey(with, mechanism, master, result, length, template, COUNT(template), &key));
    return key;
}

static void generate_aes(CK_BBOOL token) {
    CK_OBJECT_HANDLE key;
    TIMED(key = new_aes(token, "generated"));
    destroy(key);
}

static void generate_p256(CK_BBOOL token) {
    CK_ATTRIBUTE of_public[] = {BYTES(CKA_EC_PARAMS, P256), FLAG(CKA_TOKEN, token)};
    CK_ATTRIBUTE of_private[] = {FLAG(CKA_SIGN, yes), FLAG(CKA_TOKEN, token)};
    TIMED(OK(f->C_GenerateKeyPair(with, plain(CKM_EC_KEY_PAIR_GEN), of_public, COUNT(of_public), of_private,
                                  COUNT(of_private), &public, &private)));
    destroy(public);
    destroy(private);
}

static void destroy_aes(CK_BBOOL token) {
    CK_OBJECT_HANDLE key = new_aes(token, "destroyed");
    TIMED(destroy(key));
}

static void generate_session_aes(void) {
    generate_aes(no);
}

static void generate_token_aes(void) {
    generate_aes(yes);
}

static void generate_session_p256(void) {
    generate_p256(no);
}

static void generate_token_p256(void) {
    generate_p256(yes);
}

static void destroy_session_aes(void) {
    destroy_aes(no);
}

static void destroy_token_aes(void) {
    destroy_aes(yes);
}

static void generate_rsa(void) {
    TIMED(rsa_pair(with, &public, &private));
    destroy(public);
    destroy(private);
}

static void wrap_aes(void) {
    CK_OBJECT_HANDLE key = new_aes(no, "wrapped");
    TIMED(wrap(key));
    destroy(key);
}

static void have_wrapped_key(void) {
    wrap(new_aes(no, "wrapped"));
}

static void unwrap_aes(void) {
    CK_OBJECT_HANDLE key;
    TIMED(key = unwrap());
    destroy(key);
}

static void have_ec_point(void) {
    ec_pair(with, &public, &private);
    OK(f->C_GetAttributeValue(with, public, &(CK_ATTRIBUTE){CKA_EC_POINT, result, RECORD}, 1));
}

/* SoftHSM2 has no KDF. */
static void derive_aes(void) {
    enum { DER_HEAD = 2, POINT = 65 };
    CK_ECDH1_DERIVE_PARAMS parameter = {is_cloudhsm ? CKD_CLOUDHSM_X963_SHA256_KDF : CKD_NULL, 0, NULL, POINT,
                                        result + DER_HEAD};
    CK_MECHANISM ecdh = {CKM_ECDH1_DERIVE, &parameter, sizeof parameter};
    CK_ATTRIBUTE template[] = {FLAG(CKA_CLASS, secret_class), FLAG(CKA_KEY_TYPE, aes_type),
                               FLAG(CKA_VALUE_LEN, aes_length)};
    CK_OBJECT_HANDLE key;
    TIMED(OK(f->C_DeriveKey(with, &ecdh, private, template, COUNT(template), &key)));
    destroy(key);
}

static void import(CK_ATTRIBUTE_PTR template, CK_ULONG count) {
    CK_OBJECT_HANDLE key;
    TIMED(OK(f->C_CreateObject(with, template, count, &key)));
    destroy(key);
}

static void import_aes(void) {
    CK_ATTRIBUTE template[] = {
        FLAG(CKA_CLASS, secret_class), FLAG(CKA_KEY_TYPE, aes_type), {CKA_VALUE, data, aes_length}};
    import(template, COUNT(template));
}

/* The file rsa-keys has the numbers of many keys, each after two bytes for its length. A module may remember a key. */
static void import_rsa(void) {
    static const CK_ATTRIBUTE_TYPE NUMBERS[] = {CKA_MODULUS,    CKA_PUBLIC_EXPONENT, CKA_PRIVATE_EXPONENT,
                                                CKA_PRIME_1,    CKA_PRIME_2,         CKA_EXPONENT_1,
                                                CKA_EXPONENT_2, CKA_COEFFICIENT};
    static FILE *keys;
    ASSERT(keys || (keys = fopen("rsa-keys", "rb")));

    CK_ATTRIBUTE template[COUNT(NUMBERS) + 2] = {FLAG(CKA_CLASS, private_class), FLAG(CKA_KEY_TYPE, rsa_type)};
    for (size_t each = 0; each < COUNT(NUMBERS); each++) {
        CK_BYTE head[2], *number = result + each * RECORD;
        ASSERT(fread(head, sizeof head, 1, keys));
        CK_ULONG bytes = (CK_ULONG)head[0] << 8 | head[1];
        ASSERT(bytes <= RECORD && fread(number, bytes, 1, keys));
        template[each + 2] = (CK_ATTRIBUTE){NUMBERS[each], number, bytes};
    }
    if (ungetc(fgetc(keys), keys) == EOF) rewind(keys);
    import(template, COUNT(template));
}

static char *label_of(CK_ULONG number) {
    static char label[LABEL];
    snprintf(label, sizeof label, "key-%lu", number);
    return label;
}

static CK_OBJECT_HANDLE found[MAX_KEYS];

static CK_ULONG search(CK_ATTRIBUTE *template, CK_ULONG count) {
    CK_ULONG total = 0, more;
    OK(f->C_FindObjectsInit(with, template, count));
    do {
        OK(f->C_FindObjects(with, found + total, MAX_KEYS - total, &more));
        total += more;
    } while (more);
    OK(f->C_FindObjectsFinal(with));
    return total;
}

static CK_ULONG find_label(const char *label) {
    return search(&(CK_ATTRIBUTE){CKA_LABEL, TEXT(label)}, 1);
}

static void have_token_keys(void) {
    if (find_label(label_of(0))) return;
    for (CK_ULONG number = 0; number < size; number++) new_aes(yes, label_of(number));
}

static void find(void) {
    TIMED(ASSERT(find_label(label_of((CK_ULONG)rand() % size)) == 1));
}

static void read_label(CK_OBJECT_HANDLE key) {
    OK(f->C_GetAttributeValue(with, key, &(CK_ATTRIBUTE){CKA_LABEL, result, LABEL}, 1));
}

static void list_labels(void) {
    ASSERT(search(&(CK_ATTRIBUTE)FLAG(CKA_TOKEN, yes), 1) == size);
    for (CK_ULONG each = 0; each < size; each++) read_label(found[each]);
}

static void list(void) {
    TIMED(list_labels());
}

static void attribute(void) {
    TIMED(read_label(master));
}

static void login(void) {
    OK(f->C_Logout(with));
    TIMED(OK(f->C_Login(with, CKU_USER, TEXT(pin))));
}

static void random_bytes(void) {
    TIMED(OK(f->C_GenerateRandom(with, result, size)));
}

static CK_MECHANISM_TYPE signing;

static void sign(void) {
    length = sizeof result;
    OK(f->C_SignInit(with, plain(signing), private));
    OK(f->C_Sign(with, data, size, result, &length));
}

static void have_p256_signature(void) {
    ec_pair(with, &public, &private);
    signing = CKM_ECDSA;
    sign();
}

static void have_rsa_signature(void) {
    rsa_pair(with, &public, &private);
    signing = CKM_SHA256_RSA_PKCS;
    sign();
}

static void sign_again(void) {
    TIMED(sign());
}

static void verify(void) {
    TIMED(OK(f->C_VerifyInit(with, plain(signing), public)); OK(f->C_Verify(with, data, size, result, length)));
}

static void encrypt(CK_MECHANISM_PTR mechanism, CK_OBJECT_HANDLE key, CK_BYTE_PTR into, CK_ULONG_PTR written) {
    *written = size + RECORD;
    OK(f->C_EncryptInit(with, mechanism, key));
    OK(f->C_Encrypt(with, data, size, into, written));
}

static void decrypt(CK_MECHANISM_PTR mechanism, CK_OBJECT_HANDLE key, CK_BYTE_PTR from, CK_ULONG bytes) {
    CK_ULONG room = sizeof data;
    OK(f->C_DecryptInit(with, mechanism, key));
    OK(f->C_Decrypt(with, from, bytes, data, &room));
    ASSERT(room == size);
}

/* SoftHSM2 has OAEP only with SHA-1. */
static CK_RSA_PKCS_OAEP_PARAMS with_sha1 = {CKM_SHA_1, CKG_MGF1_SHA1, CKZ_DATA_SPECIFIED, NULL, 0};
static CK_MECHANISM oaep = {CKM_RSA_PKCS_OAEP, &with_sha1, sizeof with_sha1};

static void have_oaep_ciphertext(void) {
    rsa_pair(with, &public, &private);
    encrypt(&oaep, public, result, &length);
}

static void decrypt_oaep(void) {
    TIMED(decrypt(&oaep, private, result, length));
}

static void encrypt_cbc(void) {
    CK_BYTE iv[16] = {};
    TIMED(encrypt(&(CK_MECHANISM)BYTES(CKM_AES_CBC_PAD, iv), master, result, &length));
}

static void encrypt_ctr(void) {
    CK_AES_CTR_PARAMS counter = {.ulCounterBits = 32};
    TIMED(encrypt(&(CK_MECHANISM)FLAG(CKM_AES_CTR, counter), master, result, &length));
}

static void seal_and_open(void) {
    static CK_BYTE record[MAX_DATA];
    CK_BYTE iv[12] = {};
    CK_GCM_PARAMS parameter = {.pIv = iv, .ulIvLen = sizeof iv, .ulIvBits = 8 * sizeof iv, .ulTagBits = 8 * TAG};
    CK_MECHANISM gcm = FLAG(CKM_AES_GCM, parameter);
    CK_ULONG bytes;

    CK_OBJECT_HANDLE key = new_aes(no, "data key");
    encrypt(&gcm, key, record, &bytes);
    wrap(key);
    destroy(key);

    key = unwrap();
    decrypt(&gcm, key, record, bytes);
    destroy(key);
}

static void envelope(void) {
    TIMED(seal_and_open());
}

static const struct Operation {
    const char *name;
    void (*run)(void);
    void (*prepare)(void);
} OPERATIONS[] = {
    {"envelope", envelope, NULL},
    {"generate-aes", generate_session_aes, NULL},
    {"generate-p256", generate_session_p256, NULL},
    {"generate-rsa", generate_rsa, NULL},
    {"generate-persistent-aes", generate_token_aes, NULL},
    {"generate-persistent-p256", generate_token_p256, NULL},
    {"destroy", destroy_session_aes, NULL},
    {"destroy-persistent", destroy_token_aes, NULL},
    {"wrap", wrap_aes, NULL},
    {"unwrap", unwrap_aes, have_wrapped_key},
    {"ecdh", derive_aes, have_ec_point},
    {"import-aes", import_aes, NULL},
    {"import-rsa", import_rsa, NULL},
    {"find", find, have_token_keys},
    {"list", list, have_token_keys},
    {"attribute", attribute, NULL},
    {"login", login, NULL},
    {"random", random_bytes, NULL},
    {"sign-p256", sign_again, have_p256_signature},
    {"verify-p256", verify, have_p256_signature},
    {"verify-rsa", verify, have_rsa_signature},
    {"decrypt-oaep", decrypt_oaep, have_oaep_ciphertext},
    {"encrypt-cbc", encrypt_cbc, NULL},
    {"encrypt-ctr", encrypt_ctr, NULL},
};

static double measure(const char *name, double seconds) {
    const struct Operation *operation = OPERATIONS;
    while (strcmp(operation->name, name)) ASSERT(++operation < OPERATIONS + COUNT(OPERATIONS));

    with = session();
    master = aes_key(with);
    if (operation->prepare) operation->prepare();

    long done = 0;
    measured = 0;
    for (double until = now() + seconds; !done || now() < until; done++) operation->run();
    OK(f->C_CloseSession(with));
    return measured / (double)done;
}

int main(int count, char **words) {
    begin(count, words);
    is_cloudhsm = f->C_GetMechanismInfo(slot(), CKM_CLOUDHSM_AES_GCM, &(CK_MECHANISM_INFO){}) == CKR_OK;

    char name[LABEL];
    for (double seconds; scanf("%31s %lu %lf", name, &size, &seconds) == 3 && size < MAX_DATA - RECORD;) {
        printf("seconds %g\n", measure(name, seconds));
        fflush(stdout);
    }
    return 0;
}
