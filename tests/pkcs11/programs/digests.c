/* Digests of "abc" (FIPS 180-4), at once and in parts, and random bytes. */
#include "check.h"

int main(int count, char **words) {
    CK_SESSION_HANDLE with = begin(count, words);
    static const struct {
        CK_MECHANISM_TYPE type;
        CK_ULONG length;
        CK_BYTE begins[4];
    } hashes[] = {
        {CKM_SHA_1, 20, {0xa9, 0x99, 0x3e, 0x36}},  {CKM_SHA224, 28, {0x23, 0x09, 0x7d, 0x22}},
        {CKM_SHA256, 32, {0xba, 0x78, 0x16, 0xbf}}, {CKM_SHA384, 48, {0xcb, 0x00, 0x75, 0x3f}},
        {CKM_SHA512, 64, {0xdd, 0xaf, 0x35, 0xa1}},
    };
    for (size_t each = 0; each < COUNT(hashes); each++) {
        CK_MECHANISM mechanism = {hashes[each].type, NULL, 0};
        CK_BYTE whole[64], parts[64];
        CK_ULONG length = sizeof whole;
        OK(f->C_DigestInit(with, &mechanism));
        OK(f->C_Digest(with, TEXT("abc"), whole, &length));
        ASSERT(length == hashes[each].length && !memcmp(whole, hashes[each].begins, 4));
        OK(f->C_DigestInit(with, &mechanism));
        OK(f->C_DigestUpdate(with, TEXT("a")));
        OK(f->C_DigestUpdate(with, TEXT("bc")));
        length = sizeof parts;
        OK(f->C_DigestFinal(with, parts, &length));
        ASSERT(!memcmp(whole, parts, length));
    }
    EXPECT(CKR_MECHANISM_INVALID, f->C_DigestInit(with, &(CK_MECHANISM){CKM_MD5, NULL, 0}));
    CK_ULONG much = 1500000;
    CK_BYTE *random = calloc(much, 1), zeros[64] = {0};
    OK(f->C_GenerateRandom(with, random, much));
    ASSERT(memcmp(random, zeros, 64) && memcmp(random + much - 64, zeros, 64));

    /* Data that need more than one message, first with no room for the digest. */
    CK_MECHANISM sha = {CKM_SHA256, NULL, 0};
    CK_BYTE whole[32], again[32];
    CK_ULONG length = sizeof whole, little = 1;
    OK(f->C_DigestInit(with, &sha));
    OK(f->C_Digest(with, random, much, whole, &length));
    OK(f->C_DigestInit(with, &sha));
    EXPECT(CKR_BUFFER_TOO_SMALL, f->C_Digest(with, random, much, again, &little));
    ASSERT(little == sizeof again);
    OK(f->C_Digest(with, random, much, again, &little));
    ASSERT(!memcmp(whole, again, sizeof whole));
    return 0;
}
