/* Cryptoki's functions for objects, keys and random bytes. Each sends its arguments to the daemon. */
#include "structures.h"

/* Ends a call whose answer is the handle of a new object. */
static CK_RV end_with_handle(Call *call, CK_OBJECT_HANDLE_PTR target) {
    if (call->rv == CKR_OK && !target) {
        call->rv = CKR_ARGUMENTS_BAD;
    }
    exchange(call);
    read_handle(call, target);
    return end_call(call);
}

CK_RV C_CreateObject(CK_SESSION_HANDLE hSession, CK_ATTRIBUTE_PTR pTemplate, CK_ULONG ulCount,
                     CK_OBJECT_HANDLE_PTR phObject) {
    Call call = begin_call(hSession, "createObject", 1);
    write_template(&call, pTemplate, ulCount);
    return logged(end_with_handle(&call, phObject));
}

CK_RV C_DestroyObject(CK_SESSION_HANDLE hSession, CK_OBJECT_HANDLE hObject) {
    Call call = begin_call(hSession, "destroyObject", 1);
    write_number(&call.request, hObject);
    return logged(send_call(call));
}

CK_RV C_GetAttributeValue(CK_SESSION_HANDLE hSession, CK_OBJECT_HANDLE hObject, CK_ATTRIBUTE_PTR pTemplate,
                          CK_ULONG ulCount) {
    Call call = begin_call(hSession, "values", 2);
    if (call.rv == CKR_OK && (!pTemplate || !ulCount || ulCount > MAX_ATTRIBUTES)) {
        call.rv = CKR_ARGUMENTS_BAD;
    }

    write_number(&call.request, hObject);
    write_array(&call.request, ulCount);
    for (CK_ULONG each = 0; call.rv == CKR_OK && each < ulCount; each++) {
        write_number(&call.request, pTemplate[each].type);
    }

    exchange(&call);
    read_values(&call, pTemplate, ulCount);
    return logged(end_call(&call));
}

CK_RV C_SetAttributeValue(CK_SESSION_HANDLE hSession, CK_OBJECT_HANDLE hObject, CK_ATTRIBUTE_PTR pTemplate,
                          CK_ULONG ulCount) {
    Call call = begin_call(hSession, "setValues", 2);
    write_number(&call.request, hObject);
    write_template(&call, pTemplate, ulCount);
    return logged(send_call(call));
}

CK_RV C_FindObjectsInit(CK_SESSION_HANDLE hSession, CK_ATTRIBUTE_PTR pTemplate, CK_ULONG ulCount) {
    Call call = begin_call(hSession, "beginSearch", 1);
    write_template(&call, pTemplate, ulCount);
    return logged(send_call(call));
}

CK_RV C_FindObjects(CK_SESSION_HANDLE hSession, CK_OBJECT_HANDLE_PTR phObject, CK_ULONG ulMaxObjectCount,
                    CK_ULONG_PTR pulObjectCount) {
    Call call = begin_call(hSession, "search", 1);
    /* Programs for CloudHSM, including AWS's samples, pass no array to get the number of results. */
    const CK_ULONG *room = pulObjectCount ? &ulMaxObjectCount : NULL;
    write_room(&call, phObject, room);

    exchange(&call);
    if (call.rv == CKR_OK && !phObject) {
        uint64_t count = read_number(&call.result);
        *pulObjectCount = count < ulMaxObjectCount ? (CK_ULONG)count : ulMaxObjectCount;
    } else if (call.rv == CKR_OK) {
        size_t count = read_array(&call.result);
        if (count > ulMaxObjectCount) {
            call.result.failed = true;
        }
        for (*pulObjectCount = 0; !call.result.failed && *pulObjectCount < count; ++*pulObjectCount) {
            read_handle(&call, &phObject[*pulObjectCount]);
        }
    }
    return logged(end_call(&call));
}

CK_RV C_FindObjectsFinal(CK_SESSION_HANDLE hSession) {
    return logged(send_call(begin_call(hSession, "endSearch", 0)));
}

CK_RV C_GenerateKey(CK_SESSION_HANDLE hSession, CK_MECHANISM_PTR pMechanism, CK_ATTRIBUTE_PTR pTemplate,
                    CK_ULONG ulCount, CK_OBJECT_HANDLE_PTR phKey) {
    Call call = begin_call(hSession, "generateKey", 2);
    write_mechanism(&call, pMechanism);
    write_template(&call, pTemplate, ulCount);
    return logged(end_with_handle(&call, phKey));
}

