"""Outputs as people capture them give the same twin as the clean files."""

import json
import subprocess

import pytest

from bridge.engine import HsmError
from bridge.engine.model.profiles import Mode
from bridge.twin.plan import Plan, plan_of
from support.needs import needs
from twin.outputs import EC, FIPS_CLUSTER, PUBLIC_EC, key, page, plan_from, save_files

CLUSTERS = {"Clusters": [FIPS_CLUSTER]}
USERS = {
    "error_code": 0,
    "data": {"users": [{"username": "admin", "role": "admin"}, {"username": "app", "role": "crypto-user"}]},
}
KEYS = page(
    key('schlüssel "{', owner="app", reference=1, extractable=False),
    key("signer", EC | {"class": "private-key"}, owner="app", reference=2),
    total_key_count=2,
    returned_key_count=2,
)
LOGIN = {"error_code": 0, "data": {"username": "somebody", "role": "crypto-user"}}


def pretty(value) -> str:
    return json.dumps(value, indent=2, ensure_ascii=False)


def understood(plan: Plan) -> dict:
    return {
        "cluster": plan.production,
        "users": plan.users,
        "keys": [each.key for each in plan.keys],
        "notes": plan.notes,
    }


@pytest.fixture
def clean(tmp_path) -> dict:
    (tmp_path / "clean").mkdir()
    plan = plan_from(tmp_path / "clean", CLUSTERS, USERS, KEYS)
    assert plan.mode is Mode.FIPS
    assert len(plan.keys) == 2
    assert plan.notes == ()
    return understood(plan)


SESSION = f"""Script started on 2026-03-04 10:00:00+00:00 [TERM="xterm" TTY="/dev/pts/1"]
\x1b]0;ec2-user@ip-10-0-0-1:~\x07\x1b[?2004h[ec2-user@ip-10-0-0-1 ~]$ aws cloudhsmv2 describe-clusters \\
> --filters '{{"clusterIds": ["cluster-abcdefghijk"]}}'
\x1b[?1h\x1b={pretty(CLUSTERS)}\x1b[K\x1b[?1l\x1b>
[ec2-user@ip-10-0-0-1 ~]$ /opt/cloudhsm/bin/cloudhsm-cli interactive
aws-cloudhsm > login --username app --role crypto-user
Enter password: {json.dumps(LOGIN)}
aws-cloudhsm > user list
{pretty(USERS)}
aws-cloudhsm > key list
{pretty(page({"key-reference": "0x0000000000000001", "attributes": {"label": "x"}}, total_key_count=2, next_token="1"))}
aws-cloudhsm > key list --verbose
{pretty(KEYS)}
aws-cloudhsm > quit
\u276f cat keys.json | jq '.data | {{"matched_keys": .matched_keys}}' | pbcopy
PS C:\\Users\\ops> exit
Exiting session with sessionId: ops-0123.
"""


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16"])
@pytest.mark.parametrize("newline", ["\n", "\r\n"])
def test_a_recorded_session_is_read(tmp_path, clean, encoding, newline):
    (tmp_path / "typescript").write_text(SESSION, encoding, newline=newline)

    assert understood(plan_of([tmp_path / "typescript"])) == clean


@needs("jq")
@pytest.mark.parametrize(
    ("of_clusters", "of_users", "of_keys"),
    [
        ("-C .", "-C .", "-C ."),
        ("-c .", "-c .", "-Sa ."),
        (".Clusters", ".data", ".data"),
        (".Clusters[0]", ".data.users", ".data.matched_keys"),
        ("-c .Clusters[]", "-c .data.users[]", "-c .data.matched_keys[]"),
        (".Clusters[0]|{HsmType,Mode,Hsms}", ".data|=.users", ".data|=.matched_keys"),
        (".Clusters[]|{hsm_type:.HsmType,mode:.Mode,hsms:(.Hsms|length)}", "{users:.}", "{app:.}"),
        ("{Cluster:.Clusters[0]}", "{users:[.]}", "-s ."),
    ],
)
def test_outputs_that_jq_has_cut_down_are_read(tmp_path, clean, of_clusters, of_users, of_keys):
    filters = [(of_clusters, CLUSTERS), (of_users, USERS), (of_keys, KEYS)]

    texts = [jq(arguments, value) for arguments, value in filters]

    assert understood(plan_from(tmp_path, *texts)) == clean


@needs("jq")
@pytest.mark.parametrize(
    "arguments",
    [
        ".",
        "-j .",
        "-s .",
        "-s .[0]*.[1]*.[2]",
        "-s .[0]+.[1].data+.[2]",
        "-s .[0].Clusters[0]+(.[1]*.[2])",
        "-s .[0].Clusters[0]+{users:.[1],keys:.[2].data.matched_keys}",
        '-s [.[0],.[1],{username:"app",keys:.[2].data.matched_keys}]',
        "-s .[1].data.users[1].keys=.[2]|.[:2]",
        "-s {cluster:.[0],users:.[1],keys:.[2]}",
        "-s {production:{cluster:.[0].Clusters[0],users:.[1].data.users,keys:.[2].data.matched_keys}}",
    ],
)
def test_outputs_that_jq_has_merged_are_read(tmp_path, clean, arguments):
    assert understood(plan_from(tmp_path, jq(arguments, CLUSTERS, USERS, KEYS))) == clean


