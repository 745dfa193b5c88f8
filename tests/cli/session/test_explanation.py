"""Warnings and advice on a machine with several HSMs."""

import shutil
import subprocess
import sys
from contextlib import closing
from pathlib import Path

import pytest

from bridge.aws.core.records import Place, Records
from bridge.cluster.identifiers import cluster_identifier
from bridge.engine import Role
from bridge.server.home_lock import AlreadyServed
from bridge.store import create_home, create_unactivated_home, default_home, open_home
from bridge.store.disk.layout import CUSTOMER_CA
from support.cli.command import ADMIN, ALICE, BOB, answer, clean_environment, process, refusal, run
from support.users import PASSWORDS


@pytest.fixture
def blue(home: Path) -> Path:
    """A cluster beside the home's own HSM, whose admin has another password."""
    folder = home / "clusters" / "blue"
    create_home(folder, admin_password=b"another-admin", user="alice", password=PASSWORDS["bob"])
    return folder


def failures(home: Path) -> list[int]:
    """Return the failed logins of each user."""
    with closing(open_home(home)) as hsm:
        return [user.failures for user in hsm.open_session().users()]


def test_change_of_the_default_hsm_is_reported_with_the_way_back(home, blue):
    chosen = run(home, {}, "configure", "--cluster-id", "blue", "--endpoint", "http://127.0.0.1:9")
    assert f"programs now use the HSM in {blue}, because " in chosen.stderr
    assert f"the one in {home}, run `hsmbridge configure remove-cluster --cluster-id blue`." in chosen.stderr
    assert (home / "cloudhsm-pkcs11.cfg").read_text() == (home / "cloudhsm-jce.cfg").read_text()
    back = run(home, {}, "configure", "remove-cluster", "--cluster-id", "blue")
    assert back.stderr.endswith(f"the one in {blue}, run `hsmbridge configure --cluster-id blue`.\n")
    assert run(home, {}, "configure", "--log-level", "info").stderr == ""
    elsewhere = run(home, {}, "configure", "-a", "127.0.0.1:9")
    assert elsewhere.stderr.startswith("hsmbridge: Java programs use the servers 127.0.0.1:9, because ")
    assert elsewhere.stderr.endswith("To undo this, run `hsmbridge configure remove-cluster`.\n")
    assert run(home, {}, "configure", "remove-cluster").stderr == ""
    added = run(home, {}, "configure", "add-cluster", "--cluster-id", "far", "-a", "127.0.0.1:9").stderr
    assert added.endswith("To undo this, run `hsmbridge configure remove-cluster --cluster-id far`.\n")


def test_init_beside_the_only_cluster_reports_the_change(home, blue, tmp_path):
    other = tmp_path / "other"
    shutil.copytree(blue, other / "clusters" / "blue")
    result = run(other, {**ALICE, **ADMIN}, "init")
    assert f"programs now use the HSM in {other}, because " in result.stderr
    assert result.stderr.endswith("run `hsmbridge configure --cluster-id blue`.\n")


def test_init_beside_a_configured_cluster_reports_that_it_is_not_used(home, blue, tmp_path):
    other = tmp_path / "other"
    shutil.copytree(blue, other / "clusters" / "blue")
    assert run(other, {}, "configure", "--cluster-id", "blue", "--endpoint", "http://127.0.0.1:9").exit_code == 0
    result = run(other, {**ALICE, **ADMIN}, "init").stderr
    assert f"programs still use the HSM in {other}/clusters/blue, because {other}/cloudhsm-jce.cfg names" in result
    assert result.endswith(f"the new one in {other}, run `hsmbridge configure remove-cluster --cluster-id blue`.\n")
    assert run(other, {}, "configure", "remove-cluster", "--cluster-id", "blue").exit_code == 0
    assert run(other, {}, "status").stdout.startswith(f"Commands, Java programs and C programs use the HSM in {other},")


def test_unknown_cluster_is_refused_with_the_known_ones(home, blue):
    refused = run(home, ALICE, "keys", "--cluster-id", "bleu").stderr
    own = cluster_identifier(home)
    assert refused == f"hsmbridge: There is no cluster 'bleu'; the known ones are blue, {own}.\n"
    assert run(home, ALICE, "keys", "--cluster-id", str(own)).exit_code == 0


