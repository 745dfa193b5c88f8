"""The advice for a command of keytool or jarsigner that follows from the keys and certificates of its keystore."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from enum import Enum, auto
from typing import NamedTuple

from bridge.engine import HsmError, ObjectClass, ReturnCode
from bridge.jvm.keystore_view import Key, KeystoreView
from bridge.jvm.keystores import is_signed_by, public_key_in, read_certificates
from bridge.jvm.tool_call import NO_FILE, SIGNING_COMMANDS, ToolCall, regular_file_bytes
from bridge.jvm.tool_remedies import Remedies
from bridge.quoting import printable, some_labels


class When(Enum):
    """When an advice is printed, as in ``io.hsmbridge.launcher.ToolAdvice``."""

    ALWAYS = auto()
    ON_FAILURE = auto()
    JARSIGNER_LACKS_ALIAS = auto()
    JARSIGNER_CANNOT_CONNECT = auto()


class Advice(NamedTuple):
    """A rule, and its remedy."""

    text: str
    when: When = When.ON_FAILURE


class KeystoreAdviser:
    """The advice for a command, once the tool has loaded its keystore."""

    def __init__(self, call: ToolCall, view: KeystoreView, remedies: Remedies) -> None:
        self._call = call
        self._view = view
        self._remedies = remedies
        self._file = printable(remedies.file)

        self._alias = call.alias
        self._name = _quoted(call.alias)
        self._certificate = view.certificate(call.alias)
        self._labelled = view.with_label(call.alias)
        # As in the keystore, a public key counts only if nothing else has the alias.
        self._keys = [key for key in self._labelled if key.object_class is not ObjectClass.PUBLIC_KEY]

    def advice(self) -> Iterable[Advice]:
        """Return the advice; none if the command does what its user expects.

        Raises:
            HsmError: ``ARGUMENTS_BAD`` if the tool would report a success for what it has not done.
        """
        match self._call.command:
            case _ if "-certchain" in self._call.options and len(self._keys) == 1:
                self._check_chain(self._keys[0])
            case command if command in SIGNING_COMMANDS and self._alias:
                return self._on_use()
            case "-exportcert" if self._keys or not self._certificate:
                return self._on_use()
            case "-importcert":
                return self._on_reply()
            case "-genkeypair" | "-genseckey":
                return self._on_new_key()
            case "-changealias":
                return self._on_rename()
            case "-delete":
                return self._on_delete()
            case "-list" if not self._alias and self._call.keystore.file != NO_FILE:
                return self._on_list()
            case "-importkeystore" if not self._call.keystore.is_cloudhsm:
                return self._on_export()
        return ()

    def _check_chain(self, key: Key) -> None:
        chain = read_certificates(regular_file_bytes(self._call.options["-certchain"]))
        public_keys = [public_key_in(certificate) for certificate in chain]
        if not chain or not key.public_key or public_keys[0] == key.public_key:
            return

        remedy = "Give the file that begins with this key's certificate."
        if key.public_key in public_keys:
            remedy = f"The key's is number {public_keys.index(key.public_key) + 1}: put it first, before its CAs."
        raise HsmError(
            ReturnCode.ARGUMENTS_BAD,
            f"The first certificate of -certchain does not belong to the key {self._name}, so nobody could verify "
            f"the jar. {remedy} Nothing was signed.",
        )

    def _on_use(self) -> Iterator[Advice]:
        """Say why the alias is not a private key with its certificate."""
        remedies = self._remedies
        if len(self._keys) > 1:
            rename = remedies.relabel(min(self._keys, key=lambda key: key.is_certified), "NEW")
            yield Advice(f"{len(self._keys)} keys have the label {self._name}, and an alias must name one: {rename}.")
        elif self._keys:
            if _lacks_certificate(self._keys[0]):
                yield Advice(f"{self._no_certificate()} {remedies.certify(self._alias, replace=self._is_taken)}")
                yield from self._on_shared_label()
        elif self._certificate:
            yield Advice(self._certificate_without_key(self._certificate))
        elif self._labelled:
            yield Advice(self._public_key())
        else:
            keys = self._view.of_class(ObjectClass.PRIVATE_KEY)
            similar = [key for key in keys if key.label.casefold() == self._alias.casefold()]
            remedy = f"Use {_named(similar)}." if similar else f"{remedies.list_keys()} lists the keys of the HSM."
            rule = "An alias is a key's label, in the same letter case"
            yield Advice(f"{rule}, and this user sees no key with the label {self._name}. {remedy}")

    def _on_shared_label(self) -> Iterator[Advice]:
        for key in self._labelled:
            if key.object_class is ObjectClass.PUBLIC_KEY:
                rename = self._remedies.relabel(key, f"{self._alias}-public")
                yield Advice(f"With AWS, the public key also needs a label of its own: {rename}.")

    def _request(self) -> str:
        if self._keys[0].is_certified:
            return self._remedies.renew(self._alias)
        return self._remedies.request(self._alias)

    @property
    def _is_taken(self) -> bool:
        return self._certificate is not None

    def _no_certificate(self) -> str:
        place = "a keystore file" if self._call.keystore.file == NO_FILE else self._file
        why = f"The key {self._name} is in the HSM, but {self._call.tool} needs its certificate in {place}."
        if self._is_taken:
            why += " The one under this alias is for another key."
        return why

    def _certificate_without_key(self, certificate: bytes) -> str:
        if key := self._private_key(public_key_in(certificate)):
            why = f"The key of the certificate {self._name} has the label {_quoted(key.label)}."
            if self._view.certificate(key.label):
                return f"{why} Use that alias. {self._remedies.delete_certificate(self._alias)} frees this one."
            return f"{why} To move the certificates there, run:{self._remedies.rename(key, self._alias, key.label)}"
        return (
            f"{self._file} has a certificate {self._name}, but this user sees no key for it in the HSM. If the key is "
            f"another user's, its owner shares it with {self._remedies.share(self._alias)}. If it was deleted, "
            f"{self._remedies.delete_certificate(self._alias)} frees the alias."
        )

    def _public_key(self) -> str:
        why = f"{self._name} is the label of a public key."
        if key := self._private_key(self._labelled[0].public_key):
            return f"{why} Use the label of its private key, {_quoted(key.label)}, as the alias."
        return f"{why} This user does not see its private key; {self._remedies.list_keys()} lists the others."

    def _private_key(self, public_key: bytes) -> Key | None:
        key = self._view.half_of(public_key, ObjectClass.PRIVATE_KEY)
        return key if key and key.label else None

    def _on_reply(self) -> Iterator[Advice]:
        file = self._call.options.get("-file", "reply.pem")
        reply = read_certificates(regular_file_bytes(self._call.options.get("-file", "")))
        # A chain may be in any order, and the key of its CA may be in the HSM too.
        owners = {key.label: each for each in reply if (key := self._private_key(public_key_in(each)))}
        issued = {label: each for label, each in owners.items() if not is_signed_by(each, each)}
        waiting = [label for label, each in issued.items() if self._view.certificate(label) != each]

        if waiting and self._alias not in owners:
            label = waiting[0]
            install = self._remedies.install(file, label, replace=self._view.certificate(label) is not None)
            why = (
                f"This certificate is for the key {_quoted(label)}, which does not get it under the alias {self._name}."
            )
            text = f"{why} {install} gives it to that key."
            # Under another name it is a trusted certificate, but other types of keystore ignore an alias's case.
            if label.casefold() == self._alias.casefold():
                raise HsmError(ReturnCode.ARGUMENTS_BAD, text)
            yield Advice(text, When.ALWAYS)
        elif not self._keys:
            if self._labelled and not self._certificate:
                yield Advice(f"Nothing was imported. {self._public_key()}")
        elif reply and self._alias not in owners:
            request = self._request()
            yield Advice(f"No certificate in this file is for the key {self._name}. {request} makes a new request.")
        elif _lacks_certificate(self._keys[0]):
            install = self._remedies.install(file, self._alias, replace=self._is_taken)
            yield Advice(f"keytool only replaces a key's certificate, and {self._name} has none yet. Use {install}.")
        elif len(reply) == 1:
            trust = self._remedies.trust("ca.pem")
            rule = f"The reply has one certificate, so keytool needs those of its CAs in {self._file}."
            yield Advice(f"{rule} First add each, under an alias of its own: {trust}.")

    def _on_new_key(self) -> Iterator[Advice]:
        if self._certificate and not self._keys:
            yield Advice(self._certificate_without_key(self._certificate))
        elif self._labelled:
            why = f"The HSM has a key with the label {self._name}, which is an alias in every CloudHSM keystore."
            remedy = "Give a new key another alias."
            if any(map(_lacks_certificate, self._keys)):
                remedy += (
                    f" This one lacks its certificate. {self._remedies.certify(self._alias, replace=self._is_taken)}"
                )
            elif any(key.is_certified for key in self._keys):
                remedy += f" To renew only the certificate, make a request with {self._request()}."
            yield Advice(f"{why} {remedy}")

    def _on_rename(self) -> Iterator[Advice]:
        label = self._call.options.get("-destalias", "NEW")
        # keytool says rightly that an alias is taken. The steps would give two keys one label, and lose a certificate.
        if len(self._keys) != 1 or self._view.certificate(label) or self._view.with_label(label):
            return

        (key,) = self._keys
        if key.is_certified and self._certificate:
            steps = self._remedies.rename(key, self._alias, label)
            yield Advice(f"A new label alone leaves the certificates under the old alias. To move both, run:{steps}")
        elif _lacks_certificate(key):
            yield Advice(f"keytool cannot change the label of a key. Use {self._remedies.relabel(key, label)}.")

    def _on_delete(self) -> Iterator[Advice]:
        remedies = self._remedies
        if self._keys:
            key = self._keys[0]
            if self._certificate and key.is_certified:
                yield Advice(f"When the key is gone, repeat this command to remove its certificate from {self._file}.")
            if key.public_key and (public := self._view.half_of(key.public_key, ObjectClass.PUBLIC_KEY)):
                yield Advice(f"Its public key stays until you run {remedies.delete_key(public)}.")
        elif self._labelled and not self._certificate:
            delete = remedies.delete_key(self._labelled[0])
            why = f"The public key {self._name} stays, because keytool deletes no key of the HSM. Use {delete}."
            raise HsmError(ReturnCode.ARGUMENTS_BAD, why)

    def _on_list(self) -> Iterator[Advice]:
        keys = self._view.of_class(ObjectClass.PRIVATE_KEY)
        if bare := [key for key in keys if key.label and not key.is_certified]:
            label = bare[0].label
            certify = self._remedies.self_sign(label, replace=self._view.certificate(label) is not None)
            yield Advice(f"This file has no certificate for {_named(bare)}; {certify} adds one.", When.ALWAYS)
        if unlabelled := [key for key in keys if not key.label]:
            relabel = self._remedies.relabel(unlabelled[0], "NEW")
            yield Advice(
                f"The list lacks private keys without a label. The first gets one with {relabel}.", When.ALWAYS
            )

    def _on_export(self) -> Iterator[Advice]:
        keys = self._keys
        if not self._alias:
            keys = self._view.of_class(ObjectClass.PRIVATE_KEY) + self._view.of_class(ObjectClass.SECRET_KEY)

        if locked := [key for key in keys if not key.is_extractable]:
            yield Advice(f"Not copied: {_named(locked)}. A key that is not extractable never leaves the HSM.")
        if others := [key for key in keys if key.is_extractable]:
            yield Advice(f"Extractable: {_named(others)}. {self._remedies.export()}")
        if keys:
            yield Advice(self._remedies.back_up())


def _lacks_certificate(key: Key) -> bool:
    return key.object_class is ObjectClass.PRIVATE_KEY and not key.is_certified


def _quoted(label: str) -> str:
    return printable(repr(label))


def _named(keys: Sequence[Key]) -> str:
    return some_labels([key.label for key in keys])
