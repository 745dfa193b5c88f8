"""A container's output: the login in each format, the jars, and commands that need no further login."""

import json
import os
import re
import shutil
import subprocess
import sys
from pathlib import Path
from urllib.error import HTTPError
from urllib.request import urlopen

import pytest
from starlette.applications import Starlette
from starlette.testclient import TestClient

from aws.container.remote import login_variables
from bridge.aws import jar_downloads
from bridge.aws.core.models import service_model
from bridge.aws.core.names import SERVICES
from bridge.aws.http.server_files import aws_folder
from bridge.aws.server import Options, launcher
from bridge.jvm import jar_path
from support.cli.command import answer, clean_environment, refusal, run
from support.paths import ROOT


@pytest.mark.parametrize(
    ("variable", "url", "host"),
    [
        ("localhost:4567", "http://localhost:4567", "localhost"),
        (" http://hsm.test:81/\r\n", "http://hsm.test:81", "hsm.test"),
        ("[::1]:4567", "http://[::1]:4567", "[::1]"),
        ("fd00::7", "http://[fd00::7]:{port}", "[fd00::7]"),
        ("my_hsm", "http://my_hsm:{port}", "my_hsm"),
    ],
)
def test_login_and_console_use_the_published_host(container, variable, url, host):
    own = container.url.rpartition(":")[2]
    url = url.format(port=own)
    variables = login_variables(container, "--hsm-port", "3223", HSMBRIDGE_HOST=variable)
    assert variables["AWS_ENDPOINT_URL_KMS"] == url
    assert variables["HSMBRIDGE_ENDPOINT"] == f"{host}:3223"
    # A name without a port is for other containers, and not for the browser.
    link = run(container.home, {"HSMBRIDGE_HOST": variable}, "aws", "console").stdout
    assert link.startswith(f"{container.url if url.endswith(own) else url}/console/login?")


@pytest.mark.parametrize(
    "variable", ["localhost:0", "localhost:65536", "https://hsm", "hsm/path", "a b", "$(id)", ":80"]
)
def test_invalid_published_address_is_refused(container, tmp_path, variable):
    for home, arguments in ((container.home, ["login"]), (tmp_path, ["--foreground"])):
        result = run(home, {"HSMBRIDGE_HOST": variable}, "aws", *arguments)
        assert result.exit_code == 1
        assert "AWS_ACCESS_KEY_ID" not in result.stdout
        assert "HSMBRIDGE_HOST is not an address" in result.stderr


def test_variable_names_match_the_service_models():
    assert {name: service_model(name).metadata["serviceId"].upper().replace(" ", "_") for name in SERVICES} == SERVICES


def test_services_option_leaves_other_endpoints_alone(container):
    variables = login_variables(container, "--services", "KMS, cloudhsmv2")
    assert [name for name in variables if "URL" in name] == ["AWS_ENDPOINT_URL_CLOUDHSM_V2", "AWS_ENDPOINT_URL_KMS"]
    earlier = {"AWS_ENDPOINT_URL_IAM": container.url, "AWS_ENDPOINT_URL_EC2": "http://127.0.0.1:9"}
    printed = run(container.home, earlier, "aws", "--services", "kms").stdout
    assert re.findall(r"(\w+) AWS_ENDPOINT_URL_(\w+)", printed) == [("unset", "IAM"), ("export", "KMS")]
    result = run(container.home, {}, "aws", "--services", "kms,s3")
    assert result.exit_code == 2
    assert result.stdout.endswith("\nfalse\n")
    assert "choose from cloudhsmv2,kms," in result.stderr
    assert run(container.home, {}, "aws", "--services", "kms", "login").exit_code == 2
    again = container.run_here("aws", "login", "--services", "kms")
    left = container.elsewhere(f"export AWS_ENDPOINT_URL_EC2=http://127.0.0.1:9\n{again}\nenv")
    assert sorted(re.findall(r"AWS_ENDPOINT_URL_(\w+)", left)) == ["EC2", "KMS"]


def test_login_bypasses_a_proxy_and_unsets_overriding_variables(container):
    before = "export http_proxy=http://127.0.0.1:9 NO_PROXY=other AWS_USE_FIPS_ENDPOINT=true; unset no_proxy"
    command = "aws sts get-caller-identity --query Account --output text"
    printed = container.elsewhere(f'{before}; eval "$1"; echo "$NO_PROXY ${{AWS_USE_FIPS_ENDPOINT-unset}}"; {command}')
    assert printed.split() == ["localhost,other", "unset", "111122223333"]


