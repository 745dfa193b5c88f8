"""A developer's home, and the file that a team shares."""

import json
from contextlib import closing
from pathlib import Path

from bridge.cluster import Cluster
from bridge.update.stores import open_store
from support.cli.command import ADMIN, Cli
from support.cli.stock import shell

FILE = Path("hsmbridge.properties")
UPDATE = f"update --properties {FILE}"
FIRST = "user.orders = test-password\nkeystore-password = changeit\nkey.data = aes 256\nkey.web = p256\n"
MORE = """user.batch = other-password
key.archive = aes 256 owner=batch shared=orders extractable=false
key.issuing = p256 purpose=ca subject="CN=Issuing, O=Example"
key.broker = p256 issuer=issuing names=broker.test not-after=+30d
keystore.tls = broker, web
"""


class Laptop(Cli):
    def __init__(self, home: Path) -> None:
        super().__init__(home, {})

    def init(self, text: str = FIRST, options: str = "--keep-login") -> None:
        FILE.write_text(text)
        made = self.run(f"init --properties {FILE} {options}", **ADMIN)
        assert made.exit_code == 0, made.output

    def update(self, text: str, options: str = "", **variables: str) -> dict:
        """Return the answer in JSON. The exit code must say whether anything differs."""
        FILE.write_text(text)
        result = self.run(f"{UPDATE} --json {options}", **variables)
        assert result.exit_code in (0, 3), result.output
        data = json.loads(result.stdout)["data"]
        assert bool(data["differences"]) == (result.exit_code == 3)
        return data

    def differences(self, text: str, **variables: str) -> list[str]:
        return [each["message"] for each in self.update(text, **variables)["differences"]]

    def assert_is_up_to(self, text: str, options: str = "", **variables: str) -> None:
        before = self.state()
        assert self.update(text, options, **variables) == {"added": {}, "differences": [], "variables": {}}
        assert self.state() == before

    def records(self) -> list[dict]:
        """Return the keys, certificates and users of each HSM."""
        with closing(Cluster(self.home)) as cluster:
            return [
                {key.handle: key for key in hsm.all()}
                | dict(hsm.certificates())
                | {user.name: user for user in hsm.users()}
                for hsm in cluster.all()
            ]

    def key(self, label: str):
        with closing(Cluster(self.home)) as cluster:
            (key,) = cluster.first().keys_with_label(label)
        return key

    def state(self) -> object:
        files = [file for file in self.home.iterdir() if file.suffix in (".p12", ".pem", ".sh", ".cfg")]
        files += Path().glob("target/[!.]*")
        return self.records(), {file: (file.read_bytes(), file.stat().st_ino) for file in files}

    def chains(self, name: str = "keystore.p12") -> dict:
        return open_store(self.home / name, "changeit", ()).chains

    def assert_certifies(self, label: str, name: str = "keystore.p12") -> None:
        """The chain is for the HSM's key, and OpenSSL verifies it with both files of trusted certificates."""
        leaf, *issuers = self.chains(name)[label]
        Path("leaf.der").write_bytes(leaf.der)
        Path("issuer.der").write_bytes(issuers[0].der)
        shell(f"openssl pkcs12 -in {self.home}/truststore.p12 -passin pass: -out trusted.pem")

        assert leaf.public_key == self.key(f"{label}:Public").material
        for trusted in ("trusted.pem", self.home / "ca.pem"):
            assert shell(f"openssl verify -CAfile {trusted} -untrusted issuer.der leaf.der") == "leaf.der: OK\n"
