"""A revoked permission ends with the next call at every door, however often the key was used before."""

import time
from collections.abc import Callable, Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, suppress
from typing import Any, NamedTuple

import pytest

from bridge.cli.commands.fault import fault, parse_fault_options
from bridge.cluster import Cluster, fault_settings, hsm_lifecycle
from bridge.engine import Attribute, HsmError, MechanismType, ReturnCode, Role
from bridge.engine.limits import MAX_FAILED_LOGINS
from bridge.engine.mechanisms.parameters import Iv
from bridge.engine.model.profiles import Mode
from bridge.engine.model.quorum import KeyQuorum, Service
from bridge.engine.model.settings import MtlsEnforcement
from bridge.store import create_home
from bridge.store.home.audit_reader import AuditReader
from contract.doors import C_DOORS, OVER_SOCKET, Doors, open_doors
from support.engine.approvers import approval, register
from support.engine.samples import P256, new_aes, new_pair, refused
from support.server.java_shell import SOURCES
from support.short_lived import compile_java_once
from support.users import PASSWORDS

pytestmark = pytest.mark.programs

M = MechanismType
R = ReturnCode
USES = ("sign", "verify", "encrypt", "decrypt")
DIGEST = bytes(range(32))
IV = Iv(bytes(16))
BOB = (Role.CRYPTO_USER, "bob")
PASSWORD = PASSWORDS["bob"]
ANOTHER = b"another-password"
WORKS = None


@pytest.fixture(scope="module", params=[1, 3], ids=["one HSM", "three HSMs"])
def doors(request: pytest.FixtureRequest, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Doors]:
    """A cluster in FIPS mode, with bob logged in at each door."""
    home = tmp_path_factory.mktemp("doors") / "home"
    create_home(home, admin_password=PASSWORDS["admin"], user="alice", password=PASSWORDS["alice"], mode=Mode.FIPS)
    with closing(Cluster(home)) as cluster:
        for _ in range(request.param - 1):
            hsm_lifecycle.add(cluster)
    with open_doors(home, compile_java_once(SOURCES, tmp_path_factory)) as doors:
        doors.admin.create_user(*BOB, PASSWORD)
        doors.admin.create_user(Role.CRYPTO_USER, "carol", ANOTHER)
        assert not doors.log_in()
        yield doors


class Use:
    """One use of a key that alice shares with bob."""

    def __init__(self, doors: Doors, name: str) -> None:
        self.doors = doors
        self.name = name
        self.alice = doors.alice
        self.hsms = doors.hsms()
        self.make_key()

    def make_key(self) -> None:
        alice = self.alice
        self.key = key = new_pair(alice, TOKEN=True)[1] if self.name == "sign" else new_aes(alice, TOKEN=True)
        alice.share(key, "bob")
        self.arguments: tuple[object, ...] = (M.ECDSA, DIGEST) if self.name == "sign" else (M.AES_CBC, DIGEST, IV)
        if self.name == "verify":
            self.arguments = M.AES_CMAC, DIGEST, alice.sign(key, M.AES_CMAC, DIGEST)

    def outcome(self, program: Any) -> ReturnCode | None:
        try:
            getattr(program, self.name)(self.key, *self.arguments)
        except HsmError as error:
            return error.code
        return WORKS

    def warm_up(self, *programs: Any) -> None:
        """Use the key until each HSM has cached the permission; by default in all programs."""
        for program in programs or self.doors.programs.values():
            assert {self.outcome(program) for _ in range(len(self.hsms) + 1)} == {WORKS}, (self.name, program)


Step = Callable[[Use], object]


class Row(NamedTuple):
    """A change, and the outcome of the next call.

    Attributes:
        undo: makes the use work again.
        in_cluster: whether three HSMs give this outcome too; otherwise the use works.
        uses: the uses that it stops.
        doors: the doors at which it stops them; empty for all.
        once: whether it stops only one call, so that it is repeated for each program.
    """

    change: Step
    outcome: ReturnCode | None
    undo: Step = lambda _: None
    in_cluster: bool = True
    uses: Sequence[str] = USES
    doors: Sequence[str] = ()
    once: bool = False


