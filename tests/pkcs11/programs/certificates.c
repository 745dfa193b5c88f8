/* A certificate as an object that lasts, and that everybody sees. */
#include "check.h"

static CK_OBJECT_CLASS class = CKO_CERTIFICATE;
static CK_CERTIFICATE_TYPE type = CKC_X_509;

int main(int count, char **words) {
    CK_SESSION_HANDLE with = begin(count, words), reading;
    CK_BYTE value[] = "the certificate", subject[] = "its subject", label[20], id[] = {1, 2};
    CK_OBJECT_HANDLE made, found;
    CK_ULONG number;
    CK_ATTRIBUTE template[] = {
        FLAG(CKA_CLASS, class),      FLAG(CKA_CERTIFICATE_TYPE, type), FLAG(CKA_TOKEN, yes),
        BYTES(CKA_SUBJECT, subject), BYTES(CKA_VALUE, value),          {CKA_LABEL, "first", 5},
    };
    EXPECT(CKR_TEMPLATE_INCOMPLETE, f->C_CreateObject(with, template, 3, &made));
    OK(f->C_CreateObject(with, template, COUNT(template), &made));
    CK_ATTRIBUTE changes[] = {{CKA_LABEL, "second", 6}, BYTES(CKA_ID, id)}, actual = BYTES(CKA_LABEL, label);
    OK(f->C_SetAttributeValue(with, made, changes, COUNT(changes)));
    OK(f->C_GetAttributeValue(with, made, &actual, 1));
    ASSERT(actual.ulValueLen == 6 && !memcmp(label, "second", 6));
    EXPECT(CKR_ATTRIBUTE_VALUE_INVALID, f->C_SetAttributeValue(with, made, &(CK_ATTRIBUTE)FLAG(CKA_PRIVATE, yes), 1));
    OK(f->C_OpenSession(slot(), CKF_SERIAL_SESSION, NULL, NULL, &reading));
    EXPECT(CKR_SESSION_READ_ONLY, f->C_SetAttributeValue(reading, made, changes, COUNT(changes)));

    OK(f->C_Logout(with));
    OK(f->C_FindObjectsInit(with, &changes[1], 1));
    OK(f->C_FindObjects(with, &found, 1, &number));
    OK(f->C_FindObjectsFinal(with));
    ASSERT(number == 1 && found == made);
    EXPECT(CKR_USER_NOT_LOGGED_IN, f->C_DestroyObject(with, made));
    OK(f->C_Login(with, CKU_USER, TEXT(pin)));
    OK(f->C_DestroyObject(with, made));
    EXPECT(CKR_OBJECT_HANDLE_INVALID, f->C_DestroyObject(with, made));
    return 0;
}
