"""Takes etcdctl, etcd's Go client, jetcd and Patroni's store client through routine events, under writes.

  etcd         three members of real etcd are killed and restarted
  restart      the database of three instances restarts
  switchover   the database stops, and its standby is promoted
  rollout      the instances restart in turn
  everything   the instances are killed, and restart after the database

Exits with 0 if each use has worked before each event, and has survived it. The uses that etcd's restart ends may also
end in "rollout" and "everything", which break their connections too.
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
from functools import partial
from pathlib import Path

from calls import TOP, Library, build_libraries, etcdctl
from scenario import Failure, Scenario
from stores import Etcd, Instances, Store
from uses import Steps, Writer, all_uses

EVENTS = {
    "restart": Instances.restart_database,
    "switchover": Instances.switch_over,
    "rollout": Instances.roll_out,
    "everything": Instances.restart_everything,
}
KEEP_CONNECTIONS = {"restart", "switchover"}
# Restarting real etcd must end exactly these uses. Otherwise a bug in the suite could excuse a failure of Quorate.
ENDED_BY_ETCD = {"jetcd candidate", "jetcd observer"}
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


def prepare(scenario: Scenario, event: str, etcd: Path, dist: Path) -> tuple[Store, Callable[[], None]]:
    if event == "etcd":
        members = Etcd(scenario, etcd, "member", 3)
        return members, members.restart
    instances = Instances(scenario, dist, standby=event == "switchover")
    return instances, partial(EVENTS[event], instances)


def run(scenario: Scenario, event: str, dist: Path, libraries: Libraries) -> tuple[float, dict[str, str]]:
    """Returns the seconds until all servers accepted writes again, and each use's result after that."""
    etcd = Path(os.environ["QUORATE_TEST_ETCD"]).resolve()
    store, happen = prepare(scenario, event, etcd, dist)
    clients = {"etcdctl": etcdctl(scenario, etcd, store.urls, Etcd(scenario, etcd, "mirror", 1).urls[0])}
    for name, command in libraries.items():
        clients[name] = Library(scenario.start(name, *command, *store.urls))
    writer = Writer(store)
    uses = all_uses(store, writer, clients)
    with ThreadPoolExecutor(len(uses) + 1) as threads:
        try:
            threads.submit(writer.run)
            for name, cause in zip(uses, threads.map(advance, uses.values()), strict=True):
                if cause:
                    raise Failure(f"{name} did not work before the event: {cause}")
            began = time.monotonic()
            happen()
            store.await_writes()
            return time.monotonic() - began, dict(zip(uses, threads.map(advance, uses.values()), strict=True))
        finally:
            scenario.ended.set()


def check(event: str, work: Path, options: argparse.Namespace, libraries: Libraries) -> None:
    for attempt in range(ATTEMPTS):
        with Scenario(work / f"{event}-{attempt}", options.patience) as scenario:
            seconds, outcomes = run(scenario, event, options.dist.resolve(), libraries)
        print(f"{event}: all servers accepted writes after {seconds:.1f} s")
        failed = {name for name, cause in outcomes.items() if cause}
        for name in sorted(failed):
            print(f"{event}: {name}: {outcomes[name]}")
        leaderless = any("no leader" in cause for cause in outcomes.values())
        if not (event in KEEP_CONNECTIONS and seconds > LONG_OUTAGE_SECONDS and leaderless):
            break
        print(f"{event}: the outage was too long in attempt {attempt + 1} of {ATTEMPTS}")
    if unexpected := failed if event in KEEP_CONNECTIONS else failed - ENDED_BY_ETCD:
        raise Failure(f"these uses did not survive: {', '.join(sorted(unexpected))}")
    if event == "etcd" and failed != ENDED_BY_ETCD:
        raise Failure(f"remove these survivors from ENDED_BY_ETCD: {', '.join(sorted(ENDED_BY_ETCD - failed))}")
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
    known = ["etcd", *EVENTS]
    if unknown := set(options.events) - set(known):
        parser.error(f"unknown event {min(unknown)}")
    options.events = list(dict.fromkeys(options.events or known))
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
