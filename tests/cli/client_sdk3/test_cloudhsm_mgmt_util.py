"""``cloudhsm_mgmt_util``: typical scripts, and the output of AWS's tool."""

import json
import re
from functools import partial
from pathlib import Path

import pytest

from bridge.cli.client_sdk3.attributes import format_attributes
from bridge.cli.client_sdk3.cloudhsm_mgmt_util.servers import DEFAULT_CONFIG
from bridge.cluster import Cluster
from bridge.cluster.fault_settings import order
from bridge.cluster.hsm_lifecycle import start, stop
from bridge.cluster.identifiers import cluster_identifier
from bridge.engine import Attribute, KeyInfo, MechanismType, Role, SessionRules
from bridge.store import create_home
from bridge.store.home.creation import create_unactivated_home
from support.cli.command import answer, run
from support.cli.pseudo_terminal import converse
from support.users import PASSWORDS

ADMIN = f"loginHSM CO admin {PASSWORDS['admin'].decode()}"
ALICE = f"loginHSM CU alice {PASSWORDS['alice'].decode()}"

CAUTION = """
*************************CAUTION********************************
This is a CRITICAL operation, should be done on all nodes in the
cluster. AWS does NOT synchronize these changes automatically with the
nodes on which this operation is not executed or failed, please
ensure this operation is executed on all nodes in the cluster.
****************************************************************

Do you want to continue(y/n)?"""


def make_key(home: Path, label: str = "k", name: str = "alice", password: bytes = PASSWORDS["alice"]) -> int:
    """Generate an AES key that is not extractable, and need not be on two HSMs."""
    cluster = Cluster(home)
    session = cluster.open_session(SessionRules(min_hsms=1))
    session.login(Role.CRYPTO_USER, name, password)
    template = {Attribute.VALUE_LEN: 32, Attribute.LABEL: label, Attribute.TOKEN: True, Attribute.EXTRACTABLE: False}
    handle = session.generate_key(MechanismType.AES_KEY_GEN, template)
    cluster.close()
    return handle


def users(output: str) -> list[list[str]]:
    """Return the rows of each HSM's list of users."""
    lists = output.split("Users on server ")[1:]
    return [re.findall(r"^ +\d+ +[A-Z]+ +(\w+)", each, re.MULTILINE) for each in lists]


def test_a_script_creates_a_user_on_each_hsm(manage):
    output = manage("enable_e2e", ADMIN, "createUser CU carol carols-password", "y", "listUsers", "quit")
    rows = """\
         1              PCO             admin                                    NO               0               NO
         2              AU              app_user                                 NO               0               NO
         3              CU              alice                                    NO               0               NO
         4              CU              bob                                      NO               0               NO
         5              CU              carol                                    NO               0               NO
"""
    titles = (
        "    User Id             User Type       User Name                          MofnPubKey    LoginFailureCnt"
        "         2FA\n"
    )
    assert output == (
        "E2E enabled on server 0(127.0.1.1)\nE2E enabled on server 1(127.0.1.2)\n"
        "aws-cloudhsm>loginHSM success on server 0(127.0.1.1)\nloginHSM success on server 1(127.0.1.2)\n"
        f"aws-cloudhsm>{CAUTION}Creating User carol(CU) on 2 nodes\n"
        "createUser success on server 0(127.0.1.1)\ncreateUser success on server 1(127.0.1.2)\n"
        f"aws-cloudhsm>Users on server 0(127.0.1.1):\nNumber of users found:5\n\n{titles}{rows}"
        f"Users on server 1(127.0.1.2):\nNumber of users found:5\n\n{titles}{rows}"
        "aws-cloudhsm>\ndisconnecting from servers, please wait...\n\n"
    )


def test_a_line_in_a_code_page_sets_no_garbled_password(pair):
    script = f"{ADMIN}\ncreateUser CU carol pässwörd\ny\nquit\n"

    result = run(pair, {}, "cloudhsm_mgmt_util", stdin=script.encode("cp1252"))

    assert "A line of the input was skipped: it is not text in UTF-8: save it as UTF-8." in result.stdout
    assert "createUser success" not in result.stdout


def test_preco_activates_the_hsm_by_changing_its_password(tmp_path, manage):
    create_unactivated_home(tmp_path / "new")
    activate = "loginHSM PRECO admin password", "changePswd PRECO admin first-password", "y"
    create = "createUser CU gateway gateways-password", "y"
    output = manage("listUsers", *activate, *create, "listUsers", "quit", home=tmp_path / "new")
    assert re.search(r"1 +PRECO +admin ", output)
    assert "Changing password for admin(PRECO) on 1 nodes\nchangePswd success on server 0(127.0.1.1)\n" in output
    assert "createUser success" in output
    assert re.search(r"1 +PCO +admin ", output)
    assert "loginHSM failed: HSM Error: This HSM has been activated" in manage("loginHSM PRECO admin password")


