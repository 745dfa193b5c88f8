"""``key_mgmt_util``: typical scripts, and the output of AWS's tool."""

import re
import subprocess
from pathlib import Path

import pytest
from click.testing import Result
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.serialization import (
    Encoding,
    NoEncryption,
    PrivateFormat,
    load_pem_private_key,
    load_pem_public_key,
)

from bridge.cli.client_sdk3.key_mgmt_util import TABLE
from bridge.cli.client_sdk3.key_mgmt_util.tool import KeyTool
from bridge.cli.client_sdk3.syntax import Terminal
from bridge.cluster import Cluster
from support.cli.command import run
from support.engine.odd_encodings import NO_PRIMES, P256, SHORT_EC, certificate, in_pem, pkcs1
from support.engine.samples import public_info, software_rsa
from support.users import PASSWORDS

LOGIN = f"loginHSM -u CU -s alice -p {PASSWORDS['alice'].decode()}"
SUCCESS = "0x00 : HSM Return: SUCCESS"


class Script:
    """Runs the tool with lines on standard input, after a login."""

    def __init__(self, home: Path) -> None:
        self.home = home

    def __call__(self, *lines: str, login: str = LOGIN) -> str:
        """Return what the tool printed after the login."""
        stdin = "".join(f"{line}\n" for line in (login, *lines)).encode()
        result = run(self.home, {}, "key_mgmt_util", stdin=stdin)
        assert result.exit_code == 0, result.output
        return result.stdout.split("Command:  ", 2)[2]

    def key(self, line: str) -> int:
        """Return the handle of the key, or of the private key, that a command makes."""
        output = self(line)
        assert SUCCESS in output, output
        return int(re.findall(r"[Hh]andle: (\d+)", output)[-1])


@pytest.fixture
def script(pair: Path) -> Script:
    return Script(pair)


def attributes(script: Script, handle: int, path: Path) -> dict[str, str]:
    """Return all attributes that ``getAttribute`` writes."""
    output = script(f"getAttribute -o {handle} -a 512 -out {path}")
    assert f"Attributes dumped into {path} file\n\n\tCfm3GetAttribute returned: {SUCCESS}\n" in output
    found = re.findall(r"OBJ_ATTR_(\w+)\n((?:(?!OBJ_ATTR).*\n)*)", path.read_text(encoding="utf-8"))
    return {name: value.strip() for name, value in found}


def test_a_key_is_generated_shared_and_deleted(script):
    nodes = (
        f"\n\tCluster Status:\n\tNode id 0 status: 0x000000{SUCCESS[2:]}\n\tNode id 1 status: 0x000000{SUCCESS[2:]}\n"
    )
    output = script("genSymKey -t 31 -s 32 -l aes256 -u 4 -m_value 2")
    handle = int(re.findall(r"Key Handle: (\d+)", output)[0])
    assert output == (
        f"\n\tCfm3GenerateSymmetricKey returned: {SUCCESS}\n\n\tSymmetric Key Created.  Key Handle: {handle}\n{nodes}\n"
        "Command:  "
    )
    info, deletion = script(f"getKeyInfo -k {handle}", f"deleteKey -k {handle}", "exit").split("Command:  ")[:2]
    assert info == (
        f"\n\tCfm3GetKey returned: {SUCCESS}\n\n\tOwned by user 3\n\n\talso, shared to following 1 user(s):\n\n\t\t 4\n"
        "\t 2 Users need to approve to use/manage this key\n\n"
    )
    assert deletion == f"\n\tCfm3DeleteKey returned: {SUCCESS}\n{nodes}\n"
    assert "0xa8 : HSM Error: Invalid object handle is passed to this operation" in script(f"deleteKey -k {handle}")


def test_a_shell_script_finds_handles_by_label(script):
    handle = script.key('genECCKeyPair -i 2 -l "my key" -id k1 -nex')
    pipe = (
        r"tee found | tr -d '\n' | grep -o 'Handles of matching keys:\s*\([0-9]*\)' | cut -f 2 &&"
        r" grep -Eq 'Total number of keys present: 1\s*$' found"
    )
    output = singlecmd(script.home, "findKey", "-c", "3", "-t", "3", "-l", "my key").stdout
    done = subprocess.run(["sh", "-c", pipe], input=output, cwd=script.home, capture_output=True, text=True, check=True)
    assert done.stdout == f"{handle}\n"


def singlecmd(home: Path, *words: str) -> Result:
    return run(home, {}, "key_mgmt_util", "singlecmd", *LOGIN.split(), *words)


