/* A function list that gives each new object the fact's label, and an ID of its own, unless its template has them. */
#ifndef OWN_NAMES_H
#define OWN_NAMES_H

#include "fact.h"

static CK_FUNCTION_LIST_PTR module;

typedef struct {
    CK_ATTRIBUTE attributes[16];
    CK_ULONG count;
    char id[128];
} Template;

static void add_unless_given(Template *to, CK_ATTRIBUTE_TYPE type, const char *text) {
    for (CK_ULONG each = 0; each < to->count; each++) {
        if (to->attributes[each].type == type) return;
    }
    to->attributes[to->count++] = (CK_ATTRIBUTE){type, TEXT(text)};
}

static void name(Template *own, CK_ATTRIBUTE_PTR given, CK_ULONG count) {
    static unsigned made;
    ASSERT(count + 2 <= COUNT(own->attributes));
    for (own->count = 0; own->count < count; own->count++) own->attributes[own->count] = given[own->count];

    snprintf(own->id, sizeof own->id, "%s-%u", label, ++made);
    add_unless_given(own, CKA_LABEL, label);
    add_unless_given(own, CKA_ID, own->id);
}

static CK_RV create(CK_SESSION_HANDLE session, CK_ATTRIBUTE_PTR given, CK_ULONG count, CK_OBJECT_HANDLE_PTR object) {
    Template own;
    name(&own, given, count);
    return module->C_CreateObject(session, own.attributes, own.count, object);
}

static CK_RV generate(CK_SESSION_HANDLE session, CK_MECHANISM_PTR mechanism, CK_ATTRIBUTE_PTR given, CK_ULONG count,
                      CK_OBJECT_HANDLE_PTR key) {
    Template own;
    name(&own, given, count);
    return module->C_GenerateKey(session, mechanism, own.attributes, own.count, key);
}

static CK_RV generate_pair(CK_SESSION_HANDLE session, CK_MECHANISM_PTR mechanism, CK_ATTRIBUTE_PTR of_public,
                           CK_ULONG public_count, CK_ATTRIBUTE_PTR of_private, CK_ULONG private_count,
                           CK_OBJECT_HANDLE_PTR public, CK_OBJECT_HANDLE_PTR private) {
    Template own_public, own_private;
    name(&own_public, of_public, public_count);
    name(&own_private, of_private, private_count);
    return module->C_GenerateKeyPair(session, mechanism, own_public.attributes, own_public.count,
                                     own_private.attributes, own_private.count, public, private);
}

static CK_RV unwrap(CK_SESSION_HANDLE session, CK_MECHANISM_PTR mechanism, CK_OBJECT_HANDLE unwrapping,
                    CK_BYTE_PTR wrapped, CK_ULONG length, CK_ATTRIBUTE_PTR given, CK_ULONG count,
                    CK_OBJECT_HANDLE_PTR key) {
    Template own;
    name(&own, given, count);
    return module->C_UnwrapKey(session, mechanism, unwrapping, wrapped, length, own.attributes, own.count, key);
}

static CK_RV derive(CK_SESSION_HANDLE session, CK_MECHANISM_PTR mechanism, CK_OBJECT_HANDLE base,
                    CK_ATTRIBUTE_PTR given, CK_ULONG count, CK_OBJECT_HANDLE_PTR key) {
    Template own;
    name(&own, given, count);
    return module->C_DeriveKey(session, mechanism, base, own.attributes, own.count, key);
}

/* Puts that list in the place of `f`. */
static void use_own_names(void) {
    static CK_FUNCTION_LIST naming;
    module = f;
    naming = *module;
    naming.C_CreateObject = create;
    naming.C_GenerateKey = generate;
    naming.C_GenerateKeyPair = generate_pair;
    naming.C_UnwrapKey = unwrap;
    naming.C_DeriveKey = derive;
    f = &naming;
}

#endif
