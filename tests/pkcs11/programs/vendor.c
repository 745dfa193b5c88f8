/* Ed25519 and ML-DSA by CloudHSM's vendor numbers. */
#include "signing.h"

int main(int count, char **words) {
    with = begin(count, words);
    CK_OBJECT_HANDLE public, private;
    CK_BYTE ed25519[] = {0x06, 0x03, 0x2b, 0x65, 0x70};
    CK_MECHANISM ec = {CKM_EC_KEY_PAIR_GEN, NULL, 0}, ml_dsa = {CKM_CLOUDHSM_ML_DSA_KEY_PAIR_GEN, NULL, 0};
    CK_ATTRIBUTE of_public[] = {BYTES(CKA_EC_PARAMS, ed25519), FLAG(CKA_VERIFY, yes)},
                 of_private[] = {FLAG(CKA_SIGN, yes)};
    OK(f->C_GenerateKeyPair(with, &ec, of_public, 2, of_private, 1, &public, &private));
    check_signing(CKM_CLOUDHSM_EDDSA, NULL, 0, private, public, 4, NOT_TRIED, 64);
    CK_EDDSA_PARAMS hashed = {CK_TRUE, 0, NULL};
    check_signing(CKM_CLOUDHSM_EDDSA, &hashed, sizeof hashed, private, public, 4, 1, 64);

    static const CK_CLOUDHSM_ML_DSA_PARAMETER_SET_TYPE SETS[] = {CKP_CLOUDHSM_ML_DSA_44, CKP_CLOUDHSM_ML_DSA_65,
                                                                 CKP_CLOUDHSM_ML_DSA_87};
    static const CK_ULONG LENGTHS[] = {2420, 3309, 4627};
    for (size_t each = 0; each < COUNT(SETS); each++) {
        CK_CLOUDHSM_ML_DSA_PARAMETER_SET_TYPE set = SETS[each], same = 0;
        CK_ATTRIBUTE first[] = {FLAG(CKA_CLOUDHSM_PARAMETER_SET, set), FLAG(CKA_VERIFY, yes)};
        CK_ATTRIBUTE second[] = {FLAG(CKA_CLOUDHSM_PARAMETER_SET, set), FLAG(CKA_SIGN, yes)};
        OK(f->C_GenerateKeyPair(with, &ml_dsa, first, 2, second, 2, &public, &private));
        check_signing(CKM_CLOUDHSM_ML_DSA, NULL, 0, private, public, 4, 1, LENGTHS[each]);
        CK_ATTRIBUTE attribute = FLAG(CKA_CLOUDHSM_PARAMETER_SET, same);
        OK(f->C_GetAttributeValue(with, public, &attribute, 1));
        ASSERT(same == set);
    }
    return 0;
}
