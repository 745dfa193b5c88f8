/* Signs and verifies with one mechanism, in one part and several, and checks the codes for a bad signature. */
#include "check.h"

static CK_SESSION_HANDLE with;

/* For `in_parts`, where the answer depends on the strict mode. */
enum { NOT_TRIED = -1 };

static void check_signing(CK_MECHANISM_TYPE type, void *parameter, CK_ULONG size, CK_OBJECT_HANDLE key,
                          CK_OBJECT_HANDLE other, CK_ULONG data_length, int in_parts, CK_ULONG expected) {
    CK_MECHANISM mechanism = {type, parameter, size};
    CK_BYTE data[300], signature[5000];
    CK_ULONG length = 0;
    memset(data, 7, sizeof data);
    OK(f->C_SignInit(with, &mechanism, key));
    EXPECT(CKR_OPERATION_ACTIVE, f->C_SignInit(with, &mechanism, key));
    OK(f->C_Sign(with, data, data_length, NULL, &length));
    if (length != expected) FAIL("mechanism 0x%lx check_signing with %lu bytes", type, length);
    length--;
    EXPECT(CKR_BUFFER_TOO_SMALL, f->C_Sign(with, data, data_length, signature, &length));
    ASSERT(length == expected);
    length = sizeof signature;
    OK(f->C_Sign(with, data, data_length, signature, &length));
    ASSERT(length == expected);
    EXPECT(CKR_OPERATION_NOT_INITIALIZED, f->C_Sign(with, data, data_length, signature, &length));

    OK(f->C_VerifyInit(with, &mechanism, other));
    OK(f->C_Verify(with, data, data_length, signature, length));
    data[0] = 8;
    OK(f->C_VerifyInit(with, &mechanism, other));
    EXPECT(CKR_SIGNATURE_INVALID, f->C_Verify(with, data, data_length, signature, length));
    OK(f->C_VerifyInit(with, &mechanism, other));
    EXPECT(CKR_SIGNATURE_LEN_RANGE, f->C_Verify(with, data, data_length, signature, length - 1));
    EXPECT(CKR_OPERATION_NOT_INITIALIZED, f->C_Verify(with, data, data_length, signature, length));
    data[0] = 7;
    if (in_parts == NOT_TRIED) return;
    OK(f->C_SignInit(with, &mechanism, key));
    if (!in_parts) {
        EXPECT(CKR_FUNCTION_NOT_SUPPORTED, f->C_SignUpdate(with, data, 1));
        return;
    }
    OK(f->C_SignUpdate(with, data, 1));
    OK(f->C_SignUpdate(with, data + 1, data_length - 1));
    length = sizeof signature;
    OK(f->C_SignFinal(with, signature, &length));
    OK(f->C_VerifyInit(with, &mechanism, other));
    OK(f->C_VerifyUpdate(with, data, data_length));
    OK(f->C_VerifyFinal(with, signature, length));
}
