# SPDX-License-Identifier: Apache-2.0
"""Measures three instances on PostgreSQL, compared with kine and Spring's JdbcLockRegistry on the same server.

  eval "$(dev/install-postgres)"
  dev/measure/postgres --kine PROGRAM --write     all rows, into docs/performance.md; run it on an idle machine
  dev/measure/postgres --parts locks

It first builds Quorate. docs/contributors/benchmarks.md describes the method. Progress goes to stderr and the result
to stdout. Exit codes: 0 success; 2 wrong usage, or a row could not be measured; 128+n ended by signal n.
"""

from __future__ import annotations

import argparse
import contextlib
import json
import os
import shutil
import signal
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from functools import partial
from pathlib import Path

import benchmark
import benchmark_sides
import pair
from applications import Application, build, java
from benchmark_figures import P50, THROUGHPUT, Figure
from benchmark_report import amount, number, table, with_part
from benchmark_rows import await_quiet
from benchmark_sides import SCALE, TOP, Side
from pair import Failure, Figures

Loads = dict[str, tuple[int, str, Figure]]  # the operations of one turn, and what the table shows
SERVER_LOADS: Loads = {
    "many-creates": (6000, "writes of 64 clients", THROUGHPUT),
    "single-creates": (400, "one write at a time, p50", P50),
    "single-gets": (600, "one read at a time, p50", P50),
    "watch-delay": (80, "write to a watch on another instance, p50", P50),
}
LOCK_LOADS: Loads = {
    "lock": (210, "lock and unlock, p50", P50),
    "pass": (18, "release to a waiter on another instance, p50", P50),
}
PARTS = ("servers", "locks", "loading")
COMMIT_DELAYS = (0, 2)  # milliseconds
LEASES, LEASE_SECONDS = 10_000, 30
WARM_LOCKS = 5000  # the JVM compiles the code of a lock during the first 4,000 or so


class Postgres:
    """A server with default settings. PostgreSQL does not run as root."""

    def __init__(self, programs: Path, root: Path, port: int) -> None:
        self.programs, self.folder, self.port = programs, root / "postgres", port
        self.user = "nobody" if os.geteuid() == 0 else None

    def tool(self, name: str, *arguments: object) -> str:
        argv = [str(word) for word in (self.programs / name, *arguments)]
        return subprocess.check_output(argv, user=self.user, cwd=self.folder, text=True, timeout=120).strip()

    @contextlib.contextmanager
    def running(self) -> Iterator[None]:
        self.folder.mkdir()
        if self.user:
            self.folder.parent.chmod(0o711)
            shutil.chown(self.folder, self.user)
        self.tool("initdb", "--no-sync", "--auth=trust", "--username=bench", "--no-locale", "--encoding=UTF8", "data")
        settings = f"-h 127.0.0.1 -p {self.port} -k '' -c commit_siblings=0"
        self.tool("pg_ctl", "start", "-D", "data", "-l", "log", "-o", settings)
        try:
            yield
        finally:
            self.tool("pg_ctl", "stop", "-D", "data", "-m", "immediate")

    def url(self, name: str) -> str:
        return f"postgresql://127.0.0.1:{self.port}/{name}?user=bench&sslmode=disable"

    def sql(self, statement: str) -> str:
        return self.tool("psql", "-XAtc", statement, self.url("postgres"))

    def create(self, name: str) -> str:
        self.sql(f"CREATE DATABASE {name}")
        return self.url(name)

    def delay_commits(self, millis: int) -> None:
        self.sql(f"ALTER SYSTEM SET commit_delay = {millis * 1000}")
        self.sql("SELECT pg_reload_conf()")


def scale(ports: list[int], load: str, count: int, *flags: str) -> Figures:
    endpoints = ",".join(f"127.0.0.1:{port}" for port in ports)
    argv = [str(SCALE), f"-endpoints={endpoints}", "-size=256", f"-requests={count}", *flags, load]
    status, out, error, _ = pair.call(argv, 900, dict(os.environ), servers=list(pair.LIVE))
    if status:
        raise Failure(f"the load {load} has failed: {error}")
    return dict(json.loads(out))


