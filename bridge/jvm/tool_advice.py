"""Explain the rules of a CloudHSM keystore where keytool and jarsigner mislead, or say nothing.

The advice follows from the command, and from what the keystore holds before it runs. The tools' own output and exit
codes stay as they are.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Sequence
from contextlib import suppress
from typing import Any

import jpype

from bridge.engine import HsmError, ReturnCode
from bridge.jvm.keystore_advice import NEEDS_KEY, Advice, KeystoreAdviser, When, regular_file_bytes
from bridge.jvm.keystore_view import KeystoreView
from bridge.jvm.tool_call import GENERATING_COMMANDS, SIGN, ToolCall
from bridge.jvm.tool_remedies import Remedies
from bridge.quoting import printable

_STORE_TYPE_ADVICE = "With -storetype CloudHSM jarsigner finds the keys of the HSM."


def warnings_of(call: ToolCall) -> Iterator[str]:
    """Yield what the user must know before a tool asks for a password: that it will not see the HSM."""
    if not call.keystores or call.keystore.is_cloudhsm:
        return

    if call.command in GENERATING_COMMANDS:
        yield "This key is made in software, outside the HSM: -storetype CloudHSM makes it inside."
    elif call.tool == "keytool" and not {"-storetype", "-srcstoretype"} & call.options.keys():
        yield "Without -storetype CloudHSM keytool sees the keystore file alone, and no key of the HSM."
    elif call.command == SIGN and "-storepass" not in call.options and _stand_ins(call.keystore.file):
        yield f"{printable(call.keystore.file)} is the file of a CloudHSM keystore: add -storetype CloudHSM."


def advise(call: ToolCall, remedies: Remedies, if_unopened: Sequence[str]) -> None:
    """Have advice printed when the tool ends. ``if_unopened`` applies unless it opens a CloudHSM keystore.

    Raises:
        HsmError: ``ARGUMENTS_BAD`` if jarsigner would sign with the stand-in for a key: the signature would be wrong.
    """
    kind = jpype.JClass("io.hsmbridge.launcher.ToolAdvice")
    printer = kind()
    general = list(_from_arguments(call, remedies))

    def add(found: Iterable[Advice]) -> None:
        for advice in found:
            printer.add(kind.When.valueOf(advice.when.name), advice.text)

    def on_load(view: Any) -> None:
        printer.clear()
        # The tool will meet the same refusal, and report it.
        with suppress(jpype.JClass("io.hsmbridge.engine.HsmException")):
            add(KeystoreAdviser(call, KeystoreView(view), remedies).advice())
        add(general)

    add([*map(Advice, if_unopened), *general])
    jpype.JClass("io.hsmbridge.spi.KeyStoreView").listen(on_load)


def _from_arguments(call: ToolCall, remedies: Remedies) -> Iterator[Advice]:
    if not call.keystores:
        return
    keystore = call.keystore

    if call.command == SIGN and not keystore.is_cloudhsm:
        if call.alias.lower() in _stand_ins(keystore.file):
            why = f"The entry {call.alias.lower()} only stands in for a key of the HSM. {_STORE_TYPE_ADVICE}"
            raise HsmError(ReturnCode.ARGUMENTS_BAD, why)
        yield Advice(_STORE_TYPE_ADVICE, When.JARSIGNER_LACKS_ALIAS)

    if call.command == SIGN and {"-tsa", "-tsacert"} & call.options.keys():
        yield Advice(
            "This error is about the timestamp authority, not the HSM: check its address. Java ignores http_proxy, so "
            "behind a proxy add `-J-Dhttp.proxyHost=HOST -J-Dhttp.proxyPort=PORT`, or the same with https.",
            When.JARSIGNER_CANNOT_CONNECT,
        )

    if keystore.is_cloudhsm and keystore.is_missing and call.command in (*NEEDS_KEY, "-exportcert", "-list"):
        rule = f"Check the path. The file holds only certificates; {remedies.list_keys()} lists the keys of the HSM."
        label = call.alias or "LABEL"
        yield Advice(f"{rule} {remedies.certify(label)}")

    if call.command == "-importkeystore":
        yield from _on_copy(call, remedies)


def _on_copy(call: ToolCall, remedies: Remedies) -> Iterator[Advice]:
    source = call.source
    if source.is_cloudhsm and call.keystore.is_cloudhsm:
        yield Advice(f"Both keystores have the same keys, so keytool copies only certificates. {remedies.back_up()}")
    elif not source.is_cloudhsm and _stand_ins(source.file):
        yield Advice(
            f"No key of the HSM was copied. {printable(source.file)} has only their certificates, with random keys "
            f"that stand in for them and make wrong signatures. {remedies.back_up()}"
        )


def _stand_ins(file: str) -> list[str]:
    """Return the names of the entries of a file that stand in for keys of the HSM."""
    mark = str(jpype.JClass("io.hsmbridge.spi.KeyStoreFile").MARK).encode() % rb"(\w+)"
    return [name.decode() for name in re.findall(mark, regular_file_bytes(file))]
