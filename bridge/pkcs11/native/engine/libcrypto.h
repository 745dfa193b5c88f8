/* The part of OpenSSL's libcrypto that the engine uses, as its manual pages for 1.1.1 and 3 declare it.
 *
 * The engine is built without OpenSSL's headers, and linked to no release: it calls the libcrypto that has loaded it.
 * All structures are opaque there, so one binary serves both releases. */
#pragma once

#include <stddef.h>

typedef struct BIGNUM BIGNUM;
typedef struct EC_GROUP EC_GROUP;
typedef struct EC_KEY EC_KEY;
typedef struct EC_KEY_METHOD EC_KEY_METHOD;
typedef struct EC_POINT EC_POINT;
typedef struct ECDSA_SIG ECDSA_SIG;
typedef struct ENGINE ENGINE;
typedef struct EVP_PKEY_METHOD EVP_PKEY_METHOD;
typedef struct RSA RSA;
typedef struct RSA_METHOD RSA_METHOD;

enum {
    NID_X9_62_prime256v1 = 415,
    NID_secp256k1 = 714,
    NID_secp384r1 = 715,
    POINT_CONVERSION_UNCOMPRESSED = 4,
    RSA_PKCS1_PADDING = 1,
    RSA_NO_PADDING = 3,
};

typedef int RsaOperation(int length, const unsigned char *from, unsigned char *to, RSA *key, int padding);
typedef int RsaGeneration(RSA *key, int bits, BIGNUM *exponent, void *progress);
typedef ECDSA_SIG *EcSigning(const unsigned char *digest, int length, const BIGNUM *k, const BIGNUM *r, EC_KEY *key);
typedef int EcGeneration(EC_KEY *key);
typedef int EcAgreement(unsigned char **secret, size_t *length, const EC_POINT *peer, const EC_KEY *key);
typedef int KeyMethods(ENGINE *engine, const EVP_PKEY_METHOD **method, const int **types, int type);
typedef void AnyFunction(void); /* one that is only passed on */

#define EACH_LIBCRYPTO_FUNCTION(F) \
    F(BIGNUM *, BN_bin2bn, (const unsigned char *, int, BIGNUM *)) \
    F(int, BN_bn2bin, (const BIGNUM *, unsigned char *)) \
    F(int, BN_num_bits, (const BIGNUM *)) \
    F(int, EC_GROUP_get_curve_name, (const EC_GROUP *)) \
    F(const EC_GROUP *, EC_KEY_get0_group, (const EC_KEY *)) \
    F(const BIGNUM *, EC_KEY_get0_private_key, (const EC_KEY *)) \
    F(size_t, EC_KEY_key2buf, (const EC_KEY *, int, unsigned char **, void *)) \
    F(int, EC_KEY_oct2key, (EC_KEY *, const unsigned char *, size_t, void *)) \
    F(int, EC_KEY_oct2priv, (EC_KEY *, const unsigned char *, size_t)) \
    F(const EC_KEY_METHOD *, EC_KEY_OpenSSL, (void)) \
    F(void, EC_KEY_set_default_method, (const EC_KEY_METHOD *)) \
    F(void, EC_KEY_METHOD_get_compute_key, (const EC_KEY_METHOD *, EcAgreement **)) \
    F(void, EC_KEY_METHOD_get_keygen, (const EC_KEY_METHOD *, EcGeneration **)) \
    F(void, EC_KEY_METHOD_get_sign, (const EC_KEY_METHOD *, AnyFunction **, AnyFunction **, EcSigning **)) \
    F(EC_KEY_METHOD *, EC_KEY_METHOD_new, (const EC_KEY_METHOD *)) \
    F(void, EC_KEY_METHOD_set_compute_key, (EC_KEY_METHOD *, EcAgreement *)) \
    F(void, EC_KEY_METHOD_set_keygen, (EC_KEY_METHOD *, EcGeneration *)) \
    F(void, EC_KEY_METHOD_set_sign, (EC_KEY_METHOD *, AnyFunction *, AnyFunction *, EcSigning *)) \
    F(ECDSA_SIG *, ECDSA_SIG_new, (void)) \
    F(int, ECDSA_SIG_set0, (ECDSA_SIG *, BIGNUM *, BIGNUM *)) \
    F(int, ENGINE_set_EC, (ENGINE *, const EC_KEY_METHOD *)) \
    F(int, ENGINE_set_id, (ENGINE *, const char *)) \
    F(int, ENGINE_set_init_function, (ENGINE *, int (*)(ENGINE *))) \
    F(int, ENGINE_set_name, (ENGINE *, const char *)) \
    F(int, ENGINE_set_pkey_meths, (ENGINE *, KeyMethods *)) \
    F(int, ENGINE_set_RSA, (ENGINE *, const RSA_METHOD *)) \
    F(const EVP_PKEY_METHOD *, EVP_PKEY_meth_find, (int)) \
    F(void, CRYPTO_free, (void *, const char *, int)) \
    F(void, RSA_get0_key, (const RSA *, const BIGNUM **, const BIGNUM **, const BIGNUM **)) \
    F(RSA_METHOD *, RSA_meth_dup, (const RSA_METHOD *)) \
    F(RsaOperation *, RSA_meth_get_priv_dec, (const RSA_METHOD *)) \
    F(RsaOperation *, RSA_meth_get_priv_enc, (const RSA_METHOD *)) \
    F(int, RSA_meth_set_keygen, (RSA_METHOD *, RsaGeneration *)) \
    F(int, RSA_meth_set_priv_dec, (RSA_METHOD *, RsaOperation *)) \
    F(int, RSA_meth_set_priv_enc, (RSA_METHOD *, RsaOperation *)) \
    F(const RSA_METHOD *, RSA_PKCS1_OpenSSL, (void)) \
    F(int, RSA_set0_crt_params, (RSA *, BIGNUM *, BIGNUM *, BIGNUM *)) \
    F(int, RSA_set0_factors, (RSA *, BIGNUM *, BIGNUM *)) \
    F(int, RSA_set0_key, (RSA *, BIGNUM *, BIGNUM *, BIGNUM *)) \
    F(void, RSA_set_default_method, (const RSA_METHOD *))

typedef struct {
#define MEMBER(result, name, parameters) result(*name) parameters;
    EACH_LIBCRYPTO_FUNCTION(MEMBER)
#undef MEMBER
} Libcrypto;

extern Libcrypto openssl;

/* Fills `openssl` from the library that an address belongs to; returns false if that lacks a function. */
bool find_libcrypto(const void *address);

/* Writes a number's bytes, the highest first; returns their count, or 0 if there is no number or they do not fit. */
size_t bytes_of(const BIGNUM *number, unsigned char *bytes, size_t room);
