#define _GNU_SOURCE /* dladdr, RTLD_DEFAULT */
#include "hsm.h"
#include "methods.h"

#include <dlfcn.h>
#include <string.h>

enum { OCTET_STRING = 4, HEAD_BYTES = 2, MAX_CURVE_BYTES = 48, MAX_IDENTIFIER_BYTES = 10, MAX_FRAMES = 64 };

/* The curves of AWS's engine. Their points are shorter than 128 bytes, so the length in DER has one byte. */
typedef struct {
    int name;
    size_t bytes;
    CK_BYTE identifier[MAX_IDENTIFIER_BYTES]; /* in DER */
} Curve;

static const Curve CURVES[] = {
    /* 1.2.840.10045.3.1.7 */
    {NID_X9_62_prime256v1, 32, {0x06, 0x08, 0x2a, 0x86, 0x48, 0xce, 0x3d, 0x03, 0x01, 0x07}},
    /* 1.3.132.0.34 */
    {NID_secp384r1, 48, {0x06, 0x05, 0x2b, 0x81, 0x04, 0x00, 0x22}},
    /* 1.3.132.0.10 */
    {NID_secp256k1, 32, {0x06, 0x05, 0x2b, 0x81, 0x04, 0x00, 0x0a}},
};

static const Curve *curve_of(const EC_KEY *ec) {
    int name = openssl.EC_GROUP_get_curve_name(openssl.EC_KEY_get0_group(ec));
    for (size_t each = 0; each < sizeof CURVES / sizeof *CURVES; each++) {
        if (CURVES[each].name == name) {
            return &CURVES[each];
        }
    }
    return NULL;
}

/* Completes a reference with the key's point, as the OCTET STRING that CKA_EC_POINT is. */
static void read_point(const EC_KEY *ec, Reference *key) {
    unsigned char *point = NULL;
    size_t length = openssl.EC_KEY_key2buf(ec, POINT_CONVERSION_UNCOMPRESSED, &point, NULL);

    key->attribute = CKA_EC_POINT;
    key->length = HEAD_BYTES + length;
    key->value[0] = OCTET_STRING;
    key->value[1] = (CK_BYTE)length;
    if (point) {
        memcpy(key->value + HEAD_BYTES, point, length);
    }
    openssl.CRYPTO_free(point, "", 0);
}

static ECDSA_SIG *sign(const unsigned char *digest, int length, const BIGNUM *k, const BIGNUM *r, EC_KEY *ec) {
    Reference key;
    if (!read_placeholder(openssl.EC_KEY_get0_private_key(ec), &key)) {
        EcSigning *in_software;
        openssl.EC_KEY_METHOD_get_sign(openssl.EC_KEY_OpenSSL(), NULL, NULL, &in_software);
        return in_software(digest, length, k, r, ec);
    }
    if (!curve_of(ec)) {
        refuse_operation("ECDSA_do_sign", CKR_CURVE_NOT_SUPPORTED, "unsupported-key",
                         "Like AWS's, this engine signs with P-256, P-384 and secp256k1 only. Use PKCS#11 or the JCE.");
        return NULL;
    }

    read_point(ec, &key);
    CK_BYTE halves[2 * MAX_CURVE_BYTES];
    CK_ULONG written = sizeof halves;
    if (!sign_in_hsm(&key, CKM_ECDSA, digest, (size_t)length, halves, &written)) {
        return NULL;
    }

    int half = (int)written / 2;
    ECDSA_SIG *signature = openssl.ECDSA_SIG_new();
    if (!signature) {
        return NULL;
    }
    openssl.ECDSA_SIG_set0(signature, openssl.BN_bin2bn(halves, half, NULL),
                           openssl.BN_bin2bn(halves + half, half, NULL));
    return signature;
}

static int agree(unsigned char **secret, size_t *length, const EC_POINT *peer, const EC_KEY *ec) {
    Reference key;
    if (read_placeholder(openssl.EC_KEY_get0_private_key(ec), &key)) {
        /* User guide, "ki-openssl-sdk". In software, the secret would be wrong. */
        refuse_operation("ECDH_compute_key", CKR_MECHANISM_INVALID, "unsupported-algorithm",
                         "Like AWS's, this engine does no ECDH with keys of the HSM. Use PKCS#11 or the JCE.");
        return 0;
    }

    EcAgreement *in_software;
    openssl.EC_KEY_METHOD_get_compute_key(openssl.EC_KEY_OpenSSL(), &in_software);
    return in_software(secret, length, peer, ec);
}

/* Returns whether a TLS handshake wants a key. OpenSSL asks for its short-lived keys exactly as for those that users
 * generate, so only the callers tell them apart. */
static bool is_called_by_tls(void) {
    int (*backtrace)(void **, int);
    void *function = dlsym(RTLD_DEFAULT, "backtrace");
    if (!function) {
        return true; /* musl has none, and TLS must work */
    }
    memcpy(&backtrace, &function, sizeof function);

    void *frames[MAX_FRAMES];
    for (int each = backtrace(frames, MAX_FRAMES) - 1; each >= 0; each--) {
        Dl_info caller;
        if (!dladdr(frames[each], &caller)) {
            continue;
        }
        if (strstr(caller.dli_fname, "/libssl")) {
            return true;
        }
        if (caller.dli_sname && strncmp(caller.dli_sname, "SSL_", strlen("SSL_")) == 0) {
            return true; /* built in */
        }
    }
    return false;
}

static int generate(EC_KEY *ec) {
    const Curve *curve = curve_of(ec);
    if (!curve || is_called_by_tls()) {
        EcGeneration *in_software;
        openssl.EC_KEY_METHOD_get_keygen(openssl.EC_KEY_OpenSSL(), &in_software);
        return in_software(ec);
    }

    const CK_ATTRIBUTE size = {CKA_EC_PARAMS, (CK_VOID_PTR)curve->identifier, HEAD_BYTES + curve->identifier[1]};
    Reference key = {.attribute = CKA_EC_POINT};
    if (!generate_in_hsm(CKM_EC_KEY_PAIR_GEN, &size, 1, &key)) {
        return 0;
    }

    CK_BYTE placeholder[MAX_CURVE_BYTES] = {0};
    write_placeholder(key.handle, placeholder);
    return openssl.EC_KEY_oct2priv(ec, placeholder, curve->bytes) &&
           openssl.EC_KEY_oct2key(ec, key.value + HEAD_BYTES, key.length - HEAD_BYTES, NULL);
}

const EC_KEY_METHOD *new_ec_method(void) {
    EC_KEY_METHOD *method = openssl.EC_KEY_METHOD_new(openssl.EC_KEY_OpenSSL());
    if (!method) {
        return NULL;
    }

    /* OpenSSL's function for signatures in DER calls the one for their two numbers. */
    AnyFunction *sign_in_der;
    AnyFunction *prepare;
    openssl.EC_KEY_METHOD_get_sign(method, &sign_in_der, &prepare, NULL);
    openssl.EC_KEY_METHOD_set_sign(method, sign_in_der, prepare, sign);
    openssl.EC_KEY_METHOD_set_compute_key(method, agree);
    openssl.EC_KEY_METHOD_set_keygen(method, generate);
    return method;
}
