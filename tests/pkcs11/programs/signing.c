/* Signatures with every standard mechanism. */
#include "signing.h"

int main(int count, char **words) {
    with = begin(count, words);
    CK_OBJECT_HANDLE rsa, rsa_private, ec, ec_private, secret;
    rsa_pair(with, &rsa, &rsa_private);
    ec_pair(with, &ec, &ec_private);
    CK_MECHANISM generation = {CKM_GENERIC_SECRET_KEY_GEN, NULL, 0};
    CK_ULONG secret_length = 64;
    CK_ATTRIBUTE template[] = {FLAG(CKA_VALUE_LEN, secret_length)};
    OK(f->C_GenerateKey(with, &generation, template, COUNT(template), &secret));

    check_signing(CKM_RSA_PKCS, NULL, 0, rsa_private, rsa, 32, 0, 256);
    check_signing(CKM_RSA_X_509, NULL, 0, rsa_private, rsa, 256, 0, 256);
    static const CK_MECHANISM_TYPE pkcs[] = {CKM_SHA1_RSA_PKCS, CKM_SHA224_RSA_PKCS, CKM_SHA256_RSA_PKCS,
                                             CKM_SHA384_RSA_PKCS, CKM_SHA512_RSA_PKCS};
    static const CK_MECHANISM_TYPE ecdsa[] = {CKM_ECDSA_SHA1, CKM_ECDSA_SHA224, CKM_ECDSA_SHA256, CKM_ECDSA_SHA384,
                                              CKM_ECDSA_SHA512};
    static const CK_MECHANISM_TYPE hmac[] = {CKM_SHA_1_HMAC, CKM_SHA224_HMAC, CKM_SHA256_HMAC, CKM_SHA384_HMAC,
                                             CKM_SHA512_HMAC};
    static const CK_MECHANISM_TYPE pss[] = {CKM_SHA1_RSA_PKCS_PSS, CKM_SHA224_RSA_PKCS_PSS, CKM_SHA256_RSA_PKCS_PSS,
                                            CKM_SHA384_RSA_PKCS_PSS, CKM_SHA512_RSA_PKCS_PSS};
    static const CK_RSA_PKCS_PSS_PARAMS parameters[] = {
        {CKM_SHA_1, CKG_MGF1_SHA1, 20},    {CKM_SHA224, CKG_MGF1_SHA224, 28}, {CKM_SHA256, CKG_MGF1_SHA256, 32},
        {CKM_SHA384, CKG_MGF1_SHA384, 48}, {CKM_SHA512, CKG_MGF1_SHA512, 64},
    };
    for (int hash = 0; hash < 5; hash++) {
        check_signing(pkcs[hash], NULL, 0, rsa_private, rsa, 300, 1, 256);
        check_signing(pss[hash], (void *)&parameters[hash], sizeof *parameters, rsa_private, rsa, 300, 1, 256);
        check_signing(ecdsa[hash], NULL, 0, ec_private, ec, 300, 1, 64);
        check_signing(hmac[hash], NULL, 0, secret, secret, 300, 1, parameters[hash].sLen);
    }
    check_signing(CKM_RSA_PKCS_PSS, (void *)&parameters[2], sizeof *parameters, rsa_private, rsa, 32, 0, 256);
    check_signing(CKM_ECDSA, NULL, 0, ec_private, ec, 32, 0, 64);
    check_signing(CKM_ECDSA, NULL, 0, ec_private, ec, 128, 0, 64);

    /* Data of any length, since the library hashes them. */
    CK_MECHANISM hashing = {CKM_SHA256_RSA_PKCS, NULL, 0};
    CK_ULONG much = 2500000, length = 256;
    CK_BYTE *data = calloc(much, 1), signature[256];
    OK(f->C_SignInit(with, &hashing, rsa_private));
    OK(f->C_Sign(with, data, much, signature, &length));
    OK(f->C_VerifyInit(with, &hashing, rsa));
    OK(f->C_VerifyUpdate(with, data, 1));
    OK(f->C_VerifyUpdate(with, data, much - 1));
    OK(f->C_VerifyFinal(with, signature, length));

    /* The second beginning waits for the next call, which may be refused. */
    for (int again = 0; again < 2; again++) {
        OK(f->C_SignInit(with, &hashing, rsa_private));
        if (again) EXPECT(CKR_ARGUMENTS_BAD, f->C_GetAttributeValue(with, rsa, NULL, 1));
        OK(f->C_Sign(with, data, 1, signature, &length));
    }

    EXPECT(CKR_KEY_FUNCTION_NOT_PERMITTED, f->C_SignInit(with, &hashing, rsa));
    EXPECT(CKR_KEY_TYPE_INCONSISTENT, f->C_SignInit(with, &hashing, ec_private));
    EXPECT(CKR_KEY_HANDLE_INVALID, f->C_SignInit(with, &hashing, 4711));
    EXPECT(CKR_MECHANISM_INVALID, f->C_SignInit(with, &(CK_MECHANISM){CKM_MD5_RSA_PKCS, NULL, 0}, rsa_private));
    EXPECT(CKR_MECHANISM_PARAM_INVALID, f->C_SignInit(with, &(CK_MECHANISM){CKM_RSA_PKCS_PSS, NULL, 0}, rsa_private));
    return 0;
}
