"""Just enough of S3 for a client that stores small objects."""

from collections.abc import Iterator
from contextlib import contextmanager
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from threading import Thread


class Objects(ThreadingHTTPServer):
    """A loopback server without authentication. ``kept`` has each object and its metadata by path."""

    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), _Request)
        self.kept: dict[str, tuple[bytes, dict[str, str]]] = {}
        self.url = f"http://127.0.0.1:{self.server_port}"


class _Request(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    server: Objects

    def do_PUT(self) -> None:
        body = self.rfile.read(int(self.headers["Content-Length"]))
        if self.headers["Content-Encoding"] == "aws-chunked":  # one chunk, after its length and before a checksum
            body = body.partition(b"\r\n")[2][: int(self.headers["x-amz-decoded-content-length"])]
        metadata = {
            name.lower(): value for name, value in self.headers.items() if name.lower().startswith("x-amz-meta-")
        }
        self.server.kept[self.path] = body, metadata
        self._answer(b"", {})

    def do_GET(self) -> None:
        self._answer(*self.server.kept[self.path])

    def _answer(self, body: bytes, headers: dict[str, str]) -> None:
        self.send_response(200)
        for name, value in {**headers, "Content-Length": str(len(body))}.items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_: object) -> None:
        """Log nothing."""


@contextmanager
def serving_objects() -> Iterator[Objects]:
    with Objects() as server:
        Thread(target=server.serve_forever).start()
        try:
            yield server
        finally:
            server.shutdown()
