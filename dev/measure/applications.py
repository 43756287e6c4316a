# SPDX-License-Identifier: Apache-2.0
"""Measures locks, puts, callbacks and a counter with Quorate's library, beside Curator on ZooKeeper and jetcd on etcd.

  dev/measure/applications --write          all rows, into docs/performance.md; run it on an otherwise idle machine
  dev/measure/applications --warm-up 0 --setups servers --systems quorate zookeeper     only new clusters

It first builds all three. docs/contributors/benchmarks.md describes the method. Progress goes to stderr and the table
to stdout. Exit codes: 0 success; 2 wrong usage, or a row could not be measured; 128+n ended by signal n.
"""

from __future__ import annotations

import argparse
import json
import os
import select
import shutil
import signal
import statistics
import subprocess
import sys
import tempfile
import time
from collections import defaultdict
from pathlib import Path

import benchmark
import benchmark_sides
import pair
from benchmark_figures import P50, THROUGHPUT, Figure
from benchmark_report import amount, number, table, with_part
from benchmark_rows import await_quiet
from benchmark_server import Server
from benchmark_sides import TOP, Side
from pair import Failure, Figures

SYSTEMS = {"zookeeper": "ZooKeeper, Curator", "etcd": "etcd, jetcd", "quorate": "Quorate"}
SETUPS = {"servers": "servers", "embedded": "embedded members"}
# The operations of one round, in their order, with the figure that the table shows.
LOADS: dict[str, tuple[int, str, Figure]] = {
    "lock": (600, "lock and unlock, p50", P50),
    "handover": (900, "hand-overs of one lock", THROUGHPUT),
    "permit": (900, "hand-overs of 4 permits", THROUGHPUT),
    "read": (900, "hand-overs, 9 reads to 1 write", THROUGHPUT),
    "put": (12_000, "puts of 64 threads", THROUGHPUT),
    "callback": (600, "write to callback, p50", P50),
    "counter": (600, "increments of one counter", THROUGHPUT),
    "add": (3000, "increments with `add`", THROUGHPUT),
}
NOT_IN_JETCD = ("permit", "read", "add")
BENCH = TOP / "dev/measure/bench/target"
ANSWER_LIMIT = 300  # seconds
WARM_LOCKS = 20_000  # before the warm rows; a server's JVM optimizes a method after 16,384 calls
Results = dict[tuple[str, str, str], dict[str, list[float]]]  # by setup, age and load, and then by system


def build() -> None:
    benchmark_sides.build_tools()
    modules = "dist,dev/measure/bench"
    benchmark_sides.run("mvn", "-B", "-q", "-f", TOP, "-pl", modules, "-am", "-DskipTests", "-Dpackages", "package")


def java(heap: str, *arguments: object, main: str = "ApplicationLoad") -> list[str]:
    program = Path(os.environ["JAVA_HOME"], "bin/java") if os.environ.get("JAVA_HOME") else "java"
    path = f"{BENCH / 'classes'}:{(BENCH / 'classpath').read_text()}"
    main = f"dev.quorate.bench.application.{main}"
    return [
        str(word)
        for word in (program, f"-Xmx{heap}", "-Dslf4j.internal.verbosity=ERROR", "-cp", path, main, *arguments)
    ]


class Application:
    """Three members of one system, and the JVM that uses them."""

    def __init__(self, system: str, port: int, root: Path) -> None:
        self.system, self.port, self.root = system, port, root / system
        self.pids: list[int] = []

    def start(self, setup: str, programs: Side | None) -> None:
        """Starts the members of ZooKeeper, or those of `programs`, and waits until they have served requests."""
        self.root.mkdir()
        with open(self.root / "application.log", "w") as log:
            arguments: list[object] = [self.root, self.port]
            if setup == "servers" and programs:
                server = Server(programs, self.port, self.root.parent, 3, tls=False)
                try:
                    server.start()
                finally:
                    self.pids += server.pids
                arguments = [client for client, _ in server.ports]
            elif setup == "servers":
                for member in (1, 2, 3):  # with the heap of zkServer.sh
                    argv = java("1000m", "zookeeper-server", self.root / f"m{member}", self.port, member)
                    self.pids.append(pair.spawn(argv, stdin=subprocess.DEVNULL, stdout=log, stderr=log).pid)
                arguments = [self.port, self.port + 1, self.port + 2]
        self.launch(java("2g", self.system, *arguments))

    def launch(self, argv: list[str]) -> None:
        with open(self.root / "application.log", "a") as log:
            self.jvm = pair.spawn(argv, text=True, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log)
        self.pids.append(self.jvm.pid)
        self.answer()

    def answer(self) -> Figures:
        assert self.jvm.stdout
        deadline = time.monotonic() + ANSWER_LIMIT
        while time.monotonic() < deadline:
            pair.pause(0)
            if select.select([self.jvm.stdout], [], [], 0.5)[0]:
                if line := self.jvm.stdout.readline():
                    return dict(json.loads(line))
                break
        log = (self.root / "application.log").read_text(errors="replace")[-1500:]
        raise Failure(f"the application of {self.system} has ended or does not answer; its log ends:\n{log}")

    def has(self, load: str) -> bool:
        return self.system != "etcd" or load not in NOT_IN_JETCD

    def run(self, load: str, count: int = 0) -> Figures:
        """Adds the CPU milliseconds per operation, of the application and of the servers."""
        count, before = count or LOADS[load][0], pair.usage()
        print(load, count, file=self.jvm.stdin, flush=True)
        figures, after = self.answer(), pair.usage()
        *servers, own = ((after[pid] - before[pid]) * 1000 / count for pid in self.pids)
        return figures | {"application_cpu": own, "server_cpu": sum(servers)}


