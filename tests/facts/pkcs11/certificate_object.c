// The library does not store certificates unless it is configured for that.
// Source: seen, SDK 5.18, https://github.com/Princemachiavelli/cakeys/tree/6d4beab9b0/profiles/modules/aws-cloudhsm
// Prints: CKR_FUNCTION_FAILED
// Needs: persistent keys
#include "fact.h"

CK_RV fact(CK_SESSION_HANDLE session) {
    CK_OBJECT_CLASS class = CKO_CERTIFICATE;
    CK_CERTIFICATE_TYPE type = CKC_X_509;
    CK_BYTE subject[] = {0x30, 0x00};
    CK_ATTRIBUTE template[] = {
        {CKA_CLASS, &class, sizeof class},         {CKA_CERTIFICATE_TYPE, &type, sizeof type},
        {CKA_SUBJECT, subject, sizeof subject},    {CKA_VALUE, subject, sizeof subject},
        {CKA_LABEL, (void *)label, strlen(label)},
    };
    CK_OBJECT_HANDLE object;
    return f->C_CreateObject(session, template, 5, &object);
}
