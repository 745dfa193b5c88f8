"""Quorum commands of ``cloudhsm_mgmt_util`` (user guide, "quorum-authentication")."""

from __future__ import annotations

import hashlib
import re
from collections.abc import Mapping
from contextlib import suppress
from pathlib import Path

import click
from cryptography.exceptions import UnsupportedAlgorithm
from cryptography.hazmat.primitives.asymmetric.padding import PKCS1v15
from cryptography.hazmat.primitives.asymmetric.rsa import RSAPrivateKey
from cryptography.hazmat.primitives.asymmetric.utils import Prehashed
from cryptography.hazmat.primitives.hashes import SHA256
from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat

from bridge.cli.client_sdk3.cloudhsm_mgmt_util.servers import Server
from bridge.cli.client_sdk3.cloudhsm_mgmt_util.tool import ManagementTool
from bridge.cli.client_sdk3.cloudhsm_mgmt_util.users import NAME, TYPE
from bridge.cli.client_sdk3.syntax import Arguments, Command, CommandError, read_text
from bridge.cli.terminal.files import read
from bridge.engine import Role
from bridge.engine.keys.private_keys import load_key_file
from bridge.engine.model.quorum import Approval, Service, Signature

_SERVICES = {3: Service.USER, 4: Service.QUORUM}
_SERVICE_NAMES = {Service.USER: "USER_MGMT", Service.QUORUM: "MISC_CO"}
_SERVICE = "service"
_VALUE = "value"
_FILE = "file"

# Where a token has these numbers.
_TOKEN_SERVICE = slice(2, 4)
_TOKEN_ID = slice(4, 8)
_TOKEN_KEY = slice(8, 16)

_RULE = "=" * 21
_COMMENT = re.compile(r"#.*")
_LINE = re.compile(r"([A-Za-z ]+?)\s*=([^;\n]*);")  # name = value;


def _service(args: Arguments) -> Service:
    number = args.number(_SERVICE)
    if number not in _SERVICES:
        raise CommandError(f"There is no service {number}: 3 is for users, 4 for the values themselves.")
    return _SERVICES[number]


def _get_value(tool: ManagementTool, args: Arguments) -> None:
    service = _service(args)
    number = args.number(_SERVICE)

    def describe(server: Server) -> str:
        value = server.session.quorum_values()[service]
        return f"MValue of service {number}[{_SERVICE_NAMES[service]}] on server {server.number} : [{value}]\n"

    tool.report("getMValue", describe)


def _set_value(tool: ManagementTool, args: Arguments) -> None:
    service = _service(args)
    value = args.number(_VALUE)

    if tool.confirm():
        click.echo(f"Setting M Value({value}) for {args[_SERVICE]} on {len(tool.targets())} nodes")
        approval = tool.approvals.get(Service.QUORUM)
        tool.run_on_each("setMValue", lambda server: server.session.set_quorum_value(service, value, approval))


def _read_approver_key(tool: ManagementTool, args: Arguments) -> RSAPrivateKey:
    content = args.read("key-file")
    password = None
    if b"ENCRYPTED" in content:
        password = tool.terminal.secret("Enter PEM pass phrase:").encode()

    with suppress(ValueError, TypeError, UnsupportedAlgorithm):
        key = load_key_file(content, password)
        if isinstance(key, RSAPrivateKey):
            # Validate the key here, since the HSM never sees it.
            return key.private_numbers().private_key()
    raise CommandError(f"{args['key-file']} holds no RSA key in PEM, or the pass phrase is wrong.")


def _register(tool: ManagementTool, args: Arguments) -> None:
    key = _read_approver_key(tool, args)
    public = key.public_key().public_bytes(Encoding.PEM, PublicFormat.SubjectPublicKeyInfo)

    def register(server: Server) -> None:
        token = server.session.generate_token(Service.REGISTRATION)
        signature = key.sign(hashlib.sha256(token).digest(), PKCS1v15(), Prehashed(SHA256()))
        server.session.register_approver_key(public, token, signature)

    if tool.confirm():
        tool.run_on_each("registerMofnPubKey", register)


