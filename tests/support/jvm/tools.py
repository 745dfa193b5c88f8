"""keytool and jarsigner, hosted by hsmbridge and as the JDK has them, in a folder of their own."""

from __future__ import annotations

import subprocess
import zipfile
from collections.abc import Mapping
from contextlib import closing
from dataclasses import dataclass, replace
from pathlib import Path

from cryptography import x509

from bridge.engine import Attribute
from bridge.engine.keys.attributes import Attributes, ObjectClass
from bridge.store import open_home
from support.cli import command
from support.forking import run
from support.jvm.authority import Authority, write_trust
from support.jvm.runner import environment_of
from support.short_lived import QUICK_KEYSTORES, QUICK_START, for_tool
from support.users import PASSWORDS, log_in
from support.waiting import PATIENCE

STOREPASS = "store-password"
SECRETS = (STOREPASS, "wrong-password", "another-password", *(password.decode() for password in PASSWORDS.values()))
STORE = ("-keystore", "keys.p12", "-storetype", "CloudHSM", "-storepass", STOREPASS)
NO_FILE = ("-keystore", "NONE", "-storetype", "CloudHSM", "-storepass", STOREPASS)
EC_PAIR = ("-genkeypair", "-alias", "new", "-dname", "CN=new", "-keyalg", "EC", "-groupname", "secp256r1")
QUICK = for_tool(*QUICK_START, *QUICK_KEYSTORES)


@dataclass(frozen=True)
class Tools:
    """The tools of one JDK, run in one folder by one user of one HSM."""

    jdk: Path
    folder: Path
    environment: Mapping[str, str]

    def keytool(self, *arguments: str, code: int = 0, answers: str = "") -> str:
        return self.hosted("keytool", *arguments, code=code, answers=answers)

    def jarsigner(self, *arguments: str, code: int = 0, answers: str = "") -> str:
        return self.hosted("jarsigner", *arguments, code=code, answers=answers)

    def hosted(self, *command: str, code: int = 0, answers: str = "", quick: bool = True) -> str:
        """Run a tool with ``hsmbridge`` and return its output; ``quick`` adds options that save time."""
        arguments = ["-m", "bridge.cli", command[0], *(QUICK if quick else ()), *command[1:]]
        return _output(run(arguments, self.environment, cwd=self.folder, text=answers, together=True), code)

    def stock(self, tool: str, *arguments: str, code: int = 0, answers: str = "") -> str:
        """Run a tool of the JDK without hsmbridge."""
        return self.run([str(self.jdk / "bin" / tool), *QUICK, *arguments], code, answers)

    def run(self, command: list[str], code: int, answers: str) -> str:
        """Run a command, which must end with the exit code and print no secret."""
        streams = {"input": answers, "stdout": subprocess.PIPE, "stderr": subprocess.STDOUT}
        return _output(
            subprocess.run(command, cwd=self.folder, env=self.environment, text=True, timeout=PATIENCE, **streams), code
        )

    def keys(self) -> dict[str, Attributes]:
        """Return alice's private and secret keys by label."""
        with closing(open_home(Path(self.environment["HSMBRIDGE_HOME"]))) as hsm:
            session = log_in(hsm, "alice")
            keys = [session.attributes(handle) for handle in session.find({})]
        return {str(key[Attribute.LABEL]): key for key in keys if key[Attribute.CLASS] != ObjectClass.PUBLIC_KEY}

    def changed(self, **variables: str | None) -> Tools:
        """Return the same tools for a user with other variables; None removes one."""
        environment = {**self.environment, **variables}
        return replace(self, environment={name: value for name, value in environment.items() if value is not None})

    def make_signer(self, authority: Authority, alias: str = "signer") -> None:
        """Make an EC key and a CloudHSM keystore ``keys.p12`` with its certificates, without a JVM."""
        home = Path(self.environment["HSMBRIDGE_HOME"])
        request = self.folder / "csr"
        reply = self.folder / "crt"
        labels = ("--public-label", f"{alias}:public", "--private-label", alias, "--private-attributes", "sign=true")
        pair = ("key", "generate-asymmetric-pair", "ec", "--curve", "secp256r1", *labels)
        command.answer(command.run(home, command.ALICE, *pair))
        requested = command.run(home, command.ALICE, "certificate", "request", "--label", alias, "--out", request)
        assert requested.exit_code == 0, requested.output
        authority.sign(request, reply)
        leaf, root = (x509.load_pem_x509_certificate(file.read_bytes()) for file in (reply, authority.certificate))
        name = alias.encode().hex()
        write_trust(self.folder / "keys.p12", STOREPASS, **{name: leaf, f"{name}.1": root, b"root".hex(): root})

    def make_jar(self, name: str = "app.jar") -> str:
        with zipfile.ZipFile(self.folder / name, "w") as jar:
            jar.writestr("META-INF/MANIFEST.MF", "Manifest-Version: 1.0\r\n\r\n")
            jar.writestr("greeting.txt", "hello")
        return name


def _output(ran: subprocess.CompletedProcess[str], code: int) -> str:
    assert ran.returncode == code, ran.stdout
    assert [secret for secret in SECRETS if secret in ran.stdout] == []
    return ran.stdout


def tools_in(jdk: Path, home: Path, tmp_path: Path) -> Tools:
    folder = tmp_path / "desk"
    folder.mkdir(exist_ok=True)
    return Tools(jdk, folder, environment_of(home, jdk))
