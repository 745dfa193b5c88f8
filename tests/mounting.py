"""File systems that a test mounts, in a namespace of their own, so that nothing stays mounted."""

import os
import subprocess

import pytest


def mount_namespace() -> list[str]:
    """Return the prefix of a command that may mount; needs root or user namespaces."""
    namespace = ["unshare", "-m"] if os.geteuid() == 0 else ["unshare", "-rm"]
    if subprocess.run([*namespace, "true"], capture_output=True, check=False).returncode:
        pytest.skip("this machine allows no mount namespaces")
    return namespace
