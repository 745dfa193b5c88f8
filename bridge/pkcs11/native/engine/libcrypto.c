#define _GNU_SOURCE /* dladdr */
#include "libcrypto.h"

#include <dlfcn.h>
#include <limits.h>
#include <string.h>

Libcrypto openssl;

bool find_libcrypto(const void *address) {
    /* A program may have loaded libcrypto without making its names global, as Python does; or have it built in. */
    Dl_info owner;
    void *library = NULL;
    if (dladdr(address, &owner)) {
        library = dlopen(owner.dli_fname, RTLD_LAZY | RTLD_NOLOAD);
    }
    void *scope = library ? library : RTLD_DEFAULT;

    bool is_complete = true;
    void *function;
#define FIND(result, name, parameters) \
    function = dlsym(scope, #name); \
    is_complete = is_complete && function; \
    memcpy(&openssl.name, &function, sizeof function);
    EACH_LIBCRYPTO_FUNCTION(FIND)
#undef FIND
    return is_complete;
}

size_t bytes_of(const BIGNUM *number, unsigned char *bytes, size_t room) {
    if (!number || (size_t)(openssl.BN_num_bits(number) + CHAR_BIT - 1) / CHAR_BIT > room) {
        return 0;
    }
    return (size_t)openssl.BN_bn2bin(number, bytes);
}
