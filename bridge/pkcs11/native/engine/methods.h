/* OpenSSL's methods for RSA and EC keys. They use the HSM for references, and OpenSSL's own code for other keys. */
#pragma once

#include "libcrypto.h"

/* Each returns a new method, or NULL without memory. */
const RSA_METHOD *new_rsa_method(void);
const EC_KEY_METHOD *new_ec_method(void);
