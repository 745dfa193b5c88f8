"""A timestamp authority (RFC 3161) on loopback. OpenSSL makes its answers."""

import subprocess
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path

_CONFIG = """
[req]
distinguished_name = req
[tsa]
default_tsa = tsa
serial = tsa.serial
signer_cert = tsa.pem
signer_key = tsa.key
signer_digest = sha256
default_policy = 1.2.3.4
digests = sha256, sha384, sha512
"""


@contextmanager
def timestamp_authority(folder: Path) -> Iterator[int]:
    """Serve for a block, and yield the port. It also answers as a proxy."""

    def openssl(line: str) -> bytes:
        command = ["openssl", *line.split(), "-config", "tsa.cnf"]
        return subprocess.run(command, cwd=folder, capture_output=True, check=True).stdout

    (folder / "tsa.cnf").write_text(_CONFIG)
    usage = "-addext extendedKeyUsage=critical,timeStamping"
    openssl(f"req -x509 -newkey rsa:2048 -nodes -subj /CN=tsa {usage} -keyout tsa.key -out tsa.pem")

    class Handler(BaseHTTPRequestHandler):
        def do_POST(self) -> None:
            (folder / "tsa.query").write_bytes(self.rfile.read(int(self.headers["Content-Length"])))
            self.send_response(200)
            self.send_header("Content-Type", "application/timestamp-reply")
            self.end_headers()
            self.wfile.write(openssl("ts -reply -queryfile tsa.query"))

    with HTTPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever).start()
        try:
            yield server.server_port
        finally:
            server.shutdown()
