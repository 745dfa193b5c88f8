// A public key may be generated with CKA_EXTRACTABLE true, although the attribute is listed as unsupported.
// Source: inferred, https://github.com/PSPDFKit/pspdfkit-web-cloudhsm-signing-example sets it
// Prints: CKR_OK
#include "fact.h"

CK_RV fact(CK_SESSION_HANDLE session) {
    CK_MECHANISM generation = {CKM_RSA_PKCS_KEY_PAIR_GEN, NULL, 0};
    CK_ULONG bits = 2048;
    CK_BYTE exponent[] = {1, 0, 1};
    CK_ATTRIBUTE template[] = {FLAG(CKA_MODULUS_BITS, bits), BYTES(CKA_PUBLIC_EXPONENT, exponent),
                               FLAG(CKA_EXTRACTABLE, yes)};
    CK_OBJECT_HANDLE public, private;
    rsa_pair(session, &public, &private);
    return f->C_GenerateKeyPair(session, &generation, template, COUNT(template), NULL, 0, &public, &private);
}
