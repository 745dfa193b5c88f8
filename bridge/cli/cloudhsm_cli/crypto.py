"""``crypto sign`` and ``crypto verify``: one command for each signing mechanism."""

from __future__ import annotations

from pathlib import Path
from typing import Any

from bridge.cli.cloudhsm_cli.command_classes import group
from bridge.cli.cloudhsm_cli.common_options import KeyFilter, approval_option, filter_option
from bridge.cli.formats.json import reference
from bridge.cli.formats.mechanisms.signing import SIGNINGS, Signing, ecdsa_to_der, ecdsa_to_raw
from bridge.cli.session.findings import note_finding, note_message
from bridge.cli.session.login import session_with_login
from bridge.cli.terminal.files import base64_text, option_bytes, random_option_bytes
from bridge.cli.terminal.options import bytes_options, options
from bridge.engine import HsmError, ReturnCode, Role
from bridge.engine.findings.rules.refusals import restated
from bridge.engine.model.quorum import Approval

_KEY_AND_DATA = options(filter_option("--key-filter"), bytes_options("--data", "data"))


def _add_commands(name: str, signing: Signing) -> None:
    @sign.command(name, help=f"Sign data with {signing.title}. The private key needs sign=true.")
    @options(_KEY_AND_DATA, approval_option(), signing.options)
    def sign_data(
        key_filter: KeyFilter, data: str | None, data_path: Path | None, approval: Approval | None, **values: Any
    ) -> dict[str, str]:
        message = option_bytes("--data", data, data_path)
        operation = signing.operation(message, **values)

        with session_with_login(Role.CRYPTO_USER) as session:
            key = key_filter.one(session)
            note_message(session, message)
            signature = session.sign(key, *operation, approval=approval)
            if signing.raw_ecdsa:
                signature = ecdsa_to_raw(session, key, signature)
            return {"key-reference": reference(key), "signature": base64_text(signature)}

    @verify.command(name, help=f"Verify a signature with {signing.title}. The public key needs verify=true.")
    @options(_KEY_AND_DATA, bytes_options("--signature", "signature"), signing.options)
    def verify_data(key_filter: KeyFilter, data: str | None, data_path: Path | None, **values: Any) -> dict[str, str]:
        text = values.pop("signature")
        path = values.pop("signature_path")
        mechanism, message, parameter = signing.operation(option_bytes("--data", data, data_path), **values)
        signature, own_notation = random_option_bytes("--signature", text, path)

        with session_with_login(Role.CRYPTO_USER) as session:
            if own_notation:
                note_finding(session, "other-notations", own_notation)

            key = key_filter.one(session)
            try:
                if signing.raw_ecdsa:
                    signature = ecdsa_to_der(session, key, signature)
                session.verify(key, mechanism, message, signature, parameter)
            except HsmError as error:
                if error.code not in (ReturnCode.SIGNATURE_INVALID, ReturnCode.SIGNATURE_LEN_RANGE):
                    raise
                raise restated(error, message="Signature verification failed") from None
        return {"message": "Signature verified successfully"}


sign = group("sign", "Sign data.")
verify = group("verify", "Verify a signature.")
crypto = group("crypto", "Sign and verify.", sign, verify)
for _name, _signing in SIGNINGS.items():
    _add_commands(_name, _signing)
