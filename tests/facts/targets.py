"""The jar, module, command or account that each door's checks run against."""

from __future__ import annotations

import argparse
import os
import shutil
from collections.abc import Iterator, Mapping
from contextlib import ExitStack
from dataclasses import dataclass
from pathlib import Path
from urllib.parse import urlsplit

from bridge.jvm import jar_path
from bridge.pkcs11 import build
from facts import emulated
from facts.fact import Door
from facts.report import without_secrets

AWS = "AWS"

_NEUTRAL = ("AWS_CONFIG_FILE", "AWS_SHARED_CREDENTIALS_FILE", "AWS_CA_BUNDLE", "AWS_REGION", "AWS_DEFAULT_REGION")
_LOGIN = ("HSM_USER", "HSM_PASSWORD", "CLOUDHSM_PIN")


class Refused(Exception):
    """The run is refused; the message has the reason."""


@dataclass(frozen=True)
class Target:
    """The jar, module, command or profile that a door's programs run against, and their environment."""

    door: Door
    what: str
    environment: Mapping[str, str]

    @property
    def shown(self) -> str:
        """A name that reveals nothing about the machine."""
        return Path(self.what).name if self.door is not Door.AWS else self.what

    @property
    def is_emulated(self) -> bool:
        """Whether a server, a module or a tree's command is hsmbridge's. The probe tells for a jar."""
        if self.door is Door.AWS:
            return self.what != AWS
        file = Path(shutil.which(self.what) or self.what)
        return file.is_file() and b"hsmbridge" in file.read_bytes()

    def printable(self, text: str) -> str:
        """Return a text without the login, addresses and account numbers."""
        return without_secrets(text, [self.environment.get(name, "") for name in _LOGIN])


def named_targets(options: argparse.Namespace) -> list[Target]:
    """Return the targets on the command line."""
    targets = []
    if options.jar or options.module or options.cli:
        if not {"HSM_USER", "HSM_PASSWORD"} <= os.environ.keys():
            raise Refused("Set HSM_USER and HSM_PASSWORD to the login of a crypto user.")
        # Not an exported CLOUDHSM_PIN, which may be that of production's user.
        pin = f"{os.environ['HSM_USER']}:{os.environ['HSM_PASSWORD']}"
        environment = {**os.environ, "CLOUDHSM_PIN": pin, "CLOUDHSM_ROLE": "crypto-user"}
        paths = {Door.JAVA: options.jar, Door.PKCS11: options.module, Door.CLI: options.cli}
        targets += [Target(door, absolute_path(what), environment) for door, what in paths.items() if what]
    if options.profile and options.endpoint:
        raise Refused("Name a profile or an endpoint, not both.")
    neutral = {name: os.environ[name] for name in _NEUTRAL if name in os.environ}
    if options.profile:
        environment = {**emulated.without_logins(os.environ), **neutral, "AWS_PROFILE": options.profile}
        targets.append(Target(Door.AWS, AWS, environment))
    if options.endpoint:
        targets.append(Target(Door.AWS, "a server on this machine", local_environment(options.endpoint)))
    return targets


def absolute_path(what: str) -> str:
    """Make the path of an existing file absolute. Anything else may be a command on the PATH."""
    return str(Path(what).absolute()) if Path(what).exists() else what


def local_environment(endpoint: str) -> dict[str, str]:
    """Return an environment in which AWS's clients reach a server on this machine, and nothing else."""
    if urlsplit(endpoint).hostname not in {"localhost", "127.0.0.1", "::1"}:
        raise Refused(f"{endpoint} is not on this machine. --profile runs the checks against AWS.")
    return {
        **emulated.without_logins(os.environ),
        "AWS_ENDPOINT_URL": endpoint,
        "AWS_ACCESS_KEY_ID": "facts",
        "AWS_SECRET_ACCESS_KEY": "facts",
        "AWS_DEFAULT_REGION": "us-east-1",
        "AWS_CONFIG_FILE": os.devnull,
        "AWS_SHARED_CREDENTIALS_FILE": os.devnull,
        "AWS_EC2_METADATA_DISABLED": "true",
    }


def emulated_targets(stack: ExitStack, with_aws: bool) -> Iterator[Target]:
    """Create the emulated targets. The AWS server starts slowest, so it is optional."""
    environment = stack.enter_context(emulated.emulated_hsm())
    pin = f"{environment['HSM_USER']}:{environment['HSM_PASSWORD']}"
    environment |= {"CLOUDHSM_PIN": pin, "CLOUDHSM_ROLE": "crypto-user"}
    yield Target(Door.JAVA, str(jar_path()), emulated.strict_environment(environment))
    yield Target(Door.PKCS11, str(build.build()), {**environment, "HSMBRIDGE_AS_AWS": "true"})
    command = stack.enter_context(emulated.emulated_cli(emulated.strict_environment(environment)))
    yield Target(Door.CLI, str(command), environment)
    if with_aws:
        yield Target(Door.AWS, "hsmbridge", stack.enter_context(emulated.emulated_aws(environment)))
