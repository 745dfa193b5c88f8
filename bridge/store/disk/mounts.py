"""Detect file systems on which a home can lose keys.

SQLite's processes must share locks and mapped memory (https://sqlite.org/wal.html). That does not work over a network,
or between a virtual machine and its host.
"""

from __future__ import annotations

import logging
import os
import re
import subprocess
import sys
from pathlib import Path

from bridge.engine.errors import HsmError, ReturnCode

_log = logging.getLogger(__name__)

_NETWORK = re.compile(
    "9p|acfs|afpfs|afs|beegfs|blobfuse2|ceph|ceph-fuse|cifs|coda|curlftpfs|davfs|gcsfuse|glusterfs|goofys|gpfs|juicefs|"
    "lustre|mountpoint-s3|ncpfs|nfs4?|orangefs|rclone|s3fs|smb[23]|smbfs|smbnetfs|sshfs|webdav"
)

_SHARED_WITH_HOST = re.compile("fakeowner|grpcfuse|osxfs|prl_fs|vboxsf|virtiofs|vmhgfs|vmhgfs-fuse")
"""Folders that a virtual machine, such as Docker Desktop's, shares with its host: good enough for trying it out."""

# 36 35 98:0 /root /mount\\040point rw,noatime master:1 - ext4 /dev/sda1 rw
_LINUX = re.compile(r"(?:\S+ ){4}(?P<folder>\S+) .*?- (?P<kind>\S+) (?P<source>\S+)")
# /dev/disk3s1 on /mount point (apfs, local, journaled)
_MACOS = re.compile(r"(?P<source>.+?) on (?P<folder>/.*) \((?P<kind>[^,)]+)")


def require_local(home: Path) -> None:
    """Check the file system for a new home.

    Raises:
        HsmError: ``ACTION_PROHIBITED`` if it is a network file system.
    """
    _, kind = _mount_of(home)
    if _NETWORK.fullmatch(kind):
        raise HsmError(
            ReturnCode.ACTION_PROHIBITED,
            f"{home} is on a network file system ({kind}), where an HSM can lose keys: "
            "its database needs memory that all its processes share (https://sqlite.org/wal.html). "
            "Choose a folder on a disk of this machine with HSMBRIDGE_HOME.",
        )


def warn_unless_local(home: Path) -> None:
    """Log a warning if a home is on a file system on which it can lose keys."""
    at, kind = _mount_of(home)
    if _NETWORK.fullmatch(kind) or _SHARED_WITH_HOST.fullmatch(kind):
        _log.warning(
            "An HSM can lose keys on the file system at %s (%s), "
            "which does not give all processes of its database the same memory (https://sqlite.org/wal.html): "
            "move its home to a disk of this machine, and set HSMBRIDGE_HOME.",
            at,
            kind,
        )


def _mount_of(folder: Path) -> tuple[str, str]:
    """Return the mount point and file system type of a folder, which need not exist; empty texts if unknown."""
    resolved = Path(os.path.realpath(folder))
    above = {str(resolved), *map(str, resolved.parents)}

    mount_point = ""
    kind = ""
    for line in mount_table().splitlines():
        match = _LINUX.match(line) or _MACOS.match(line)
        if match is None:
            continue

        at = _unescape(match["folder"])
        # A later mount on the same folder hides the earlier one.
        if at in above and len(at) >= len(mount_point):
            mount_point = at
            kind = _kind_of(match)
    return mount_point, kind


def _unescape(path: str) -> str:
    """Decode the octal escapes that Linux writes for white space in a mount point."""
    return re.sub(r"\\([0-7]{3})", lambda code: chr(int(code[1], 8)), path)


def _kind_of(mount: re.Match[str]) -> str:
    # Only on Linux does sshfs have its own type; its source is user@host:path.
    if re.match(r"[^/]+@[^/]+:", mount["source"]):
        return "sshfs"
    return mount["kind"].removeprefix("fuse.")


def mount_table() -> str:
    """Return the system's table of mounts; empty if it cannot be read."""
    try:
        if sys.platform == "darwin":
            mount = subprocess.run(["/sbin/mount"], capture_output=True, check=False)
            return mount.stdout.decode(errors="replace")
        return Path("/proc/self/mountinfo").read_text(errors="surrogateescape")
    except OSError:
        return ""
