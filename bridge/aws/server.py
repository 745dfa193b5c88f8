"""The server of AWS's interfaces: one process for the default home, in the background or not."""

from __future__ import annotations

import logging
import re
import socket
import threading
from collections.abc import Callable, Iterable, Mapping
from contextlib import closing, suppress
from functools import lru_cache, partial
from ipaddress import ip_address
from pathlib import Path
from typing import NamedTuple

from bridge.aws import jar_downloads
from bridge.aws.additions import Additions
from bridge.aws.api import Api, refusal
from bridge.aws.clock import Clock
from bridge.aws.cloudhsm import AT_ONCE, REALISTIC, CloudHsm, Daemons, Homes
from bridge.aws.cloudtrail import TrailFile
from bridge.aws.cloudwatch import CloudWatch
from bridge.aws.cloudwatch_logs import Logs
from bridge.aws.cloudwatch_metrics import FILE as METRICS
from bridge.aws.cloudwatch_metrics import Samples
from bridge.aws.console.routes import Console
from bridge.aws.credentials_file import PROFILE, Profiles, usual_region
from bridge.aws.ec2 import Ec2
from bridge.aws.faults import Faults
from bridge.aws.http_app import application
from bridge.aws.http_server import HttpServer, Launcher
from bridge.aws.iam import Iam
from bridge.aws.identities import FIRST_ACCOUNT, FIRST_REGION, Identities
from bridge.aws.kms import Kms
from bridge.aws.published_address import published
from bridge.aws.records import Place, Records
from bridge.aws.request_filter import Guard, is_loopback, is_private
from bridge.aws.server_files import (
    CREDENTIALS,
    DATABASE,
    TRAIL,
    ServerInfo,
    aws_folder,
    endpoint_variables,
    new_server_info,
)
from bridge.aws.service_interface import Service
from bridge.aws.service_models import is_region
from bridge.aws.sts import Sts
from bridge.engine import HsmError
from bridge.engine.strictness import Strictness
from bridge.privacy import forget_secrets
from bridge.server.home_lock import RECORD, HomeLock
from bridge.server.listeners import Address, tcp_listener
from bridge.store.home import SERVICE
from bridge.store.use_counts import Uses

_log = logging.getLogger(__name__)

_PORT = "port", Place("", ""), "port"
"""The record of the last port: what programs know of it stays right after a restart."""

_LOOK_SECONDS = 1.0

_STS = re.compile(r"sts(?:\.([a-z0-9-]+))?\.amazonaws\.com")
"""Names that no page has. Servers such as Vault pass on requests that their clients signed for them."""


class Options(NamedTuple):
    """The options of the server.

    Attributes:
        listen: where; None for 127.0.0.1, with the port of the last time if it is free.
        hsm_ports: the first port at which other machines reach clusters, at the host of ``listen``; None if they reach
            none.
        realistic: whether changes of clusters take as long as with AWS.
        asymmetric_key_stores: whether custom key stores also have key pairs, which AWS's do not.
        test_credentials: whether to know the access keys of test suites; see :class:`Identities`.
        foreground: whether the daemons of clusters log to standard error too, and not to files.
        as_aws: how strict the server and its clusters are; with limits, it is ``realistic`` too.
        any_principal: whether key policies and grants may name users and roles that are not there.
    """

    listen: Address | None = None
    hsm_ports: int | None = None
    realistic: bool = False
    asymmetric_key_stores: bool = False
    test_credentials: bool = False
    foreground: bool = False
    as_aws: Strictness = Strictness.OFF
    any_principal: bool = False


def services(home: Path, records: Records, trail: TrailFile, options: Options) -> Mapping[str, Service]:
    """Return the services of the default home by botocore's names."""
    here, homes = Place(FIRST_ACCOUNT, usual_region()), Homes(home)
    delays = REALISTIC if options.realistic or options.as_aws is Strictness.LIMITS else AT_ONCE
    outside = Address(options.listen.host, options.hsm_ports) if options.listen and options.hsm_ports else None
    daemons = Daemons(foreground=options.foreground, as_aws=options.as_aws)
    daemons.set_strictness(homes.reachable())
    clusters = CloudHsm(records, homes, here, delays, daemons, outside)
    identities = Identities(records, tests=options.test_credentials)
    return {
        "cloudhsmv2": clusters,
        "cloudwatch": CloudWatch(records, homes, Samples(home / SERVICE / METRICS)),
        "ec2": Ec2(records),
        "iam": Iam(identities),
        "kms": Kms(records, clusters, trail, asymmetric=options.asymmetric_key_stores),
        "logs": Logs(records, homes),
        "sts": Sts(identities),
    }


def verb(home: Path, options: Options) -> Launcher:
    """Return what starts the server of a home."""
    folder = aws_folder(home)
    return Launcher("aws", folder, lambda: _Server(home, folder, options))


