#include "structures.h"

#include "cloudhsm_pkcs11_vendor_defs.h"

#include <string.h>

enum {
    MAX_ELEMENTS = 64, /* of one parameter */
    PAIR = 2,          /* an attribute and a mechanism are each sent as a number and a value */
};

static void refuse(Call *call, CK_RV rv) {
    if (call->rv == CKR_OK) {
        call->rv = rv;
    }
}

/* Returns whether an attribute holds a template. Do not trust CKF_ARRAY_ATTRIBUTE: programs make numbers up. */
static bool is_template(CK_ATTRIBUTE_TYPE type) {
    return type == CKA_WRAP_TEMPLATE || type == CKA_UNWRAP_TEMPLATE || type == CKA_DERIVE_TEMPLATE;
}

void write_data(Call *call, const void *data, CK_ULONG length) {
    if (!data && length) {
        refuse(call, CKR_ARGUMENTS_BAD);
    }
    if (length > MAX_MESSAGE) {
        refuse(call, CKR_DATA_LEN_RANGE);
    }
    if (call->rv == CKR_OK) {
        write_bytes(&call->request, data, length);
    }
}

void write_room(Call *call, const void *target, const CK_ULONG *room) {
    if (!room) {
        refuse(call, CKR_ARGUMENTS_BAD);
    }
    if (call->rv != CKR_OK) {
        return;
    }

    if (target) {
        write_number(&call->request, *room);
    } else {
        write_nothing(&call->request);
    }
}

static void write_attributes(Call *call, const CK_ATTRIBUTE *attributes, CK_ULONG count, bool nested) {
    if (!attributes && count) {
        refuse(call, CKR_ARGUMENTS_BAD);
    }
    if (count > MAX_ATTRIBUTES) {
        refuse(call, CKR_TEMPLATE_INCONSISTENT);
    }
    if (call->rv != CKR_OK) {
        return;
    }

    write_array(&call->request, count);
    for (const CK_ATTRIBUTE *each = attributes; each != attributes + count && call->rv == CKR_OK; each++) {
        write_array(&call->request, PAIR);
        write_number(&call->request, each->type);
        if (is_template(each->type)) {
            if (nested || each->ulValueLen % sizeof(CK_ATTRIBUTE)) {
                refuse(call, CKR_ATTRIBUTE_VALUE_INVALID);
            }
            write_attributes(call, each->pValue, each->ulValueLen / sizeof(CK_ATTRIBUTE), true);
        } else if ((!each->pValue && each->ulValueLen) || each->ulValueLen > MAX_PIECE) {
            refuse(call, CKR_ATTRIBUTE_VALUE_INVALID);
        } else {
            write_bytes(&call->request, each->pValue, each->ulValueLen);
        }
    }
}

void write_template(Call *call, const CK_ATTRIBUTE *attributes, CK_ULONG count) {
    write_attributes(call, attributes, count, false);
}

/* The layouts of mechanism parameters: a letter for each field or pair of fields. Every field is pointer-sized. */
enum {
    IS_NUMBER = 'n',
    IS_FLAG = 'f',
    IS_DATA = 'd',         /* a pointer, and a length behind it */
    IS_DATA_OR_NULL = 'i', /* the same, but NULL has length 0 */
    IS_DATA_BEHIND = 'D',  /* a length, and a pointer behind it */
    IS_ELEMENTS = 'E',     /* a count, and a pointer behind it to structures of a number and data */
    IS_SOURCE = 's',       /* the number before OAEP's label */
    IS_OAEP = 'o',         /* a pointer to the parameter of OAEP */
};

static const char OAEP[] = "nnsd";

/* Sent as OAEP's source if the label is empty and its pointer is not NULL. */
static const CK_ULONG POINTS_TO_NOTHING = 0x80000000;

static const struct {
    CK_MECHANISM_TYPE type;
    const char *fields;
} PARAMETERS[] = {
    {CKM_RSA_PKCS_OAEP, OAEP},
    {CKM_RSA_PKCS_PSS, "nnn"},
    {CKM_SHA1_RSA_PKCS_PSS, "nnn"},
    {CKM_SHA224_RSA_PKCS_PSS, "nnn"},
    {CKM_SHA256_RSA_PKCS_PSS, "nnn"},
    {CKM_SHA384_RSA_PKCS_PSS, "nnn"},
    {CKM_SHA512_RSA_PKCS_PSS, "nnn"},
    {CKM_RSA_AES_KEY_WRAP, "no"},
    {CKM_ECDH1_DERIVE, "nDD"},
    {CKM_AES_GCM, "dndn"},
    {CKM_CLOUDHSM_AES_GCM, "indn"},
    {CKM_CLOUDHSM_SP800_108_COUNTER_KDF, "nE"},
    {CKM_EDDSA, "fD"},
    {CKM_CLOUDHSM_EDDSA, "fD"},
};

