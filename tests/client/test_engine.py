"""The OpenSSL engine ``cloudhsm``, with this machine's OpenSSL and nginx."""

import getpass
import shlex
import shutil
import socket
import ssl
import subprocess
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest
from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat, load_pem_public_key

from bridge.store.home.stored_counts import clear_uses
from support.client_trees import PIN, Ran, Tree
from support.needs import needs
from support.ports import free_port
from support.recorded import errors_in
from support.waiting import until

_KINDS = {
    "rsa": "rsa --modulus-size-bits 2048 --public-exponent 65537 --private-attributes sign=true decrypt=true",
    **{
        curve: f"ec --curve {curve} --private-attributes sign=true derive=true"
        for curve in ("secp256r1", "secp384r1", "secp256k1", "secp521r1")
    },
}
_SIGN = "dgst -engine cloudhsm -sha384 -sign key.pem -out signature data"
_VERIFY = "dgst -sha384 -verify public.pem -signature signature data"

_NGINX = """\
worker_processes 2; pid pid; error_log errors; user {user};
ssl_engine cloudhsm; {variables}
events {{}}
http {{
  access_log off; client_body_temp_path a; proxy_temp_path b; fastcgi_temp_path c; uwsgi_temp_path d; scgi_temp_path e;
  server {{
    listen 127.0.0.1:{port} ssl;
    ssl_protocols TLSv1.2 TLSv1.3;
    ssl_ecdh_curve prime256v1;
    ssl_certificate {folder}/certificate.pem;
    ssl_certificate_key {folder}/key.pem;
    location / {{ return 200 "hello"; }}
  }}
}}
"""


def openssl(tree: Tree, line: str, **variables: str) -> Ran:
    return tree.run("openssl", *shlex.split(line), **variables)


def succeeds(tree: Tree, line: str, **variables: str) -> str:
    return tree.ok("openssl", *shlex.split(line), **variables)


def refusal(tree: Tree, line: str, **variables: str) -> str:
    ran = openssl(tree, line, **variables)
    assert ran.returncode == 1, ran.stdout + ran.stderr
    return ran.stderr


def make_key(tree: Tree, kind: str) -> str:
    """Make a key pair with key.pem and public.pem, and data to sign; return the private key's reference."""
    pair = tree.cli(f"key generate-asymmetric-pair {_KINDS[kind]} --public-label pub --private-label priv")
    private, public = (pair[half]["key-reference"] for half in ("private_key", "public_key"))
    tree.cli(f"key generate-file --encoding reference-pem --path key.pem --filter key-reference={private}")
    tree.cli(f"key generate-file --encoding pem --path public.pem --filter key-reference={public}")
    (tree.root.parent / "data").write_text("text")
    return private


def private_keys(tree: Tree) -> int:
    return tree.cli("key list --filter attr.class=private-key")["total_key_count"]


def test_openssl_finds_it_available(tree):
    listed = succeeds(tree, "engine -t -c cloudhsm")
    assert listed.startswith("(cloudhsm) CloudHSM OpenSSL Engine\n [RSA")
    assert "[ available ]" in listed


@pytest.mark.parametrize("kind", ["rsa", "secp256r1", "secp384r1", "secp256k1"])
def test_it_signs_data_requests_and_certificates(tree, kind):
    make_key(tree, kind)
    succeeds(tree, _SIGN)
    assert succeeds(tree, _VERIFY) == "Verified OK\n"

    succeeds(tree, "req -engine cloudhsm -new -key key.pem -subj /CN=signer -out request.pem")
    succeeds(tree, "x509 -engine cloudhsm -req -in request.pem -signkey key.pem -out certificate.pem")
    assert "OK" in succeeds(tree, "verify -check_ss_sig -CAfile certificate.pem certificate.pem")


def test_rsa_signs_with_pss_and_decrypts_but_not_with_oaep(tree):
    make_key(tree, "rsa")
    succeeds(tree, _SIGN.replace("-sign", "-sigopt rsa_padding_mode:pss -sign"), CLOUDHSM_PIN="", n3fips_password=PIN)
    succeeds(tree, _VERIFY.replace("-verify", "-sigopt rsa_padding_mode:pss -verify"))

    encrypt = "pkeyutl -encrypt -pubin -inkey public.pem -in data -out secret"
    decrypt = "pkeyutl -engine cloudhsm -decrypt -inkey key.pem -in secret"
    succeeds(tree, encrypt)
    assert succeeds(tree, decrypt) == "text"
    succeeds(tree, f"{encrypt} -pkeyopt rsa_padding_mode:oaep")
    assert "does not decrypt with OAEP" in refusal(tree, f"{decrypt} -pkeyopt rsa_padding_mode:oaep")


