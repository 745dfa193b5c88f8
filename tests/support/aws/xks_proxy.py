"""``hsmbridge xks`` in its own process, and KMS's requests to it."""

import json
import shlex
import ssl
from base64 import b64encode
from collections.abc import Mapping
from pathlib import Path
from typing import Any

from botocore.auth import SigV4Auth
from botocore.awsrequest import AWSRequest
from botocore.credentials import Credentials
from httpx2 import Client, Response

from bridge.aws.http.signatures import HttpRequest
from support.cli.command import ALICE, process, run

KEY = ("key", "generate-symmetric", "aes", "--label", "orders", "--key-length-bytes", "32")
USES = ("--attributes", "encrypt=true", "decrypt=true")


class Running:
    """A running proxy."""

    def __init__(self, home: Path, *options: str | Path) -> None:
        self.home = home
        ran = process(home, ALICE, "xks", "--listen", "0", *options)
        assert ran.returncode == 0, ran.stderr
        self.variables = dict(word.split("=", 1) for word in shlex.split(ran.stdout) if "=" in word)
        self.url = self.variables["XKS_PROXY_URI_ENDPOINT"] + self.variables["XKS_PROXY_URI_PATH"]

    def store(self) -> dict[str, Any]:
        """Return the parameters that create an external key store for this proxy."""
        return {
            "CustomKeyStoreName": "outside",
            "CustomKeyStoreType": "EXTERNAL_KEY_STORE",
            "XksProxyConnectivity": "PUBLIC_ENDPOINT",
            "XksProxyUriEndpoint": self.variables["XKS_PROXY_URI_ENDPOINT"],
            **json.loads(Path(self.variables["XKS_PROXY_CREDENTIALS"]).read_bytes()),
        }

    def add_key(self, label: str, length: int = 32) -> None:
        assert run(self.home, ALICE, *KEY[:4], label, "--key-length-bytes", str(length), *USES).exit_code == 0

    def run(self, *arguments: str | Path) -> str:
        ran = run(self.home, {}, "xks", *arguments)
        assert ran.exit_code == 0, ran.stderr
        return ran.stdout

    def ask(
        self, path: str, fields: Mapping[str, Any], key: Path | None = None, certificate: Path | None = None
    ) -> Response:
        """Send a request with an access key, by default the first."""
        file = key or Path(self.variables["XKS_PROXY_CREDENTIALS"])
        given = json.loads(file.read_bytes())["XksProxyAuthenticationCredential"]
        request = signed(Credentials(given["AccessKeyId"], given["RawSecretAccessKey"]), f"{self.url}/{path}", fields)
        context = ssl.create_default_context(cafile=self.variables["XKS_PROXY_CA"])
        if certificate:
            context.load_cert_chain(certificate / "client.crt", certificate / "client.key")
        with Client(verify=context, trust_env=False) as client:
            return client.post(request.url, headers=dict(request.headers), content=request.body)


METADATA = {
    "awsPrincipalArn": "arn:aws:iam::123456789012:user/Alice",
    "kmsKeyArn": "arn:aws:kms:us-east-2:123456789012:/key/1234abcd-12ab-34cd-56ef-1234567890ab",
    "kmsOperation": "Encrypt",
    "kmsRequestId": "4112f4d6-db54-4af4-ae30-c55a22a8dfae",
    "kmsViaService": "ebs",
}
AAD = b64encode(b"project=nile,department=marketing").decode()
PLAINTEXT = "SGVsbG8gV29ybGQh"
ENCRYPT = {  # the specification's example
    "requestMetadata": METADATA,
    "additionalAuthenticatedData": AAD,
    "plaintext": PLAINTEXT,
    "encryptionAlgorithm": "AES_GCM",
    "ciphertextDataIntegrityValueAlgorithm": "SHA_256",
}


def signed(
    credentials: Credentials, url: str, fields: Mapping[str, Any] | bytes, service: str = "kms-xks-proxy"
) -> HttpRequest:
    """Return a request signed as KMS does."""
    body = fields if isinstance(fields, bytes) else json.dumps(fields).encode()
    request = AWSRequest("POST", url, {"Host": url.split("/")[2], "Content-Type": "application/json"}, body)
    SigV4Auth(credentials, service, "us-east-2").add_auth(request)
    return HttpRequest("POST", url, {name.lower(): value for name, value in request.headers.items()}, body)


def to_decrypt(answer: Mapping[str, Any]) -> dict[str, Any]:
    """Return the request that decrypts the response to ENCRYPT."""
    request = {"requestMetadata": METADATA, "additionalAuthenticatedData": AAD, "encryptionAlgorithm": "AES_GCM"}
    return {**request, **answer}
