"""File systems that a test mounts, in a namespace of their own, so that nothing stays mounted."""

import shutil
import subprocess
import tempfile
from functools import cache

USER_NAMESPACE = ("unshare", "--map-root-user")

_WITH_ALL_RIGHTS = ("unshare", "--mount")
_IN_A_USER_NAMESPACE = (*USER_NAMESPACE, "--mount")  # for ordinary users, and for root in a container


def can_mount() -> bool:
    """Return whether this user can mount in a namespace."""
    return _working_prefix() is not None


@cache
def can_hide_users() -> bool:
    """Return whether this user can enter a namespace that has no other user, as sandboxes do."""
    if shutil.which("unshare") is None:
        return False
    return subprocess.run([*USER_NAMESPACE, "true"], capture_output=True, check=False).returncode == 0


def mount_namespace() -> tuple[str, ...]:
    """Return the prefix of a command that may mount."""
    prefix = _working_prefix()
    assert prefix is not None, 'mark this test with @needs("mount")'
    return prefix


@cache
def _working_prefix() -> tuple[str, ...] | None:
    if shutil.which("unshare") is None:
        return None
    # Mount something: AppArmor may allow the namespace, and nothing in it.
    mount = ("mount", "-t", "tmpfs", "tmpfs", tempfile.gettempdir())
    for prefix in (_WITH_ALL_RIGHTS, _IN_A_USER_NAMESPACE):
        if subprocess.run([*prefix, *mount], capture_output=True, check=False).returncode == 0:
            return prefix
    return None
