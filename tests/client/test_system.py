"""The finding ``other-system``, which is about the system of a tree's program and not that of the server."""

import pytest

from bridge.store.home.stored_counts import clear_uses, read_uses
from support.client_trees import PIN
from support.mounting import mount_namespace
from support.needs import needs
from support.short_lived import QUICK_START

pytestmark = needs("mount")

_ON_SYSTEM = 'mount --bind "$0" /etc/os-release && exec "$@"'


@pytest.fixture
def systems_of(new_tree, strict, programs, classes, tmp_path):
    """Run a program of a component with this os-release, and return the systems that the HSM has recorded."""
    new_tree.use(strict)
    home = strict.home / "clusters" / strict.identifier
    commands = {
        "cli": ["cloudhsm-cli", "key", "list"],
        "pkcs11": [programs / "app", "--pin", PIN, "--library", new_tree.module],
        "dyn": ["openssl", "genrsa", "-engine", "cloudhsm", "2048"],
        "jce": ["java", *QUICK_START, "-cp", f"{classes}:{new_tree.jar}", "App", "clear"],
    }

    def run(component: str, release: bytes) -> set[str]:
        file = tmp_path / "os-release"
        file.write_bytes(release)
        new_tree.configure(component, "--disable-key-availability-check")
        clear_uses(home)

        new_tree.ok(*mount_namespace(), "sh", "-c", _ON_SYSTEM, file, *commands[component])
        return {use.detail for use in read_uses(home) if use.name == "other-system"}

    return run


@pytest.mark.parametrize("component", ["cli", "pkcs11", "dyn", "jce"])
def test_only_a_system_without_a_client_of_aws_is_named(systems_of, component):
    assert systems_of(component, 'NAME="Für uns"\nVERSION_ID=1\nID=wolfi\nID_LIKE=ubuntu\n'.encode()) == {"wolfi"}
    assert systems_of(component, b'NAME="Amazon Linux"\nID="amzn"\n') == set()


@pytest.mark.parametrize("component", ["pkcs11", "jce"])
def test_a_distribution_without_an_identifier_is_named_as_linux(systems_of, component):
    assert systems_of(component, b"NAME=Ours\n") == {"linux"}


def test_a_release_file_that_is_not_utf_8_stops_no_command(systems_of):
    assert systems_of("cli", 'NAME="Für uns"\nID=wolfi\n'.encode("latin-1")) == {"linux"}