@pytest.mark.smoke
def test_env_file_is_enough_for_the_cli_and_java(container, tmp_path):
    variables = login_variables(container)
    assert answer(run(tmp_path, variables, "key", "list"))["total_key_count"] == 0
    keytool = ["keytool", "-J-cp", f"-J{jar_path()}", "-addprovider", "CloudHSM", "-storetype", "CloudHSM"]
    command = [*keytool, "-list", "-keystore", "NONE", "-storepass", "unused"]
    listed = subprocess.run(command, env=clean_environment(tmp_path, variables), capture_output=True, text=True)
    assert "0 entries" in listed.stdout, listed.stdout + listed.stderr


def test_powershell_lines_stand_alone_and_quote_their_values(container):
    printed = run(container.home, {}, "aws", "login", "--format", "PowerShell").stdout.splitlines()
    statement = r"\$env:\w+ = (\$null|'[^']*')|if \(\$env:\w+ -eq '[^']*'\) \{ \$env:\w+ = \$null \}"
    assert all(re.fullmatch(statement, line) for line in printed)
    assert {f"$env:{name} = '{value}'" for name, value in login_variables(container).items()} < set(printed)


def test_login_gives_up_without_a_server(tmp_path):
    result = run(tmp_path, {}, "aws", "login", "--timeout", "0.1")
    assert result.exit_code == 1
    assert result.stdout.endswith("\nfalse\n")
    assert "No server runs" in result.stderr


def test_stale_server_info_is_deleted_at_the_start(tmp_path):
    record = aws_folder(tmp_path) / "serve.json"
    record.write_text(json.dumps({"pid": os.getpid()}))  # a container has the same process ids each time
    launcher(tmp_path, Options()).make().close()
    assert not record.exists()


def test_owner_of_the_volume_needs_no_login(container):
    home = container.home
    answer(run(home, {}, "user", "create", "--username", "bob", "--role", "crypto-user", "--password", "bobs-secret"))
    answer(run(home, {"HSM_USER": "bob", "HSM_PASSWORD": "bobs-secret"}, "key", "list"))
    other = run(home, {"HSM_USER": "bob"}, "key", "list")
    assert other.exit_code == 2, "its password is not bob's"
    assert "HSM_PASSWORD is not set" in other.stderr, "its password is not bob's"
    assert "came from HSM_PASSWORD" in refusal(run(home, {"HSM_PASSWORD": "not the one"}, "key", "list"))


def test_jar_comes_from_the_server_and_from_a_command(container, tmp_path):
    jar = jar_path().read_bytes()
    with urlopen(f"{container.url}/hsmbridge.jar") as served:  # noqa: S310
        assert served.read() == jar
    assert run(tmp_path, {}, "jar", "--out", "-").stdout_bytes == jar
    assert run(tmp_path, {}, "jar", "--out", tmp_path).exit_code == 0
    assert (tmp_path / "hsmbridge.jar").read_bytes() == jar
    with pytest.raises(HTTPError) as missing:
        urlopen(f"{container.url}/maven/io/hsmbridge/hsmbridge/maven-metadata.xml")  # noqa: S310
    with missing.value as page:
        assert page.status == 404
        assert b"Only the container" in page.read()


def test_maven_repository_serves_no_other_files(tmp_path, monkeypatch):
    monkeypatch.setattr(jar_downloads, "MAVEN", tmp_path / "maven")
    (tmp_path / "maven").mkdir()
    for file in ("maven/a.pom.sha1", "beside"):
        (tmp_path / file).write_text(file)
    with TestClient(Starlette(routes=jar_downloads.routes())) as client:
        assert client.get("/maven/a.pom.sha1").text == "maven/a.pom.sha1"
        assert client.get("/maven/%2e%2e/beside").status_code == 404
        assert client.put("/maven/a.pom.sha1", content=b"other").status_code == 405


def test_health_check_follows_the_server_and_ignores_proxies(container, tmp_path):
    (command,) = re.findall(r"^    CMD (.*)", (ROOT / "Containerfile").read_text(), re.MULTILINE)

    def healthy(home: Path) -> bool:
        environment = {"PATH": os.environ["PATH"], "HSMBRIDGE_HOME": str(home), "http_proxy": "http://127.0.0.1:9"}
        check = [sys.executable, *json.loads(command)[1:]]
        return subprocess.run(check, env=environment, capture_output=True, check=False).returncode == 0

    assert healthy(container.home)
    assert not healthy(tmp_path)
    (tmp_path / "aws").mkdir()
    record = tmp_path / "aws/serve.json"
    shutil.copy(container.home / "aws/serve.json", record)
    record.write_text(record.read_text().replace(container.url, "http://127.0.0.1:9"))
    assert not healthy(tmp_path)