def test_singlecmd_stops_at_a_refusal_with_exit_code_one(pair):
    assert singlecmd(pair, "findKey", "-l", "sign").exit_code == 0
    assert "Show which HSMs have a key." in singlecmd(pair, "help", "findSingleKey").stdout
    refused = singlecmd(pair, "deleteKey", "-k", "5", "findKey")
    assert refused.exit_code == 1
    assert "Cfm3FindKey" not in refused.stdout
    assert "There is no key 0x0000000000000005" in refused.stderr
    assert singlecmd(pair, "deleteKey", "-x").exit_code == 2
    assert run(pair, {}, "key_mgmt_util", "findKey").exit_code == 2


def test_find_key_filters_by_each_option(script, tmp_path):
    rsa_key = script.key("genRSAKeyPair -m 2048 -e 65537 -l a -id one")
    ec_key = script.key("genECCKeyPair -i 16 -l b")
    shared = script.key("genSymKey -t 16 -s 64 -l c -u 4")
    check_value = attributes(script, shared, tmp_path / "all").get("KCV", "none")
    script(f"getAttribute -o {rsa_key} -a 288 -out {tmp_path / 'modulus'}")
    wanted = {
        "-c 3": sorted([rsa_key, ec_key]),
        "-t 3 -c 3": [ec_key],
        "-id one -c 3": [rsa_key],
        f"-m {tmp_path / 'modulus'} -c 3": [rsa_key],
        "-u 4 -c 4": [shared],
        "-sess 1": [],
    }
    assert check_value != ""
    output = script(*(f"findKey {options}" for options in wanted)).split("Command:  ")
    found = [
        sorted(map(int, re.findall(r"\d+", (re.findall(r"keys:\n\t(.*)\n", each) or [""])[0]))) for each in output[:-1]
    ]
    assert found == [sorted(handles) for handles in wanted.values()]


def test_a_wrapped_key_keeps_its_attributes(script, tmp_path):
    wrapper = script.key("genSymKey -t 31 -s 32 -l wrapper -nex")
    key = script.key("genECCKeyPair -i 2 -l signer -id IT-02")
    before = attributes(script, key, tmp_path / "before")
    for mechanism in (4, 10, 11):
        file = tmp_path / f"{mechanism}.key"
        assert "Key Wrapped." in script(f"wrapKey -k {key} -w {wrapper} -m {mechanism} -out {file}")
        copy = script.key(f"unWrapKey -f {file} -w {wrapper} -m {mechanism}")
        assert attributes(script, copy, tmp_path / "after") == {**before, "LOCAL": "0x00"}
    damaged = tmp_path / "damaged"
    damaged.write_bytes((tmp_path / "4.key").read_bytes()[:-30])
    assert "or a damaged one; for keys of other programs, use -noheader" in script(f"unWrapKey -f {damaged} -w 1")


def test_rsa_mechanisms_wrap_and_unwrap(script, tmp_path):
    public, private = re.findall(r"handle: (\d+)", script("genRSAKeyPair -m 2048 -e 65537 -l wrapper"))
    key = script.key("genSymKey -t 31 -s 32 -l data")
    file = tmp_path / "data.key"
    for options in ("-m 7 -t 5", "-m 8", "-m 12"):
        script(f"wrapKey -k {key} -w {public} {options} -out {file}")
        assert script.key(f"unWrapKey -f {file} -w {private} {options} -sess -nex")


def test_key_without_header_gets_its_attributes_from_options(script, tmp_path):
    wrapper = script.key("genSymKey -t 31 -s 32 -l wrapper")
    key = script.key("genSymKey -t 31 -s 16 -l data")
    file = tmp_path / "data.key"
    iv = tmp_path / "iv"
    gcm = f"-m 10 -noheader -iv_file {iv}"
    script(f"wrapKey -k {key} -w {wrapper} {gcm} -out {file}")
    assert file.stat().st_size == 32
    assert iv.stat().st_size == 12
    unwrap = f"unWrapKey -f {file} -w {wrapper} {gcm} -kc 4 -kt 31"
    assert "needs -l" in script(unwrap)
    copy = script.key(f"{unwrap} -l copy -u 4")
    assert "Cfm3CreateUnwrapTemplate2 returned: 0x00" in script(f"{unwrap} -l another")
    one, other = (attributes(script, handle, tmp_path / "all") for handle in (key, copy))
    assert one["KCV"] == other["KCV"]
    assert other["LABEL"] == "copy"


