/* OpenSSL's methods for RSA and EC keys. They use the HSM for references, and OpenSSL's own code for other keys. */
#pragma once

#include "libcrypto.h"

/* Each returns a new method, or NULL without memory. With `generates`, it makes new keys in the HSM too. */
const RSA_METHOD *new_rsa_method(bool generates);
const EC_KEY_METHOD *new_ec_method(bool generates);
