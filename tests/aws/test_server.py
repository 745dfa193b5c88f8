"""``hsmbridge aws``: start and stop, its variables, its users, and the requests that it refuses."""

import http.client
import json
import os
import re
import signal
import socket
import stat
import threading
from contextlib import closing
from pathlib import Path
from typing import Any
from unittest.mock import patch
from urllib.parse import urlsplit

import boto3
import pytest
from botocore.exceptions import ClientError
from botocore.session import Session
from httpx2 import Client

from aws.console.visitor import logged_in
from aws.kms.calls import policy
from bridge.aws import server
from bridge.aws.core import service as service_interface
from bridge.aws.core.errors import AwsError
from bridge.aws.core.names import SERVICES
from bridge.aws.core.records import Records
from bridge.aws.http.app import MAX_BODY_BYTES
from bridge.aws.http.server_files import aws_folder
from bridge.aws.iam.credentials_file import Profiles
from bridge.aws.iam.identities import ADMINISTRATOR, Identities
from bridge.engine import HsmError, ReturnCode
from bridge.installation import command_to_add
from support import forking
from support.aws.customer import Customer, services_of_server
from support.aws.served import Served
from support.cli.command import clean_environment, process, run
from support.waiting import PATIENCE, until

AUDITOR = policy({"Action": "logs:Describe*"})


@pytest.fixture
def auditor(tmp_path: Path) -> Path:
    """A file with a policy."""
    file = tmp_path / "auditor.json"
    file.write_text(json.dumps(AUDITOR))
    return file


@pytest.mark.smoke
def test_printed_variables_are_enough_and_hold_no_secret(served):
    assert served.client("sts").get_caller_identity()["Arn"] == "arn:aws:iam::111122223333:user/admin"
    credentials = Path(served.variables["AWS_SHARED_CREDENTIALS_FILE"])
    assert stat.S_IMODE(credentials.stat().st_mode) == 0o600
    secret = credentials.read_text().partition("aws_secret_access_key = ")[2].split()[0]
    assert len(secret) == 40
    assert secret not in "".join(served.variables.values())


def test_new_home_is_private(tmp_path):
    folder = aws_folder(tmp_path / "new" / "home")
    assert [stat.S_IMODE(each.stat().st_mode) for each in (folder.parent, folder)] == [0o700] * 2


def test_only_the_services_of_the_server_get_a_variable(served):
    names = {name for name in served.variables if name.startswith("AWS_ENDPOINT_URL")}
    assert names == {f"AWS_ENDPOINT_URL_{name}" for name in SERVICES.values()}


def test_users_own_default_profile_is_ignored(served, tmp_path):
    config = tmp_path / "config"
    config.write_text("[default]\nrole_arn = arn:aws:iam::444455556666:role/deploy\nsource_profile = base\n")
    with served.environment(), patch.dict(os.environ, {"AWS_CONFIG_FILE": str(config)}):
        client = boto3.Session().client("sts")
        assert client.meta.endpoint_url == served.url
        assert client.get_caller_identity()["Arn"].endswith(":user/admin")


def test_other_logins_in_the_environment_are_overridden(served, tmp_path):
    pod = {"AWS_ROLE_ARN": "arn:aws:iam::111122223333:role/pod", "AWS_WEB_IDENTITY_TOKEN_FILE": str(tmp_path / "token")}
    others = {"AWS_DEFAULT_PROFILE": "work", "AWS_SESSION_TOKEN": "t", "AWS_USE_FIPS_ENDPOINT": "true"}
    ran = run(served.home, pod | others, "aws")
    assert {f"unset {name}" for name in ("AWS_WEB_IDENTITY_TOKEN_FILE", *others)} <= set(ran.stdout.splitlines())
    assert "another terminal" in ran.stderr
    exported = dict(re.findall("export (.*)=(.*)", ran.stdout))
    with patch.dict(os.environ, pod | exported, clear=True):  # programs that the pod starts anew have it again
        client = boto3.Session(region_name="us-east-1").client("sts")
        assert client.meta.endpoint_url == served.url
        assert client.get_caller_identity()["Arn"].endswith(":user/admin")


def test_server_address_bypasses_a_proxy(served):
    printed = run(served.home, {"HTTP_PROXY": "http://proxy.example", "no_proxy": "intra.example"}, "aws").stdout
    assert "export NO_PROXY=intra.example,127.0.0.1" in printed.splitlines()
    assert "NO_PROXY" not in run(served.home, {"HTTP_PROXY": "", "http_proxy": ""}, "aws").stdout