def test_saved_login_gets_the_new_password(pair, manage):
    file = pair / "env.sh"
    file.write_text("export HSM_USER=Alice\nexport HSM_PASSWORD='the old one'\n")
    for password, *commands in (
        ("the-second", "changePswd CU alice the-second", "y"),
        ("the-third", "deleteUser CU alice", "createUser CU alice the-third", "y"),
    ):
        manage(ADMIN, *commands, "quit")
        assert file.read_text() == f"export HSM_USER=Alice\nexport HSM_PASSWORD={password}\n"


def test_a_hidden_password_is_typed_twice_and_not_shown(pair, manage):
    answers = [
        ("aws-cloudhsm>", "loginHSM CO admin -hpswd"),
        ("Enter password: ", PASSWORDS["admin"].decode()),
        ("aws-cloudhsm>", "changePswd CO admin -hpswd"),
        ("Enter new password: ", "another-password"),
        ("Re-enter new password: ", "another-password"),
        ("(y/n)?", "y"),
        ("aws-cloudhsm>", "quit"),
    ]
    code, shown = converse(pair, {}, ["cloudhsm_mgmt_util"], answers)
    assert code == 0
    assert "changePswd success on server 1(127.0.1.2)" in shown
    assert "another-password" not in shown
    assert PASSWORDS["admin"].decode() not in shown
    assert "loginHSM success on server 1" in manage("loginHSM CO admin another-password")


def test_server_mode_copies_missing_users_and_keys(pair, manage):
    output = manage("server 1", ADMIN, "createUser CU carol carols-password", "y", "exit", "listU")
    assert output.startswith("\nServer is in 'E2' mode...\n\nserver1>loginHSM success on server 1(127.0.1.2)\nserver1>")
    assert "Creating User carol(CU) on 1 nodes" in output
    assert [("carol" in each) for each in users(output)] == [False, True]

    handle = make_key(pair, name="carol", password=b"carols-password")
    find = "findAllKeys 5 1"
    output = manage(
        ADMIN, "server 1", "syncUser 5 0", find, "server 0", find, "server 1", f"syncKey {handle} 0", "exit", find
    )
    assert "server1>ExtractMaskedObject: 0x0 !\nInsertMaskedObject: 0x0 !\nsyncUser success\nserver1>" in output
    assert "server1>syncKey success\nserver1>" in output
    marked = f"{handle}(o)"
    assert re.findall(r"0::(\d)\n(.*)\n", output) == [("1", marked), ("0", ""), *[("1", marked)] * 2]
    hashes = re.findall(r"Key Hash:\n([0-9a-f]{64})\n", output)
    assert len(hashes) == 3
    assert len(set(hashes)) == 1


def test_sync_user_copies_a_changed_password(manage):
    new = "loginHSM CU alice another-password"
    output = manage(ADMIN, "server 0", "changePswd CU alice another-password", "y", "exit", "logoutHSM", new)
    assert "loginHSM success on server 0(127.0.1.1)\nloginHSM failed: HSM Error: Wrong password" in output
    output = manage(ADMIN, "server 0", "syncUser 3 1", "exit", "logoutHSM", new)
    assert "syncUser success" in output
    assert output.count("loginHSM success on server 1") == 2


@pytest.mark.parametrize("command", ["syncKey 7 1", "syncUser 3 1", "getCert /tmp/none 4"])
def test_server_mode_commands_are_refused_in_global_mode(manage, command):
    assert f"{command.split()[0]} works in server mode only" in manage(ADMIN, command)


def test_a_clone_gets_keys_and_users_under_its_own_numbers(pair, clone_home, manage):
    config = pair / "sync.cfg"
    servers = [{"hostname": "127.0.1.1", "port": 2225}, {"hostname": "127.0.1.1", "home": str(clone_home)}]
    config.write_text(json.dumps({"servers": servers}), encoding="utf-8")
    make_key(clone_home, "its own")
    handle = make_key(pair)
    new = ["server 0", "createUser CU carol carols-password", "y", "syncUser 5 1", f"syncKey {handle} 1", "exit"]
    output = manage(ADMIN, *new, "listUsers", "findAllKeys 3 0", config=config)
    assert "syncUser success" in output
    assert "syncKey success" in output
    assert [("carol" in each) for each in users(output)] == [True, True]
    assert re.findall(r"0::(\d)\n", output) == ["1", "2"]


