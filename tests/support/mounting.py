"""File systems that a test mounts, in a namespace of their own, so that nothing stays mounted."""

import shlex
import shutil
import subprocess
import tempfile
from functools import cache
from pathlib import Path

USER_NAMESPACE = ("unshare", "--map-root-user")

_WITH_ALL_RIGHTS = ("unshare", "--mount")
_IN_A_USER_NAMESPACE = (*USER_NAMESPACE, "--mount")  # for ordinary users, and for root in a container

# Nothing may be created in the real /opt, so the folder $1 covers it. The JDK and Python may be below it.
OWN_OPT = """
for each in /opt/*; do
  if [ -d "$each" ] && [ "$each" != /opt/cloudhsm ] && [ ! -e "$1/${each##*/}" ]; then
    mkdir "$1/${each##*/}"
    mount --rbind "$each" "$1/${each##*/}"
  fi
done
mount --rbind "$1" /opt
shift
"""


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


def with_own_opt(folder: Path, tree: Path | None = None) -> list[str | Path]:
    """Return the prefix of a command for which /opt/cloudhsm is a tree, read-only, or is missing.

    Args:
        folder: gets a new folder that stands in for /opt.
    """
    opt = Path(tempfile.mkdtemp(dir=folder))
    script = OWN_OPT
    if tree is not None:
        (opt / "cloudhsm").mkdir()
        script += f"mount --bind -o ro {shlex.quote(str(tree))} /opt/cloudhsm\n"
    return [*mount_namespace(), "sh", "-ec", f'{script}exec "$@"', "sh", opt]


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