def jq(arguments: str, *values) -> str:
    given = "".join(map(json.dumps, values))
    return subprocess.run(["jq", *arguments.split()], input=given, capture_output=True, text=True, check=True).stdout


def test_the_same_outputs_twice_count_once(tmp_path, clean):
    again = [json.dumps(each) for each in (CLUSTERS, USERS, KEYS)]
    files = save_files(tmp_path, CLUSTERS, USERS, KEYS, *again)

    assert understood(plan_of(files + files)) == clean


def test_a_handwritten_file_twice_counts_once(tmp_path):
    plan = plan_from(tmp_path, page(key("a")), page(key("a")))

    assert len(plan.keys) == 1


def test_other_files_in_the_folder_are_named_and_left_out(tmp_path, clean):
    save_files(tmp_path, CLUSTERS, USERS, KEYS)
    (tmp_path / "README.md").write_text(f"The files look like this:\n```json\n{pretty(page(key('example')))}\n```\n")
    (tmp_path / "notes.txt").write_text("Saved in March.\n")
    (tmp_path / "Thumbs.db").write_bytes(b"\xd0\xcf\x11\xe0")
    (tmp_path / ".DS_Store").write_bytes(b"\xff\0")

    names = "'README.md', 'Thumbs.db', 'clean', 'notes.txt'"
    note = f"In the twin, files and folders that are no outputs are left out: {names}."
    assert understood(plan_of([tmp_path])) == clean | {"notes": (note,)}


def test_other_and_failed_commands_of_a_session_are_named(tmp_path, clean):
    created = {"error_code": 0, "data": {"key": key("deleted later", reference=9)}}
    backups = {"Backups": [{"BackupId": "backup-a", "HsmType": "hsm1.medium"}]}
    failed = {"error_code": 1, "data": "Incorrect credentials"}
    session = "\n".join(map(pretty, (failed, created, backups, CLUSTERS, USERS, KEYS)))

    notes = (
        "In the twin, the output of a command that has failed is missing: 'Incorrect credentials'.",
        "In the twin, the outputs of other commands are left out: '0.json'.",
    )
    assert understood(plan_from(tmp_path, session)) == clean | {"notes": notes}


def test_a_list_from_which_jq_has_taken_keys_is_no_missing_page(tmp_path):
    plan = plan_from(tmp_path, page(key("a", reference=1), total_key_count=9, returned_key_count=9))

    assert plan.notes == ("In the twin, keys that were taken out of a list are missing: '0.json'.",)


def test_attributes_alone_are_keys(tmp_path):
    plan = plan_from(tmp_path, [each["attributes"] for each in KEYS["data"]["matched_keys"]])

    assert [each.key.label for each in plan.keys] == ['schlüssel "{', "signer"]


PUBLIC = [key("blue-public", PUBLIC_EC, "blue", 1), key("green-public", PUBLIC_EC, "green", 2)]
BLUE = key("blue", owner="blue", reference=3)
GREEN = key("green", owner="green", reference=4)
FIRST_PAGE = page(*PUBLIC, total_key_count=3, returned_key_count=2, next_token="2")


@pytest.mark.parametrize(
    ("contents", "count"),
    [
        ([FIRST_PAGE, page(BLUE, total_key_count=3), page(GREEN, total_key_count=3)], 4),
        ([FIRST_PAGE, page(GREEN, total_key_count=3), page(*PUBLIC, BLUE, total_key_count=3)], 4),
        ([pretty(FIRST_PAGE) + pretty(page(*PUBLIC, BLUE, total_key_count=3))], 3),
        ([page(BLUE, total_key_count=3, next_token="1"), page(BLUE, *PUBLIC, total_key_count=3)], 3),
    ],
    ids=["same first page", "one list in pages", "listed again in a session", "listed again in another file"],
)
def test_pages_of_users_with_equally_many_keys_are_joined(tmp_path, contents, count):
    assert len(plan_from(tmp_path, *contents).keys) == count


def test_pages_that_jq_has_appended_to_the_first_are_complete(tmp_path):
    joined = page(*PUBLIC, BLUE, total_key_count=3, returned_key_count=2, next_token="2")

    assert len(plan_from(tmp_path, joined).keys) == 3


def test_pages_that_jq_has_filtered_are_complete_only_if_all_are_there(tmp_path):
    first = page(BLUE, total_key_count=5, returned_key_count=2, next_token="2")
    second = page(total_key_count=5, returned_key_count=2, next_token="4")
    last = page(key("last", owner="blue", reference=9), total_key_count=5, returned_key_count=1)

    assert len(plan_from(tmp_path, first, second, last).keys) == 2
    with pytest.raises(HsmError, match="A page of this list is missing"):
        plan_from(tmp_path, [first, first, first, last])
