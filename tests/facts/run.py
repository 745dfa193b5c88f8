"""Checks facts about AWS: ``python tests/facts/run.py``.

Without options, all programs run with hsmbridge, those in Java in its strict mode. With --jar, --module, --cli,
--profile or --endpoint, only the programs for what you name run, and with that. HSM_USER and HSM_PASSWORD log in to the
HSM.
"""

from __future__ import annotations

import argparse
import os
import secrets
import sys
import tempfile
from collections.abc import Callable, Iterator, Mapping
from contextlib import ExitStack
from dataclasses import dataclass
from pathlib import Path
from urllib.parse import urlsplit

# The folder of this file is no place to import from, the one above is; the checkout, which has a folder java/, is not.
sys.path[0] = str(Path(__file__).resolve().parents[1])

from bridge.jvm import jar_path  # noqa: E402 - the line above says where the next ones are
from bridge.pkcs11 import build  # noqa: E402
from facts import doors  # noqa: E402
from facts.emulated import (  # noqa: E402
    emulated_aws,
    emulated_cli,
    emulated_hsm,
    refused_additions,
    strictly,
    without_logins,
)
from facts.fact import Door, Fact, Malformed, facts_of  # noqa: E402
from facts.report import Result, Run, without_secrets, write  # noqa: E402
from facts.worker import NotStarted, Worker  # noqa: E402

SAME, DIFFERENT, REFUSED, INTERRUPTED = 0, 1, 2, 130
_PATIENCE = 60.0
_HOURS_OF_A_MONTH = 730
_KEPT = ("AWS_CONFIG_FILE", "AWS_SHARED_CREDENTIALS_FILE", "AWS_CA_BUNDLE", "AWS_REGION", "AWS_DEFAULT_REGION")
"""Variables that say nothing about the account."""

_LOGIN = ("HSM_USER", "HSM_PASSWORD", "CLOUDHSM_PIN")
_AWS = "AWS"


class Unwanted(Exception):
    """What the command line asks for is not done; the message says why."""


@dataclass(frozen=True)
class Target:
    """What the programs of a door run with.

    Attributes:
        door: theirs.
        what: the jar, the module, the command or the profile.
        environment: where the HSM or AWS is, and the login.
    """

    door: Door
    what: str
    environment: Mapping[str, str]

    @property
    def shown(self) -> str:
        """A name that says nothing about the machine."""
        return Path(self.what).name if self.door is not Door.AWS else self.what

    def printable(self, text: str) -> str:
        """Return a text without the login, addresses and account numbers."""
        return without_secrets(text, [self.environment.get(name, "") for name in _LOGIN])


def main() -> int:
    """Run what the command line names, write the report, and return the exit code."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--jar", help="AWS's provider, such as /opt/cloudhsm/java/cloudhsm-jce-5.18.1.jar")
    parser.add_argument("--module", help="a PKCS#11 module, such as /opt/cloudhsm/lib/libcloudhsm_pkcs11.so")
    parser.add_argument("--cli", help="AWS's command line, such as /opt/cloudhsm/bin/cloudhsm-cli")
    parser.add_argument("--profile", help="a profile of ~/.aws/config: programs make KMS keys in its account")
    parser.add_argument("--endpoint", help="a server of AWS's API on this machine, such as http://127.0.0.1:5000")
    parser.add_argument("--fips", action="store_true", help="the HSM is in FIPS mode")
    parser.add_argument("--only", nargs="+", default=[], metavar="NAME", help="facts, by the names of their files")
    parser.add_argument("--yes", action="store_true", help="do not ask before it begins")
    parser.add_argument("--out", type=Path, default=Path("facts.md"), help="the report; by default facts.md")
    given = parser.parse_args()
    try:
        with ExitStack() as stack:
            facts = {door: facts_of(door, given.only) for door in Door}
            possible = named(given) or emulated(stack, with_aws=bool(facts[Door.AWS]))
            targets = [target for target in possible if facts[target.door]]
            if not targets:
                raise Unwanted("There is no such fact.")
            prefix = f"fact-{secrets.token_hex(4)}-"
            print("\n".join(plan(targets, facts, prefix)))
            if named(given) and not given.yes and not agreed():
                raise Unwanted("Nothing was run. --yes runs the programs without a question.")
            runs = [run(target, facts[target.door], prefix, given.fips) for target in targets]
            for use in [] if named(given) else refused_additions(targets[0].environment):
                print(f"A Java program used the addition {use}.")
    except (Unwanted, Malformed) as refusal:
        print(refusal, file=sys.stderr)
        return REFUSED
    except KeyboardInterrupt:
        return INTERRUPTED
    given.out.write_text(write(runs, given.fips), encoding="utf-8")
    for result in (result for run in runs for result in run.results if not result.holds):
        print(f"{result.door}/{result.fact.path.name}: expected {result.expected!r}, seen {result.seen!r}")
    for failed in (run for run in runs if run.failure):
        print(f"{failed.door}: {failed.failure}")
    print(f"The report is in {given.out}.")
    return SAME if all(run.results and all(result.holds for result in run.results) for run in runs) else DIFFERENT


def agreed() -> bool:
    """Ask whoever sits at the terminal."""
    return sys.stdin.isatty() and input("Go on? [y/N] ").strip().lower() == "y"


def named(given: argparse.Namespace) -> list[Target]:
    """Return what the command line names."""
    targets = []
    if given.jar or given.module or given.cli:
        if not {"HSM_USER", "HSM_PASSWORD"} <= os.environ.keys():
            raise Unwanted("Set HSM_USER and HSM_PASSWORD to the login of a crypto user.")
        pin = os.environ.get("CLOUDHSM_PIN", f"{os.environ['HSM_USER']}:{os.environ['HSM_PASSWORD']}")
        environment = {**os.environ, "CLOUDHSM_PIN": pin, "CLOUDHSM_ROLE": "crypto-user"}
        named = {Door.JAVA: given.jar, Door.PKCS11: given.module, Door.CLI: given.cli}
        targets += [Target(door, found(what), environment) for door, what in named.items() if what]
    if given.profile and given.endpoint:
        raise Unwanted("Name a profile or an endpoint, not both.")
    kept = {name: os.environ[name] for name in _KEPT if name in os.environ}
    if given.profile:
        environment = {**without_logins(os.environ), **kept, "AWS_PROFILE": given.profile}
        targets.append(Target(Door.AWS, _AWS, environment))
    if given.endpoint:
        targets.append(Target(Door.AWS, "a server on this machine", local(given.endpoint)))
    return targets


def found(what: str) -> str:
    """Return the path of a file from any folder; a command can also be on the PATH."""
    return str(Path(what).absolute()) if Path(what).exists() else what


def local(endpoint: str) -> dict[str, str]:
    """Return an environment in which AWS's clients reach a server on this machine, and nothing else."""
    if urlsplit(endpoint).hostname not in {"localhost", "127.0.0.1", "::1"}:
        raise Unwanted(f"{endpoint} is not on this machine. --profile runs the programs with AWS.")
    return {
        **without_logins(os.environ),
        "AWS_ENDPOINT_URL": endpoint,
        "AWS_ACCESS_KEY_ID": "facts",
        "AWS_SECRET_ACCESS_KEY": "facts",
        "AWS_DEFAULT_REGION": "us-east-1",
        "AWS_CONFIG_FILE": os.devnull,
        "AWS_SHARED_CREDENTIALS_FILE": os.devnull,
        "AWS_EC2_METADATA_DISABLED": "true",
    }


