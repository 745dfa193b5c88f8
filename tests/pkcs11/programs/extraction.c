/* The value of a key that is not sensitive, and of one that is. */
#include "check.h"

int main(int count, char **words) {
    CK_SESSION_HANDLE with = begin(count, words);
    CK_OBJECT_CLASS class = CKO_SECRET_KEY;
    CK_KEY_TYPE type = CKK_AES;
    CK_BBOOL no = CK_FALSE;
    CK_BYTE value[16] = {1, 2, 3}, actual[16];
    CK_ATTRIBUTE template[] = {FLAG(CKA_CLASS, class), FLAG(CKA_KEY_TYPE, type), BYTES(CKA_VALUE, value),
                               FLAG(CKA_SENSITIVE, no)};
    CK_ATTRIBUTE asked = BYTES(CKA_VALUE, actual), of_others = BYTES(CKA_PRIME_1, actual);
    CK_OBJECT_HANDLE key;
    OK(f->C_CreateObject(with, template, 3, &key));
    EXPECT(CKR_ATTRIBUTE_SENSITIVE, f->C_GetAttributeValue(with, key, &asked, 1));
    EXPECT(CKR_ATTRIBUTE_TYPE_INVALID, f->C_GetAttributeValue(with, key, &of_others, 1));
    OK(f->C_CreateObject(with, template, 4, &key));
    asked.ulValueLen = sizeof actual;
    OK(f->C_GetAttributeValue(with, key, &asked, 1));
    ASSERT(asked.ulValueLen == sizeof actual && !memcmp(value, actual, sizeof actual));
    return 0;
}