def test_missing_packages_are_named(tmp_path, monkeypatch):
    monkeypatch.setattr("bridge.installation.find_spec", lambda name: None if name == "uvicorn" else name)
    result = run(tmp_path, {}, "aws")
    assert result.exit_code == 1
    assert f"Install them with `{command_to_add('aws')}`." in result.stderr


def test_second_start_finds_the_first_server(served):
    assert served.start() == served.variables
    assert "--stop" in served.refused("--realistic")
    assert served.url in served.run("--status")


def test_killed_server_restarts_with_its_address_and_clock(tmp_path):
    with Served(tmp_path / "home") as server:
        server.run("move-clock", "25h")
        os.kill(json.loads((server.home / "aws/serve.json").read_text())["pid"], signal.SIGKILL)
        until(lambda: run(server.home, {}, "aws", "--status").exit_code == 3, "it has ended")
        assert server.start("--realistic", "--asymmetric-key-stores") == server.variables
        status = server.run("--status")
        assert "as long as with AWS" in status
        assert "key pairs too" in status
        assert "25 h ahead" in status


def with_key(url: str, key: str, secret: str, token: str | None = None) -> dict[str, Any]:
    """Return the caller identity of an access key."""
    params = {"aws_access_key_id": key, "aws_secret_access_key": secret, "aws_session_token": token}
    client = boto3.client("sts", region_name="us-east-1", endpoint_url=url, **params)
    return dict(client.get_caller_identity())


def test_test_credentials_work_only_with_the_option(served, tmp_path):
    for key in ("test", "000000000000"):
        with pytest.raises(ClientError, match="InvalidClientTokenId"):
            with_key(served.url, key, "test")
    with Served(tmp_path / "home", "--test-credentials") as server:
        assert with_key(server.url, "test", "test")["Arn"] == "arn:aws:iam::111122223333:user/test"
        assert with_key(server.url, "000000000000", "test")["Account"] == "000000000000"
        for key, secret in (("test", "other"), ("00000000000", "test"), ("test2", "test")):
            with pytest.raises(ClientError, match=r"InvalidClientTokenId|SignatureDoesNotMatch"):
                with_key(server.url, key, secret)
        assert send(server, Host="rebound.example")[0] == 403
        assert "may do everything" in server.run("--status")


def test_test_user_has_all_permissions_only_with_the_option(tmp_path):
    with closing(Records(tmp_path / "state.db")) as records:
        identities = Identities(records, tests=True)
        identities.add_user("test", policy=AUDITOR)
        caller = identities.caller("test")
        assert caller.policies == (ADMINISTRATOR,)
        session = service_interface.Session()
        credentials = identities.begin_session(caller, caller.account, caller.user, 900, session, 888)
        assert identities.caller(credentials["AccessKeyId"], credentials["SessionToken"]).policies == (ADMINISTRATOR,)
        # Without the option, nothing of it is left.
        with pytest.raises(AwsError, match="invalid"):
            Identities(records).caller(credentials["AccessKeyId"], credentials["SessionToken"])
        assert Identities(records).caller(identities.add_user("test", policy=None)).policies == (AUDITOR,)


def test_users_get_a_profile_and_lose_access_with_their_key(served, auditor):
    served.run("add-user", "alice", "--account", "444455556666")
    alice = served.client("sts", "alice")
    assert alice.get_caller_identity()["Arn"] == "arn:aws:iam::444455556666:user/alice"
    assert "alice" in served.refused("add-user", "alice")
    served.run("set-policy", "alice", auditor)
    served.run("remove-key", "alice")
    with pytest.raises(ClientError, match="InvalidClientTokenId"):
        alice.get_caller_identity()
    assert "no access key" in served.refused("remove-key", "alice")
    served.run("add-user", "alice", "--account", "444455556666")
    assert served.client("sts", "alice").get_caller_identity()["Account"] == "444455556666"
    users = [line.split()[:2] for line in served.run("list-users").splitlines()]
    assert users == [["admin", "111122223333"], ["alice", "444455556666"]]


