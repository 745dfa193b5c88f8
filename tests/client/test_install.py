"""``hsmbridge install-client``, and the tree that ``hsmbridge aws --client`` hands out."""

import json
import os
import shutil
import socket
import subprocess
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

from bridge.client.installation import Installation
from support.aws.container import Container
from support.aws.served import Served
from support.cli.command import process, run
from support.client_trees import COMPONENTS, Tree
from support.docs.messages import quoted
from support.needs import needs


def install(prefix: Path, *options: object, **variables: str):
    return run(prefix.with_name("no-home"), variables, "install-client", "--prefix", prefix, *options)


def modes(root: Path) -> dict[str, int]:
    return {str(path.relative_to(root)): path.stat().st_mode & 0o7777 for path in root.rglob("*")}


def test_the_tree_has_the_names_of_aws_and_all_can_read_it(tmp_path):
    before = os.umask(0o077)  # as sudo may have it
    try:
        tree = Tree(tmp_path / "opt/cloudhsm")
    finally:
        os.umask(before)
    found = modes(tree.root)

    programs = {"bin/cloudhsm-cli", *(f"bin/configure-{name}" for name in COMPONENTS)}
    assert {name for name in found if name.startswith("bin/")} == programs
    assert {found[name] for name in programs} == {0o755}
    assert {found[f"etc/cloudhsm-{name}.cfg"] for name in COMPONENTS} == {0o644}
    assert found["lib/libcloudhsm_pkcs11.so"] == 0o755
    assert found["lib/libcloudhsm_openssl_engine.so"] == 0o755
    assert found["java/cloudhsm-jce-5.18.1.jar"] == 0o644
    assert found["include/pkcs11/cryptoki.h"] == 0o644
    assert found["etc"] == 0o755
    assert found["run"] == 0o1777
    assert modes(tmp_path)["opt"] == 0o755


def test_trees_are_written_at_once_below_the_same_new_folder(tmp_path):
    # Each level is one more chance for a thread to create a folder that another has just found missing.
    parent = tmp_path.joinpath(*"d" * 200)
    prefixes = [parent / f"job-{number}" for number in range(4)]
    with ThreadPoolExecutor(len(prefixes)) as pool:
        list(pool.map(lambda prefix: Installation(prefix, prefix).run(), prefixes))
    assert sorted(parent.glob("*/bin/cloudhsm-cli")) == [prefix / "bin/cloudhsm-cli" for prefix in prefixes]


def test_a_second_run_updates_the_programs_and_keeps_etc(new_tree):
    new_tree.configure("jce", "-a", "10.0.0.1")
    kept = new_tree.config("jce").read_bytes()
    new_tree.module.write_bytes(b"old")

    updated = Tree(new_tree.root, "--sdk-version", "5.16.2")
    assert updated.jar.name == "cloudhsm-jce-5.16.2.jar"  # the only one, because of java/*
    assert (updated.root / "lib/cloudhsm-jce.jar").resolve() == updated.jar
    assert updated.module.read_bytes() != b"old"
    assert updated.config("jce").read_bytes() == kept
    assert Tree(new_tree.root).ok("cloudhsm-cli", "--version") == "cloudhsm-cli 5.16.2\n"


@pytest.mark.parametrize(
    "name", ["bin/cloudhsm-cli", "lib/libcloudhsm_pkcs11.so", "java/cloudhsm-jce-5.17.1.jar", "etc/cloudhsm-jce.cfg"]
)
def test_the_real_client_is_not_overwritten(tmp_path, name):
    file = tmp_path / "cloudhsm" / name
    file.parent.mkdir(parents=True)
    file.write_bytes(b"\x7fELF")
    result = install(tmp_path / "cloudhsm")
    assert result.exit_code == 1
    assert f"has {name}, which hsmbridge did not put there" in result.stderr
    assert set(modes(tmp_path / "cloudhsm")) == {name, str(Path(name).parent)}


def test_a_real_client_that_was_installed_over_the_tree_is_not_overwritten(new_tree):
    tool = new_tree.root / "bin/configure-pkcs11"
    tool.write_bytes(b"\x7fELF")
    assert "may be AWS's real client" in install(new_tree.root).stderr
    assert tool.read_bytes() == b"\x7fELF"


def test_a_folder_with_a_file_of_the_markers_name_is_no_tree(tmp_path):
    (tmp_path / "project").mkdir()
    (tmp_path / "project/hsmbridge.json").write_text('{"mine": 1}')
    assert "has hsmbridge.json, which hsmbridge did not put there" in install(tmp_path / "project").stderr


def test_a_damaged_tree_says_how_to_repair_it(new_tree):
    (new_tree.root / "hsmbridge.json").write_text("")
    (new_tree.root / "run").chmod(0o700)
    assert "Make it anew with `hsmbridge install-client`" in new_tree.run("cloudhsm-cli", "--version").stderr
    assert Tree(new_tree.root).ok("cloudhsm-cli", "--version") == "cloudhsm-cli 5.18.1\n"
    assert modes(new_tree.root)["run"] == 0o700


