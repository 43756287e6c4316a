"""Takes etcdctl, etcd's Go client, jetcd and Patroni's store client through routine events, under writes.

  etcd             three members of real etcd are killed and restarted
  restart          the database of three instances restarts
  switchover       the database stops, and its standby is promoted
  rollout          the instances restart in turn
  everything       the instances are killed, and restart after the database
  etcd-passwords   the members of real etcd restart in turn, and the libraries log in with a password
  passwords        the same with three instances

Exits with 0 if each use has worked before each event, and has survived it. The uses that etcd's restart ends may also
end in "rollout", "everything" and "passwords", which break their connections too.
Requires Go, Maven, and the programs of dev/install-etcd and dev/install-postgres in the folders QUORATE_TEST_ETCD and
QUORATE_TEST_POSTGRES.
"""

import argparse
import os
import shutil
import signal
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from calls import TOP, Client, Library, build_libraries, etcdctl
from scenario import Failure, Scenario
from stores import Etcd, Instances, Store
from uses import Steps, Writer, all_uses


@dataclass
class Event:
    happen: Callable[[Any], None]  # takes the store
    # On etcd, exactly these uses must end. Otherwise a bug in the suite could excuse a failure of Quorate.
    may_end: frozenset[str] = frozenset()
    on_etcd: bool = False
    standby: bool = False
    passwords: bool = False


ENDED_BY_ETCD = frozenset({"jetcd candidate", "jetcd observer"})
EVENTS = {
    "etcd": Event(Etcd.restart, ENDED_BY_ETCD, on_etcd=True),
    "restart": Event(Instances.restart_database),
    "switchover": Event(Instances.switch_over, standby=True),
    "rollout": Event(Store.roll_out, ENDED_BY_ETCD),
    "everything": Event(Instances.restart_everything, ENDED_BY_ETCD),
    "etcd-passwords": Event(Store.roll_out, ENDED_BY_ETCD, on_etcd=True, passwords=True),
    "passwords": Event(Store.roll_out, ENDED_BY_ETCD, passwords=True),
}
KEEP_CONNECTIONS = {"restart", "switchover"}
# After an outage of about six seconds, instances end the streams that require a leader. A busy machine can cause one.
LONG_OUTAGE_SECONDS = 5
ATTEMPTS = 3
ERRORS = (Failure, OSError, subprocess.SubprocessError)
Libraries = dict[str, list[str | Path]]


def advance(steps: Steps) -> str:
    """Runs one half of a use. Returns the cause of its failure, or an empty string."""
    try:
        next(steps, None)
    except ERRORS as error:
        return str(error) or repr(error)
    return ""


def run(scenario: Scenario, event: Event, dist: Path, libraries: Libraries) -> tuple[float, dict[str, str]]:
    """Returns the seconds until all servers accepted writes again, and each use's result after that."""
    etcd = Path(os.environ["QUORATE_TEST_ETCD"]).resolve()
    store = Etcd(scenario, etcd, "member", 3) if event.on_etcd else Instances(scenario, dist, event.standby)
    clients: dict[str, Client] = {}
    if event.passwords:
        store.require_passwords()
    else:
        clients["etcdctl"] = etcdctl(scenario, etcd, store.urls, Etcd(scenario, etcd, "mirror", 1).urls[0])
    for name, command in libraries.items():
        clients[name] = Library(scenario.start(name, *command, store.user, store.password, *store.urls))
    writer = Writer(store)
    uses = all_uses(store, writer, clients)
    with ThreadPoolExecutor(len(uses) + 1) as threads:
        try:
            threads.submit(writer.run)
            causes = zip(uses, threads.map(advance, uses.values()), strict=True)
            if broken := [f"{name}: {cause}" for name, cause in causes if cause]:
                raise Failure(f"these uses did not work before the event: {'; '.join(broken)}")
            began = time.monotonic()
            event.happen(store)
            store.await_writes()
            return time.monotonic() - began, dict(zip(uses, threads.map(advance, uses.values()), strict=True))
        finally:
            scenario.ended.set()


def check(event: str, work: Path, options: argparse.Namespace, libraries: Libraries) -> None:
    for attempt in range(ATTEMPTS):
        with Scenario(work / f"{event}-{attempt}", options.patience) as scenario:
            seconds, outcomes = run(scenario, EVENTS[event], options.dist.resolve(), libraries)
        print(f"{event}: all servers accepted writes after {seconds:.1f} s")
        failed = {name for name, cause in outcomes.items() if cause}
        for name in sorted(failed):
            print(f"{event}: {name}: {outcomes[name]}")
        leaderless = any("no leader" in cause for cause in outcomes.values())
        if not (event in KEEP_CONNECTIONS and seconds > LONG_OUTAGE_SECONDS and leaderless):
            break
        print(f"{event}: the outage was too long in attempt {attempt + 1} of {ATTEMPTS}")
    may_end = EVENTS[event].may_end
    if unexpected := failed - may_end:
        raise Failure(f"these uses did not survive: {', '.join(sorted(unexpected))}")
    if EVENTS[event].on_etcd and failed != may_end:
        raise Failure(f"these uses survive on etcd, so do not excuse them: {', '.join(sorted(may_end - failed))}")
    print(f"PASSED: clients: {event}: {len(outcomes) - len(failed)} of {len(outcomes)} uses survive")


def arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(
        "dev/test/clients", description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("events", nargs="*", metavar="EVENT", help="default: all")
    parser.add_argument(
        "--dist", type=Path, default=TOP / "dist/target/quorate", metavar="FOLDER", help="default: dist/target/quorate"
    )
    parser.add_argument("--patience", type=int, default=90, metavar="SECONDS", help="limit of each wait; default: 90")
    parser.add_argument("--install", action="store_true", help="only install the clients into target/clients")
    options = parser.parse_args()
    if unknown := set(options.events) - set(EVENTS):
        parser.error(f"unknown event {min(unknown)}")
    options.events = list(dict.fromkeys(options.events or EVENTS))
    if not options.install:
        for variable in ("QUORATE_TEST_ETCD", "QUORATE_TEST_POSTGRES"):
            if not os.path.isdir(os.environ.get(variable, "")):
                parser.error(f"{variable} names no folder; see CONTRIBUTING.md")
        if not (options.dist / "bin/quorated").exists():
            parser.error(f"{options.dist}/bin/quorated does not exist; run mvn -DskipTests package")
    return options


def main() -> int:
    options = arguments()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    try:
        libraries = build_libraries()
    except ERRORS as error:
        print(f"FAILED: clients: installation: {error}")
        return 1
    if options.install:
        return 0
    work = Path(tempfile.mkdtemp(prefix="quorate-clients."))
    status = 0
    for event in options.events:
        try:
            check(event, work, options, libraries)
        except ERRORS as error:
            print(f"FAILED: clients: {event}: {error} (the logs are in {work})")
            status = 1
    if status == 0:
        shutil.rmtree(work)
    return status


if __name__ == "__main__":
    sys.exit(main())
