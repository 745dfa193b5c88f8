"""Name the commands that a client has, in the remedies of refusals.

The engine's messages name ``hsmbridge``. In the place of AWS's client there is no such command, and each component
has a file of its own.
"""

from __future__ import annotations

import re

_FILE_OPTIONS = r"--(?:en|dis)able-(?:key-availability-check|certificate-storage)|--aes-key-wrap-mapping"
_CLIENT_OPTIONS = rf"{_FILE_OPTIONS}|--enable-(?:clear-key-extraction|ecdh-without-kdf|ecdsa-with-weak-hash)"

_CLI_COMMANDS = (
    (r"hsmbridge cluster activate[^`]*(?=`)", "cloudhsm-cli cluster activate"),  # without the server's folder
    (r"hsmbridge keys(?=`)", "cloudhsm-cli key list"),
    (
        r"hsmbridge (?=(?:login|logout|interactive|user|quorum|key|crypto|cluster (?:activate|hsm-info|mtls))\b)",
        "cloudhsm-cli ",
    ),
)


def for_component(component: str, text: str) -> str:
    """Reword a message or a help text for a component of the tree, such as ``jce``."""
    text = re.sub(rf"hsmbridge configure (?={_CLIENT_OPTIONS})", f"configure-{component} ", text)
    text = text.replace(
        "Connect over TLS with one, which the console cannot,",
        f"Name one with `configure-{component} --client-cert-hsm-tls-file FILE --client-key-hsm-tls-file FILE`,",
    )
    for pattern, command in _CLI_COMMANDS:
        text = re.sub(pattern, command, text)
    return text


def for_c_program(text: str) -> str:
    """Reword a message for a C program outside a tree, which does not read the file of Java programs."""
    return re.sub(rf"hsmbridge configure (?={_FILE_OPTIONS})", "hsmbridge configure --pkcs11 ", text)