def test_a_cluster_answers_as_soon_as_its_server_has_started_again(new_tree, tmp_path_factory):
    with Served(tmp_path_factory.mktemp("h"), "--ready") as server:
        new_tree.use(server)
        server.run("--stop")
        server.start("--ready")
        first, second = new_tree.cluster("cli")["servers"]
        for address in (first, second):
            socket.create_connection((address["hostname"], address["port"])).close()


def test_a_ca_may_be_there_first(tmp_path):
    (tmp_path / "cloudhsm/etc").mkdir(parents=True)
    (tmp_path / "cloudhsm/etc/customerCA.crt").write_text("ours")
    assert Tree(tmp_path / "cloudhsm").ca.read_text() == "ours"


@pytest.mark.parametrize("version", ["latest", "3.4.4", "5.18", "5.18.1/../x"])
def test_a_version_is_one_of_sdk_5(tmp_path, version):
    result = install(tmp_path / "cloudhsm", "--sdk-version", version)
    assert "is a version of AWS's client SDK 5" in result.stderr
    assert list(tmp_path.iterdir()) == []


def test_a_folder_that_cannot_be_written_gets_a_remedy(tmp_path):
    (tmp_path / "file").touch()
    assert "choose another folder with --prefix" in install(tmp_path / "file/cloudhsm").stderr


def test_configure_needs_a_cluster_before_anything_is_written(tmp_path):
    message = install(tmp_path / "cloudhsm", "--configure").stderr
    assert "`hsmbridge aws --ready` makes one, but only in a home that never had an HSM" in message
    assert list(tmp_path.iterdir()) == []


def test_configure_takes_the_variables_of_a_login(new_tree, cluster):
    lines = cluster.run_here("aws", "login", "--format", "env").splitlines()
    result = install(new_tree.root, "--configure", **dict(line.split("=", 1) for line in lines))
    assert result.exit_code == 0, result.output
    assert "alice" in json.dumps(new_tree.cli("user list"))


@pytest.mark.parametrize("make", [os.symlink, shutil.copy])
def test_a_program_works_from_elsewhere(tree, tmp_path, make):
    make(tree.root / "bin/cloudhsm-cli", tmp_path / "cli")
    assert "alice" in tree.ok("./cli", "user", "list")


def test_the_users_python_settings_do_not_reach_the_programs(new_tree, tmp_path):
    (tmp_path / "click.py").write_text("raise SystemExit('the application has its own')")
    assert new_tree.ok("cloudhsm-cli", "--version", PYTHONPATH=str(tmp_path), PYTHONHOME="/nonexistent")


def test_a_server_hands_out_a_tree_for_other_containers(tmp_path):
    folder = tmp_path / "volume"
    options = ("--client", str(folder), "--cluster-id", "cluster-abcdefghijk")
    with Container(tmp_path / "h", *options, HSMBRIDGE_HOST="hsm:4566", HSMBRIDGE_SDK_VERSION="5.17.1") as server:
        ca = (server.home / "clusters/cluster-abcdefghijk/identity/customerCA.crt").read_bytes()
    assert (folder / "etc/customerCA.crt").read_bytes() == ca
    assert (folder / "java/cloudhsm-jce-5.17.1.jar").exists()
    for name in COMPONENTS:
        assert json.loads((folder / f"etc/cloudhsm-{name}.cfg").read_text())["clusters"][0]["cluster"] == {
            "hsm_ca_file": "/opt/cloudhsm/etc/customerCA.crt",
            "cluster_id": "cluster-abcdefghijk",
            "servers": [{"hostname": "hsm", "port": server.port, "enable": True}],
        }
    assert {mode for name, mode in modes(folder).items() if name.startswith("etc")} == {0o777, 0o666}

    other = process(tmp_path / "h", {}, "aws", "--ready", "--cluster-id", "cluster-bbbbbbbbbbb")
    assert "was created with --cluster-id cluster-abcdefghijk, not cluster-bbbbbbbbbbb" in other.stderr


@needs("root")
def test_another_user_cannot_change_the_modes_in_that_tree(tmp_path):
    with Container(tmp_path / "h", "--client", str(tmp_path / "volume")):
        chmod = ["chmod", "600", "customerCA.crt"]
        as_nobody = {"user": "nobody", "env": {"LC_ALL": "C"}}
        ran = subprocess.run(chmod, cwd=tmp_path / "volume/etc", capture_output=True, text=True, **as_nobody)

    quoted("Operation not permitted").assert_in(ran.stderr)


def test_an_identifier_has_the_form_of_aws(tmp_path):
    result = run(tmp_path / "h", {}, "aws", "--ready", "--cluster-id", "../production")
    assert result.exit_code == 2
    assert "such as cluster-abcdefghijk" in result.stderr
