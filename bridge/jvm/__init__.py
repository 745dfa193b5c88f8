"""The HSM inside a JVM that this process starts: for Python callers, and for keytool, jarsigner and java.

>>> from bridge.jvm import start
>>> provider = start(user="alice", password="…")
>>> provider.getName()
'CloudHSM'
"""

from bridge.installation import jar_path, probe_path
from bridge.jvm import values  # noqa: F401 (at import, since a program can fill a map before it starts the provider)
from bridge.jvm.host import start, stop
from bridge.jvm.jdk import NoJdk, find_jdk
from bridge.jvm.tools import run_jarsigner, run_java, run_keytool

__all__ = ["NoJdk", "find_jdk", "jar_path", "probe_path", "run_jarsigner", "run_java", "run_keytool", "start", "stop"]