CK_RV C_GenerateKeyPair(CK_SESSION_HANDLE hSession, CK_MECHANISM_PTR pMechanism, CK_ATTRIBUTE_PTR pPublicKeyTemplate,
                        CK_ULONG ulPublicKeyAttributeCount, CK_ATTRIBUTE_PTR pPrivateKeyTemplate,
                        CK_ULONG ulPrivateKeyAttributeCount, CK_OBJECT_HANDLE_PTR phPublicKey,
                        CK_OBJECT_HANDLE_PTR phPrivateKey) {
    Call call = begin_call(hSession, "generateKeyPair", 3);
    if (call.rv == CKR_OK && (!phPublicKey || !phPrivateKey)) {
        call.rv = CKR_ARGUMENTS_BAD;
    }

    write_mechanism(&call, pMechanism);
    write_template(&call, pPublicKeyTemplate, ulPublicKeyAttributeCount);
    write_template(&call, pPrivateKeyTemplate, ulPrivateKeyAttributeCount);

    if (exchange(&call)) {
        read_array(&call.result);
    }
    read_handle(&call, phPublicKey);
    read_handle(&call, phPrivateKey);
    return logged(end_call(&call));
}

CK_RV C_WrapKey(CK_SESSION_HANDLE hSession, CK_MECHANISM_PTR pMechanism, CK_OBJECT_HANDLE hWrappingKey,
                CK_OBJECT_HANDLE hKey, CK_BYTE_PTR pWrappedKey, CK_ULONG_PTR pulWrappedKeyLen) {
    Call call = begin_call(hSession, "wrapKey", 4);
    write_mechanism(&call, pMechanism);
    write_number(&call.request, hWrappingKey);
    write_number(&call.request, hKey);
    write_room(&call, pWrappedKey, pulWrappedKeyLen);

    if (exchange(&call)) {
        read_array(&call.result);
    }
    return_iv(&call, pMechanism);
    read_output(&call, pWrappedKey, pulWrappedKeyLen);
    return logged(end_call(&call));
}

CK_RV C_UnwrapKey(CK_SESSION_HANDLE hSession, CK_MECHANISM_PTR pMechanism, CK_OBJECT_HANDLE hUnwrappingKey,
                  CK_BYTE_PTR pWrappedKey, CK_ULONG ulWrappedKeyLen, CK_ATTRIBUTE_PTR pTemplate,
                  CK_ULONG ulAttributeCount, CK_OBJECT_HANDLE_PTR phKey) {
    Call call = begin_call(hSession, "unwrapKey", 4);
    write_mechanism(&call, pMechanism);
    write_number(&call.request, hUnwrappingKey);
    write_data(&call, pWrappedKey, ulWrappedKeyLen);
    write_template(&call, pTemplate, ulAttributeCount);
    return logged(end_with_handle(&call, phKey));
}

CK_RV C_DeriveKey(CK_SESSION_HANDLE hSession, CK_MECHANISM_PTR pMechanism, CK_OBJECT_HANDLE hBaseKey,
                  CK_ATTRIBUTE_PTR pTemplate, CK_ULONG ulAttributeCount, CK_OBJECT_HANDLE_PTR phKey) {
    Call call = begin_call(hSession, "deriveKey", 3);
    write_mechanism(&call, pMechanism);
    write_number(&call.request, hBaseKey);
    write_template(&call, pTemplate, ulAttributeCount);
    return logged(end_with_handle(&call, phKey));
}

CK_RV C_GenerateRandom(CK_SESSION_HANDLE hSession, CK_BYTE_PTR pRandomData, CK_ULONG ulRandomLen) {
    CK_RV rv;
    do {
        CK_ULONG room = ulRandomLen < MAX_PIECE ? ulRandomLen : MAX_PIECE;
        Call call = begin_call(hSession, "random", 1);
        if (call.rv == CKR_OK && !pRandomData && room) {
            call.rv = CKR_ARGUMENTS_BAD;
        }
        write_number(&call.request, room);

        exchange(&call);
        if (room) {
            read_output(&call, pRandomData, &room);
        }
        rv = end_call(&call);

        pRandomData += room;
        ulRandomLen -= room;
    } while (rv == CKR_OK && ulRandomLen);
    return logged(rv);
}
