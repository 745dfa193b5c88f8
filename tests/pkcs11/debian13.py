"""OpenSSL with pkcs11-provider, which Debian has from its release 13 on, in a folder of its own."""

import os
import subprocess
from pathlib import Path

_PACKAGES = ("openssl", "pkcs11-provider", "libssl3t64", "libc6", "libzstd1", "zlib1g")
_SOURCE = "deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] http://deb.debian.org/debian trixie main\n"


def install(folder: Path) -> Path:
    """Unpack the packages, and return a command that runs this OpenSSL with its own libraries."""
    for name in ("lists/partial", "cache/archives/partial", "root"):
        (folder / name).mkdir(parents=True)
    (folder / "sources.list").write_text(_SOURCE)
    options = {
        "Dir::Etc::sourcelist": folder / "sources.list",
        "Dir::Etc::sourceparts": "-",
        "Dir::State::lists": folder / "lists",
        "Dir::Cache": folder / "cache",
        # Containers leave it out, and apt-get then reads all packages anew each time.
        "Dir::Cache::pkgcache": "pkgcache.bin",
        "Acquire::IndexTargets::deb::DEP-11::DefaultEnabled": "false",
        "APT::Sandbox::User": "root" if os.geteuid() == 0 else "",
    }
    apt = ["apt-get", "-qq", *(f"-o{name}={value}" for name, value in options.items())]
    subprocess.run([*apt, "update"], check=True, cwd=folder)
    subprocess.run([*apt, "download", *_PACKAGES], check=True, cwd=folder)
    for package in folder.glob("*.deb"):
        subprocess.run(["dpkg-deb", "-x", package, folder / "root"], check=True)
    root = folder / "root/usr"
    (loader,) = root.glob("lib/*/ld-linux-*")
    command = folder / "openssl"
    command.write_text(
        f"#!/bin/sh\nexport OPENSSL_MODULES={loader.parent}/ossl-modules\n"
        f'exec {loader} --library-path {loader.parent} {root}/bin/openssl "$@"\n'
    )
    command.chmod(0o755)
    return command
