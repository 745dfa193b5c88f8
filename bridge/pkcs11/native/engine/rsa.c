#include "hsm.h"
#include "methods.h"

static bool read_reference(const RSA *rsa, Reference *key) {
    const BIGNUM *modulus;
    const BIGNUM *private_exponent;
    openssl.RSA_get0_key(rsa, &modulus, NULL, &private_exponent);
    if (!read_placeholder(private_exponent, key)) {
        return false;
    }

    key->attribute = CKA_MODULUS;
    key->length = bytes_of(modulus, key->value, sizeof key->value);
    return true;
}

static int sign(int length, const unsigned char *from, unsigned char *to, RSA *rsa, int padding) {
    Reference key;
    if (!read_reference(rsa, &key)) {
        return openssl.RSA_meth_get_priv_enc(openssl.RSA_PKCS1_OpenSSL())(length, from, to, rsa, padding);
    }
    if (padding != RSA_PKCS1_PADDING && padding != RSA_NO_PADDING) {
        refuse_operation("RSA_private_encrypt", CKR_MECHANISM_INVALID, "unsupported-algorithm",
                         "The HSM signs with PKCS#1 v1.5 or PSS: choose one.");
        return -1;
    }

    /* OpenSSL adds the padding of PSS itself. */
    CK_MECHANISM_TYPE mechanism = padding == RSA_PKCS1_PADDING ? CKM_RSA_PKCS : CKM_RSA_X_509;
    CK_ULONG written = key.length;
    if (!sign_in_hsm(&key, mechanism, from, (size_t)length, to, &written)) {
        return -1;
    }
    return (int)written;
}

static int decrypt(int length, const unsigned char *from, unsigned char *to, RSA *rsa, int padding) {
    Reference key;
    if (!read_reference(rsa, &key)) {
        return openssl.RSA_meth_get_priv_dec(openssl.RSA_PKCS1_OpenSSL())(length, from, to, rsa, padding);
    }
    /* For OAEP, OpenSSL 3 asks for no padding, and removes it itself (user guide, "ki-openssl-sdk"). */
    if (padding != RSA_PKCS1_PADDING) {
        refuse_operation(
            "RSA_private_decrypt", CKR_MECHANISM_INVALID, "unsupported-algorithm",
            "Like AWS's, this engine does not decrypt with OAEP or without padding. Use PKCS#11 or the JCE.");
        return -1;
    }

    CK_ULONG written = key.length;
    if (!decrypt_in_hsm(&key, CKM_RSA_PKCS, from, (size_t)length, to, &written)) {
        return -1;
    }
    return (int)written;
}

static BIGNUM *number(const CK_BYTE *bytes, size_t length) {
    return openssl.BN_bin2bn(bytes, (int)length, NULL);
}

static int generate(RSA *rsa, int bits, BIGNUM *public_exponent, void *progress) {
    (void)progress;
    CK_ULONG modulus_bits = (CK_ULONG)bits;
    CK_BYTE exponent[MAX_PUBLIC_BYTES];
    size_t exponent_length = bytes_of(public_exponent, exponent, sizeof exponent);
    const CK_ATTRIBUTE sizes[] = {
        {CKA_MODULUS_BITS, &modulus_bits, sizeof modulus_bits},
        {CKA_PUBLIC_EXPONENT, exponent, exponent_length},
    };

    Reference key = {.attribute = CKA_MODULUS};
    if (!generate_in_hsm(CKM_RSA_PKCS_KEY_PAIR_GEN, sizes, sizeof sizes / sizeof *sizes, &key)) {
        return 0;
    }

    /* A key file needs all its numbers. */
    static const CK_BYTE ONE[] = {1};
    CK_BYTE placeholder[PLACEHOLDER_BYTES];
    write_placeholder(key.handle, placeholder);
    return openssl.RSA_set0_key(rsa, number(key.value, key.length), number(exponent, exponent_length),
                                number(placeholder, sizeof placeholder)) &&
           openssl.RSA_set0_factors(rsa, number(ONE, 1), number(ONE, 1)) &&
           openssl.RSA_set0_crt_params(rsa, number(ONE, 1), number(ONE, 1), number(ONE, 1));
}

const RSA_METHOD *new_rsa_method(void) {
    RSA_METHOD *method = openssl.RSA_meth_dup(openssl.RSA_PKCS1_OpenSSL());
    if (!method) {
        return NULL;
    }

    openssl.RSA_meth_set_priv_enc(method, sign);
    openssl.RSA_meth_set_priv_dec(method, decrypt);
    openssl.RSA_meth_set_keygen(method, generate);
    return method;
}
