"""The server of ``hsmbridge aws``: its options, its services and its timer. There is one per default home."""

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
from typing import NamedTuple, TypedDict

from bridge.aws import jar_downloads
from bridge.aws.api import Api, error_response
from bridge.aws.cloudhsm import AT_ONCE, REALISTIC, CloudHsm, DaemonProcesses, Daemons, DaemonThreads, Homes
from bridge.aws.cloudtrail import TrailFile
from bridge.aws.cloudwatch.logs import Logs
from bridge.aws.cloudwatch.samples import FILE as METRICS
from bridge.aws.cloudwatch.samples import Samples
from bridge.aws.cloudwatch.service import CloudWatch
from bridge.aws.console.routes import Console
from bridge.aws.core.clock import Clock
from bridge.aws.core.findings import Findings
from bridge.aws.core.models import is_region
from bridge.aws.core.names import endpoint_variables
from bridge.aws.core.records import GLOBAL, RecordKind, Records
from bridge.aws.core.service import Service
from bridge.aws.ec2 import Ec2
from bridge.aws.faults import Faults
from bridge.aws.http.app import application
from bridge.aws.http.published_address import is_loopback, published_address
from bridge.aws.http.server import HttpServer, Launcher
from bridge.aws.http.server_files import CREDENTIALS, DATABASE, TRAIL, ServerInfo, aws_folder, new_server_info
from bridge.aws.iam.credentials_file import PROFILE, Profiles, first_place
from bridge.aws.iam.identities import FIRST_REGION, Identities
from bridge.aws.iam.service import Iam
from bridge.aws.iam.sts import Sts
from bridge.aws.kms import Kms
from bridge.aws.request_filter import RequestFilter, is_private
from bridge.aws.state import open_state
from bridge.engine import HsmError
from bridge.engine.findings.strict_mode import Strictness, strictness_from_env
from bridge.server.home_lock import RECORD, HomeLock
from bridge.server.listeners import Address, tcp_listener
from bridge.store.disk.layout import SERVICE, folders_with_strictness, home_strictness, set_strictness
from bridge.store.home.stored_counts import StoredCounts
from bridge.system.process_privacy import forget_secrets

_log = logging.getLogger(__name__)

_TIMER_SECONDS = 1.0
_FIRST_RUN_SECONDS = 15.0  # a cluster that hangs must not keep the server from starting

_STS = re.compile(r"sts(?:\.([a-z0-9-]+))?\.amazonaws\.com")
"""Host names that no web page has. Servers such as Vault forward requests that their clients signed for them."""


class _LastPort(TypedDict):
    """The port of the last start, which keeps the address the same after a restart."""

    port: int


_LAST_PORT = RecordKind[_LastPort]("port")
_LAST_PORT_NAME = "port"  # of the only record


class Options(NamedTuple):
    """The options of the server; ``hsmbridge aws --help`` describes them."""

    listen: Address | None = None  # None: 127.0.0.1, with the last port if it is free
    hsm_ports: int | None = None
    realistic: bool = False
    asymmetric_key_stores: bool = False
    test_credentials: bool = False
    foreground: bool = False  # the clusters' daemons also log to standard error
    as_aws: Strictness | None = None  # for the whole home; None leaves it as it is
    any_principal: bool = False
    ready: bool = False  # its users expect a cluster that answers at once
    in_threads: bool = False  # this process serves the clusters too


def create_services(home: Path, records: Records, trail: TrailFile, options: Options) -> Mapping[str, Service]:
    """Create the services of the default home, by botocore's names."""
    delays = REALISTIC if _is_realistic(home, options) else AT_ONCE

    outside = None
    if options.listen and options.hsm_ports:
        outside = Address(options.listen.host, options.hsm_ports)

    homes = Homes(home)
    daemons = _daemons(options)
    homes.before_drop.append(daemons.release)

    clusters = CloudHsm(records, homes, first_place(records), delays, daemons, outside)
    identities = Identities(records, tests=options.test_credentials)
    kms = Kms(records, clusters, trail, asymmetric=options.asymmetric_key_stores)
    metrics = CloudWatch(records, homes, Samples(home / SERVICE / METRICS))
    metrics.session_sources.append(kms.connected_clusters)

    return {
        "cloudhsmv2": clusters,
        "cloudwatch": metrics,
        "ec2": Ec2(records),
        "iam": Iam(identities),
        "kms": kms,
        "logs": Logs(records, homes),
        "sts": Sts(identities),
    }


def _is_realistic(home: Path, options: Options) -> bool:
    return options.realistic or _strictness(home) is Strictness.LIMITS


def _strictness(home: Path) -> Strictness:
    """Return the strict mode of the API. Like any program, the server can be stricter than its home."""
    return home_strictness(home / SERVICE).or_stricter(strictness_from_env())


def _daemons(options: Options) -> Daemons:
    if options.in_threads:
        return DaemonThreads()
    return DaemonProcesses(foreground=options.foreground)


def launcher(home: Path, options: Options) -> Launcher:
    """Return the launcher of a home's server."""
    folder = aws_folder(home)
    return Launcher("aws", folder, lambda: _Server(home, folder, options))


