"""The commands that advice about keytool and jarsigner names, ready to be pasted."""

from __future__ import annotations

from dataclasses import dataclass

from bridge.jvm.keystore_view import Key
from bridge.quoting import for_shell


@dataclass(frozen=True)
class Remedies:
    """Commands in backticks, or sentences with several, for one keystore file.

    Attributes:
        program: ``hsmbridge``, with the options that have selected the HSM.
    """

    program: str
    file: str

    def list_keys(self) -> str:
        """Return the command that lists the keys."""
        return self._command("keys")

    def request(self, label: str) -> str:
        """Return the command that requests a key's first certificate."""
        return self._command(f"certificate request --label {for_shell(label)} --out request.csr")

    def renew(self, alias: str) -> str:
        """Return the command that requests a certificate with the subject of the present one."""
        return self._keytool(f"-certreq -alias {for_shell(alias)} -file request.csr")

    def install(self, reply: str, label: str, *, replace: bool = False) -> str:
        """Return the command that gives a key the certificates of a file."""
        return self._command(f"import {for_shell(reply)} {self._entry(label, replace)}")

    def import_file(self, source: str) -> str:
        """Return the command that imports the keys and certificates of another keystore, as keytool does."""
        return self._command(f"import {for_shell(source)} --keystore {for_shell(self.file)} --extractable")

    def certify(self, label: str, *, replace: bool = False) -> str:
        """Return sentences with both ways to a key's first certificate."""
        install = self.install("reply.pem", label, replace=replace)
        return (
            "To give the key a certificate:\n"
            f"  {self.request(label)} makes a request for your CA (add your --subject), and\n"
            f"  {install} adds its reply; or\n"
            f"  {self.self_sign(label, replace=replace)} needs no CA."
        )

    def self_sign(self, label: str, *, replace: bool = False) -> str:
        """Return the command that gives a key a self-signed certificate."""
        return self._command(f"certificate self-signed {self._entry(label, replace)}")

    def trust(self, certificate: str) -> str:
        """Return the command that adds a CA's certificate."""
        return self._keytool(f"-importcert -noprompt -alias ca -file {certificate}")

    def rename(self, key: Key, alias: str, label: str) -> str:
        """Return lines with the commands that move a key, and its certificates under ``alias``, to a label."""
        steps = [
            self._keytool(f"-list -rfc -alias {for_shell(alias)}", " > renamed.pem"),
            self.relabel(key, label),
            self.install("renamed.pem", label),
            self.delete_certificate(alias),
        ]
        # With AWS, a key has its whole chain only while its label is the alias.
        if key.label != alias:
            steps.insert(0, self.relabel(key, alias))
        return "".join(f"\n  {step}" for step in steps)

    def delete_certificate(self, alias: str) -> str:
        """Return the command that removes an entry from the file."""
        return self._keytool(f"-delete -alias {for_shell(alias)}")

    def relabel(self, key: Key, label: str) -> str:
        """Return the command that changes a label."""
        return self._command(f"key set-attribute {key.filter} --name label --value {for_shell(label)}")

    def share(self, label: str) -> str:
        """Return the command that shares a key."""
        selected = for_shell(f"attr.label={label}")
        return self._command(f"key share --filter {selected} --username USER --role crypto-user")

    def delete_key(self, key: Key) -> str:
        """Return the command that destroys a key."""
        return self._command(f"key delete {key.filter}")

    def export(self) -> str:
        """Return sentences on how an extractable key leaves the HSM."""
        allow = self._command("configure --enable-clear-key-extraction-in-software")
        return (
            f"If keytool has left such a key out, run {allow}, and add -destkeypass. "
            f"Otherwise it leaves the HSM only wrapped: see {self._command('key wrap --help')}."
        )

    def back_up(self) -> str:
        """Return sentences on how keys are backed up."""
        backup = self._command("cluster backup --key-file backup.key hsm.backup")
        return (
            f"Keys are backed up with their cluster, which AWS does by itself. Here, run {backup}. "
            "For the certificates, keep a copy of the keystore file, and its password."
        )

    def _entry(self, label: str, replace: bool) -> str:
        options = f"--label {for_shell(label)} --keystore {for_shell(self.file)}"
        return f"{options} --replace" if replace else options

    def _keytool(self, arguments: str, redirection: str = "") -> str:
        return self._command(f"keytool {arguments} -keystore {for_shell(self.file)} -storetype CloudHSM{redirection}")

    def _command(self, arguments: str) -> str:
        return f"`{self.program} {arguments}`"
