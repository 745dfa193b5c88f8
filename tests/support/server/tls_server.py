"""A daemon on TLS, and the configuration of its client."""

from pathlib import Path

from support.cli.command import answer, process, run
from support.ports import free_port


class Server:
    """A daemon that listens on TLS, for a client whose files are in ``client``."""

    def __init__(self, home: Path, client: Path) -> None:
        self.home = home
        self.client = client
        self.port = free_port()
        hosts = [f"--host={host}" for host in ("localhost", "127.0.0.1", "hsm.invalid")]
        for arguments in (["certs", "create", *hosts], ["certs", "client", "jvm", "--out", str(client)]):
            answer(run(home, {}, *arguments))
        self.address = f"127.0.0.1:{self.port}"
        self.start()

    def start(self) -> None:
        result = process(self.home, {}, "serve", "--listen", self.address)
        assert result.returncode == 0, result.stderr

    def stop(self) -> None:
        assert run(self.home, {}, "serve", "--stop").exit_code == 0

    def configure(self, home: Path, *arguments: object, files: Path | None = None) -> None:
        """Write a client's configuration file; by default with this server's client files."""
        answer(run(home, {}, "configure", *arguments, *self.options(files or self.client)))

    @staticmethod
    def options(files: Path) -> list[object]:
        identity = ("--server-client-cert-file", files / "client.crt", "--server-client-key-file", files / "client.key")
        return ["--hsm-ca-cert", files / "ca.crt", *identity]
