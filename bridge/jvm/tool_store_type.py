"""Refuse a call of keytool or jarsigner that would use a CloudHSM keystore file as another type."""

from __future__ import annotations

import os
import re
from collections.abc import Sequence
from dataclasses import replace

from bridge.engine import HsmError, ReturnCode
from bridge.jvm.keystores import has_marks
from bridge.jvm.tool_call import (
    GENERATING_COMMANDS,
    SIGNING_COMMANDS,
    WRITING_COMMANDS,
    Keystore,
    ToolCall,
    regular_file_bytes,
)
from bridge.quoting import for_shell, printable
from bridge.store.disk.layout import KEYSTORE_PASSWORD

_INLINE_SECRET = re.compile(r"(?is)^(-[^=]*(?:pass(?:word|phrase)?|pin|new)=).*")
"""A system property such as ``-J-DHSM_PASSWORD=…``, or the slip ``-storepass=…``."""


def refuse_other_type(call: ToolCall, program: str, jvm_options: Sequence[str]) -> None:
    """Let a call only look at the certificates of such a file, and only if it names the other type.

    Args:
        program: ``hsmbridge`` with its own options.
        jvm_options: the user's, without ``-J``.

    Raises:
        HsmError: ``ARGUMENTS_BAD``, with the mended command.
    """
    misused = [keystore for keystore in call.keystores if _is_misused(call, keystore)]
    if not misused:
        return

    mended = replace(call, arguments=_without_secrets(call))
    arguments = mended.with_value("CloudHSM", *(call.option(keystore, "storetype") for keystore in misused))
    for_jvm = [f"-J{option}" for option in jvm_options]
    words = [_INLINE_SECRET.sub(r"\1PASSWORD", word) for word in (*for_jvm, *arguments)]
    command = " ".join([program, call.tool, *map(for_shell, words)])
    raise HsmError(
        ReturnCode.ARGUMENTS_BAD,
        f"{printable(misused[0].file)} is a keystore file of the type CloudHSM, but {call.tool} would open it as "
        f"another type, without the keys of the HSM. Nothing was changed. Name the type: `{command}`",
    )


def _is_misused(call: ToolCall, keystore: Keystore) -> bool:
    if keystore.is_cloudhsm:
        return False
    # keytool ignores the default type for a file that exists, and would make the key in software.
    if keystore.is_selected and call.command in GENERATING_COMMANDS:
        return True

    only_looks = call.command not in (*WRITING_COMMANDS, *SIGNING_COMMANDS)
    if only_looks and "-storetype" in call.options:
        return False

    password = call.password(keystore) or os.environ.get(KEYSTORE_PASSWORD, "")
    return has_marks(regular_file_bytes(keystore.file), password)


def _without_secrets(call: ToolCall) -> list[str]:
    arguments = list(call.arguments)
    for position in call.secrets:
        if arguments[position] == os.environ.get(KEYSTORE_PASSWORD):
            arguments[position - 1] += ":env"
            arguments[position] = KEYSTORE_PASSWORD
        else:
            arguments[position] = "PASSWORD"
    return arguments
