"""The openssl.cnf that ``hsmbridge pkcs11 --openssl`` prints, and the check that OpenSSL has the provider."""

from __future__ import annotations

import os
import subprocess
from pathlib import Path

ENGINE = "engine"
PROVIDER = "provider"
TEMPLATES = {
    ENGINE: """\
# The PIN comes from the environment: CLOUDHSM_PIN=user:password.
openssl_conf = hsmbridge
[hsmbridge]
engines = engines
[engines]
pkcs11 = pkcs11
[pkcs11]
engine_id = pkcs11
MODULE_PATH = {module}
PIN = $ENV::CLOUDHSM_PIN
init = 1""",
    PROVIDER: """\
# The PIN comes from the environment: CLOUDHSM_PIN=user:password.
openssl_conf = hsmbridge
[hsmbridge]
providers = providers
[providers]
default = software
pkcs11 = hsm
[software]
activate = 1
[hsm]
pkcs11-module-path = {module}
pkcs11-module-token-pin = $ENV::CLOUDHSM_PIN
pkcs11-module-quirks = no-session-callbacks no-operation-state
activate = 1""",
}


def folder_without_provider() -> Path | None:
    """Return OpenSSL's folder of providers if pkcs11-provider is missing there."""
    try:
        output = subprocess.run(["openssl", "version", "-m"], capture_output=True, check=False, text=True).stdout
    except OSError:
        return None

    # The output is: MODULESDIR: "FOLDER"
    _, quote, folder = output.strip().rstrip('"').partition('"')
    modules = Path(os.environ.get("OPENSSL_MODULES") or folder)
    if quote and not any(modules.glob("pkcs11.*")):
        return modules
    return None