def _get_token(tool: ManagementTool, args: Arguments) -> None:
    service = _service(args)
    args.check_output(_FILE)

    if tool.selected is None:
        # In global mode the HSMs of a cluster share the token, so one signature is valid on all.
        session = tool.servers[0].replicating_session
    else:
        session = tool.selected.session
    token = session.generate_token(service)
    args.write(_FILE, token, private=True)

    for server in tool.targets():
        description = _describe_token(server, token, tool.targets()[0].session.user_name)
        click.echo(f"getToken success on server {server}\n{description}", nl=False)


def _describe_token(server: Server, token: bytes, user: str) -> str:
    service = int.from_bytes(token[_TOKEN_SERVICE])
    number = int.from_bytes(token[_TOKEN_ID])
    key = int.from_bytes(token[_TOKEN_KEY])
    return f"Token:\nId:{number}\nService:{service}\nNode:{server.number}\nKey Handle:{key}\nUser:{user}\n"


def _read_approval_file(path: Path) -> Approval:
    """Read the token and the signatures whose files an approval file lists. The token is empty if it lists none."""
    text = _COMMENT.sub("", read_text(path))

    token = b""
    signatures = list[Signature]()
    role = Role.ADMIN
    name = ""
    for line in _LINE.finditer(text):
        field = line[1].strip()
        value = line[2].strip()
        if field.endswith("Token File Path") and value:
            token = read(path.parent / value)
        elif field == "Approver Type":
            role = Role.CRYPTO_USER if value == "1" else Role.ADMIN
        elif field == "Approver Name":
            name = value
        elif field == "Approval File":
            signature = read(path.parent / value)
            signatures.append(Signature(name, role, signature))

    return Approval(token, tuple(signatures))


def _approve(tool: ManagementTool, args: Arguments) -> None:
    path = Path(args[_FILE])
    approval = _read_approval_file(path)

    number = int.from_bytes(approval.approval_data[_TOKEN_SERVICE])
    if number not in _SERVICES:
        raise CommandError(f"{path} names no token that getToken wrote.")
    tool.approvals[_SERVICES[number]] = approval

    for server in tool.targets():
        click.echo(f"approveToken success on server {server}")


def _list(tool: ManagementTool, args: Arguments) -> None:
    def tokens(server: Server) -> str:
        found = server.session.tokens()
        data = {(each.name, each.service, each.key or None): each.approval_data for each in server.hsm.tokens()}

        text = f"\n{_RULE}\n    Server {server}\n{_RULE}\n"
        for index, token in enumerate(found):
            description = _describe_token(server, data[token.name, token.service, token.key], token.name)
            signatures = tool.approvals.get(token.service, Approval(b"")).signatures
            approvers = "".join(f"Approver-{each}: {entry.username}\n" for each, entry in enumerate(signatures))
            text += (
                f"-------- Token - {index} ----------\n{description}"
                f"Token Validity: {token.expires_in} sec\n"
                f"Required num of approvers : {token.required}\n"
                f"Current num of approvals : {len(signatures)}\n{approvers}"
            )
        return f"{text}Num of tokens = {len(found)}\n"

    tool.report("listTokens", tokens)
    click.echo("\nlistTokens success")


def _delete(tool: ManagementTool, args: Arguments) -> None:
    tool.run_on_each("deleteToken", lambda server: server.session.delete_tokens())


COMMANDS: Mapping[str, Command[ManagementTool]] = {
    "getMValue": Command(_get_value, "Show the quorum for users (3) or for quorums (4).", f"<{_SERVICE}>"),
    "setMValue": Command(_set_value, "Set how many COs must approve.", f"<{_SERVICE}> <{_VALUE}>"),
    "registerMofnPubKey": Command(
        _register,
        "Register the RSA key that you approve with. It stays in its file.",
        f"<{TYPE}> <match-string> <{NAME}> <key-file>",
    ),
    "getToken": Command(_get_token, "Write a token that COs sign.", f"<{_SERVICE}> <{NAME}> <{_FILE}>"),
    "approveToken": Command(_approve, "Load the signatures that an approval file lists.", f"<{_FILE}>"),
    "listTokens": Command(_list, "List tokens, and who signed them."),
    "deleteToken": Command(_delete, "Delete your tokens."),
}
