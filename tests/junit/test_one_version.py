"""The extension beside the provider's jar of another version."""

import zipfile

import pytest

from bridge import __version__
from bridge.jvm import jar_path
from junit import runs
from support.docs.messages import quoted
from support.needs import needs

pytestmark = needs("mvn")

RELEASE = "io/hsmbridge/engine/Release.class"
OTHER = "9" * len(__version__)


@pytest.mark.parametrize("junit", ["newest"], indirect=True)
@pytest.mark.parametrize("named", [OTHER, "0.8.0 or earlier"])
def test_the_run_stops_with_both_versions(junit, named, tmp_path, monkeypatch):
    with zipfile.ZipFile(jar_path()) as own, zipfile.ZipFile(tmp_path / "other.jar", "w") as other:
        for name in set(own.namelist()) - {RELEASE}:
            other.writestr(name, own.read(name))
        if named == OTHER:
            other.writestr(RELEASE, own.read(RELEASE).replace(__version__.encode(), OTHER.encode()))
    monkeypatch.setattr(runs, "jar_path", lambda: tmp_path / "other.jar")

    run = junit.run("WithFile$WithoutHsm")

    assert run.count() == 0
    assert f"hsmbridge-junit has the version {__version__}, but the jar hsmbridge has {named}. " in run.end
    quoted("but the jar hsmbridge has").assert_in(run.end)