def emulated(stack: ExitStack, with_aws: bool) -> Iterator[Target]:
    """Make what lasts as long as this run; the server of AWS's API takes the longest to start."""
    environment = stack.enter_context(emulated_hsm())
    pin = f"{environment['HSM_USER']}:{environment['HSM_PASSWORD']}"
    environment |= {"CLOUDHSM_PIN": pin, "CLOUDHSM_ROLE": "crypto-user"}
    yield Target(Door.JAVA, str(jar_path()), strictly(environment))
    yield Target(Door.PKCS11, str(build.build()), environment)
    yield Target(Door.CLI, str(stack.enter_context(emulated_cli(environment))), environment)
    if with_aws:
        yield Target(Door.AWS, "hsmbridge", stack.enter_context(emulated_aws(environment)))


def plan(targets: list[Target], facts: Mapping[Door, list[Fact]], prefix: str) -> Iterator[str]:
    """Return what will run, what it makes, and what it costs."""
    for target in targets:
        yield f"{len(facts[target.door])} facts of {target.door} with {target.shown}"
    yield f"What they make has names that begin with {prefix}, and is removed."
    if any(target.what == _AWS for target in targets):
        keys = sum(fact.path.read_text(encoding="utf-8").count("create_key(") for fact in facts[Door.AWS])
        yield (
            f"AWS charges 1 USD a month for a KMS key, by the hour, until its deletion is scheduled: for {keys} keys "
            f"about {keys / _HOURS_OF_A_MONTH:.2f} USD. They are gone after seven days."
        )


def run(target: Target, facts: list[Fact], prefix: str, fips: bool) -> Run:
    """Run the facts of a door."""
    with tempfile.TemporaryDirectory(prefix="facts-") as name:
        try:
            worker, answers = prepared(target, facts, prefix, Path(name))
            answers |= worker.run([fact.name for fact in facts if fact.name not in answers], _PATIENCE)
        except NotStarted as failure:
            return Run(target.door, target.shown, failure=target.printable(str(failure)))
    results = [
        Result(
            target.door,
            fact,
            fact.expected(fips),
            target.printable(answers[fact.name]),
            fact.holds(answers[fact.name], fips),
        )
        for fact in facts
    ]
    return Run(target.door, target.shown, results)


def prepared(target: Target, facts: list[Fact], prefix: str, folder: Path) -> tuple[Worker, dict[str, str]]:
    """Return what runs the facts of a door, and why some cannot run, by name."""
    if target.door is Door.JAVA:
        return doors.java(facts, target.what, target.environment, prefix, folder)
    simple: dict[Door, Callable[[], Worker]] = {
        Door.PKCS11: lambda: doors.pkcs11(facts, target.what, target.environment, prefix, folder),
        Door.CLI: lambda: doors.cli(target.what, target.environment, prefix, folder),
        Door.AWS: lambda: doors.aws(sys.executable, target.environment, prefix),
    }
    return simple[target.door](), {}


if __name__ == "__main__":
    sys.exit(main())