def test_it_refuses_what_the_engine_of_aws_refuses(tree, cluster):
    home = cluster.home / "clusters" / cluster.identifier
    clear_uses(home)
    make_key(tree, "secp521r1")
    assert "P-256, P-384 and secp256k1 only" in refusal(tree, _SIGN.replace("sha384", "sha512"))
    assert "does no ECDH" in refusal(tree, "pkeyutl -engine cloudhsm -derive -inkey key.pem -peerkey public.pem")
    assert "no load function" in refusal(tree, "dgst -engine cloudhsm -keyform engine -sign priv data")
    assert errors_in(home) == {"unsupported-key": 1, "unsupported-algorithm": 1}


@pytest.mark.parametrize(
    "line",
    [
        "genrsa -engine cloudhsm -out key.pem 2048",
        "genpkey -engine cloudhsm -algorithm EC -pkeyopt ec_paramgen_curve:P-384 -out key.pem",
        "ecparam -engine cloudhsm -name prime256v1 -genkey -noout -out key.pem",
        "req -engine cloudhsm -newkey rsa:2048 -nodes -keyout key.pem -subj /CN=signer",
    ],
)
def test_it_generates_keys_in_the_hsm(tree, tmp_path, line):
    def references() -> set[str]:
        keys = tree.cli("key list --filter attr.class=private-key --max-items 1000")["matched_keys"]
        return {key["key-reference"] for key in keys}

    def file_of(reference: str) -> str:
        tree.cli(f"key generate-file --encoding reference-pem --path same.pem --filter key-reference={reference}")
        return succeeds(tree, "pkey -in same.pem -text -noout")

    before = references()
    succeeds(tree, line)

    # The file is the one that cloudhsm-cli writes. ecparam of OpenSSL 3.0 generates one more key, for the parameters.
    assert succeeds(tree, "pkey -in key.pem -text -noout") in map(file_of, references() - before)
    (tmp_path / "data").write_text("text")
    succeeds(tree, "pkey -in key.pem -pubout -out public.pem")
    succeeds(tree, _SIGN)
    succeeds(tree, _VERIFY)


def test_other_keys_are_made_and_used_in_software(tree, tmp_path):
    before = private_keys(tree)
    assert "PRIVATE KEY" in succeeds(tree, "genpkey -engine cloudhsm -algorithm ED25519")
    (tmp_path / "data").write_text("text")
    for algorithm in ("RSA", "EC -pkeyopt ec_paramgen_curve:P-256"):
        succeeds(tree, f"genpkey -algorithm {algorithm} -out key.pem")
        succeeds(tree, "pkey -in key.pem -pubout -out public.pem")
        succeeds(tree, _SIGN)
        succeeds(tree, _VERIFY)
    assert private_keys(tree) == before


@pytest.mark.parametrize("kind", ["rsa", "secp256r1"])
def test_a_reference_is_never_used_in_software(tree, tmp_path, kind):
    key = make_key(tree, kind)
    assert "Set CLOUDHSM_PIN" in refusal(tree, _SIGN, CLOUDHSM_PIN="")
    assert "Set CLOUDHSM_PIN" in refusal(
        tree, "req -engine cloudhsm -newkey rsa:2048 -nodes -keyout new.pem -subj /CN=a", CLOUDHSM_PIN=""
    )
    assert "C_Login" in refusal(tree, _SIGN, CLOUDHSM_PIN="nobody:wrong-password")
    tree.cli(f"key delete --filter key-reference={key}")
    assert f"refers to the key {key}, which this user does not have" in refusal(tree, _SIGN)
    tree.set_address("dyn", free_port())
    assert "No HSM in" in refusal(tree, _SIGN)
    assert (tmp_path / "signature").read_bytes() == b""


def test_a_reference_to_another_key_with_that_handle_is_refused(tree, tmp_path):
    def point() -> bytes:
        public = load_pem_public_key((tmp_path / "public.pem").read_bytes())
        return public.public_bytes(Encoding.X962, PublicFormat.UncompressedPoint)

    make_key(tree, "secp256r1")
    succeeds(tree, "ec -in key.pem -outform DER -out key.der")
    first = point()
    make_key(tree, "secp256r1")
    # The handle of the first key with the point of the second, as in a file from another cluster.
    (tmp_path / "key.der").write_bytes((tmp_path / "key.der").read_bytes().replace(first, point()))
    assert "which this user does not have" in refusal(tree, _SIGN.replace("key.pem", "key.der -keyform DER"))