def test_injected_fault_fails_one_call(served):
    logs = served.client("logs", region="sa-east-1")
    served.run("fault", "logs", "describe-log-groups", "InvalidParameterException")
    status = run(served.home, {}, "aws", "--status").stdout
    assert "The next call of logs DescribeLogGroups will fail with InvalidParameterException." in status
    with pytest.raises(logs.exceptions.InvalidParameterException, match="`hsmbridge aws fault` ordered it"):
        logs.describe_log_groups()
    assert logs.describe_log_groups()["logGroups"] == []
    assert "no operation 'list'" in served.refused("fault", "logs", "list", "InvalidParameterException")


@pytest.mark.parametrize(
    ("own", "region"), [("region = eu-west-1", "eu-west-1"), ("", "us-east-1"), ("[", "us-east-1")]
)
def test_users_region_is_the_default_region(tmp_path, monkeypatch, own, region):
    config = tmp_path / "config"
    credentials = tmp_path / "credentials"
    config.write_text(f"[default]\n{own}\n")
    for name in ("AWS_REGION", "AWS_DEFAULT_REGION", "AWS_PROFILE", "AWS_DEFAULT_PROFILE"):
        monkeypatch.delenv(name, raising=False)
    monkeypatch.setenv("AWS_CONFIG_FILE", str(config))
    monkeypatch.setenv("AWS_SHARED_CREDENTIALS_FILE", str(credentials))
    with closing(Records(tmp_path / "aws.db")) as records:
        Profiles(records, credentials).begin()
    with services_of_server(tmp_path) as services:
        assert services["cloudhsmv2"].home_place.region == region
    assert logged_in(Customer(tmp_path / "console")).http.get("/").url.path == f"/console/{region}/"
    config.write_text("")
    assert Session().get_config_variable("region") == region
    monkeypatch.setenv("AWS_REGION", "sa-east-1")
    with services_of_server(tmp_path) as services:
        assert services["cloudhsmv2"].home_place.region == "sa-east-1"


def test_roles_are_added_and_removed(served, auditor):
    trust = auditor.with_name("trust.json")
    trust.write_text('{"Statement": {"Effect": "Allow", "Principal": {"AWS": "111122223333"}, "Action": "sts:*"}}')
    served.run("add-role", "ops/auditor", "--policy", auditor, "--trust", trust, "--max-session-duration", "7200")
    role = served.client("iam").get_role(RoleName="auditor")["Role"]
    assert role["Path"] == "/ops/"
    assert role["MaxSessionDuration"] == 7200
    params = {"RoleArn": role["Arn"], "RoleSessionName": "test", "DurationSeconds": 7200}
    assert served.client("sts").assume_role(**params)["Credentials"]["SessionToken"]
    assert "Principal" in served.refused("add-role", "other", "--policy", auditor, "--trust", auditor)
    served.run("remove-role", "ops/auditor")
    assert "no role ops/auditor" in served.refused("remove-role", "ops/auditor")


@pytest.mark.parametrize("name", ["", "a b", "default", "hsmbridge", "[x]", "a\nb", "x" * 65])
def test_invalid_user_name_is_refused(served, name):
    assert "is not a valid user" in served.refused("add-user", name)


def test_invalid_policy_file_is_refused(served, auditor):
    auditor.write_text('{"Statement": [{"Effect": "Allow", "Actoin": "*"}]}')
    assert "Actoin" in served.refused("set-policy", "admin", auditor)
    assert "none.json" in served.refused("set-policy", "admin", auditor.with_name("none.json"))
    for content, why in (
        (b'{\n  "Statement": oops', "invalid JSON at line 2, column 16."),
        (b'"\xe4"', "(byte 0xe4 at 1): save it as UTF-8."),
        ("{}".encode("utf-32"), "it looks like UTF-32"),
        (b"[" * 100_000, "nested too deeply"),
        (b"[" * 101 + b"]" * 101, "nested too deeply"),
    ):
        auditor.write_bytes(content)
        for command, *option in (("add-user", "--policy"), ("set-policy",)):
            message = served.refused(command, "nobody", *option, auditor)
            assert f"{auditor}: The policy cannot be used: " in message
            assert why in message


def test_each_call_is_logged(served):
    identity = served.client("sts", region="ap-south-1").get_caller_identity()
    lines = (served.home / "aws/cloudtrail.jsonl").read_text().splitlines()
    (event,) = (event for event in map(json.loads, lines) if event["awsRegion"] == "ap-south-1")
    assert event["requestID"] == identity["ResponseMetadata"]["RequestId"]
    expected = {"eventSource": "sts.amazonaws.com", "eventName": "GetCallerIdentity", "readOnly": True}
    assert expected.items() <= event.items()
    assert event["userIdentity"]["userName"] == "admin"
    assert event["userIdentity"]["principalId"] == identity["UserId"]
    assert re.fullmatch("AIDA[A-Z2-7]{17}", identity["UserId"])
    assert event["sourceIPAddress"] == "127.0.0.1"
    assert event["userAgent"].startswith("Boto3/")


