/* Asks the library of its argument for the first token's description, and never logs in. */
#include <cryptoki.h>
#include <dlfcn.h>
#include <stdio.h>

int main(int count, char **words) {
    void *library = count == 2 ? dlopen(words[1], RTLD_NOW) : NULL;
    if (!library) {
        return 2;
    }

    CK_C_GetFunctionList get_functions;
    *(void **)&get_functions = dlsym(library, "C_GetFunctionList");
    CK_FUNCTION_LIST_PTR f;
    CK_SLOT_ID slot;
    CK_ULONG slots = 1;
    CK_TOKEN_INFO info;

    CK_RV rv = get_functions(&f);
    if (rv == CKR_OK) rv = f->C_Initialize(NULL);
    if (rv == CKR_OK) rv = f->C_GetSlotList(CK_TRUE, &slot, &slots);
    if (rv == CKR_OK) rv = f->C_GetTokenInfo(slot, &info);
    printf("0x%lx\n", rv);
    return rv != CKR_OK;
}