def steps(*each: Step) -> Step:
    return lambda use: [step(use) for step in each]


def expect_refusal(code: ReturnCode, step: Step) -> Step:
    def attempt(use: Use) -> None:
        with refused(code):
            step(use)

    return attempt


def log_out(use: Use) -> None:
    use.doors.log_out()


def log_in(password: bytes = PASSWORD, *refusals: ReturnCode, name: str = "bob") -> Step:
    def step(use: Use) -> None:
        assert use.doors.log_in(name, password) == set(refusals)

    return step


def allow(allowed: bool) -> Step:
    return lambda use: use.alice.set_attributes(use.key, {Attribute[use.name.upper()]: allowed})


def share(use: Use) -> None:
    use.alice.share(use.key, "bob")


def delete(use: Use) -> None:
    use.doors.admin.delete_user(*BOB)


def create(use: Use) -> None:
    use.doors.admin.create_user(*BOB, PASSWORD)


def set_password(password: bytes) -> Step:
    return lambda use: use.doors.admin.change_password(*BOB, password)


def lock(use: Use) -> None:
    with closing(use.doors.cluster.open_session()) as guesser:
        for _ in range(MAX_FAILED_LOGINS):
            with suppress(HsmError):
                guesser.login(*BOB, ANOTHER)


def enforce(level: MtlsEnforcement) -> Step:
    return lambda use: use.doors.remote_admin.set_mtls_enforcement(level)


def manage(action: Callable[[Cluster, str], object], which: slice = slice(None)) -> Step:
    return lambda use: [action(use.doors.cluster, hsm) for hsm in use.hsms[which]]


def order(words: str) -> Step:
    return lambda use: fault_settings.order(use.doors.cluster, **parse_fault_options(words.format(use=use).split()))


def use_up_the_limit(use: Use) -> None:
    """Use up one second's operations. That second never passes, because alice's clock is ahead."""
    for _ in range(5000 if use.name == "sign" else 4):
        if use.outcome(use.alice) is R.DEVICE_BUSY:
            return


def fault_row(words: str, outcome: ReturnCode | None, **fields: Any) -> dict[str, Row]:
    change = steps(order(words), use_up_the_limit) if "limit" in words else order(words)
    return {f"fault {words}": Row(change, outcome, order("--clear"), **fields)}


FIRST = slice(1)
OTHERS = slice(1, None)
NEW_LOGIN = steps(log_out, log_in())
NO_KEY = R.OBJECT_HANDLE_INVALID
NO_LOGIN = R.USER_NOT_LOGGED_IN
SLOW = "--slow 5"