class Interfaces:
    """AWS's interfaces of a home, as an application.

    ``services`` are by botocore's names, ``app`` answers requests, and ``steps`` are due now and then unasked.
    """

    def __init__(self, home: Path, address: Address, options: Options) -> None:
        """Open those of the default home, whose folder for them is there; they are served at an address."""
        folder, tests = home / SERVICE, options.test_credentials
        self._records, self._trail = records, trail = Records(folder / DATABASE), TrailFile(folder / TRAIL)
        self.services = services(home, records, trail, options)
        faults, now, self._uses = Faults(records), Clock(records).now, Uses(folder)

        def admit(service: str, operation: str) -> None:
            trail.require_room(operation)
            faults.meet(service, operation)

        additions = Additions(self._uses, options.as_aws, now, options.any_principal)
        api = Api(self.services, Identities(records, tests=tests), now, trail.record, admit, additions)
        console = Console(api, records, Homes(home))
        self._sessions = console.sessions
        self.steps = (records.refresh, api.run_due_tasks, console.sessions.run_due_tasks)
        app = application(api.answer, refusal, *console.routes(), *jar_downloads.routes())
        self.app = Guard(app, lru_cache(partial(_known_as, address, tests)))

    def close(self) -> None:
        """End what they have started, and close their files."""
        self._sessions.close()
        for each in self.services.values():
            each.close()
        self._records.close()
        self._trail.close()
        self._uses.close()


class _Server:
    """A server that holds its folder's lock and listens, and does not run yet."""

    def __init__(self, home: Path, folder: Path, options: Options) -> None:
        self._home, self._folder, self._options = home.resolve(), folder, options
        published()  # refused now, and not with each request
        with closing(Records(folder / DATABASE)) as records:
            self._lock = HomeLock(folder, DATABASE)
            try:
                # In a container, a server that was killed had the same process id as this one.
                (folder / RECORD).unlink(missing_ok=True)
                Profiles(records, folder / CREDENTIALS).begin()
                self._listener = _listener(options.listen, (records.get(*_PORT) or {"port": 0})["port"])
                records.put(*_PORT, {"port": self._listener.getsockname()[1]})
            except BaseException:
                self._lock.release()
                raise

    def run(self, ready: Callable[[], None]) -> None:
        """Serve until told to stop, and clean up."""
        forget_secrets(but_passphrase=True)  # homes are opened later
        self._lock.write_pid()
        address = Address(*self._listener.getsockname()[:2])
        interfaces = Interfaces(self._home, address, self._options)
        if self._options.hsm_ports:
            let_pass(interfaces.steps)  # who waits for this server then reaches the HSMs too
        self._lock.write_record(self._facts(address))
        _log.info("serving", extra={"home": str(self._home), "listen": str(address)})
        ended = threading.Event()
        timer = threading.Thread(target=_let_time_pass, args=(interfaces.steps, ended))
        timer.start()
        try:
            HttpServer(interfaces.app, ready, self._lock.has_home).serve_at(self._listener)
        finally:
            ended.set()
            timer.join()
            interfaces.close()
            _log.info("stopped")
            # Last: whoever waits for the end may remove the folder then.
            self._lock.clean_up(None)

    def _facts(self, address: Address) -> ServerInfo:
        unspecified = ip_address(address.host).is_unspecified
        url = f"http://{address._replace(host='127.0.0.1') if unspecified else address}"
        variables = {
            "AWS_SHARED_CREDENTIALS_FILE": str(self._folder / CREDENTIALS),
            "AWS_PROFILE": PROFILE,
            **endpoint_variables(url),
        }
        _, _, *switches = Options._fields
        return new_server_info(url, variables, **{name: getattr(self._options, name) for name in switches})

    def close(self) -> None:
        """Let go of the lock and the address; a process that serves in the background keeps them."""
        self._listener.close()
        self._lock.release()


def _known_as(address: Address, tests: bool, name: str) -> bool:
    """Tell whether a server can have a name; a page of any other could use access keys that everybody knows."""
    if (found := _STS.fullmatch(name)) and is_region(found[1] or FIRST_REGION):
        return True
    if ip_address(address.host).is_loopback:
        return is_loopback(name)
    return not tests or is_private(name) or name == published().host.lower()


def _let_time_pass(steps: Iterable[Callable[[], None]], ended: threading.Event) -> None:
    """Do what is due though nobody asks, such as the creation of an HSM and the daily backups."""
    while not ended.wait(_LOOK_SECONDS):
        let_pass(steps)


def let_pass(steps: Iterable[Callable[[], None]]) -> None:
    """Do what is due now; log what fails, and go on."""
    for step in steps:
        try:
            step()
        except HsmError as error:
            _log.error("resources could not be changed", extra={"reason": error.message})
        except Exception:
            # Without its thread, nothing would change by itself until a restart.
            _log.exception("resources could not be changed")


def _listener(wanted: Address | None, last_port: int) -> socket.socket:
    if wanted is None:
        with suppress(HsmError):
            return tcp_listener(Address("127.0.0.1", last_port))
    return tcp_listener(wanted or Address("127.0.0.1", 0))
