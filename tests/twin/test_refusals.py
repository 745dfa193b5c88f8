"""Files that are cut, or are no outputs, are refused with their place and the cause."""

import json

import pytest
import yaml

from bridge.engine import HsmError
from bridge.twin.plan import plan_of
from support.cli.command import run
from support.encodings import UNREAD_UNICODE, in_unread_unicode
from twin.outputs import EC, FIPS_CLUSTER, PUBLIC_EC, key, page, plan_from, save_files

WHOLE = json.dumps(page(key("a"), key("b")), indent=2)
CLUSTERS = {"Clusters": [FIPS_CLUSTER]}
ALL_OF_BOB = page(key("a", owner="bob", reference=1), key("b", owner="bob", reference=2), total_key_count=2)
PUBLIC = key("public", PUBLIC_EC, "eve", 3)
BOB_WITH_PUBLIC = page(PUBLIC, key("a", owner="bob", reference=1), total_key_count=2)
WITH_TIMES = "".join(f"2026-03-04T10:00:00Z {line}\n" for line in WHOLE.splitlines())


@pytest.mark.parametrize(
    ("contents", "text_at_place", "message"),
    [
        ([WHOLE[: WHOLE.index('"b"') + 2]], '"b', "The file is cut"),
        ([WHOLE[WHOLE.index('"b"') :]], '"b"', "The beginning of this output is cut"),
        ([WHOLE[WHOLE.index("[") + 1 :]], ",", "The beginning of this output is cut"),
        ([WHOLE.replace('"b",', '"b"')], '"key-type"', "This is not JSON: '\"' cannot stand here"),
        ([WHOLE.replace('"b",', '"b",\n--More--')], "--More", "pager"),
        ([WITH_TIMES], "2026", "something in front, such as a log's times"),
        ([f"{WHOLE}\nhsm2m.medium\tFIPS\n"], "hsm2m", "lack their names"),
        ([f'{WHOLE}\n[["cluster-abcdefghijk", "FIPS"]]'], "[[", "lack their names"),
        ([json.dumps(CLUSTERS) + '\n# {\n#   "users": []\n# }'], '#   "users', "something in front"),
        ([json.dumps(WHOLE)], '"{', "`jq -r` takes it out"),
        (["CLUSTERS\tDEFAULT\n"], "CLUSTERS", "text format: .*--output json"),
        (["----\n|   DescribeClusters   |\n"], "|", "table: .*--output json"),
        ([yaml.safe_dump(CLUSTERS)], "Clusters:", "YAML: .*--output json"),
        ([yaml.safe_dump([CLUSTERS])], "- Clusters:", "YAML"),
        ([yaml.safe_dump(page(key("a")))], "matched_keys:", "YAML"),
        ([f"{WHOLE}\n$ aws cloudhsmv2 describe-clusters\n{yaml.safe_dump(CLUSTERS)}"], "Clusters:", "YAML"),
        ([f"{WHOLE}\nmode: FIPS\n"], "mode:", "YAML"),
        ([f"{WHOLE}\n- - hsm2m.medium\n  - FIPS\n"], "- - hsm2m", "YAML"),
        ([repr(CLUSTERS)], "{'Clusters'", "Python prints"),
        (["Number of users found:2\n"], "Number", "client SDK 3"),
        ([f"{WHOLE}\nhsm2m.medium FIPS 2\n"], "hsm2m", "lack their names"),
        ([f"{WHOLE}\ncluster-abcdefghijk,FIPS\n"], "cluster-", "lack their names"),
        (["FIPS\n"], "FIPS", "lack their names"),
        (["alice\nbob\n"], "alice", "jq has cut it down too far"),
        (["\nAn error occurred (AccessDeniedException) when calling"], "An error", "failed.*AccessDeniedException"),
        ([{"error_code": 0, "data": {"hsms": []}}], "{", "has no users, keys or cluster"),
        ([{"error_code": 1, "data": "Incorrect credentials"}], '"data"', "failed.*Incorrect credentials"),
        ([page(key("a", {}, reference=1))], "{", "key list --verbose"),
        ([page(key("a"), total_key_count=2, next_token="1")], '"next_token"', "A page of this list is missing"),
        ([page(key("a"), next_token="1")], '"next_token"', "A page of this list is missing"),
        ([page(key("b"), total_key_count=2)], '"total_key_count"', "the files have 1 of its keys"),
        ([ALL_OF_BOB, page(key("a", owner="eve"), total_key_count=2, next_token="1")], '"next_token"', "is missing"),
        ([BOB_WITH_PUBLIC, page(PUBLIC, total_key_count=2, next_token="1")], '"next_token"', "is missing"),
        (['{"matched_keys": [{"attributes": {"label": "a", "label": "b"}}]}'], '"label"', "is here twice"),
        ([page(key("a", owner="e-ve"))], "{", "A user name has"),
        ([{"users": [{"role": "admin"}]}], "{", "has no 'username'"),
        ([{"users": [{"username": "bob", "Password": "very-secret"}]}], '"Password"', "Passwords do not belong"),
        ([{"users": ["bob"]}], '"users"', "takes a list of objects"),
        ([page(key("a", {"key-type": "rsa"}))], "{", "has no modulus-size-bits"),
        ([{"Clusters": [{"HsmType": "hsm1.medium", "Mode": "NON_FIPS"}]}], "{", "does not exist in the mode"),
        ([{"Clusters": [FIPS_CLUSTER, {}]}], "{", "2 clusters.*--filters clusterIds="),
        ([CLUSTERS, {"Clusters": [FIPS_CLUSTER | {"Hsms": []}]}], "{", "number of HSMs at .*0.json.*keep the newer"),
        ([{"Clusters": []}], "{", "0 clusters"),
        (["[" * 101 + "]" * 101], "[", "nested more than 100 deep"),
        (['{"users": [], "count": ' + "9" * 5000 + "}"], "{", "a number that is invalid or too long"),
    ],
)
def test_a_mistake_is_refused_with_its_place(tmp_path, contents, text_at_place, message):
    files = save_files(tmp_path, *contents)

    with pytest.raises(HsmError, match=message) as refused:
        plan_of(files)

    file, line, column = refused.value.message.partition(": ")[0].split(", ")
    assert file == str(files[-1])
    text = files[-1].read_text().split("\n")[int(line.split()[1]) - 1]
    assert text[int(column.split()[1]) - 1 :].startswith(text_at_place)
    assert "very-secret" not in refused.value.message