typedef union {
    CK_ULONG number;
    const void *pointer;
} Field;

static_assert(sizeof(Field) == sizeof(CK_ULONG), "a length is as long as a pointer");

static Field field_at(const void *structure, size_t place) {
    Field field;
    memcpy(&field, (const uint8_t *)structure + place * sizeof field, sizeof field);
    return field;
}

static size_t size_of(const char *fields) {
    size_t size = 0;
    for (; *fields; fields++) {
        bool is_pair =
            *fields == IS_DATA || *fields == IS_DATA_OR_NULL || *fields == IS_DATA_BEHIND || *fields == IS_ELEMENTS;
        size += is_pair ? 2 : 1;
    }
    return size * sizeof(Field);
}

static void write_structure(Call *call, const void *structure, const char *fields);

static void write_parameter_data(Call *call, const void *data, CK_ULONG length) {
    if ((!data && length) || length > MAX_MESSAGE) {
        refuse(call, CKR_MECHANISM_PARAM_INVALID);
    }
    if (call->rv == CKR_OK) {
        write_bytes(&call->request, data, length);
    }
}

static void write_elements(Call *call, const uint8_t *elements, CK_ULONG count) {
    static const char ELEMENT[] = "nd";
    if ((!elements && count) || count > MAX_ELEMENTS) {
        refuse(call, CKR_MECHANISM_PARAM_INVALID);
    }
    if (call->rv != CKR_OK) {
        return;
    }

    write_array(&call->request, count);
    for (CK_ULONG each = 0; each < count; each++) {
        write_structure(call, elements + each * size_of(ELEMENT), ELEMENT);
    }
}

static void write_structure(Call *call, const void *structure, const char *fields) {
    write_array(&call->request, strlen(fields));
    for (size_t place = 0; *fields && call->rv == CKR_OK; fields++) {
        Field field = field_at(structure, place++);
        Field next = {0};
        switch (*fields) {
            case IS_NUMBER:
                write_number(&call->request, field.number);
                break;
            case IS_FLAG:
                write_number(&call->request, *((const uint8_t *)structure + (place - 1) * sizeof field));
                break;
            case IS_SOURCE: {
                bool is_dangling = field_at(structure, place).pointer && !field_at(structure, place + 1).number;
                CK_ULONG source = is_dangling ? POINTS_TO_NOTHING : field.number;
                write_number(&call->request, source);
                break;
            }
            case IS_OAEP:
                if (!field.pointer) {
                    refuse(call, CKR_MECHANISM_PARAM_INVALID);
                }
                if (call->rv == CKR_OK) {
                    write_structure(call, field.pointer, OAEP);
                }
                break;
            case IS_ELEMENTS:
                next = field_at(structure, place++);
                write_elements(call, next.pointer, field.number);
                break;
            case IS_DATA_BEHIND:
                next = field_at(structure, place++);
                write_parameter_data(call, next.pointer, field.number);
                break;
            case IS_DATA:
            case IS_DATA_OR_NULL:
                next = field_at(structure, place++);
                if (!field.pointer && *fields == IS_DATA_OR_NULL) {
                    next.number = 0;
                }
                write_parameter_data(call, field.pointer, next.number);
                break;
        }
    }
}

void write_mechanism(Call *call, const CK_MECHANISM *mechanism) {
    if (!mechanism) {
        refuse(call, CKR_ARGUMENTS_BAD);
    }
    if (call->rv != CKR_OK) {
        return;
    }

    const void *parameter = mechanism->pParameter;
    CK_ULONG length = parameter ? mechanism->ulParameterLen : 0;
    const char *fields = NULL;
    for (size_t each = 0; each < sizeof PARAMETERS / sizeof *PARAMETERS; each++) {
        if (PARAMETERS[each].type == mechanism->mechanism) {
            fields = PARAMETERS[each].fields;
        }
    }

    write_array(&call->request, PAIR);
    write_number(&call->request, mechanism->mechanism);
    if (!length) {
        write_nothing(&call->request);
    } else if (!fields) {
        write_parameter_data(call, parameter, length);
    } else if (length != size_of(fields)) {
        refuse(call, CKR_MECHANISM_PARAM_INVALID);
    } else {
        write_structure(call, parameter, fields);
    }
}

