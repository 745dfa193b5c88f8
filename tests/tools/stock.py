"""The JDK's own keytool and jarsigner with the provider's jar and a daemon, as in AWS's guide."""

import shutil
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

from bridge.jvm import jar_path
from support.jvm.runner import environment_of
from support.jvm.tools import STOREPASS, Tools
from support.server.daemon import running
from support.transport import security_properties

PROVIDER = "com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider"
MODULE = "com.amazonaws.cloudhsm.jce"


@dataclass(frozen=True)
class Stock:
    """The tools of one JDK, a daemon's home, and a folder with the jar, like ``/opt/cloudhsm/java``."""

    tools: Tools
    home: Path
    java: Path

    @property
    def folder(self) -> Path:
        return self.tools.folder

    @property
    def class_path(self) -> tuple[str, ...]:
        """The options that AWS's guide adds to every command."""
        return "-J-classpath", f"-J{self.java}/*"

    @property
    def registered(self) -> tuple[str, ...]:
        """The option that replaces the line in the JDK's ``java.security``."""
        return (f"-J-Djava.security.properties={security_properties(self.tools.jdk)}",)

    @property
    def tail(self) -> tuple[str, ...]:
        return ("-keystore", "my_keystore.store", "-storetype", "CLOUDHSM", *self.class_path, *self.registered)

    def forms(self) -> dict[str, tuple[str, ...]]:
        """Return every way to name the provider to keytool."""
        jar = str(next(self.java.iterdir()))
        module = (f"-J--module-path={self.java}", f"-J--add-modules={MODULE}")
        two_words = ("-J--module-path", f"-J{self.java}", "-J--add-modules", f"-J{MODULE}")
        return {
            "java.security and class path": (*self.class_path, *self.registered),
            "class and path": ("-providerclass", PROVIDER, "-providerpath", jar),
            "as for Tomcat": (*self.class_path, "-provider", PROVIDER, "-providerpath", jar),
            "class path and class": (*self.class_path, "-providerclass", PROVIDER),
            "class path and name": (*self.class_path, "-addprovider", "CloudHSM"),
            "module path and name": (*module, "-addprovider", "CloudHSM"),
            "module path, two words": (*two_words, "-addprovider", "CloudHSM"),
            "module path and java.security": (*module, *self.registered),
        }

    def keytool(self, *arguments: str, code: int = 0, answers: str | None = None) -> str:
        """Run a keytool command of AWS's guide; without ``answers`` to type, options give the passwords."""
        if answers is not None:
            return self.tools.stock("keytool", *arguments, *self.tail, code=code, answers=answers)
        passwords = ("-storepass", STOREPASS, *(("-keypass", STOREPASS) if arguments[0].startswith("-gen") else ()))
        return self.tools.stock("keytool", *arguments, *self.tail, *passwords, code=code)


@contextmanager
def stock_tools(jdk: Path, pristine_home: Path) -> Iterator[Stock]:
    """Start a daemon, and yield the tools of a JDK that use it."""
    with running(pristine_home) as daemon, tempfile.TemporaryDirectory() as folder:
        for name in ("desk", "java"):
            (Path(folder) / name).mkdir()
        shutil.copy(jar_path(), Path(folder) / "java")
        tools = Tools(jdk, Path(folder) / "desk", environment_of(daemon.home, jdk))
        yield Stock(tools, daemon.home, Path(folder) / "java")