def test_unknown_cluster_gets_the_only_hsm_and_a_warning(home):
    own = cluster_identifier(home)
    for command in (("keys",), ("user", "list"), ("cluster", "list")):
        ran = run(home, ALICE | ADMIN, *command, "--cluster-id", "typo")
        assert ran.exit_code == 0
        assert ran.stderr == f"hsmbridge: There is no cluster 'typo': this is {own}, the only one in {home}.\n"
    assert run(home, ALICE, "keys", "--cluster-id", str(own)).stderr == ""
    mapped = {"HSMBRIDGE_CLUSTERS": f"mine={home}"}
    assert run(home, ALICE | mapped, "keys", "--cluster-id", "mine").stderr == ""
    assert run(home, {}, "configure", "--cluster-id", "c-1", "-a", "127.0.0.1:9").exit_code == 0
    assert run(home, ALICE, "keys", "--cluster-id", "c-1").stderr == ""


def test_unactivated_cluster_names_the_activate_command(home):
    create_unactivated_home(home / "clusters" / "new")
    for command in (("keys",), ("user", "create", "--username", "carol", "--role", "crypto-user")):
        ran = run(home, ALICE | ADMIN | {"HSMBRIDGE_NEW_PASSWORD": "password"}, *command, "--cluster-id", "new")
        assert ran.exit_code == 1
        assert f"with `hsmbridge cluster activate --home {home} --cluster-id new`." in ran.output
        assert "another HSM" not in ran.output


@pytest.fixture
def without_hsm(home: Path) -> str:
    """A cluster of AWS's interfaces that has no HSM."""
    (home / "aws").mkdir(mode=0o700)
    with closing(Records(home / "aws" / "state.db")) as records:
        content = {"State": "UNINITIALIZED", "SubnetMapping": {"eu-central-1b": "subnet-1"}}
        records.put("cluster", Place("000000000000", "eu-central-1"), "cluster-new", content)
    return "cluster-new"


@pytest.mark.parametrize("others", [False, True])
def test_cluster_without_an_hsm_names_create_hsm(home, without_hsm, others):
    if others:
        create_unactivated_home(home / "clusters" / "blue")
    refused = run(home, ALICE, "keys", "--cluster-id", without_hsm).stderr
    place = "--region eu-central-1 --availability-zone eu-central-1b"
    create = f"`aws cloudhsmv2 create-hsm --cluster-id {without_hsm} {place}`"
    assert refused == f"hsmbridge: The cluster {without_hsm} has no HSM yet: create one with {create}.\n"


def test_configured_cluster_without_an_hsm_gets_one_warning(home, without_hsm):
    assert run(home, {}, "configure", "--cluster-id", without_hsm, "-a", "127.0.0.1:9").exit_code == 0
    for command in (("keys",), ("cluster", "list"), ("status",)):
        warning = run(home, ALICE, *command).stderr
        assert f"The cluster {without_hsm}, which {home}/cloudhsm-jce.cfg names first, has no HSM." in warning
        assert f"`hsmbridge configure remove-cluster --home {home} --cluster-id {without_hsm}`" in warning
        assert warning.count("\n") == 1
    assert run(home, {}, "configure", "remove-cluster", "--cluster-id", without_hsm).exit_code == 0
    assert run(home, ALICE, "keys").stderr == ""


def test_status_explains_which_daemon_it_shows(home, blue):
    assert run(home, {}, "configure", "--cluster-id", "blue", "--endpoint", "http://127.0.0.1:9").exit_code == 0
    assert f"\nPrograms reach the cluster blue through the daemon of {home}:\n" in run(home, {}, "status").stdout
    (blue / "identity").mkdir()
    (blue / "identity" / CUSTOMER_CA).touch()
    assert f"`hsmbridge status --home {home} --cluster-id blue` shows" in run(home, {}, "status").stdout


def test_local_cluster_is_configured_without_an_endpoint(home, blue, tmp_path):
    """A new shell has no variable of AWS's interfaces."""
    (blue / "identity").mkdir()
    (blue / "identity" / CUSTOMER_CA).touch()
    chosen = run(tmp_path, {}, "configure", "--home", home, "--cluster-id", "blue")
    assert chosen.exit_code == 0, chosen.output
    assert '"hostname": "127.0.1.1"' in (home / "cloudhsm-jce.cfg").read_text()
    assert f"`hsmbridge configure remove-cluster --home {home} --cluster-id blue`" in chosen.stderr


