// An RSA key pair needs CKA_PUBLIC_EXPONENT. The code is inferred.
// Source: documented, https://docs.aws.amazon.com/cloudhsm/latest/userguide/pkcs11-attributes-interpreting.html
// Prints: CKR_TEMPLATE_INCOMPLETE
#include "fact.h"

CK_RV fact(CK_SESSION_HANDLE session) {
    CK_ULONG bits = 2048;
    CK_ATTRIBUTE template[] = {{CKA_MODULUS_BITS, &bits, sizeof bits}};
    CK_MECHANISM generation = {CKM_RSA_PKCS_KEY_PAIR_GEN, NULL, 0};
    CK_OBJECT_HANDLE public, private;
    rsa_pair(session, &public, &private);
    return f->C_GenerateKeyPair(session, &generation, template, 1, NULL, 0, &public, &private);
}