class Interfaces:
    """The services of a home as the ASGI application ``app``. A timer must run its ``timer_tasks``."""

    def __init__(self, home: Path, address: Address, options: Options) -> None:
        folder = home / SERVICE
        self._records = open_state(home)
        if options.as_aws:
            for each in folders_with_strictness(home):
                set_strictness(each, options.as_aws)

        self._trail = TrailFile(folder / TRAIL)
        self.services = create_services(home, self._records, self._trail, options)
        self._observations = StoredCounts(folder)
        faults = Faults(self._records)

        def before_call(service: str, operation: str) -> None:
            self._trail.require_room(operation)
            faults.inject(service, operation)

        now = Clock(self._records).now
        findings = Findings(self._observations, partial(_strictness, home), now, options.any_principal)
        identities = Identities(self._records, tests=options.test_credentials)
        api = Api(self.services, identities, now, self._trail.record, before_call, findings)

        console = Console(api, self._records)
        self._sessions = console.sessions
        self.timer_tasks = (self._records.refresh, api.run_due_tasks, console.sessions.run_due_tasks)

        app = application(api.answer, error_response, *console.routes(), *jar_downloads.routes())
        is_own_host = lru_cache(partial(_is_own_host, address, options.test_credentials))
        self.app = RequestFilter(app, is_own_host)

    def close(self) -> None:
        """Stop the services and close their files."""
        self._sessions.close()
        for each in self.services.values():
            each.close()
        self._records.close()
        self._trail.close()
        self._observations.close()


class _Server:
    def __init__(self, home: Path, folder: Path, options: Options) -> None:
        self._home = home.resolve()
        self._folder = folder
        self._options = options

        published_address()  # report a malformed variable now, not with each request
        with closing(open_state(home)) as records:
            self._lock = HomeLock(folder, DATABASE)
            try:
                # In a container, a killed server had the same process ID as this one.
                (folder / RECORD).unlink(missing_ok=True)
                Profiles(records, folder / CREDENTIALS).begin()

                last = records.get(_LAST_PORT, GLOBAL, _LAST_PORT_NAME) or _LastPort(port=0)
                self._listener = _listener(options.listen, last["port"])
                records.put(_LAST_PORT, GLOBAL, _LAST_PORT_NAME, _LastPort(port=self._listener.getsockname()[1]))
            except BaseException:
                self._lock.release()
                raise

    def run(self, ready: Callable[[], None]) -> None:
        forget_secrets(but_passphrase=True)  # homes are opened later
        self._lock.write_pid()

        address = Address(*self._listener.getsockname()[:2])
        interfaces = Interfaces(self._home, address, self._options)

        has_run = threading.Event()
        stopped = threading.Event()
        timer = threading.Thread(target=_run_timer, args=(interfaces.timer_tasks, has_run, stopped))
        timer.start()
        try:
            # So the HSMs are reachable as soon as the server is.
            has_run.wait(_FIRST_RUN_SECONDS)
            self._lock.write_record(self._server_info(address))
            _log.info("serving", extra={"home": str(self._home), "listen": str(address)})

            HttpServer(interfaces.app, ready, self._lock.is_wanted).serve_at(self._listener)
        finally:
            stopped.set()
            timer.join()
            interfaces.close()
            _log.info("stopped")
            # Do this last: a process that waits for the stop may then delete the folder.
            self._lock.clean_up(None)

    def _server_info(self, address: Address) -> ServerInfo:
        if ip_address(address.host).is_unspecified:
            address = address._replace(host="127.0.0.1")

        url = f"http://{address}"
        variables = {
            "AWS_SHARED_CREDENTIALS_FILE": str(self._folder / CREDENTIALS),
            "AWS_PROFILE": PROFILE,
            **endpoint_variables(url),
        }
        return new_server_info(
            url,
            variables,
            realistic=_is_realistic(self._home, self._options),
            asymmetric_key_stores=self._options.asymmetric_key_stores,
            test_credentials=self._options.test_credentials,
            foreground=self._options.foreground,
            as_aws=strictness_from_env(),
            any_principal=self._options.any_principal,
            ready=self._options.ready,
        )

    def close(self) -> None:
        self._listener.close()
        self._lock.release()


def _is_own_host(address: Address, tests: bool, name: str) -> bool:
    """Return whether a host name is the server's. A page on another name could use the public test keys."""
    match = _STS.fullmatch(name)
    if match and is_region(match[1] or FIRST_REGION):
        return True
    if ip_address(address.host).is_loopback:
        return is_loopback(name)
    return not tests or is_private(name) or name == published_address().host.lower()


def _run_timer(tasks: Iterable[Callable[[], None]], has_run: threading.Event, stopped: threading.Event) -> None:
    """Run the tasks that need no request, such as creating HSMs and daily backups; set ``has_run`` after one round."""
    _run_tasks(tasks)
    has_run.set()

    while not stopped.wait(_TIMER_SECONDS):
        _run_tasks(tasks)


def _run_tasks(tasks: Iterable[Callable[[], None]]) -> None:
    for task in tasks:
        try:
            task()
        except HsmError as error:
            _log.error("resources could not be changed", extra={"reason": error.message})
        except Exception:
            # If the timer thread died, nothing would change by itself until a restart.
            _log.exception("resources could not be changed")


def _listener(wanted: Address | None, last_port: int) -> socket.socket:
    if wanted is not None:
        return tcp_listener(wanted)

    with suppress(HsmError):
        return tcp_listener(Address("127.0.0.1", last_port))
    return tcp_listener(Address("127.0.0.1", 0))
