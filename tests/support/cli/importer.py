"""A user who runs ``hsmbridge import`` in a folder with the files of :mod:`support.cli.stock`."""

import shlex
import subprocess
from pathlib import Path

from click.testing import Result
from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat
from cryptography.x509 import load_pem_x509_certificate

from bridge.engine import Attribute, Session
from bridge.jvm import keystores as jdk
from support.cli.command import ALICE, process, run
from support.cli.stock import KEY_PASSWORD, PASSWORD
from support.short_lived import QUICK_START

STORE_PASSWORD = "the-new-store"
WRONG = "not-the-password"
ENVIRONMENT = {
    **ALICE,
    "HSMBRIDGE_SOURCE_PASSWORD": PASSWORD,
    "HSMBRIDGE_KEY_PASSWORD": KEY_PASSWORD,
    "HSMBRIDGE_KEYSTORE_PASSWORD": STORE_PASSWORD,
}
QUICK_JVM = {"JAVA_TOOL_OPTIONS": " ".join(QUICK_START)}


class Importer:
    """Imports into the keystore file ``keys.p12``. Keyword arguments change variables."""

    def __init__(self, home: Path, session: Session) -> None:
        self.home = home
        self.session = session

    def run(self, command: str, **variables: str) -> Result:
        return run(self.home, {**ENVIRONMENT, **variables}, *shlex.split(command.removeprefix("hsmbridge ")))

    def imports(self, arguments: str, **variables: str) -> str:
        result = self.run(f"import --keystore keys.p12 {arguments}", **variables)
        assert result.exit_code == 0, result.output
        return result.stdout

    def refuses(self, arguments: str, *reasons: str, code: int = 1, **variables: str) -> str:
        """Check that an import is refused in one line, shows no password and changes nothing; return the line."""
        before = self._state()
        result = self.run(f"import --keystore keys.p12 {arguments}", **variables)
        assert result.exit_code == code, result.output
        assert result.stdout == "", result.output
        for reason in reasons:
            assert reason in result.stderr
        if code == 1:
            assert result.stderr.startswith("hsmbridge: ")
            assert result.stderr.endswith("Nothing was changed.\n")
            assert result.stderr.count("\n") == 1
        assert not [secret for secret in (PASSWORD, KEY_PASSWORD, STORE_PASSWORD, WRONG) if secret in result.stderr]
        assert self._state() == before
        return result.stderr

    def _state(self) -> object:
        return self.session.find({}), {path: path.read_bytes() for path in Path().iterdir() if path.is_file()}

    def handles(self) -> dict[str, int]:
        return {str(self.session.attributes(handle)[Attribute.LABEL]): handle for handle in self.session.find({})}

    def keys(self) -> dict[str, object]:
        """Return each key's public key by label; None for a secret key."""
        attributes = {label: self.session.attributes(handle) for label, handle in self.handles().items()}
        return {label: each.get(Attribute.PUBLIC_KEY_INFO) for label, each in attributes.items()}

    def jdk_tool(self, command: str) -> subprocess.CompletedProcess[str]:
        """Run keytool or jarsigner with the provider."""
        environment = {**ALICE, **QUICK_JVM, "PASS": STORE_PASSWORD}
        return process(self.home, environment, *command.split(), "-storepass:env", "PASS", cwd=Path.cwd())


def chains(keystore: str = "keys.p12", password: str = STORE_PASSWORD) -> dict[str, list[bytes]]:
    """Return the certificates that the plain JDK finds in a CloudHSM keystore file, by label."""
    store = jdk.load_keystore("PKCS12", Path(keystore).read_bytes(), password)
    found = {name: store.getCertificateChain(name) or [store.getCertificate(name)] for name in store.aliases()}
    return {bytes.fromhex(str(name)).decode(): [bytes(each.getEncoded()) for each in found[name]] for name in found}


def der(*files: str | Path) -> list[bytes]:
    return [load_pem_x509_certificate(Path(file).read_bytes()).public_bytes(Encoding.DER) for file in files]


def public_key(certificate: str) -> bytes:
    key = load_pem_x509_certificate(Path(certificate).read_bytes()).public_key()
    return key.public_bytes(Encoding.DER, PublicFormat.SubjectPublicKeyInfo)