def test_a_file_that_is_cut_anywhere_is_refused(tmp_path):
    whole = json.dumps(ALL_OF_BOB, indent=1)
    parts = [whole[:end] for end in range(1, len(whole))] + [whole[start:] for start in range(1, len(whole))]

    for part in parts:
        with pytest.raises(HsmError, match="cut"):
            plan_from(tmp_path, part)


def test_error_names_the_first_key_beyond_the_limit(tmp_path):
    lines = ",\n".join(json.dumps(key(str(number), EC)) for number in range(1700))
    with pytest.raises(HsmError, match=r"line 1667, column 1: An hsm2m.medium holds 3,333 halves .* have 3,400"):
        plan_from(tmp_path, f'{{"matched_keys": [{lines}]}}')


@pytest.mark.parametrize(
    ("name", "message"), [("absent", "No such file"), ("folder", "it is empty"), ("0.json", "it is empty")]
)
def test_init_refuses_a_file_before_it_asks_for_passwords(tmp_path, name, message):
    (tmp_path / "folder").mkdir()
    save_files(tmp_path, "\n")

    refused = run(tmp_path / "home", {}, "init", "--twin", tmp_path / name)

    assert refused.exit_code == 1
    assert f"{tmp_path / name} cannot be read: {message}" in refused.stderr
    assert not (tmp_path / "home").exists()


@pytest.mark.parametrize(
    ("name", "content", "message"),
    [
        ("cluster.txt", b"", "it is empty, perhaps because its command failed"),
        ("cluster.txt", b"Unable to locate credentials.\n", "The command failed"),
        ("cluster.txt", b"Clusters:\n- Mode: FIPS\n", "YAML"),
        ("keys.txt", b'{"label": "schl\xfcssel"}', "save it as UTF-8"),
        ("cluster.json", b"see the wiki\n", "no JSON object"),
        ("compose.yaml", b"services:\n", "Leave the file out if it is for something else"),
    ],
)
def test_a_folder_s_file_that_was_meant_as_an_output_is_not_skipped(tmp_path, name, content, message):
    save_files(tmp_path, WHOLE)
    (tmp_path / name).write_bytes(content)

    with pytest.raises(HsmError, match=message):
        plan_of([tmp_path])


def test_a_folder_without_an_output_is_refused(tmp_path):
    (tmp_path / "README.md").write_text("To do")

    with pytest.raises(HsmError, match="none of its files is an output"):
        plan_of([tmp_path])


@in_unread_unicode
def test_output_in_another_form_of_unicode_is_not_left_out(tmp_path, encoding):
    (tmp_path / "clusters.json").write_text(json.dumps(CLUSTERS))
    (tmp_path / "typescript").write_text(WHOLE, encoding)

    with pytest.raises(HsmError, match=f"typescript cannot be read: {UNREAD_UNICODE}"):
        plan_of([tmp_path])


@pytest.mark.parametrize("encodings", [("utf-8", "utf-16-le"), ("utf-16", "utf-8")])
def test_file_in_two_encodings_is_refused(tmp_path, encodings):
    file = tmp_path / "production.json"
    file.write_bytes(WHOLE.encode(encodings[0]) + json.dumps(CLUSTERS).encode(encodings[1]))

    with pytest.raises(HsmError, match="a part of it is in UTF-16 and a part is not"):
        plan_of([file])


@pytest.mark.parametrize("command", [["init"], ["aws", "--ready"]])
def test_a_refused_twin_leaves_no_parent_of_its_home(tmp_path, command):
    (file,) = save_files(tmp_path, WHOLE[:-10])
    (tmp_path / "mine").mkdir()

    refused = run(tmp_path / "mine/new/home", {}, *command, "--twin", file)

    assert file.name in refused.stderr
    assert list((tmp_path / "mine").iterdir()) == []