TABLE = {
    "key destroyed": Row(lambda use: use.alice.destroy(use.key), NO_KEY, Use.make_key),
    "key unshared": Row(lambda use: use.alice.unshare(use.key, "bob"), NO_KEY, share),
    "usage forbidden": Row(allow(False), R.KEY_FUNCTION_NOT_PERMITTED, allow(True)),
    "label changed": Row(lambda use: use.alice.set_attributes(use.key, {Attribute.LABEL: "new"}), WORKS),
    "logout": Row(log_out, NO_LOGIN, log_in()),
    "another user logs in": Row(steps(log_out, log_in(ANOTHER, name="carol")), NO_KEY, NEW_LOGIN),
    "user deleted while logged in": Row(expect_refusal(R.USER_ALREADY_LOGGED_IN, delete), WORKS),
    "user deleted": Row(
        steps(log_out, delete, log_in(PASSWORD, R.PIN_INCORRECT)), NO_LOGIN, steps(create, share, log_in())
    ),
    "user deleted and created again": Row(steps(log_out, delete, create, log_in()), NO_KEY, share),
    "user locked while logged in": Row(lock, WORKS, steps(log_out, set_password(PASSWORD), log_in())),
    "user locked": Row(
        steps(lock, log_out, log_in(PASSWORD, R.PIN_LOCKED)), NO_LOGIN, steps(set_password(PASSWORD), log_in())
    ),
    "password changed while logged in": Row(expect_refusal(R.USER_ALREADY_LOGGED_IN, set_password(ANOTHER)), WORKS),
    "password changed": Row(
        steps(log_out, set_password(ANOTHER), log_in(PASSWORD, R.PIN_INCORRECT, R.PIN_LOCKED)),  # six programs try it
        NO_LOGIN,
        steps(set_password(PASSWORD), log_in()),
    ),
    "mutual TLS enforced": Row(
        enforce(MtlsEnforcement.CLUSTER), R.DEVICE_REMOVED, enforce(MtlsEnforcement.NONE), doors=OVER_SOCKET
    ),
    "all HSMs stopped": Row(manage(hsm_lifecycle.stop), R.DEVICE_REMOVED, manage(hsm_lifecycle.start)),
    "one HSM stopped": Row(
        manage(hsm_lifecycle.stop, FIRST), R.DEVICE_REMOVED, manage(hsm_lifecycle.start, FIRST), in_cluster=False
    ),
    **fault_row("--unreachable", R.DEVICE_REMOVED),
    **fault_row("--unreachable --hsm {use.hsms[0]}", R.DEVICE_REMOVED, in_cluster=False),
    **fault_row("--busy", R.DEVICE_BUSY),
    **fault_row("--full", WORKS),
    **fault_row("--limit 1", R.DEVICE_BUSY),
    **fault_row("--real-limit", R.DEVICE_BUSY, uses=["sign"]),
    **fault_row("--fail {use.name}", R.DEVICE_ERROR),
    **fault_row("--fail verify", R.DEVICE_ERROR, uses=["verify"]),
    **fault_row("--fail all --hsm {use.hsms[0]}", R.DEVICE_ERROR, in_cluster=False),
    **fault_row("--fail all --code GENERAL_ERROR", R.GENERAL_ERROR),
    **fault_row("--fail {use.name} --times 1", R.DEVICE_ERROR, once=True),
    **fault_row("--fail {use.name} --percent 10 --seed 9", R.DEVICE_ERROR, once=True),  # the first of twelve
}

IN_CLUSTERS = {
    "HSM removed": Row(
        manage(hsm_lifecycle.remove, slice(2, 3)), WORKS, lambda use: hsm_lifecycle.add(use.doors.cluster)
    ),
    "other HSMs replace the only running one": Row(
        steps(
            manage(hsm_lifecycle.stop, OTHERS),
            Use.warm_up,
            manage(hsm_lifecycle.start, OTHERS),
            manage(hsm_lifecycle.stop, FIRST),
        ),
        WORKS,
        manage(hsm_lifecycle.start, FIRST),
    ),
    "only an HSM with the old password is left": Row(
        steps(
            *(log_out, manage(hsm_lifecycle.stop, FIRST), set_password(ANOTHER), manage(hsm_lifecycle.start, FIRST)),
            *(log_in(ANOTHER), Use.warm_up, manage(hsm_lifecycle.stop, OTHERS)),
        ),
        NO_LOGIN,
        steps(manage(hsm_lifecycle.start, OTHERS), Use.warm_up, log_out, set_password(PASSWORD), log_in()),
    ),
}


def expected_outcome(row: Row, use: Use, door: str) -> ReturnCode | None:
    if use.name not in row.uses or door not in (row.doors or [door]) or not (row.in_cluster or len(use.hsms) == 1):
        return WORKS
    # PKCS#11 has no code for a busy HSM.
    return R.FUNCTION_FAILED if row.outcome is R.DEVICE_BUSY and door in C_DOORS else row.outcome


def check_row(row: Row, use: Use, names: Sequence[str]) -> None:
    programs = [use.doors.programs[name] for name in names]
    # Clients pause before they retry a busy HSM, so run them in parallel.
    is_busy = row.outcome is R.DEVICE_BUSY
    use.warm_up(*programs)
    row.change(use)
    try:
        for _ in range(1 if row.once or is_busy else len(use.hsms) + 1):
            with ThreadPoolExecutor(len(names)) as pool:
                outcomes = dict(zip(names, (pool.map if is_busy else map)(use.outcome, programs), strict=True))
            assert outcomes == {name: expected_outcome(row, use, name) for name in names}, use.name
        if row.once:
            use.warm_up(*programs)
    finally:
        row.undo(use)
    use.warm_up(*programs)


