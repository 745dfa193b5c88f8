/* The functions that CloudHSM's library does not support: all that no other file here defines. */
#include "failures.h"

#pragma GCC diagnostic ignored "-Wunused-parameter"
#define NOT_SUPPORTED(name, arguments) \
    __attribute__((weak)) CK_RV name arguments { \
        CK_RV rv = require_open(); \
        if (rv == CKR_OK) { \
            rv = refuse_as_aws(FIRST_SLOT, CKR_FUNCTION_NOT_SUPPORTED, "unsupported-algorithm", #name); \
        } \
        return logged(rv); \
    }
CK_EACH_FUNCTION(NOT_SUPPORTED)
