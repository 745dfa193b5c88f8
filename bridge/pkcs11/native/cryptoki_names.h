/* Cryptoki's header, with its functions exported; except in the engine, whose program may load a module too. */
#pragma once

#ifndef HIDE_CRYPTOKI
#define CK_DECLARE_FUNCTION(type, name) __attribute__((visibility("default"))) type name
#endif
#include "pkcs11.h"