def test_a_masked_object_reaches_a_clone(script, clone_home, tmp_path):
    key = script.key("genSymKey -t 31 -s 32 -l hidden -nex")
    file = tmp_path / "masked"
    assert f'Object was masked and written to file "{file}"' in script(f"extractMaskedObject -o {key} -out {file}")
    clone = Script(clone_home)
    copy = clone.key(f"insertMaskedObject -f {file}")
    assert attributes(clone, copy, tmp_path / "all")["EXTRACTABLE"] == "0x00"
    assert "Cfm3InsertMaskedObject returned: 0xc6" in script(f"insertMaskedObject -f {file}")


@pytest.mark.parametrize(("generate", "mechanism"), [("genRSAKeyPair -m 2048 -e 65537", 1), ("genECCKeyPair -i 2", 17)])
def test_a_signature_is_verified(script, tmp_path, generate, mechanism):
    public, private = re.findall(r"handle: (\d+)", script(f"{generate} -l signer"))
    (tmp_path / "message").write_bytes(b"hello")
    files = f"-f {tmp_path / 'message'} -m {mechanism}"
    assert "signature is written to file" in script(f"sign {files} -k {private} -out {tmp_path / 'signature'}")
    verify = f"verify {files} -s {tmp_path / 'signature'} -k {public}"
    assert f"Signature verification successful\n\n\tCfm3Verify returned: {SUCCESS}" in script(verify)
    (tmp_path / "message").write_bytes(b"hallo")
    assert "Cfm3Verify returned: 0x1b : CSP Error: ERR_BAD_PKCS_DATA" in script(verify)


def test_keys_are_imported_and_exported(script, tmp_path):
    made = software_rsa()
    pem = tmp_path / "key.pem"
    out = tmp_path / "out.pem"
    pem.write_bytes(made.private_bytes(Encoding.PEM, PrivateFormat.TraditionalOpenSSL, NoEncryption()))
    private = script.key(f"importPrivateKey -f {pem} -l web -w 6")
    assert f"written to {out} in fake PEM format\n" in script(f"getCaviumPrivKey -k {private} -out {out}")
    output = script(f"IsValidKeyHandlefile -f {out}", f"IsValidKeyHandlefile -f {pem}")
    assert f"Input file has invalid key handle: {private}\n" in output
    assert "Input key file has real private key\n" in output
    script(f"exportPubKey -k {private} -out {out}")
    assert load_pem_public_key(out.read_bytes()) == made.public_key()
    assert script.key(f"importPubKey -f {out} -l web")
    (tmp_path / "aes").write_bytes(bytes(range(32)))
    assert script.key(f"imSymKey -f {tmp_path / 'aes'} -l data -t 31 -w 6")
    pem.write_bytes(
        ec.generate_private_key(ec.SECP256R1()).private_bytes(Encoding.PEM, PrivateFormat.PKCS8, NoEncryption())
    )
    assert script.key(f"importPrivateKey -f {pem} -l web -w 6")


def test_unusual_key_files_are_imported(script, tmp_path):
    file = tmp_path / "key.pem"
    short = in_pem("PRIVATE KEY", SHORT_EC)
    other = in_pem("RSA PRIVATE KEY", pkcs1(software_rsa(), **NO_PRIMES))
    for saved in (short, other):
        file.write_bytes(saved)
        assert script.key(f"importPrivateKey -f {file} -l web -w 6")
    file.write_bytes(short + other)
    assert "more than one private key" in script(f"importPrivateKey -f {file} -l web -w 6")
    one, two = (certificate(public_info(key.public_key())) for key in (P256, software_rsa()))
    file.write_bytes(one)
    assert script.key(f"importPubKey -f {file} -l web")
    file.write_bytes(one + two)
    assert "more than one public key" in script(f"importPubKey -f {file} -l web")