def send(served: Served, body: bytes = b"", method: str = "POST", **headers: str) -> tuple[int, bytes]:
    """Send an unsigned request."""
    with closing(http.client.HTTPConnection(urlsplit(served.url).netloc, timeout=PATIENCE)) as connection:
        connection.request(method, "/", body, {name.replace("_", "-"): value for name, value in headers.items()})
        answer = connection.getresponse()
        return answer.status, answer.read()


@pytest.mark.parametrize(
    "headers",
    [
        {"Origin": "http://evil.example"},
        {"Origin": "null"},
        {"Sec_Fetch_Site": "cross-site"},
        {"Sec_Fetch_Site": "same-site"},
        {"Host": "rebound.example"},
        {"Host": "[", "Origin": "http://["},
    ],
    ids=str,
)
def test_requests_from_other_origins_are_refused(served, headers):
    assert send(served, **headers)[0] == 403
    assert send(served, method="OPTIONS", **headers)[0] == 403


def test_oversized_body_is_refused_before_it_is_read(served):
    with socket.create_connection(tuple(urlsplit(served.url).netloc.split(":")), timeout=PATIENCE) as connection:
        head = f"POST / HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Length: {MAX_BODY_BYTES * 1000}\r\n\r\n"
        connection.sendall(head.encode())
        assert connection.recv(12) == b"HTTP/1.1 413"


def test_timer_survives_failing_tasks(monkeypatch, caplog):
    monkeypatch.setattr(server, "_TIMER_SECONDS", 0)
    ended = threading.Event()
    failures = [RuntimeError("defect"), HsmError(ReturnCode.DEVICE_ERROR, "disk full")]

    def step() -> None:
        if failures:
            raise failures.pop()
        ended.set()

    server._run_timer([step], threading.Event(), ended)
    assert [record.message for record in caplog.records] == ["resources could not be changed"] * 2


def test_foreground_server_prints_variables_and_stops_cleanly(tmp_path):
    """A missing AWS_PROFILE in its environment does not matter."""
    home = tmp_path / "home"
    printed = tmp_path / "printed"
    with printed.open("wb") as output, (tmp_path / "errors").open("wb") as errors:
        arguments = ["-m", "bridge.cli", "aws", "--foreground", "--listen", "0"]
        environment = clean_environment(home, {"AWS_PROFILE": "gone"})
        server = forking.start(arguments, environment, stdout=output.fileno(), stderr=errors.fileno())
    until(lambda: "AWS_ENDPOINT_URL_STS" in printed.read_text(), "it serves")
    assert "export AWS_PROFILE=hsmbridge" in printed.read_text().splitlines()
    assert Served(home).client("kms").list_keys()["Keys"] == []
    assert "already" in process(home, {}, "aws", "--foreground").stderr
    server.send_signal(signal.SIGTERM)
    assert server.wait(PATIENCE) == 0, (tmp_path / "errors").read_text()
    assert "Traceback" not in (tmp_path / "errors").read_text()
    assert not (home / "aws/serve.json").exists()


def test_console_opens_with_a_printed_link(served):
    with Client(follow_redirects=True) as browser:
        assert "Clusters" in browser.get(served.run("console").strip()).text
        assert "Clusters" in browser.get(f"{served.url}/console").text
        assert browser.get(f"{served.url}/console/files/console.css").headers["content-type"].startswith("text/css")
        assert browser.get(served.url, headers={"Host": "rebound.example"}).status_code == 403


def test_only_a_terminal_gets_the_console_link(served):
    assert "console" not in process(served.home, {}, "aws").stderr
    ours, theirs = os.openpty()
    try:
        arguments = ["-m", "bridge.cli", "aws"]
        environment = clean_environment(served.home, {})
        assert forking.start(arguments, environment, stdout=theirs, stderr=theirs).wait(PATIENCE) == 0
        assert f"The console is at {served.url}/console/login?code=" in os.read(ours, 1 << 16).decode()
    finally:
        os.close(ours)
        os.close(theirs)
