"""Clients that bring the test CA with which the cluster was started."""

import shutil
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

import pytest

from support.aws.container import Container
from support.cli.command import ALICE, clean_environment
from support.cli.openssl import openssl
from support.client_trees import Tree
from support.mounting import mount_namespace
from support.needs import needs

KINDS = {"rsa": ("rsa:2048",), "ec": ("ec", "-pkeyopt", "ec_paramgen_curve:P-384")}


@pytest.fixture(scope="module", params=KINDS)
def server(request, tmp_path_factory) -> Iterator[Container]:
    """A server with the key in a variable. Its folder has the certificate, the key, and the tree that it hands out."""
    folder = tmp_path_factory.mktemp("ca")
    files = ("-keyout", folder / "ca.key", "-out", folder / "ca.crt")
    openssl("req", "-x509", "-newkey", *KINDS[request.param], "-nodes", "-subj", "/CN=test-ca", *files)

    both = (folder / "ca.key").read_text() + (folder / "ca.crt").read_text()
    with Container(folder / "h", "--client", str(folder / "client"), HSMBRIDGE_CA_KEY=both, **ALICE) as running:
        yield running


def test_python_and_java_trust_the_cluster(server, new_tree, classes):
    shutil.copy(server.home.with_name("ca.crt"), new_tree.ca)
    for name in ("cli", "jce"):
        new_tree.configure(name, "-a", f"127.0.0.1:{server.port}")

    java = new_tree.java("-cp", f"{new_tree.jar}:{classes}", "App")

    assert java.returncode == 0, java.stderr
    assert "alice" in str(new_tree.cli("user list"))


def test_the_tree_gets_the_certificate_and_no_file_gets_the_key(server):
    folder = server.home.parent
    secret = (folder / "ca.key").read_bytes().splitlines()[2]

    with_secret = [file.name for file in folder.rglob("*") if file.is_file() and secret in file.read_bytes()]

    assert with_secret == ["ca.key"]
    assert (folder / "client/etc/customerCA.crt").read_text() == (folder / "ca.crt").read_text()
    assert secret.decode() not in server.run_here("aws", "login")


def configure_under(mounted: Path, tree: Tree, server: Container) -> subprocess.CompletedProcess[str]:
    """Configure a tree whose CA is a read-only mount."""
    tree.ca.touch()
    mount = ("sh", "-euc", 'mount --bind -o ro "$0" "$1"; shift; exec "$@"', mounted, tree.ca)
    install = (sys.executable, "-m", "bridge.cli", "install-client", "--prefix", tree.root, "--configure")
    variables = clean_environment(server.home, {})
    return subprocess.run([*mount_namespace(), *mount, *install], env=variables, capture_output=True, text=True)


@needs("mount")
def test_the_ca_may_be_mounted_where_the_tree_is_written(server, new_tree):
    ran = configure_under(server.home.with_name("ca.crt"), new_tree, server)

    assert ran.returncode == 0, ran.stderr
    assert new_tree.cluster("jce")["servers"][0]["port"] == server.port


@needs("mount")
def test_another_ca_that_is_mounted_there_is_refused(server, new_tree, cluster):
    ran = configure_under(cluster.ca, new_tree, server)

    assert ran.returncode == 1
    assert f"The file that is mounted at {new_tree.ca} is not the cluster's CA" in ran.stderr