def test_clones_are_found_by_address(pair, tmp_path, manage):
    """Every HSM has a unique address, even one that is added later."""
    first, second = (answer(run(pair, {}, "cluster", "clone", tmp_path / name))["home"] for name in ("one", "two"))
    added = answer(run(pair, {}, "cluster", "add-hsm"))["hsm"]["address"]
    # This unrelated home is found first, and has the same address as the first HSM.
    create_home(tmp_path / "0", admin_password=PASSWORDS["admin"], user="alice", password=PASSWORDS["alice"])
    found = [answer(run(Path(home), {}, "cluster", "list"))["hsms"][0]["address"] for home in (first, second)]
    assert len({"127.0.1.1", "127.0.1.2", added, *found}) == 5
    config = tmp_path / "sync.cfg"
    config.write_text(json.dumps({"servers": [{"hostname": each} for each in ("127.0.1.1", found[1])]}))
    output = manage(ADMIN, "createUser CU carol carols-password", "y", config=config)
    assert f"createUser success on server 1({found[1]})" in output
    # The other direction: the original does not record that it has clones.
    output = manage("server 1", "listUsers", config=config, home=Path(second))
    assert "carol" in output
    config.write_text(json.dumps({"servers": [{"hostname": "127.0.1.1"}]}))
    assert "carol" in manage("listUsers", config=config, home=Path(first))


def test_sync_to_an_unrelated_cluster_is_refused(pair, tmp_path, manage):
    stranger = tmp_path / "stranger"
    config = tmp_path / "sync.cfg"
    create_home(stranger, admin_password=PASSWORDS["admin"], user="alice", password=PASSWORDS["alice"])
    config.write_text(json.dumps({"servers": [{"hostname": "127.0.1.2"}, {"home": str(stranger)}]}), encoding="utf-8")
    output = manage(ADMIN, "server 0", f"syncKey {make_key(pair)} 1", "syncUser 3 1", config=config)
    assert output.count("failed: HSM Error: ") == 2


def test_failure_on_one_hsm_can_be_ignored(manage):
    create = "createUser CU carol carols-password"
    output = manage(ADMIN, "server 0", create, "y", "exit", create, "y", "x", "I", "listUsers")
    assert "creating user on server 0(127.0.1.1) failed\n\nRetry/Ignore/Abort?(R/I/A):Invalid option" in output
    assert output.count("createUser success") == 2
    assert [("carol" in each) for each in users(output)] == [True, True]


def test_a_deletion_that_one_hsm_refuses_is_rolled_back(manage):
    output = manage(ADMIN, "server 1", "deleteUser CU bob", "exit", "deleteUser CU bob", "B", "listUsers")
    assert "deleteUser failed on server 1(127.0.1.2)\n\nRetry/rollBack/Ignore?(R/B/I):" in output
    assert [("bob" in each) for each in users(output)] == [True, False]


def test_wrong_passwords_count_on_each_hsm(manage):
    output = manage("server 1", "loginHSM CU alice wrong-password", "exit", "listUsers")
    assert "loginHSM failed: HSM Error: Wrong password" in output
    assert re.findall(r"alice +NO +(\d)", output) == ["0", "1"]


def test_keys_are_shared_and_changed_on_each_hsm(pair, manage, tmp_path):
    handle = make_key(pair)
    output = manage(
        *(ALICE, f"shareKey {handle} 4 1", "y", f"getKeyInfo -k {handle}", f"setAttribute {handle} 261 0", "y"),
        *(f"getAttribute {handle} 261", f"getAttribute {handle} 512 {tmp_path / 'all.txt'}"),
    )
    owner = "\n\tToken/Flash Key,\n\n\tOwned by user 3\n\n\talso, shared to following 1 user(s):\n\n\t\t 4\n"
    assert f"Key Info on server 0(127.0.1.1):\n{owner}Key Info on server 1(127.0.1.2):\n{owner}" in output
    assert "setAttribute success on server 1(127.0.1.2)" in output
    assert "\nAttribute Value on server 1(127.0.1.2):\nOBJ_ATTR_DECRYPT\n0x00000000\n" in output
    everything = (tmp_path / "all.txt").read_text(encoding="utf-8")
    assert everything.count("OBJ_ATTR_LABEL\nk\nOBJ_ATTR_ID\n\nOBJ_ATTR_VALUE_LEN\n0x00000020\n") == 2