void return_iv(Call *call, const CK_MECHANISM *mechanism) {
    if (call->rv != CKR_OK) {
        return;
    }
    if (next_kind(&call->result) == NOTHING) {
        skip(&call->result);
        return;
    }

    size_t length;
    const uint8_t *iv = read_bytes(&call->result, &length);
    const CK_GCM_PARAMS *parameter = mechanism->pParameter;
    if (!iv || !parameter || parameter->ulIvLen < length) {
        call->result.failed = true;
    } else {
        memcpy(parameter->pIv, iv, length);
    }
}

void read_handle(Call *call, CK_ULONG *handle) {
    if (call->rv == CKR_OK) {
        *handle = (CK_ULONG)read_number(&call->result);
    }
}

void read_output(Call *call, void *target, CK_ULONG *room) {
    if (call->rv != CKR_OK) {
        return;
    }
    if (next_kind(&call->result) == NUMBER) {
        *room = (CK_ULONG)read_number(&call->result);
        if (target) {
            call->rv = CKR_BUFFER_TOO_SMALL;
        }
        return;
    }

    size_t length;
    const uint8_t *bytes = read_bytes(&call->result, &length);
    if (!target || length > *room) {
        call->result.failed = true;
    } else if (bytes) {
        memcpy(target, bytes, length);
        *room = length;
    }
}

/* Reads one value; a number is the code for an unavailable one. */
static void read_value(Call *call, CK_ATTRIBUTE *attribute, bool nested, CK_RV *worst) {
    Kind kind = next_kind(&call->result);
    if (kind == ARRAY && (nested || !is_template(attribute->type))) {
        call->result.failed = true; /* the caller has no place for attributes there */
        return;
    }
    if (kind == NUMBER) {
        *worst = (CK_RV)read_number(&call->result);
        attribute->ulValueLen = CK_UNAVAILABLE_INFORMATION;
        return;
    }

    size_t length = 0;
    const uint8_t *bytes = NULL;
    if (kind == ARRAY) {
        length = read_array(&call->result) * sizeof(CK_ATTRIBUTE);
    } else {
        bytes = read_bytes(&call->result, &length);
    }

    bool fits = attribute->pValue && attribute->ulValueLen >= length;
    CK_ATTRIBUTE *inner = attribute->pValue;
    for (size_t each = 0; kind == ARRAY && each < length / sizeof(CK_ATTRIBUTE); each++) {
        read_array(&call->result);
        CK_ATTRIBUTE_TYPE type = (CK_ATTRIBUTE_TYPE)read_number(&call->result);
        if (fits) {
            inner[each].type = type;
            read_value(call, &inner[each], true, worst);
        } else {
            skip(&call->result);
        }
    }

    if (fits && bytes) {
        memcpy(attribute->pValue, bytes, length);
    }
    if (attribute->pValue && !fits) {
        *worst = CKR_BUFFER_TOO_SMALL;
        attribute->ulValueLen = CK_UNAVAILABLE_INFORMATION;
    } else {
        attribute->ulValueLen = length;
    }
}

void read_values(Call *call, CK_ATTRIBUTE *attributes, CK_ULONG count) {
    CK_RV worst = CKR_OK;
    if (call->rv == CKR_OK && read_array(&call->result) != count) {
        call->result.failed = true;
    }

    for (CK_ULONG each = 0; call->rv == CKR_OK && !call->result.failed && each < count; each++) {
        CK_RV before = worst;
        read_value(call, &attributes[each], false, &worst);
        if (worst == before || worst == CKR_BUFFER_TOO_SMALL) {
            continue;
        }
        if (worst == CKR_ATTRIBUTE_SENSITIVE) {
            note_reason("The attribute 0x%lx is sensitive.", attributes[each].type);
        } else {
            note_reason("The attribute 0x%lx is not one of this object.", attributes[each].type);
        }
    }
    refuse(call, worst);
}
