"""The configuration file as Java reads it: ``cloudhsm-jce.cfg``."""

import json
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from bridge.engine import HsmError
from bridge.locate.config_check import CLIENT_FILES
from bridge.locate.config_file import ConfigFile
from support.cli.command import run
from support.jvm.probe import IO_EXCEPTION, Refused

HSM_TLS = ("client-cert-hsm-tls-file", "client-key-hsm-tls-file")


def put(tmp_path: Path, *clusters: dict[str, Any], **more: Any) -> Path:
    """Write the file with clusters, and return its path."""
    path = tmp_path / "cloudhsm-jce.cfg"
    entries = [{"type": "hsm1", "cluster": cluster} for cluster in clusters]
    path.write_text(json.dumps({"clusters": entries, **more}, indent=1))
    return path


def test_file_from_the_aws_user_guide_is_read(probe, tmp_path):
    files = {"hsm_ca_file": "/etc/ca.crt", "client_cert_path": "/etc/client.crt", "client_key_path": "/etc/client.key"}
    servers = [{"hostname": f"10.0.0.{n}", "port": 2223, "enable": n == 1} for n in (1, 2)] + [{"hostname": "::1"}]
    logging = {"log_type": "file", "log_file": "/run/jce.log", "log_level": "info", "log_interval": "daily"}
    cluster = {**files, "servers": servers, "options": {"disable_key_availability_check": True}}
    path = put(tmp_path, cluster, logging=logging)
    assert probe("file") == (
        f"ConfigFile[path={path}, clusters=[ClusterConfig[identifier=null, hsmCa=/etc/ca.crt, "
        "clientCertificate=/etc/client.crt, clientKey=/etc/client.key, servers=[10.0.0.1:2223, [::1]:2223], "
        "availabilityCheck=false, clearExtraction=null, retry=null, switches=[]]], disabled=[], "
        "logging=LogConfig[type=file, file=/run/jce.log, level=info, interval=daily]]"
    )


@pytest.mark.parametrize("encoding", ["cp1252", "utf-16-le", "utf-32"])
def test_python_and_java_name_a_wrong_encoding_alike(probe, tmp_path, encoding):
    path = tmp_path / "cloudhsm-jce.cfg"
    path.write_text('{"comment": "für uns"}', encoding)

    with pytest.raises(HsmError, match="save it as UTF-8") as refused:
        ConfigFile(path)

    assert probe.refuses("default", kind=IO_EXCEPTION).removesuffix(".") in refused.value.message


def test_file_that_configure_writes_is_read(probe, tmp_path):
    options = ["-a", "h1:5", "::1", "--enable-key-availability-check", "--default-retry-mode=off", "--cluster-id=c-1"]
    for option in ("hsm-ca-cert", "server-client-cert-file", "server-client-key-file", *HSM_TLS):
        (tmp_path / option).touch()
        options += [f"--{option}", tmp_path / option]
    assert run(tmp_path, {}, "configure", *options, "--log-type", "term", "--log-level", "debug").exit_code == 0
    assert probe("cluster", "c-1") == (
        f"ClusterConfig[identifier=c-1, hsmCa={tmp_path}/hsm-ca-cert, clientCertificate={tmp_path}/{HSM_TLS[0]}, "
        f"clientKey={tmp_path}/{HSM_TLS[1]}, servers=[h1:5, [::1]:2223], availabilityCheck=true, clearExtraction=null, "
        "retry=false, switches=[]] {min_hsms=2}"
    )
    assert "logging=LogConfig[type=term, file=null, level=debug, interval=null]" in probe("file")


@pytest.mark.parametrize(
    ("options", "rules"),
    [
        ({}, "{}"),
        ({"disable_key_availability_check": True}, "{min_hsms=1}"),
        ({"disable_key_availability_check": False}, "{min_hsms=2}"),
        ({"enable_clear_key_extraction_in_software": True}, "{}"),
        ({"enable_clear_key_extraction_in_software": False}, "{clear_extraction=false}"),
        ({"disable_key_availability_check": None, "unknown": {"x": [1.5e3]}}, "{}"),
    ],
)
def test_options_become_session_rules(probe, tmp_path, options, rules):
    put(tmp_path, {"options": options})
    assert probe("cluster", "").endswith(f" {rules}")


def test_setting_names_another_file_which_must_exist(probe, tmp_path):
    assert probe("file") == "null"
    put(tmp_path, {"cluster_id": "other"}).rename(tmp_path / "other.cfg")
    put(tmp_path, {"cluster_id": "own"})
    probe("set", "hsmbridge.config", tmp_path / "other.cfg")
    assert "identifier=other" in probe("file")
    probe("set", "hsmbridge.config", tmp_path / "missing.cfg")
    assert probe.refuses("default", kind=IO_EXCEPTION) == (
        f"The configuration file {tmp_path}/missing.cfg, which -Dhsmbridge.config names, is not there. Write it with "
        f"`hsmbridge configure -a ADDRESS --config {tmp_path}/missing.cfg`, or unset -Dhsmbridge.config."
    )