def take_turns(applications: list[Application], setup: str, age: str, results: Results) -> None:
    for load, (_, _, figure) in LOADS.items():
        for application in (one for one in applications if one.has(load)):
            await_quiet([pid for other in applications if other is not application for pid in other.pids])
            figures = application.run(load)
            results[setup, age, load].setdefault(application.system, []).append(figures[figure.key])
            words = (f"{name}={number(value)}" for name, value in figures.items())
            print(setup, age, load, application.system, *words, file=sys.stderr)
    applications.reverse()


def measure(setup: str, options: argparse.Namespace, programs: dict[str, Side], root: Path, results: Results) -> None:
    """Measures the first round of new clusters. The last ones then warm up, and are measured again."""
    systems = [system for system in options.systems if setup == "servers" or system != "etcd"]
    for run in range(options.runs):
        applications = [Application(system, options.base_port + 10 * i, root) for i, system in enumerate(systems)]
        try:
            for application in applications:
                application.start(setup, programs.get(application.system))
            applications = applications[:: -1 if run % 2 else 1]
            take_turns(applications, setup, "new", results)
            if options.warm_up and run == options.runs - 1:
                for application in applications:
                    for _ in range(WARM_LOCKS // 2000):  # each part must end within ANSWER_LIMIT
                        application.run("lock", 2000)
                    for load in list(filter(application.has, LOADS)) * options.warm_up:
                        application.run(load)
                for _ in range(options.runs):
                    take_turns(applications, setup, "warm", results)
        finally:
            pair.stop(list(pair.LIVE), grace=0)
            for application in applications:
                shutil.rmtree(application.root, ignore_errors=True)


def report(results: Results, options: argparse.Namespace, quorate: Side) -> str:
    rows = []
    for (setup, age, load), runs in results.items():
        _, label, figure = LOADS[load]
        values = {system: statistics.median(runs[system]) for system in SYSTEMS if system in runs}
        best = (max if figure == THROUGHPUT else min)(values.values())
        cells = {system: amount(value, figure.unit) for system, value in values.items()}
        marked = [f"**{cells[system]}**" if values.get(system) == best else cells.get(system, "") for system in SYSTEMS]
        rows.append([f"{age} {SETUPS[setup]}", label, *marked])
    machine = benchmark.machine(quorate.java)
    return (
        f"Measured with `dev/measure/applications --runs {options.runs} --warm-up {options.warm_up}` on "
        f"{machine['hardware']}, with Java {benchmark_sides.java_version()}. Quorate is at commit {quorate.commit}, "
        f"and its servers run from the Linux archive, with Java {machine['java']}.\n\n"
    ) + table(["Cluster", "Workload", *SYSTEMS.values()], rows)


def main() -> int:
    parser = argparse.ArgumentParser(
        prog="dev/measure/applications", description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    add = parser.add_argument
    add("--systems", nargs="+", choices=SYSTEMS, default=list(SYSTEMS))
    add("--setups", nargs="+", choices=SETUPS, default=list(SETUPS))
    add("--runs", type=int, choices=range(1, 10), default=1, metavar="N", help="of each row, 1 to 9 (%(default)s)")
    add("--warm-up", type=int, default=6, metavar="ROUNDS", help="0 leaves out the warm rows (%(default)s)")
    add("--built", action="store_true", help="measure what the last build has left, and build nothing")
    add("--dir", type=Path, help="holds the data meanwhile; must be on a disk (the temporary directory)")
    add("--base-port", type=int, default=24790, metavar="PORT", help="the first of 30 ports on loopback (%(default)s)")
    add("--write", action="store_true", help="update docs/performance.md")
    options = parser.parse_args()
    results: Results = defaultdict(dict)
    try:
        if not options.built:
            build()
        quorate = benchmark_sides.package("quorate", benchmark_sides.PACKAGES, "rocksdb")
        signal.pthread_sigmask(signal.SIG_BLOCK, pair.END_SIGNALS)
        with tempfile.TemporaryDirectory(prefix="applications-", dir=options.dir) as root:
            for setup in options.setups:
                measure(setup, options, {"quorate": quorate, "etcd": benchmark_sides.etcd()}, Path(root), results)
        text = report(results, options, quorate)
        print(text, end="")
        if options.write:
            page = TOP / "docs/performance.md"
            page.write_text(with_part(page, [text], "dev/measure/applications"), encoding="utf-8")
        return 0
    except (Failure, OSError, ValueError, subprocess.CalledProcessError) as failure:
        print(f"applications: {failure}", file=sys.stderr)
        return 2


if __name__ == "__main__":
    sys.exit(main())
