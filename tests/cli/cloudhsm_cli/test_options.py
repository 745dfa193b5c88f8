"""Every command has cloudhsm-cli's options (user guide, "cloudhsm_cli-reference"), and few others."""

import click
import pytest

from bridge.cli.session.selection import CONNECTION_OPTIONS
from bridge.cli.terminal.verbs import COMMANDS, Verbs

USER = "username role"
NEW_KEY = "session share-crypto-users"
PAIR = (
    f"public-label private-label public-attributes private-attributes {NEW_KEY} "
    "manage-private-key-quorum-value use-private-key-quorum-value"
)
QUORUM = "manage-key-quorum-value use-key-quorum-value"
SYMMETRIC = f"label key-length-bytes attributes {NEW_KEY} {QUORUM}"
WRAP = "payload-filter wrapping-filter path payload-approval wrapping-approval"
UNWRAP = f"filter data data-path key-type-class label attributes {NEW_KEY} {QUORUM} approval"
SIGN = "key-filter data data-path data-type approval"
VERIFY = "key-filter data data-path data-type signature signature-path"
ENCODINGS = "cloudhsm-reference-pem reference-pem pkcs11-provider-pem pem ksp-key-reference masked-object"
CLUSTERS = "source-cluster-id destination-cluster-id"

OPTIONS = {
    "login": f"{USER} password",
    "login mfa-token-sign": "token",
    "logout": "",
    "interactive": "",
    "cluster create": "hsms twin mode hsm-type passphrase keep-login unactivated",
    "cluster list": "",
    "cluster add-hsm": "address",
    "cluster remove-hsm": "hsm",
    "cluster stop-hsm": "hsm",
    "cluster start-hsm": "hsm",
    "cluster backup": "file key-file",
    "cluster restore": "file key-file mode hsm-type passphrase",
    "cluster clone": "folder passphrase",
    "cluster activate": "password",
    "cluster hsm-info": "",
    "cluster mtls register-trust-anchor": "path approval",
    "cluster mtls deregister-trust-anchor": "certificate-reference approval",
    "cluster mtls list-trust-anchors": "",
    "cluster mtls get-enforcement": "",
    "cluster mtls set-enforcement": "level approval",
    "user create": f"{USER} password approval",
    "user delete": f"{USER} approval",
    "user list": "",
    "user change-password": f"{USER} password deregister-mfa deregister-quorum approval",
    "user change-mfa token-sign": f"{USER} change-password token deregister disable change-quorum approval",
    "user change-quorum token-sign register": "public-key signed-token",
    "user replicate": f"{USER} {CLUSTERS} approval",
    "quorum token-sign generate": "service token filter",
    "quorum token-sign list": "",
    "quorum token-sign delete": "scope",
    "quorum token-sign list-quorum-values": "",
    "quorum token-sign set-quorum-value": "service value approval",
    "quorum token-sign list-timeouts": "",
    "quorum token-sign set-timeout": "generated approved",
    "key generate-symmetric aes": SYMMETRIC,
    "key generate-symmetric generic-secret": SYMMETRIC,
    "key generate-asymmetric-pair rsa": f"public-exponent modulus-size-bits {PAIR}",
    "key generate-asymmetric-pair ec": f"curve {PAIR}",
    "key generate-asymmetric-pair ml-dsa": f"mldsa-algorithm {PAIR}",
    "key list": "filter max-items starting-token -v verbose",
    "key delete": "filter",
    "key set-attribute": "filter name value approval as-admin",
    "key share": f"filter {USER} approval",
    "key unshare": f"filter {USER} approval",
    "key replicate": f"filter {CLUSTERS}",
    "key wrap aes-gcm": f"{WRAP} aad tag-length-bits",
    "key wrap aes-no-pad": WRAP,
    "key wrap aes-pkcs5-pad": WRAP,
    "key wrap aes-zero-pad": WRAP,
    "key wrap cloudhsm-aes-gcm": f"{WRAP} aad tag-length-bits",
    "key wrap rsa-aes": f"{WRAP} hash-function mgf",
    "key wrap rsa-oaep": f"{WRAP} hash-function mgf",
    "key wrap rsa-pkcs": WRAP,
    "key unwrap aes-gcm": f"{UNWRAP} aad tag-length-bits iv",
    "key unwrap aes-no-pad": UNWRAP,
    "key unwrap aes-pkcs5-pad": UNWRAP,
    "key unwrap aes-zero-pad": UNWRAP,
    "key unwrap cloudhsm-aes-gcm": f"{UNWRAP} aad tag-length-bits",
    "key unwrap rsa-aes": f"{UNWRAP} hash-function mgf",
    "key unwrap rsa-oaep": f"{UNWRAP} hash-function mgf",
    "key unwrap rsa-pkcs": UNWRAP,
    "key import pem": "path label key-type-class attributes",
    "key import masked-object": "path",
    "key generate-file": "encoding path filter all",
    "crypto sign ecdsa": f"{SIGN} hash-function",
    "crypto sign ed25519": SIGN,
    "crypto sign ed25519ph": f"{SIGN} hash-function",
    "crypto sign ml-dsa": f"{SIGN} hash-function",
    "crypto sign rsa-pkcs": f"{SIGN} hash-function",
    "crypto sign rsa-pkcs-pss": f"{SIGN} hash-function mgf salt-length",
    "crypto verify ecdsa": f"{VERIFY} hash-function",
    "crypto verify ed25519": VERIFY,
    "crypto verify ed25519ph": f"{VERIFY} hash-function",
    "crypto verify ml-dsa": f"{VERIFY} hash-function",
    "crypto verify rsa-pkcs": f"{VERIFY} hash-function",
    "crypto verify rsa-pkcs-pss": f"{VERIFY} hash-function mgf salt-length",
}
"""Beyond AWS's: ``as-admin`` of ``key set-attribute``, ``key import masked-object``, and all of ``cluster`` but
``activate``, ``hsm-info`` and ``mtls``."""