def test_import_prints_each_step(script, tmp_path):
    data = tmp_path / "aes"
    pem = tmp_path / "key.pem"
    data.write_bytes(bytes(range(32)))
    key = ec.generate_private_key(ec.SECP256R1())
    pem.write_bytes(key.private_bytes(Encoding.PEM, PrivateFormat.PKCS8, NoEncryption()))
    length = len(key.private_bytes(Encoding.DER, PrivateFormat.PKCS8, NoEncryption()))
    steps = "".join(
        f"\n\t{name} returned: {SUCCESS}\n" for name in ("Cfm3WrapHostKey", "Cfm3CreateUnwrapTemplate", "Cfm3UnWrapKey")
    )
    output = script(f"imSymKey -f {data} -l data -t 31 -w 6 -wk {data} -u 4 -attest", "findKey -u 4")
    assert output.startswith(f"{steps}\n\tSymmetric Key Unwrapped.")
    assert "\n\n\tAttestation Check : [PASS]\n\n\tCluster Status:" in output
    assert "keys present: 1" in output
    assert script.key(f"imSymKey -f {pem} -l envelope -t 16 -w 6")
    output = script(f"importPrivateKey -f {pem} -l web -w 6")
    assert output.startswith(f"BER encoded key length is {length}\n{steps}\n\tPrivate Key Unwrapped.")
    refused = script(f"imSymKey -f {pem} -l data -t 31 -w 6 -attest")
    assert re.findall(r"(\w+) returned: 0x(?!00)", refused) == ["Cfm3UnWrapKey"]
    assert "Cfm3WrapHostKey" not in refused
    assert "PASS" not in refused


def test_only_one_hsm_answers_for_a_session_key(script):
    nodes = [
        len(re.findall("Node id", output))
        for output in script(
            *("genSymKey -t 31 -s 32 -l s -sess", "genECCKeyPair -i 2 -l s -sess", "genSymKey -t 31 -s 32 -l s"),
            "logoutHSM",
        ).split("Command:  ")
    ]
    assert nodes == [1, 1, 2, 2, 0]


def test_a_session_key_is_on_the_hsm_that_made_it(pair, capsys):
    cluster = Cluster(pair)
    tool = KeyTool(cluster, Terminal())
    answers = []
    for line in (LOGIN, "genSymKey -t 31 -s 32 -l s -sess", "findSingleKey -k {}", "deleteKey -k {}"):
        handle = (re.findall(r"Key Handle: (\d+)", answers[1]) if answers[1:] else [""])[0]
        TABLE.run(tool, line.format(handle).split())
        answers.append(capsys.readouterr().out)
    cluster.close()
    (node,) = re.findall(r"Node id (\d)", answers[1])
    assert sorted(re.findall(r"Node id (\d) status: 0x000000(..)", answers[2])) == sorted(
        [(node, "00"), ("1" if node == "0" else "0", "a8")]
    )
    assert re.findall(r"Node id (\d)", answers[3]) == [node]


def test_information_commands_describe_the_hsm(script, tmp_path):
    assert run(script.home, {}, "certs", "create").exit_code == 0
    root = tmp_path / "root.crt"
    output = script(
        *(f"getCert -f {root} -s 4", f"getCert -f {root}", "getHSMInfo", "loginStatus", "logoutHSM", "loginStatus"),
        *("getPartitionInfo", "listECCCurveIds"),
    )
    assert root.read_bytes() == (script.home / "certs/ca.crt").read_bytes()
    assert output.startswith("\nCfm3GetCert() returned 0 :HSM Return: SUCCESS\n")
    for text in ("-s is missing", "\tLabel                :cavium\n", "\tCU has logged-in\n", "No user has logged-in"):
        assert text in output
    for text in (
        "\tOccupiedTokenKeys           :    0 \n",
        "\tMValue[   USER_MGMT]        :    1 \n",
        "NID_secp384r1 ",
    ):
        assert text in output
    assert re.search(r"Number Of Users found \d+\n.* CU +alice +NO +0 +NO\n", script("listUsers"), re.DOTALL)


def test_unsupported_command_names_its_replacement(script):
    output = script("createPublicKey -l x", "listTokens", "genDSAKeyPair -m 2048", "wrapKey -k 1 -w 2 -out x -i A6A6")
    for text in (
        "use importPubKey",
        "quorum token-sign",
        "genRSAKeyPair",
        "-i is not supported: a key is always wrapped",
    ):
        assert text in output


def test_extractable_keys_are_written_in_clear(script, tmp_path):
    data = tmp_path / "aes"
    file = tmp_path / "out"
    data.write_bytes(bytes(range(32)))
    secret = script.key(f"imSymKey -f {data} -l data -t 31 -w 6")
    output = script(f"exSymKey -k {secret} -w 6 -out {file} -m 4")
    assert f"Cfm3WrapKey returned: {SUCCESS}\n\n\tCfm3UnWrapHostKey returned: {SUCCESS}\n" in output
    assert f'written to file "{file}"' in output
    assert file.read_bytes() == data.read_bytes()
    public, private = re.findall(r"handle: (\d+)", script("genECCKeyPair -i 2 -l web"))
    script(f"exportPrivateKey -k {private} -w 6 -out {file}", f"exportPubKey -k {public} -out {data}")
    exported = load_pem_private_key(file.read_bytes(), None)
    assert exported.public_key() == load_pem_public_key(data.read_bytes())
    assert file.stat().st_mode & 0o777 == 0o600

    hidden = script.key("genSymKey -t 31 -s 32 -l hidden -nex")
    output = script(
        f"exSymKey -k {hidden} -w 6 -out {tmp_path / 'none'}", f"exSymKey -k {private} -w 6 -out {file}", "findKey"
    )
    assert len(re.findall("Cfm3WrapKey returned: 0x(?!00)", output)) == 2
    assert "present: 4" in output