@pytest.mark.parametrize(
    ("text", "why"),
    [
        ("\n[]", "the file must be an object"),
        ('{\n"clusters": {}}', '"clusters" must be a list'),
        ('{"clusters": [\n1]}', 'an element of "clusters" must be an object'),
        ('{"clusters": [\n{}]}', 'an element of "clusters" has no "cluster"'),
        ('{"clusters": [{"cluster":\n[]}]}', '"cluster" must be an object'),
        ('{"clusters": [{"cluster": {"cluster_id":\n5}}]}', '"cluster_id" must be a text'),
        ('{"clusters": [{"cluster": {"hsm_ca_file":\n""}}]}', '"hsm_ca_file" is empty'),
        ('{"clusters": [{"cluster": {"hsm_ca_file":\n"a\\u0000"}}]}', '"hsm_ca_file" is not a path'),
        ('{"clusters": [{"cluster":\n{"client_cert_path": "c"}}]}', '"client_key_path" go together'),
        ('{"clusters": [{"cluster":\n{"client_key_hsm_tls_path": "c"}}]}', '"client_key_hsm_tls_path" go together'),
        ('{"clusters": [{"cluster": {"options":\n[]}}]}', '"options" must be an object'),
        ('{"clusters": [{"cluster": {"options": {"default_retry_mode":\n"never"}}}]}', "one of off, standard"),
        ('{"clusters": [{"cluster": {"options": {"disable_key_availability_check":\n"no"}}}]}', "true or false"),
        ('{"clusters": [{"cluster": {"servers":\n5}}]}', '"servers" must be a list'),
        ('{"clusters": [{"cluster": {"servers": [\n5]}}]}', 'an element of "servers" must be an object'),
        ('{"clusters": [{"cluster": {"servers": [\n{"port": 1}]}}]}', "hostname has an invalid value. Write the"),
        ('{"clusters": [{"cluster": {"servers": [{"hostname":\n"<IP>", "enable": false}]}}]}', 'value: "<IP>". Wr'),
        ('{"clusters": [{"cluster": {"servers": [{"hostname":\n""}]}}]}', "hostname has an invalid value"),
        ('{"clusters": [{"cluster": {"servers": [{"hostname": "h", "port":\n0}]}}]}', "from 1 to 65535"),
        ('{"clusters": [{"cluster": {"servers": [{"hostname": "h", "port":\n2223.5}]}}]}', "a whole number"),
        ('{"clusters": [{"cluster": {"servers": [{"hostname": "h", "port":\n"2223"}]}}]}', "a whole number"),
        ('{"clusters": [{"cluster": {"cluster_id": "x"}}, {"cluster":\n{"cluster_id": "x"}}]}', "two clusters have"),
        ('{"clusters": [{"cluster": {}}, {"cluster":\n{}}]}', 'two clusters have no "cluster_id"'),
        ('{"logging":\n5}', '"logging" must be an object'),
        ('{"logging": {"log_level":\n"loud"}}', '"log_level" must be one of error, warn, info, debug, trace'),
        ('{"logging": {"log_type":\n"pipe"}}', '"log_type" must be one of file, term, not "pipe"'),
        ('{"logging": {"log_interval":\n"yearly"}}', '"log_interval" must be one of never, hourly, daily, weekly'),
        ('{"clusters":\n', "this is not JSON: the file ends"),
    ],
)
def test_invalid_file_is_refused_with_path_and_line(probe, tmp_path, text, why):
    path = tmp_path / "cloudhsm-jce.cfg"
    path.write_text(text)
    message = probe.refuses("default", kind=IO_EXCEPTION)
    assert message.startswith(f"{path}, line 2: ")
    assert why in message
    assert probe.refuses("configured", "blue", "", "", "localhost", 1, kind=IO_EXCEPTION) == message


CLUSTER = {
    **dict.fromkeys(("cluster_id", "hsm_ca_file", *(key for pair in CLIENT_FILES for key in pair)), "x"),
    "servers": [{"hostname": "h", "port": 2223, "enable": True}],
    "options": {"default_retry_mode": "off", "disable_validate_key_at_init": True}
    | {"disable_key_availability_check": True, "enable_clear_key_extraction_in_software": False},
}
LOGGING = {"log_type": "term", "log_file": "jce.log", "log_level": "info", "log_interval": "daily"}
EVERYTHING = {"clusters": [{"type": "hsm1", "cluster": CLUSTER}], "logging": LOGGING, "mine": 1}
OTHERS = [None, True, 5, -1, 70000, 2.5, "", " ", "2223", "off", "a b", "a\0", [], [5], [{}], {}, {"port": "x"}]


def variations(value: Any) -> Iterator[Any]:
    """Yield the value with each of its parts replaced by each other value, or left out."""
    yield from OTHERS
    for name in value if isinstance(value, dict) else range(len(value)) if isinstance(value, list) else ():
        for other in variations(value[name]):
            copy = value.copy()
            copy[name] = other
            yield copy
        copy = value.copy()
        del copy[name]
        yield copy


def test_python_and_java_refuse_the_same_files_with_the_same_words(probe, tmp_path):
    path = tmp_path / "cloudhsm-jce.cfg"
    differences = []
    refused = 0
    twice = [{"clusters": [{"cluster": cluster}] * 2} for cluster in (CLUSTER, {})]
    for content in (EVERYTHING, *twice, *variations(EVERYTHING)):
        path.write_text(json.dumps(content))
        in_java = in_python = ""
        try:
            probe("file")
        except Refused as refusal:
            in_java = refusal.message.removeprefix(f"{path}, line 1: ").removesuffix(".")
            refused += 1
        try:
            ConfigFile(path).check()
        except HsmError as error:
            in_python = error.message
        if (in_java not in in_python) if in_java else in_python:
            differences.append((content, in_java, in_python))
    assert differences == []
    assert refused > 200


def test_unreadable_file_is_refused(probe, tmp_path):
    path = tmp_path / "cloudhsm-jce.cfg"
    path.write_bytes(b'"\xff"')
    assert f"{path} cannot be read: it is not text in UTF-8 (byte 0xff" in probe.refuses("default", kind=IO_EXCEPTION)
    path.write_bytes(b" " * (1 << 20) + b"{}")
    assert probe.refuses("default", kind=IO_EXCEPTION) == f"The configuration file {path} is longer than 1048576 bytes."
    path.unlink()
    path.mkdir()
    assert f"{path} cannot be read (" in probe.refuses("default", kind=IO_EXCEPTION)