def test_label_and_id_are_escaped():
    """Another user who shares the key chose them."""
    attributes = {Attribute.LABEL: "a\x1b]0;b\x07", Attribute.ID: b"c\nOBJ_ATTR_TRUSTED\n0x00000001"}
    key = KeyInfo(1, "bob", frozenset(), attributes, 0)
    assert format_attributes(key, Attribute.LABEL) == "OBJ_ATTR_LABEL\na\\u001b]0;b\\u0007\n"
    assert format_attributes(key, Attribute.ID) == "OBJ_ATTR_ID\nc\\nOBJ_ATTR_TRUSTED\\n0x00000001\n"


@pytest.mark.parametrize("fails", [partial(stop, identifier="0"), partial(order, hsm="0", unreachable=True)])
def test_an_hsm_that_cannot_be_reached_is_left_out(pair, fails):
    cluster = Cluster(pair)
    fails(cluster)
    cluster.close()
    result = run(pair, {}, "cloudhsm_mgmt_util", stdin=f"{ADMIN}\ngetHSMInfo\n".encode())
    assert "Failed to connect to server '127.0.1.1'" in result.stdout
    assert "loginHSM success on server 0(127.0.1.2)\naws-cloudhsm>Getting HSM Info on 1 nodes\n" in result.stdout


def test_restarted_hsm_receives_missed_shares(pair, manage):
    handle = make_key(pair)
    cluster = Cluster(pair)
    stop(cluster, "1")
    assert "shareKey success on server 0" in manage(ALICE, f"shareKey {handle} 4 1", "y")
    start(cluster, "1")
    cluster.close()
    assert manage(ALICE, f"getKeyInfo {handle}").count("shared to following 1 user(s)") == 2


def test_get_cert_saves_the_ca_of_the_home(pair, manage, tmp_path):
    root = tmp_path / "root.crt"
    assert "`hsmbridge certs create`" in manage("server 0", f"getCert {root} 4")
    assert run(pair, {}, "certs", "create").exit_code == 0
    output = manage("server 0", f"getCert {root} 4", f"getCert {root} 1")
    assert "server0>getCert Success\n" in output
    assert "no manufacturer" in output
    assert root.read_bytes() == (pair / "certs/ca.crt").read_bytes()


def test_unsupported_command_names_its_replacement(manage):
    output = manage(
        "registerQuorumPubKey CO admin a b c", "createUser CO x password1 -2fa file", "help registerQuorumPubKey"
    )
    assert output.count("registerQuorumPubKey is not supported: use registerMofnPubKey") == 2
    assert "-2fa is not supported: set the second factor with changePswd" in output


def test_syntax_errors_are_explained(manage):
    mistakes = "nonsense", "s 0", "loginHSM CO", "loginHSM ADMIN a b", "server 5", "findAllKeys x 1"
    output = manage(*mistakes, "help server", "help quit")
    assert "End the tool." in output
    for text in ("There is no command 'nonsense'", "'s' may be", "user-name is missing. Usage: loginHSM <user-type>"):
        assert text in output
    for text in ("no user type 'ADMIN'", "There is no server 5", "user-id is a number", "Usage: server <server>"):
        assert text in output


@pytest.mark.parametrize(
    ("content", "reason"),
    [
        ('{"servers": [{"hostname": "10.0.0.9"}]}', "no HSM '10.0.0.9'"),
        ('{"servers": 3}', 'no list of "servers"'),
        ("servers", "not JSON"),
        (None, "leave it out to connect to all HSMs"),
    ],
)
def test_invalid_configuration_file_is_refused(pair, tmp_path, content, reason):
    config = tmp_path / "cmu.cfg"
    if content is not None:
        config.write_text(content, encoding="utf-8")
    result = run(pair, {}, "cloudhsm_mgmt_util", config)
    assert result.exit_code == 1
    assert reason in result.stderr


def test_default_configuration_file_need_not_exist(manage):
    assert "success on server 1" in manage("enable_e2e", ADMIN, config=DEFAULT_CONFIG)


def test_daemon_endpoint_is_refused(pair):
    environment = {"HSMBRIDGE_ENDPOINT": "unix:/run/hsm"}
    result = run(pair, environment, "cloudhsm_mgmt_util")
    assert result.exit_code == 2
    assert "in a home on this machine" in result.stderr

    identifier = cluster_identifier(pair)
    assert identifier
    assert run(pair, environment, "cloudhsm_mgmt_util", "--cluster-id", identifier).exit_code == 0
