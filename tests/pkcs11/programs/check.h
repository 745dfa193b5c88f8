/* Helpers of the test programs, which load the module as programs for AWS do, and exit at the first failure. */
#ifndef CHECK_H
#define CHECK_H

#include <cloudhsm_pkcs11_vendor_defs.h>
#include <dlfcn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static CK_FUNCTION_LIST_PTR f;
static char *pin;
static CK_BBOOL yes = CK_TRUE;

#ifndef FAIL
#define FAIL(...) \
    (fprintf(stderr, "%s:%d: ", __FILE__, __LINE__), fprintf(stderr, __VA_ARGS__), fputc('\n', stderr), exit(1))
#endif
#define EXPECT(code, call) \
    do { \
        CK_RV said = (call); \
        if (said != (code)) FAIL("%s said 0x%lx, not 0x%lx", #call, said, (CK_RV)(code)); \
    } while (0)
#ifndef OK
#define OK(call) EXPECT(CKR_OK, call)
#endif
#define ASSERT(condition) \
    do { \
        if (!(condition)) FAIL("%s", #condition); \
    } while (0)
#define COUNT(array) (sizeof(array) / sizeof *(array))
#define TEXT(text) (CK_BYTE_PTR)(text), strlen(text)
#define FLAG(type, value) {type, &(value), sizeof(value)}
#define BYTES(type, value) {type, (value), sizeof(value)}

static CK_BYTE P256[] = {0x06, 0x08, 0x2a, 0x86, 0x48, 0xce, 0x3d, 0x03, 0x01, 0x07};

/* Loads the module that the command line names: --pin USER:PASSWORD --library FILE. */
static void load(int count, char **words) {
    const char *library = NULL;
    for (int each = 1; each + 1 < count; each += 2) {
        if (!strcmp(words[each], "--pin")) pin = words[each + 1];
        if (!strcmp(words[each], "--library")) library = words[each + 1];
    }
    ASSERT(pin && library);
    void *module = dlopen(library, RTLD_NOW);
    if (!module) FAIL("%s", dlerror());
    CK_C_GetFunctionList functions;
    *(void **)&functions = dlsym(module, "C_GetFunctionList");
    ASSERT(functions);
    OK(functions(&f));
}

static CK_SLOT_ID slot(void) {
    CK_SLOT_ID found[8];
    CK_ULONG count = COUNT(found);
    OK(f->C_GetSlotList(CK_TRUE, found, &count));
    ASSERT(count);
    return found[0];
}

static CK_SESSION_HANDLE session(void) {
    CK_SESSION_HANDLE opened;
    OK(f->C_OpenSession(slot(), CKF_SERIAL_SESSION | CKF_RW_SESSION, NULL, NULL, &opened));
    return opened;
}

/* Loads the module, initialises it, and logs in. */
[[maybe_unused]] static CK_SESSION_HANDLE begin(int count, char **words) {
    load(count, words);
    CK_C_INITIALIZE_ARGS locking = {.flags = CKF_OS_LOCKING_OK};
    OK(f->C_Initialize(&locking));
    CK_SESSION_HANDLE opened = session();
    OK(f->C_Login(opened, CKU_USER, TEXT(pin)));
    return opened;
}

[[maybe_unused]] static CK_OBJECT_HANDLE aes_key(CK_SESSION_HANDLE with) {
    CK_MECHANISM generation = {CKM_AES_KEY_GEN, NULL, 0};
    CK_ULONG length = 32;
    CK_ATTRIBUTE template[] = {
        FLAG(CKA_VALUE_LEN, length), FLAG(CKA_ENCRYPT, yes), FLAG(CKA_DECRYPT, yes),
        FLAG(CKA_WRAP, yes),         FLAG(CKA_UNWRAP, yes),  FLAG(CKA_DERIVE, yes),
    };
    CK_OBJECT_HANDLE key;
    OK(f->C_GenerateKey(with, &generation, template, COUNT(template), &key));
    return key;
}

[[maybe_unused]] static void ec_pair(CK_SESSION_HANDLE with, CK_OBJECT_HANDLE *public, CK_OBJECT_HANDLE *private) {
    CK_MECHANISM generation = {CKM_EC_KEY_PAIR_GEN, NULL, 0};
    CK_ATTRIBUTE of_public[] = {BYTES(CKA_EC_PARAMS, P256), FLAG(CKA_VERIFY, yes)};
    CK_ATTRIBUTE of_private[] = {FLAG(CKA_SIGN, yes), FLAG(CKA_DERIVE, yes)};
    OK(f->C_GenerateKeyPair(with, &generation, of_public, COUNT(of_public), of_private, COUNT(of_private), public,
                            private));
}

[[maybe_unused]] static void rsa_pair(CK_SESSION_HANDLE with, CK_OBJECT_HANDLE *public, CK_OBJECT_HANDLE *private) {
    CK_MECHANISM generation = {CKM_RSA_PKCS_KEY_PAIR_GEN, NULL, 0};
    CK_ULONG bits = 2048;
    CK_BYTE exponent[] = {1, 0, 1};
    CK_ATTRIBUTE of_public[] = {
        FLAG(CKA_MODULUS_BITS, bits), BYTES(CKA_PUBLIC_EXPONENT, exponent),
        FLAG(CKA_VERIFY, yes),        FLAG(CKA_ENCRYPT, yes),
        FLAG(CKA_WRAP, yes),
    };
    CK_ATTRIBUTE of_private[] = {FLAG(CKA_SIGN, yes), FLAG(CKA_DECRYPT, yes), FLAG(CKA_UNWRAP, yes)};
    OK(f->C_GenerateKeyPair(with, &generation, of_public, COUNT(of_public), of_private, COUNT(of_private), public,
                            private));
}

#endif