CHOICES = {
    ("login", "role"): "admin crypto-user",
    ("cluster mtls set-enforcement", "level"): "none cluster",
    ("quorum token-sign generate", "service"): "user quorum cluster registration key-usage key-management",
    ("quorum token-sign set-quorum-value", "service"): "user quorum cluster",
    ("quorum token-sign delete", "scope"): "user all",
    ("key generate-asymmetric-pair ec", "curve"): (
        "prime256v1 secp256r1 secp224r1 secp384r1 secp256k1 secp521r1 ed25519"
    ),
    ("key generate-asymmetric-pair ml-dsa", "mldsa-algorithm"): "ML-DSA-44 ML-DSA-65 ML-DSA-87",
    ("key share", "role"): "crypto-user",
    ("key unwrap aes-gcm", "key-type-class"): "aes des3 ec-private generic-secret rsa-private",
    ("key import pem", "key-type-class"): "ec-public rsa-public",
    ("key generate-file", "encoding"): ENCODINGS,
    ("crypto sign ecdsa", "hash-function"): "sha1 sha224 sha256 sha384 sha512",
    ("crypto sign ecdsa", "data-type"): "raw digest",
    ("crypto sign rsa-pkcs-pss", "mgf"): "mgf1-sha1 mgf1-sha224 mgf1-sha256 mgf1-sha384 mgf1-sha512",
}


def commands(group: click.Group, path: str = "") -> dict[str, click.Command]:
    """Return the commands of a group, and of the groups in it, by their words."""
    found: dict[str, click.Command] = {}
    for name in group.list_commands(click.Context(group)):
        command = group.get_command(click.Context(group), name)
        assert command is not None
        if not isinstance(command, click.Group) or command.invoke_without_command:
            found[f"{path}{name}"] = command
        if isinstance(command, click.Group):
            found |= commands(command, f"{path}{name} ")
    return found


ALL_COMMANDS = commands(Verbs(COMMANDS))


def options_of(command: str) -> dict[str, click.Parameter]:
    """Return a command's options by name, without the connection options."""
    own = (parameter for parameter in ALL_COMMANDS[command].params if parameter.name not in CONNECTION_OPTIONS)
    return {name.removeprefix("--"): parameter for parameter in own for name in parameter.opts}


def test_commands_are_those_of_cloudhsm_cli():
    assert set(ALL_COMMANDS) == set(OPTIONS)


@pytest.mark.parametrize("command", OPTIONS)
def test_command_has_the_options_of_cloudhsm_cli(command):
    assert sorted(options_of(command)) == sorted(OPTIONS[command].split())


@pytest.mark.parametrize(("command", "option"), CHOICES)
def test_option_has_the_choices_of_cloudhsm_cli(command, option):
    kind = options_of(command)[option].type
    assert isinstance(kind, click.Choice)
    assert list(kind.choices) == CHOICES[command, option].split()
