"""Explain the rules of a CloudHSM keystore where keytool and jarsigner mislead, or say nothing.

The advice follows from the command, and from what the keystore holds before it runs.
"""

from __future__ import annotations

import sys
from collections.abc import Iterable, Iterator
from contextlib import suppress
from typing import Any

import jpype

from bridge.engine import HsmError
from bridge.jvm.keystore_advice import Advice, KeystoreAdviser, When
from bridge.jvm.keystore_view import KeystoreView
from bridge.jvm.tool_call import GENERATING_COMMANDS, SIGN, SIGNING_COMMANDS, ToolCall
from bridge.jvm.tool_remedies import Remedies
from bridge.quoting import printable
from bridge.system.streams import is_terminal


class ToolAdvice:
    """Has advice printed when the tool ends, which it may do without returning to Python."""

    def __init__(self, call: ToolCall, remedies: Remedies, on_passwords: Iterable[str]) -> None:
        """Advise a call. The notes ``on_passwords`` explain a terminal's prompt, or a failure to open the file."""
        self._call = call
        self._remedies = remedies
        self._kind = jpype.JClass("io.hsmbridge.launcher.ToolAdvice")
        self._printer = self._kind()
        self._general = list(_from_arguments(call, remedies))

        if call.command in GENERATING_COMMANDS and call.keystores and not call.keystore.is_cloudhsm:
            warn("This key is made in software, outside the HSM: -storetype CloudHSM makes it inside.")
        for note in on_passwords:
            if is_terminal(sys.stdin):
                warn(note)
            else:
                self._add([Advice(note)])

        self._add(self._general)
        jpype.JClass("io.hsmbridge.spi.KeyStoreView").listen(self._on_load)

    def note_storing(self) -> None:
        """Note that new keys become persistent now, before the file has their certificates."""
        self._add(self._left_over())

    def note_stored(self) -> None:
        """Note that the file is written."""
        for advice in self._left_over():
            self._printer.remove(advice.text)

    def note_success(self) -> None:
        """Note that all was done."""
        self._printer.noteSuccess()

    def _on_load(self, view: Any) -> None:
        self._printer.clear()
        try:
            # The tool will meet the same refusal, and report it.
            with suppress(jpype.JClass("io.hsmbridge.engine.HsmException")):
                self._add(KeystoreAdviser(self._call, KeystoreView(view), self._remedies).advice())
        except HsmError as error:
            warn(str(error))
            jpype.JClass("java.lang.System").exit(1)
        self._add(self._general)

    def _left_over(self) -> Iterator[Advice]:
        remedies = self._remedies
        unwritten = f"keytool has not written {printable(remedies.file)}"
        if self._call.command == "-genkeypair":
            yield Advice(
                f"{unwritten}, so the new key may be in the HSM without a certificate. If {remedies.list_keys()} "
                f"lists it, {remedies.self_sign(self._call.alias)} certifies it (add your --subject). "
                "If not, repeat the command."
            )
        elif self._call.command == "-importkeystore" and not self._call.source.is_cloudhsm:
            finish = remedies.import_file(self._call.source.file)
            yield Advice(
                f"{unwritten}, so keys may be in the HSM without certificates. {finish} adds all that is missing."
            )

    def _add(self, found: Iterable[Advice]) -> None:
        for advice in found:
            self._printer.add(self._kind.When.valueOf(advice.when.name), advice.text)


def _from_arguments(call: ToolCall, remedies: Remedies) -> Iterator[Advice]:
    if not call.keystores:
        return
    keystore = call.keystore

    if call.command == SIGN and not keystore.is_cloudhsm:
        yield Advice("With -storetype CloudHSM jarsigner finds the keys of the HSM.", When.JARSIGNER_LACKS_ALIAS)

    if call.command == SIGN and {"-tsa", "-tsacert"} & call.options.keys():
        yield Advice(
            "This error is about the timestamp authority, not the HSM: check its address. Java ignores http_proxy, so "
            "behind a proxy add `-J-Dhttp.proxyHost=HOST -J-Dhttp.proxyPort=PORT`, or the same with https.",
            When.JARSIGNER_CANNOT_CONNECT,
        )

    if keystore.is_cloudhsm and keystore.is_missing and call.command in (*SIGNING_COMMANDS, "-exportcert", "-list"):
        rule = f"Check the path. The file holds only certificates; {remedies.list_keys()} lists the keys of the HSM."
        label = call.alias or "LABEL"
        yield Advice(f"{rule} {remedies.certify(label)}")

    if call.command == "-importkeystore" and call.source.is_cloudhsm and keystore.is_cloudhsm:
        why = "Both keystores have the same keys, so keytool copies only certificates."
        yield Advice(f"{why} {remedies.back_up()}", When.ALWAYS)


def warn(text: str) -> None:
    """Print a line of hsmbridge among a tool's output."""
    with suppress(OSError):  # the tool ignores a closed stream too
        print(f"hsmbridge: {text}", file=sys.stderr, flush=True)
