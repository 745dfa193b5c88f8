/* The OpenSSL engine `cloudhsm`: the two functions by which OpenSSL loads it (`openssl/engine.h`, "dynamic"). */
#define _GNU_SOURCE /* dladdr */
#include "hsm.h"
#include "methods.h"

#include <dlfcn.h>

#define EXPORTED __attribute__((visibility("default")))

static const char IDENTIFIER[] = "cloudhsm";
static const unsigned long INTERFACE_VERSION = 0x00030000; /* of OpenSSL 1.1 and 3 */

/* The start of what OpenSSL passes to an engine. */
typedef struct {
    void *static_state; /* an address in its libcrypto */
} Loader;

static int initialize(ENGINE *engine) {
    (void)engine;
    if (log_in()) {
        return 1;
    }

    /* `openssl` goes on without an engine that fails here. It would sign with a reference as if that were a key, or
     * make a key in software, and end with 0. So our methods stay in use, and try the login again. */
    openssl.RSA_set_default_method(new_rsa_method());
    openssl.EC_KEY_set_default_method(new_ec_method());
    return 0;
}

/* Offers OpenSSL's own method for each type of key: `genpkey -engine` and `genrsa -engine` ask the engine for one.
 * It lists none, so that OpenSSL 3 goes on using its providers. */
static int key_methods(ENGINE *engine, const EVP_PKEY_METHOD **method, const int **types, int type) {
    (void)engine;
    if (!method) {
        *types = NULL;
        return 0;
    }
    *method = openssl.EVP_PKEY_meth_find(type);
    return *method != NULL;
}

/* Keeps this library loaded after OpenSSL has freed the engine, because keys still use its methods. */
static bool stay_loaded(void) {
    Dl_info own;
    return dladdr(IDENTIFIER, &own) && dlopen(own.dli_fname, RTLD_LAZY | RTLD_NODELETE);
}

EXPORTED unsigned long v_check(unsigned long version) {
    return version >= INTERFACE_VERSION ? INTERFACE_VERSION : 0;
}

EXPORTED int bind_engine(ENGINE *engine, const char *identifier, const Loader *loader) {
    (void)identifier; /* a configuration file may call the engine as it likes */
    if (!find_libcrypto(loader->static_state) || !stay_loaded()) {
        return 0;
    }

    const RSA_METHOD *rsa = new_rsa_method();
    const EC_KEY_METHOD *ec = new_ec_method();
    return rsa && ec && openssl.ENGINE_set_id(engine, IDENTIFIER) &&
           openssl.ENGINE_set_name(engine, "CloudHSM OpenSSL Engine") &&
           openssl.ENGINE_set_init_function(engine, initialize) && openssl.ENGINE_set_RSA(engine, rsa) &&
           openssl.ENGINE_set_EC(engine, ec) && openssl.ENGINE_set_pkey_meths(engine, key_methods);
}
