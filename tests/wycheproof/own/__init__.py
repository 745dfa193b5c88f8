"""Files of vectors made by ``cryptography``, of the types and sizes that the copied files do not have."""

from pathlib import Path

from wycheproof.own import beyond, derivation, macs, rsa, signatures


def write_all(folder: Path) -> dict[str, str]:
    """Write all files, and return the line that the runner must print for each, by file name."""
    lines = {}
    for module in (macs, signatures, rsa, derivation, beyond):
        for file in module.files():
            file.write(folder)
            lines[file.name] = file.line()
    return lines
