"""``crypto``: one command for each mechanism of signing."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import click

from bridge.cli.cloudhsm_cli.command_classes import group
from bridge.cli.cloudhsm_cli.common_options import KeyFilter, approval_option, filter_option
from bridge.cli.file_io import base64_text, given_bytes
from bridge.cli.key_and_user_json import reference
from bridge.cli.mechanisms.signing import SIGNINGS, Signing, der, joined
from bridge.cli.options import file_option, options
from bridge.cli.sessions import logged_in
from bridge.engine import HsmError, ReturnCode, Role
from bridge.engine.quorum import Approval

_WRONG = (ReturnCode.SIGNATURE_INVALID, ReturnCode.SIGNATURE_LEN_RANGE)

_DATA = options(
    filter_option("--key-filter"),
    click.option("--data", metavar="BASE64", help="The data."),
    file_option("--data-path", text="File with the data."),
)
_SIGNATURE = options(
    click.option("--signature", metavar="BASE64", help="The signature."),
    file_option("--signature-path", text="File with the signature."),
)


def _add_sign(name: str, signing: Signing) -> None:
    """Add the command that signs with a mechanism."""

    @sign.command(name, help=f"Sign data with {signing.how}. The private key needs sign=true.")
    @_DATA
    @approval_option()
    @signing.options
    def _(
        key_filter: KeyFilter, data: str | None, data_path: Path | None, approval: Approval | None, **given: Any
    ) -> dict[str, str]:
        operation = signing.operation(given_bytes("--data", data, data_path), **given)
        with logged_in(Role.CRYPTO_USER) as session:
            key = key_filter.one(session)
            signature = session.sign(key, *operation, approval=approval)
            shown = joined(session, key, signature) if signing.joined else signature
            return {"key-reference": reference(key), "signature": base64_text(shown)}


def _add_verify(name: str, signing: Signing) -> None:
    """Add the command that verifies with a mechanism."""

    @verify.command(name, help=f"Verify a signature with {signing.how}. The public key needs verify=true.")
    @_DATA
    @_SIGNATURE
    @signing.options
    def _(
        key_filter: KeyFilter,
        data: str | None,
        data_path: Path | None,
        signature: str | None,
        signature_path: Path | None,
        **given: Any,
    ) -> dict[str, str]:
        mechanism, message, parameter = signing.operation(given_bytes("--data", data, data_path), **given)
        shown = given_bytes("--signature", signature, signature_path, random=True)
        with logged_in(Role.CRYPTO_USER) as session:
            key = key_filter.one(session)
            try:
                signed = der(session, key, shown) if signing.joined else shown
                session.verify(key, mechanism, message, signed, parameter)
            except HsmError as error:
                if error.code not in _WRONG:
                    raise
                raise HsmError(error.code, "Signature verification failed") from None
        return {"message": "Signature verified successfully"}


sign = group("sign", "Sign data.")
verify = group("verify", "Verify a signature.")
for _name, _signing in SIGNINGS.items():
    _add_sign(_name, _signing)
    _add_verify(_name, _signing)

crypto = group("crypto", "Sign and verify.", sign, verify)
