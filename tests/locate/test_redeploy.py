"""A stopped web application leaves no session, thread or class loader behind."""

import subprocess

import pytest

from bridge.jvm import jar_path
from bridge.server import metrics
from support.cli.command import run
from support.jdk_choice import jdks
from support.jvm.runner import environment_of
from support.server.daemon import running
from support.short_lived import QUICK_START

LEFT = {
    "application": ["log handlers: 1", "class loaders: 0", "threads: false"],
    "server": ["log handlers: 1", "class loaders: 3", "threads: true"],
}
"""What remains, by who keeps a reference."""


@pytest.mark.parametrize("jdk", jdks(), ids=lambda jdk: jdk.name)
@pytest.mark.parametrize("keeper", LEFT)
def test_stopped_application_is_cleaned_up(pristine_home, probe_classes, jdk, keeper):
    with running(pristine_home) as daemon:
        assert run(daemon.home, {}, "configure", "--log-file", daemon.home / "jce.log").exit_code == 0
        program = ["io.hsmbridge.locate.Redeploy", jar_path(), probe_classes, keeper]
        command = [jdk / "bin" / "java", *QUICK_START, "-XX:SoftRefLRUPolicyMSPerMB=0", "-cp", probe_classes, *program]
        streams = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE}
        with subprocess.Popen(command, env=environment_of(daemon.home, jdk), text=True, **streams) as server:
            lines = [server.stdout.readline().strip() for _ in LEFT[keeper]]
            sessions = metrics.read(daemon.home / metrics.FILE).scalars[metrics.Scalar.SESSIONS]
            rest, _ = server.communicate()

    assert [*lines, *rest.splitlines()] == LEFT[keeper]
    assert sessions == 0
