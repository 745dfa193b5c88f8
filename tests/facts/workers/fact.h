/* Shared by the PKCS#11 facts: `f` is the module's function list, and a user is logged in.
 * A call in OK is a control, as are those that make a key here: if it fails, the fact is not settled. */
#ifndef FACT_H
#define FACT_H

__attribute__((noreturn, format(printf, 1, 2))) static void fail(const char *format, ...);
static void require_ok(unsigned long code, const char *call);
#define FAIL(...) fail(__VA_ARGS__)
#define OK(call) require_ok(call, #call)

#include "../../pkcs11/programs/check.h"

/* The label that each new object gets. */
extern const char *label;

__attribute__((unused)) static void generic_secret(CK_SESSION_HANDLE with) {
    CK_ULONG length = 32;
    CK_ATTRIBUTE template[] = {FLAG(CKA_VALUE_LEN, length)};
    CK_OBJECT_HANDLE key;
    OK(f->C_GenerateKey(with, &(CK_MECHANISM){CKM_GENERIC_SECRET_KEY_GEN, NULL, 0}, template, 1, &key));
}

#endif