def check_uses(title: str, row: Row, doors: Doors, config: pytest.Config) -> None:
    """Check a row with all uses in a thorough run; otherwise with one that it stops, chosen by the row's title."""
    names = list(doors.programs)
    sample = row.uses[(len(title) + len(doors.hsms())) % len(row.uses)]
    for name in USES if config.getoption("--every-jdk") else [sample]:
        # Four programs share the daemon. Each is the first to meet the change with one of the uses.
        first = 2 + USES.index(name)
        use = Use(doors, name)
        turn = names[first:] + names[:first]
        for group in [[door] for door in turn] if row.once else [turn]:
            check_row(row, use, group)


@pytest.mark.parametrize("row", TABLE)
def test_change_applies_to_the_next_call(doors, row, pytestconfig):
    check_uses(row, TABLE[row], doors, pytestconfig)


@pytest.mark.parametrize("row", IN_CLUSTERS)
@pytest.mark.parametrize("doors", [3], indirect=True, ids=["three HSMs"])
def test_change_of_the_cluster_applies_to_the_next_call(doors, row, pytestconfig):
    check_uses(row, IN_CLUSTERS[row], doors, pytestconfig)


def test_each_option_of_the_command_has_a_row():
    tried = {word for row in (*TABLE, SLOW, "--clear") for word in row.split()}
    assert {option.opts[0] for option in fault.params if option.expose_value} <= tried


@pytest.mark.parametrize("name", USES)
def test_a_slow_hsm_delays_the_next_call(doors, name):
    use = Use(doors, name)
    use.warm_up()
    order(SLOW)(use)
    seconds = {}
    for door, program in doors.programs.items():
        began = time.monotonic()
        assert use.outcome(program) is WORKS
        seconds[door] = time.monotonic() - began
    order("--clear")(use)
    assert min(seconds.values()) >= 0.005, seconds


@pytest.mark.parametrize("name", USES)
def test_each_use_is_audited_once_while_audit_crypto_is_on(doors, name):
    def records() -> int:
        total = 0
        for hsm in doors.cluster.reachable_hsms():
            with closing(AuditReader(doors.cluster.folder(hsm))) as log:
                total += log.length()
        return total

    use = Use(doors, name)
    use.warm_up()
    for is_on in (True, False):
        doors.admin.configure(audit_crypto=is_on)
        for door, program in doors.programs.items():
            before = records()
            use.warm_up(program)
            assert records() - before == is_on * (len(use.hsms) + 1), door


def test_fips_mode_checks_the_digest_of_every_call(doors):
    use = Use(doors, "sign")
    for door, program in doors.programs.items():
        use.warm_up(program)
        use.arguments = M.ECDSA, DIGEST[:20]
        assert use.outcome(program) is (R.ENCRYPTED_DATA_INVALID if door in C_DOORS else R.MECHANISM_INVALID), door
        use.arguments = M.ECDSA, DIGEST
        use.warm_up(program)


def test_one_approval_gives_one_signature(doors):
    use = Use(doors, "sign")
    register(doors.programs["in process"], "bob")
    with closing(doors.cluster.open_session()) as carol:
        carol.login(Role.CRYPTO_USER, "carol", ANOTHER)
        register(carol, "carol")
    public = {Attribute.EC_PARAMS: P256, Attribute.TOKEN: True}
    private = {Attribute.TOKEN: True}
    _, use.key = doors.alice.generate_key_pair(M.EC_KEY_PAIR_GEN, public, private, ["bob", "carol"], KeyQuorum(2, 2))
    for door, program in doors.programs.items():
        for _ in range(len(use.hsms) + 1):
            if door not in C_DOORS:  # PKCS#11 has no approvals
                given = approval(program.generate_token(Service.KEY_USAGE, use.key), "bob", "carol")
                assert program.sign(use.key, M.ECDSA, DIGEST, approval=given)
                with refused(R.QUORUM_FAILED):
                    program.sign(use.key, M.ECDSA, DIGEST, approval=given)
            assert use.outcome(program) is R.QUORUM_REQUIRED, door
