"""Quorum and second factor with ``cloudhsm_mgmt_util``, as in AWS's guide."""

import json
import re
import subprocess

from cryptography.hazmat.primitives.serialization import BestAvailableEncryption, Encoding, PrivateFormat, PublicFormat

from support.cli.approving import key_of, sign_digest, write_keys
from support.cli.pseudo_terminal import converse
from support.users import PASSWORDS

LOGIN = f"loginHSM CO admin {PASSWORDS['admin'].decode()}"
APPROVALS = """
# Where the token is
Multi Token File Path = admin.token;
Token File Path = ;
Number of Approvals = 2;
Approver Type = 2; # 2 for CO, 1 for CU
Approver Name = admin;
Approval File = admin.sig;
Approver Type = 2;
Approver Name = officer1;
Approval File = officer1.sig;
"""


def test_a_user_is_created_with_two_approvals(pair, tmp_path, manage):
    """All HSMs accept the same signatures."""
    for name in ("admin", "officer1"):
        pem = key_of(name).private_bytes(Encoding.PEM, PrivateFormat.PKCS8, BestAvailableEncryption(b"phrase"))
        (tmp_path / f"{name}.key").write_bytes(pem)
    register = "registerMofnPubKey CO match {0} {1}/{0}.key"
    officer = ["createUser CO officer1 officers-password", "y", "logoutHSM", "loginHSM CO officer1 officers-password"]
    first, second = ([register.format(name, tmp_path), "phrase", "y"] for name in ("admin", "officer1"))
    output = manage(LOGIN, *first, *officer, *second)
    assert output.count("registerMofnPubKey success on server 1(127.0.1.2)") == 2
    output = manage(LOGIN, "setMValue 4 2", "y", "getMValue 4", "getMValue 3", "getToken 4 admin /none/token")
    assert "Setting M Value(2) for 4 on 2 nodes\nsetMValue success on server 0" in output
    assert "MValue of service 4[MISC_CO] on server 1 : [2]\n" in output
    assert "MValue of service 3[USER_MGMT] on server 0 : [1]\n" in output
    assert "/none/token cannot be written" in output

    (tmp_path / "approval.txt").write_text(APPROVALS, encoding="utf-8")

    def sign() -> None:
        for name in ("admin", "officer1"):
            command = ["openssl", "dgst", "-sha256", "-sign", f"{name}.key", "-passin", "pass:phrase"]
            subprocess.run([*command, "-out", f"{name}.sig", "admin.token"], cwd=tmp_path, check=True)

    token = f"getToken {{}} admin {tmp_path / 'admin.token'}"
    take = f"approveToken {tmp_path / 'approval.txt'}"
    create = [("aws-cloudhsm>", "createUser CU carol carols-password"), ("(y/n)?", "y")]
    answers = [
        ("aws-cloudhsm>", LOGIN),
        *[("aws-cloudhsm>", token.format(4)), ("aws-cloudhsm>", sign), ("aws-cloudhsm>", take)],
        *[("aws-cloudhsm>", "setMValue 3 2"), ("(y/n)?", "y")],
        *[*create, ("(R/I/A):", "A")],
        *[("aws-cloudhsm>", token.format(3)), ("aws-cloudhsm>", sign), ("aws-cloudhsm>", take)],
        *[("aws-cloudhsm>", "listTokens"), *create, ("aws-cloudhsm>", "listTokens"), ("aws-cloudhsm>", "quit")],
    ]
    code, shown = converse(pair, {}, ["cloudhsm_mgmt_util"], answers)
    assert code == 0
    shown = shown.replace("\r\n", "\n")
    assert "createUser failed: RET_MXN_AUTH_FAILED\ncreating user on server 0(127.0.1.1) failed\n" in shown
    assert "Current num of approvals : 2\nApprover-0: admin\nApprover-1: officer1\nNum of tokens = 1\n" in shown
    (identifier,) = set(re.findall(r"Token:\nId:(\d+)\nService:3\nNode:[01]\nKey Handle:0\nUser:admin\n", shown))
    assert shown.count(f"----------\nToken:\nId:{identifier}\nService:3\n") == 2
    assert "createUser success on server 1(127.0.1.2)" in shown
    assert re.findall(r"Num of tokens = (\d)", shown) == ["1", "1", "0", "0"]


def test_a_second_factor_is_set_and_asked_for(pair, tmp_path, manage):
    file = tmp_path / "authdata"
    key = key_of("admin")

    def sign() -> None:
        content = json.loads(file.read_text(encoding="utf-8"))
        for entry in content["Data"]:
            entry["Signature"] = sign_digest(write_keys(tmp_path, "admin").parent, "admin", entry["Digest"])
        content["PublicKey"] = key.public_key().public_bytes(Encoding.PEM, PublicFormat.SubjectPublicKeyInfo).decode()
        file.write_text(json.dumps(content), encoding="utf-8")

    change = f"changePswd CO admin another-password -2fa {file}"
    log_in = f"loginHSM CO admin another-password -2fa {file}"
    answers = [
        *[("aws-cloudhsm>", LOGIN), ("aws-cloudhsm>", change), ("same file): ", sign), ("(y/n)?", "y")],
        *[("aws-cloudhsm>", "logoutHSM"), ("aws-cloudhsm>", "loginHSM CO admin another-password")],
        *[("aws-cloudhsm>", log_in), ("same file): ", sign), ("aws-cloudhsm>", "quit")],
    ]
    code, shown = converse(pair, {}, ["cloudhsm_mgmt_util"], answers)
    assert code == 0, shown
    assert shown.count("loginHSM failed on") == 2, shown
    assert shown.count("loginHSM success") == 4, shown
    assert "is not the file that the tool wrote" in manage(log_in, str(tmp_path / "admin.key"))