class Run:
    def __init__(self, options: argparse.Namespace, quorate: Side, root: Path) -> None:
        self.options, self.quorate, self.root = options, quorate, root
        self.database = Postgres(options.postgres, root, options.base_port)
        self.ports = [options.base_port + n for n in range(1, 7)]
        self.rows: list[list[str]] = []
        self.facts: list[str] = []

    def serve(self, port: int, *argv: object) -> None:
        with open(self.root / f"{port}.log", "w") as log:
            pair.spawn([str(word) for word in argv], cwd=self.root, stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        scale([port], "ready", 0)

    def instance(self, url: str, port: int, *flags: str) -> None:
        urls = (f"--{kind}-client-urls=http://127.0.0.1:{port}" for kind in ("listen", "advertise"))
        self.serve(port, self.quorate.server, f"--database-url={url}", *urls, *flags)

    def take_turns(self, loads: Loads, sides: dict[str, Callable[[str, int], Figures]]) -> None:
        """The first side is the peer."""
        for run in sides.values():
            for load, (count, _, _) in loads.items():
                turns = 1 if load == list(loads)[-1] else self.options.warm_up  # the last load mostly waits
                run(load, WARM_LOCKS if load == "lock" else count * turns)
        for delay in COMMIT_DELAYS:
            self.database.delay_commits(delay)
            for load, (count, label, figure) in loads.items():
                values: dict[str, list[float]] = {name: [] for name in sides}
                for turn in range(self.options.runs):
                    for name in list(sides)[:: -1 if turn % 2 else 1]:
                        await_quiet(list(pair.LIVE))
                        values[name].append(sides[name](load, count)[figure.key])
                print(delay, load, values, file=sys.stderr)
                peer, own = (statistics.median(each) for each in values.values())
                cells = [amount(peer, figure.unit), amount(own, figure.unit), number(own / peer)]
                self.rows.append([next(iter(sides)), label, f"{delay} ms", *cells])
        self.database.delay_commits(0)

    def servers(self) -> None:
        own, peers = self.ports[:3], self.ports[3:]
        url = self.database.create("kine").replace("postgresql:", "postgres:")
        for port in peers:
            flags = ("--metrics-bind-address=0", *(f"--datastore-max-{n}-connections=20" for n in ("idle", "open")))
            self.serve(port, self.options.kine, f"--endpoint={url}", f"--listen-address=127.0.0.1:{port}", *flags)
        url = self.database.create("servers")
        for port in own:
            self.instance(url, port, "--quota-backend-bytes=128000000")
        self.take_turns(SERVER_LOADS, {"kine": partial(scale, peers), "Quorate": partial(scale, own)})
        turns = scale(own, "mutex-turns", 1000)["throughput"]
        self.facts.append(f"Twelve sessions of etcd's Go client pass one lock on {number(turns)} times per second.")
        alive = scale(own, "keep-leases", 0, f"-leases={LEASES}", f"-seconds={LEASE_SECONDS}")["alive"]
        self.facts.append(
            f"Of {LEASES:,} leases with a TTL of 10 s that this client renews, "
            f"{alive:,} are alive after {LEASE_SECONDS} s."
        )

    def locks(self) -> None:
        sides: dict[str, Callable[[str, int], Figures]] = {}
        for name, system in (("`JdbcLockRegistry`", "registry"), ("Quorate", "quorate")):
            application = Application(system, 0, self.root)
            application.root.mkdir()
            application.launch(java("2g", system, "jdbc:" + self.database.create(system)))
            sides[name] = application.run
        self.take_turns(LOCK_LOADS, sides)

    def loading(self) -> None:
        url, port, times = self.database.create("loading"), self.ports[0], []
        start = partial(self.instance, url, port, "--storage=rocksdb", "--data-dir=loading")
        start()
        for keys in (10_000, 90_000):
            scale([port], "many-creates", keys, "-size=10000")
            pair.stop(list(pair.LIVE), grace=30)
            begun = time.monotonic()
            start()
            times.append(number(time.monotonic() - begun))
        self.facts.append(
            f"A new `rocksdb` instance is ready after {times[0]} s with 100 MB of values, "
            f"and after {times[1]} s with 1 GB."
        )

    def measure(self) -> str:
        with self.database.running():
            for part in self.options.parts:
                try:
                    getattr(self, part)()
                except Failure:
                    for log in self.root.glob("*.log"):
                        print(log.name, "ends:", log.read_text(errors="replace")[-800:], file=sys.stderr)
                    raise
                finally:
                    pair.stop(list(pair.LIVE), grace=0)
            version = self.database.sql("SHOW server_version")
        machine = benchmark.machine(self.quorate.java)
        return (
            f"Measured with `dev/measure/postgres --runs {self.options.runs} --warm-up {self.options.warm_up}` on "
            f"{machine['hardware']}, with PostgreSQL {version} and Java {benchmark_sides.java_version()}. "
            f"Quorate is at commit {self.quorate.commit}, "
            f"and its servers run from the Linux archive, with Java {machine['java']}.\n\n"
            + table(["Peer", "Workload", "Commit delay", "Peer's result", "Quorate", "Ratio"], self.rows)
            + "\n"
            + "".join(f"- {fact}\n" for fact in self.facts)
        )


def main() -> int:
    parser = argparse.ArgumentParser(
        prog="dev/measure/postgres", description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    add = parser.add_argument
    add("--kine", type=os.path.abspath, metavar="PROGRAM", help="kine v0.17.6, for the part servers")
    add("--postgres", type=Path, default=os.environ.get("QUORATE_TEST_POSTGRES"), help="the folder of initdb")
    add("--parts", nargs="+", choices=PARTS, default=list(PARTS))
    add("--runs", type=int, choices=range(1, 10), default=3, metavar="N", help="of each row, 1 to 9 (%(default)s)")
    add("--warm-up", type=int, choices=range(1, 21), default=8, metavar="TURNS", help="1 to 20 (%(default)s)")
    add("--built", action="store_true", help="measure what the last build has left, and build nothing")
    add("--base-port", type=int, default=24890, metavar="PORT", help="the first of 7 ports on loopback (%(default)s)")
    add("--write", action="store_true", help="update docs/performance.md")
    options = parser.parse_args()
    if not options.postgres or ("servers" in options.parts and not options.kine):
        parser.error("name the programs with --postgres and --kine")
    try:
        if not options.built:
            build()
        quorate = benchmark_sides.package("quorate", benchmark_sides.PACKAGES, "memory")
        signal.pthread_sigmask(signal.SIG_BLOCK, pair.END_SIGNALS)
        with tempfile.TemporaryDirectory(prefix="postgres-") as root:
            text = Run(options, quorate, Path(root)).measure()
        print(text, end="")
        if options.write:
            page = TOP / "docs/performance.md"
            page.write_text(with_part(page, [text], "dev/measure/postgres"), encoding="utf-8")
        return 0
    except (Failure, OSError, ValueError, subprocess.SubprocessError) as failure:
        print(f"postgres: {failure}", file=sys.stderr)
        return 2


if __name__ == "__main__":
    sys.exit(main())