def test_refused_login_names_the_hsm_and_the_variable(home, blue):
    refused = refusal(run(home, {"CLOUDHSM_PIN": "alice:wrong-password"}, "key", "list", "--cluster-id", "blue"))
    assert refused.endswith(f"This is the HSM in {blue}. The password came from CLOUDHSM_PIN.")
    (home / "env.sh").touch()
    assert f"`. {home}/env.sh` sets the login" in run(home, {**ALICE, "HSM_PASSWORD": "mistyped"}, "keys").stderr


@pytest.mark.parametrize(("given", "name"), [(ADMIN, "admin"), (ALICE, "alice")], ids=["admin", "user"])
def test_password_of_another_hsm_does_not_count_as_a_failure(home, blue, given, name):
    command = ("user", "create", "--username", "carol", "--role", "crypto-user") if name == "admin" else ("key", "list")
    new = {"HSMBRIDGE_NEW_PASSWORD": "carols-password"}
    for _ in range(6):
        refused = refusal(run(home, {**given, **new}, *command, "--cluster-id", "blue"))
        assert f"of another HSM, that in {home}" in refused
    assert set(failures(blue)) == {0}


def test_user_of_another_hsm_gets_the_create_command(home, blue):
    with closing(open_home(blue)) as hsm:
        admin = hsm.open_session()
        admin.login(Role.ADMIN, "admin", b"another-admin")
        admin.delete_user(Role.CRYPTO_USER, "alice")
    assert (
        f"`hsmbridge user create --username alice --role crypto-user --home {home} --cluster-id blue` makes one"
        in run(home, ALICE, "keys", "--cluster-id", "blue").stderr
    )


@pytest.mark.programs
def test_password_of_another_hsm_does_not_count_in_java_and_c_either(home, blue):
    assert run(home, {}, "configure", "--cluster-id", "blue", "--endpoint", "http://127.0.0.1:9").exit_code == 0
    keystore = ("-list", "-storetype", "CloudHSM", "-keystore", str(home / "none.p12"), "-storepass", "password")
    library = process(home, {}, "pkcs11").stdout.strip()
    login = f"""if True:
        import pkcs11
        slot = pkcs11.lib({library!r}).get_slots()[0]
        slot.get_token().open(user_pin="alice:{ALICE["HSM_PASSWORD"]}")"""
    ran = process(home, ALICE, "keytool", *keystore)
    assert "of another HSM" in ran.stdout + ran.stderr
    environment = clean_environment(home, {"HSMBRIDGE_AUTOSTART": "true"})
    c = subprocess.run([sys.executable, "-c", login], env=environment, capture_output=True, check=False, text=True)
    assert "PinIncorrect" in c.stderr, c.stderr
    assert process(home, {}, "serve", "--stop").returncode == 0
    assert set(failures(blue)) == {0}


def test_same_password_works_at_two_hsms(home, blue):
    with closing(open_home(blue)) as hsm:
        admin = hsm.open_session()
        admin.login(Role.ADMIN, "admin", b"another-admin")
        admin.create_user(Role.CRYPTO_USER, "bob", PASSWORDS["bob"])
    for options in ((), ("--cluster-id", "blue")):
        assert answer(run(home, BOB, "key", "list", *options))["total_key_count"] == 0


def test_init_refuses_an_existing_hsm(home):
    refused = run(home, {**ALICE, **ADMIN}, "init").stderr
    assert "it holds an HSM already. To go on with that, use the passwords that you gave it. For a new" in refused
    (home / "env.sh").touch()
    assert f"To go on with that, type `. {home}/env.sh`. For a new" in run(home, ALICE | ADMIN, "init").stderr


def test_advice_about_a_daemon_names_its_home(monkeypatch):
    monkeypatch.setenv("HSMBRIDGE_HOME", "/srv/other")
    assert "`hsmbridge serve --stop --home /srv/other` ends it" in AlreadyServed(default_home()).message
    blue = default_home() / "clusters" / "blue"
    assert "`hsmbridge serve --stop --home /srv/other --cluster-id blue` ends it" in AlreadyServed(blue).message
    monkeypatch.delenv("HSMBRIDGE_HOME")
    assert "`hsmbridge serve --stop` ends it" in AlreadyServed(default_home()).message
