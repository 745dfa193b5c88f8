"""Each component names the file and the remedy after a mistake, and never uses a local HSM."""

import shutil
from collections.abc import Callable

import pytest

from support.client_trees import COMPONENTS, PIN, Ran, Tree
from support.docs.messages import quoted
from support.ports import free_port


@pytest.fixture(params=COMPONENTS)
def component(request: pytest.FixtureRequest) -> str:
    return request.param


@pytest.fixture
def start(component, classes, programs, cluster) -> Callable[[Tree], Ran]:
    """Start a program of the component, on a machine whose variables all lead to a working HSM."""
    local = {
        "HSMBRIDGE_HOME": str(cluster.home),
        "HSMBRIDGE_ENDPOINT": cluster.address,
        "HSMBRIDGE_TLS_CA": str(cluster.ca),
        "HSMBRIDGE_TLS_CA_DATA": cluster.ca.read_text(),
    }

    def run(tree: Tree) -> Ran:
        if component == "jce":
            return tree.java("-cp", f"{classes}:{tree.jar}", "App", **local)
        commands = {
            "cli": ("cloudhsm-cli", "user", "list"),
            "pkcs11": (programs / "app", "--pin", PIN, "--library", tree.module),
            "dyn": ("openssl", "engine", "-t", "cloudhsm"),
        }
        return tree.run(*commands[component], **local)

    return run


def failure(ran: Ran) -> str:
    assert ran.returncode != 0 or "[ unavailable ]" in ran.stdout, ran.stdout + ran.stderr
    assert "Traceback" not in ran.stderr
    return ran.stdout + ran.stderr


def test_a_tree_without_servers_fails_as_that_of_aws(new_tree, component, start):
    message = failure(start(new_tree))
    text = f"Config key hostname has invalid value %%HSM_IP_ADDRESS%%: {new_tree.config(component)} names no HSM"
    assert text in message
    assert component != "jce" or f"InternalException: Unexpected error with the Provider: {text}" in message
    assert f"configure-{component}' -a ADDRESS`" in message

    new_tree.config(component).write_text("{}")
    quoted("Config key hostname has invalid value").assert_in(failure(start(new_tree)))
    new_tree.config(component).unlink()
    assert f"{new_tree.config(component)} is not there" in failure(start(new_tree))


def test_a_file_of_the_real_client_is_not_followed(tree, component, start):
    (tree.root / f"bin/configure-{component}").write_bytes(b"\x7fELF")  # AWS's package was installed over the tree
    assert "the files of AWS's client" in failure(start(tree))


def test_a_wrong_address(tree, component, start):
    port = free_port()
    tree.set_address(component, port)
    message = failure(start(tree))
    assert f"No HSM in {tree.config(component)} answers. Start the HSM or its container, or correct" in message
    assert f"127.0.0.1:{port}: Connection refused" in message


def test_a_missing_ca(tree, component, start):
    tree.ca.unlink()
    message = failure(start(tree))
    assert f"Could not read configuration-referenced file hsm_ca_file at location {tree.ca}" in message
    assert f"Copy the cluster's CA certificate to {tree.ca}" in message


def test_a_foreign_ca(tree, component, start, strict):
    shutil.copy(strict.ca, tree.ca)
    message = failure(start(tree))
    assert quoted("The HSM's certificate is not from the CA").text + f" in {tree.ca}. Copy" in message
    assert "a new container of hsmbridge in HSMBRIDGE_CA_CERT and HSMBRIDGE_CA_KEY" in message


def test_a_cut_file(tree, component, start):
    file = tree.config(component)
    file.write_bytes(file.read_bytes()[:100])
    for message in (failure(start(tree)), failure(tree.run(f"configure-{component}", "-a", "10.0.0.1"))):
        assert str(file) in message
        assert "remove it and write a new one with" in message


def test_without_a_log_folder_programs_work_and_log_to_the_terminal(tree, component, start):
    tree.configure(component, "--log-type", "file")
    shutil.rmtree(tree.root / "run")
    ran = start(tree)
    assert ran.returncode == 0, ran.stderr
    assert "unavailable" not in ran.stdout

    tree.set_address(component, free_port())
    errors = start(tree).stderr
    assert f"The log file {tree.root}/run/cloudhsm-{component}.log cannot be written" in errors
    assert "No HSM in" in errors