def test_the_availability_check_is_a_setting_of_the_engine(new_tree, strict):
    new_tree.use(strict)
    new_tree.configure("cli", "--disable-key-availability-check")
    make_key(new_tree, "rsa")
    assert "`configure-dyn --disable-key-availability-check`" in refusal(new_tree, _SIGN)
    new_tree.configure("dyn", "--disable-key-availability-check")
    succeeds(new_tree, _SIGN.replace("-sign", "-sigopt rsa_padding_mode:pss -sign"))
    succeeds(new_tree, _VERIFY.replace("-verify", "-sigopt rsa_padding_mode:pss -verify"))


def test_the_strict_mode_refuses_other_sizes_of_rsa_and_fips_mode_ecdsa_with_sha1(new_tree, strict):
    new_tree.use(strict)
    for component in ("cli", "dyn"):
        new_tree.configure(component, "--disable-key-availability-check")
    assert "(engine-rsa-size, documented)" in refusal(new_tree, "genrsa -engine cloudhsm -out new.pem 2304")
    succeeds(new_tree, "genrsa -engine cloudhsm -out new.pem 2048")

    make_key(new_tree, "secp256r1")
    succeeds(new_tree, _SIGN)
    assert "FIPS" in refusal(new_tree, _SIGN.replace("sha384", "sha1"))


def test_a_configuration_file_of_openssl_may_load_it(tree, tmp_path):
    make_key(tree, "secp256r1")
    sections = "openssl_conf = a\n[a]\nengines = b\n[b]\ncloudhsm = c\n[c]\n"
    (tmp_path / "openssl.cnf").write_text(f"{sections}default_algorithms = ALL\ninit = 1\n")
    succeeds(tree, _SIGN.replace("-engine cloudhsm", ""), OPENSSL_CONF=str(tmp_path / "openssl.cnf"))
    succeeds(tree, _VERIFY)


@contextmanager
def nginx(tree: Tree, user: str, variables: str) -> Iterator[tuple[int, Path]]:
    """Run nginx in the background, as its service does; yield its port and its folder."""
    folder = Path(tempfile.mkdtemp())
    folder.chmod(0o755)
    succeeds(tree, f"req -engine cloudhsm -x509 -key key.pem -subj /CN=localhost -out {folder}/certificate.pem")
    shutil.copy(tree.root.parent / "key.pem", folder)
    port = free_port()
    text = _NGINX.format(user=user, variables=variables, port=port, folder=folder)
    (folder / "nginx.conf").write_text(text)

    command = ("nginx", "-e", folder / "errors", "-p", folder, "-c", folder / "nginx.conf")
    tree.ok(*command)
    try:
        until(lambda: (folder / "pid").exists() and (folder / "pid").read_text().endswith("\n"), "it serves")
        yield port, folder
    finally:
        subprocess.run(["sh", "-c", f"kill $(cat {folder}/pid)"], check=True)
        until(lambda: not (folder / "pid").exists(), "it stops")
        shutil.rmtree(folder)


def fetch(port: int, folder: Path, version: ssl.TLSVersion) -> bytes:
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.load_verify_locations(folder / "certificate.pem")
    context.maximum_version = version
    with (
        socket.create_connection(("127.0.0.1", port)) as plain,
        context.wrap_socket(plain, server_hostname="localhost") as tls,
    ):
        tls.sendall(b"GET / HTTP/1.0\r\n\r\n")
        return tls.recv(4096)


@needs("nginx")
@pytest.mark.parametrize("kind", ["rsa", "secp256r1"])
@pytest.mark.parametrize(
    "user", [getpass.getuser(), pytest.param("nobody nogroup", marks=needs("root"))], ids=["same", "other"]
)
def test_the_workers_of_nginx_sign_in_the_hsm(tree, kind, user):
    make_key(tree, kind)
    before = private_keys(tree)
    with nginx(tree, user, "env CLOUDHSM_PIN;") as (port, folder):
        for version in (ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3) * 3:
            assert fetch(port, folder, version).startswith(b"HTTP/1.1 200")
    assert private_keys(tree) == before  # the short-lived keys of the handshakes are not in the HSM


@needs("nginx")
def test_nginx_must_pass_the_pin_on_as_with_aws(tree):
    make_key(tree, "secp256r1")
    with nginx(tree, getpass.getuser(), "") as (port, folder):
        with pytest.raises(ssl.SSLError):
            fetch(port, folder, ssl.TLSVersion.TLSv1_3)
        assert "`env CLOUDHSM_PIN;`" in (folder / "errors").read_text()