def test_a_session_key_becomes_persistent(pair, capsys):
    class Answers(Terminal):
        def ask(self, prompt: str) -> str:
            return next(answers)

    def run_line(line: str) -> str:
        TABLE.run(tool, line.split())
        return capsys.readouterr().out

    cluster = Cluster(pair)
    answers = iter("x01")
    tool = KeyTool(cluster, Answers())
    run_line(LOGIN)
    handle = re.findall(r"Handle: (\d+)", run_line("genSymKey -t 31 -s 32 -l s -sess"))[0]
    assert "Cfm3SetAttribute returned: 0x13" in run_line(f"setAttribute -o {handle} -a 1")
    assert f"Cfm3SetAttribute returned: {SUCCESS}" in run_line(f"setAttribute -o {handle} -a 1")
    assert f"\t{handle}\n" in run_line("findKey -sess 0")
    cluster.close()


def test_only_crypto_users_log_in(script):
    stdin = b"loginHSM -u CO -s admin -hpswd\nadmin-password\nfindKey\nError2String -r 0xdb\n"
    output = run(script.home, {}, "key_mgmt_util", stdin=stdin).stdout
    assert "Cfm3LoginHSM returned: 0xdb : HSM Error: Invalid User Type." in output
    assert "Cfm3FindKey returned: 0x101" in output
    assert "Error Code db maps to HSM Error: Invalid User Type." in output


def test_command_with_extra_words_does_nothing(script):
    output = script("genSymKey -t 31 -s 32 -l my key", "genSymKey -t 31", "findKey")
    assert "Too many arguments. Usage: genSymKey -t <key-type>" in output
    assert "-s is missing." in output
    assert "-l needs a value." in script("genSymKey -t 31 -s 32 -l")
    assert "present: 0" in output


@pytest.mark.parametrize(("size", "made"), [(0, False), (801, True), (3583, True), (3584, False)])
def test_generic_secrets_are_longer_than_those_of_sdk_5(script, size, made):
    output = script(f"genSymKey -t 16 -s {size} -l generic")
    assert ("Symmetric Key Created" if made else "1 to 3583 bytes") in output


def test_a_private_key_is_exported_again_but_not_over_another(script, tmp_path):
    first, second = (script.key(f"genECCKeyPair -i 2 -l {label}") for label in ("first", "second"))
    aes = script.key("genSymKey -t 31 -s 32 -l wrapping")
    file = tmp_path / "first.key"
    for _ in range(2):
        assert SUCCESS in script(f"exportPrivateKey -k {first} -w {aes} -out {file}")
    before = file.read_bytes()

    for line in (f"exportPrivateKey -k {second} -w {aes}", f"getCaviumPrivKey -k {first}", f"exportPubKey -k {first}"):
        assert "first.key is a private key" in script(f"{line} -out {file}")
    assert file.read_bytes() == before


def test_a_wrapped_key_is_replaced_only_by_another(script, tmp_path):
    aes = script.key("genSymKey -t 31 -s 32 -l wrapping")
    file = tmp_path / "wrapped"
    for label in ("first", "second"):
        key = script.key(f"genSymKey -t 31 -s 32 -l {label}")
        assert SUCCESS in script(f"wrapKey -k {key} -w {aes} -out {file}")

    output = script(f"wrapKey -k {key} -w {aes} -m 10 -noheader -iv_file {tmp_path / 'iv'} -out {file}")

    assert "wrapped is a wrapped key" in output
    assert not (tmp_path / "iv").exists()


def test_a_signature_does_not_replace_its_message(script, tmp_path):
    key = script.key("genECCKeyPair -i 2 -l signer")
    file = tmp_path / "message"
    file.write_bytes(b"hello")

    assert "-out and -f are both the file" in script(f"sign -f {file} -k {key} -m 17 -out {file}")
    assert file.read_bytes() == b"hello"
