# SPDX-License-Identifier: Apache-2.0
"""Measures Quorate beside real etcd. It first builds both. Requires Linux, Python 3.10, Go 1.26, a JDK and Maven.

  dev/measure/benchmark --json all.json                      all rows; run it on an otherwise idle machine
  dev/measure/benchmark --record DIR calm compact            two rows, with a flight recording of each
  dev/measure/benchmark --alone --keys 100000 --size 100     the rows of the large store, without etcd
  dev/measure/benchmark --report all.json more.json --write  merges results into docs/performance.md and README.md

docs/performance.md describes the method. Progress goes to stderr and the table to stdout. Results are saved after each
run. Exit codes: 0 success; 2 wrong usage, or a row could not be measured; 128+n ended by signal n.
"""

from __future__ import annotations

import argparse
import contextlib
import json
import os
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from pathlib import Path

import benchmark_report
import pair
from pair import Cluster, Failure, Figures

TOP = Path(__file__).resolve().parents[2]
SCALE = TOP / "target/benchmark/scale"
WARM = {
    "put1000": "put1000",
    "get1000": "get1000",
    "put1": "put1",
    "watch": "watchmax",
}  # row: workload of dev/measure/pair
LARGE = ("load", "count", "pages", "scattered", "compact", "idle", "expiry", "restart")
ROWS = ("calm", "first", *WARM, "three", *LARGE)
LOAD_LIMIT = 3600  # seconds for one load of dev/measure/scale
RECORDING = ["name=row", "settings=profile"]


def memory(server: Cluster, line: str) -> float:
    """Returns a line of /proc/PID/status in MiB."""
    return int(Path(f"/proc/{server.pids[0]}/status").read_text().partition(f"{line}:")[2].split()[0]) / 1024


def store_size(server: Cluster) -> float:
    """Returns the MiB on disk, without the Raft log."""
    blocks = 0
    for path in (server.root / "data").rglob("*"):
        with contextlib.suppress(FileNotFoundError):
            blocks += 0 if path.parent.name == "wal" else path.stat().st_blocks
    return blocks / 2048


def jcmd(pid: int, *words: str) -> None:
    """Calls the jcmd of the JDK that runs the process."""
    program = Path(f"/proc/{pid}/exe").resolve().with_name("jcmd")
    code, out, err, _ = pair.call([str(program), str(pid), *words], 120, pair.ENVIRONMENT)
    if code or not re.search("(Started|Stopped) recording", out):
        raise Failure(f"jcmd {' '.join(words)}: {out}{err}")


class Benchmark:
    """Runs the rows. A server is suspended except during its turn."""

    def __init__(self, options: argparse.Namespace, root: Path) -> None:
        self.options, self.root = options, root
        self.figures: dict[str, dict[str, list[float]]] = {}
        self.commit = commit(options.dist)
        self.sizes = {
            "keys": options.keys,
            "size": options.size,
            "seconds": 20 * options.scale,
            "leases": max(1, round(20_000 * options.scale)),
        }
        self.setup = describe(options) | self.sizes | {"puts": self.requests("put100"), "idle": 75 * options.scale}

    def requests(self, workload: str) -> int:
        load = pair.WORKLOADS[workload]
        return max(load.clients, round(load.total * float(self.options.scale)))

    def add(self, row: str, server: Cluster, figures: Figures) -> None:
        print(row, server.side, *(f"{name}={pair.figure(value)}" for name, value in figures.items()), file=sys.stderr)
        for name, value in figures.items():
            if value is not None:
                self.figures.setdefault(f"{row}.{name}", {}).setdefault(server.side, []).append(value)
        saved = {"setup": self.setup, "commit": self.commit, "figures": self.figures}
        self.options.json.write_text(json.dumps(saved, indent=1) + "\n")

    @contextlib.contextmanager
    def servers(self, members: int = 1) -> Iterator[list[Cluster]]:
        """Yields the sides, which are not started yet, and removes them afterwards."""
        tools = argparse.Namespace(
            members=members,
            exclusive=False,
            bench=(pair.ENVIRONMENT, [str(pair.ETCD / "etcd-benchmark")]),
            etcdctl=(pair.ENVIRONMENT, [str(pair.ETCD / "etcdctl")]),
        )
        commands = {"etcd": [str(pair.ETCD / "etcd")]} if not self.options.alone else {}
        commands["quorate"] = [str(self.options.dist / "bin/quorated"), f"--storage={self.options.storage}"]
        sides = [
            Cluster(side, (pair.ENVIRONMENT, command), self.options.base_port + 10 * i, self.root / side, tools)
            for i, (side, command) in enumerate(commands.items())
        ]
        try:
            yield sides
        finally:
            for server in sides:
                pair.stop(server.pids, grace=0)
                shutil.rmtree(server.root, ignore_errors=True)

    def records(self, server: Cluster) -> bool:
        return bool(self.options.record) and server.side == "quorate"

    def save_recording(self, server: Cluster, row: str) -> None:
        for i, pid in enumerate(server.pids, 1):
            name = f"{row}-{i}" if len(server.pids) > 1 else row
            jcmd(pid, "JFR.stop", RECORDING[0], f'filename="{self.options.record / name}.jfr"')

    @contextlib.contextmanager
    def turn(self, server: Cluster, row: str | None = None) -> Iterator[None]:
        """Lets one side run, and starts it if it is new. A turn with a row is recorded."""
        if not server.pids:
            server.launch()
        pair.send(signal.SIGCONT, server.pids)
        self.load(server, "ready")
        if row and self.records(server):
            for pid in server.pids:
                jcmd(pid, "JFR.start", *RECORDING)
        yield
        if row and self.records(server):
            self.save_recording(server, row)
        pair.send(signal.SIGSTOP, server.pids)
        os.sync()  # so that the dirty pages of this side are not written during the turn of the other

    def load(self, server: Cluster, name: str) -> Figures:
        """Runs a load of dev/measure/scale, and adds the CPU seconds of the server to its figures."""
        flags = [f"-{flag}={value}" for flag, value in self.sizes.items()]
        argv = [str(SCALE), f"-endpoints={server.endpoints}", *flags, name]
        before = pair.usage()
        code, out, err, _ = pair.call(argv, LOAD_LIMIT, pair.ENVIRONMENT, servers=server.pids)
        if code:
            raise server.failure(f"failed under the load {name}: {err.strip()[-300:]}")
        after = pair.usage()
        return dict(json.loads(out), cpu=sum(after[pid] - before[pid] for pid in server.pids))

    def workload(self, server: Cluster, name: str) -> Figures:
        return pair.measure(server, pair.WORKLOADS[name], self.requests(name), name)

    def start(self, server: Cluster) -> float:
        """Returns the milliseconds from the start of the process to its first linearizable read."""
        began = time.time() * 1000
        server.launch()
        return float(self.load(server, "ready")["at"]) - began

    def new(self, row: str) -> None:
        """Measures `calm` or `first`, with a new server for each run."""
        for run in range(self.options.pairs):
            with self.servers() as sides:
                for server in sides[:: -1 if run % 2 else 1]:
                    start = self.start(server)
                    with self.turn(server, row):
                        figures = self.load(server, "calm") if row == "calm" else self.workload(server, "put100")
                        self.add(row, server, figures | {"start": start, "memory": memory(server, "VmRSS")})

    def warm(self, workloads: dict[str, str], members: int) -> None:
        """Measures rows on the same servers. Each row begins with runs that do not count."""
        with self.servers(members) as sides:
            for server in sides:
                with self.turn(server):
                    server.preload()
            for row, name in workloads.items():
                # The JVM compiles during the first 300,000 requests of a kind.
                unmeasured = 3 if name.endswith("1000") else 1
                for run in range(1 - unmeasured, self.options.pairs + 1):
                    for server in sides[:: -1 if run % 2 else 1]:
                        with self.turn(server, row if run > 0 else None):
                            figures = self.workload(server, name)
                        if run > 0:
                            self.add(row, server, figures)

    def large(self, rows: list[str]) -> None:
        """Loads one store for each side, and measures each row once."""
        with self.servers() as sides:
            for row in dict.fromkeys(["load", *rows]):
                if row == "idle":
                    self.idle(sides)
                    continue
                for server in sides:
                    if row == "restart":
                        self.restart(server, "killed", kill=True)
                        self.restart(server, "stopped", kill=False)
                        continue
                    if row == "compact":
                        with self.turn(server):
                            self.load(server, "overwrite")
                    with self.turn(server, row):
                        if row == "expiry":
                            pair.pause(2)  # a leader that was suspended extends all leases, even new ones
                        figures = self.load(server, row)
                        if row == "scattered":
                            figures["cpu"] *= 1e6 / figures.pop("keys")  # ms per 1,000 keys
                        self.add(row, server, figures | {"memory": memory(server, "RssAnon")})

    def idle(self, sides: list[Cluster]) -> None:
        """Both sides idle at the same time, since only sizes are measured."""
        with contextlib.ExitStack() as turns:
            for server in sides:
                turns.enter_context(self.turn(server, "idle"))
            pair.pause(self.setup["idle"])
            for server in sides:
                self.add("idle", server, {"memory": memory(server, "RssAnon"), "disk": store_size(server)})

    def restart(self, server: Cluster, row: str, kill: bool) -> None:
        if self.records(server):
            java = f"{os.environ.get('QUORATE_JAVA_OPTS', '')} -XX:StartFlightRecording={','.join(RECORDING)}"
            server.command = pair.ENVIRONMENT | {"QUORATE_JAVA_OPTS": java}, server.command[1]
        with self.turn(server):
            began = time.monotonic()
            if kill:
                pair.send(signal.SIGKILL, server.pids)
            pair.stop(server.pids, grace=120)
            figures = {"exit": (time.monotonic() - began) * 1000, "time": self.start(server)}
            if self.records(server):
                self.save_recording(server, row)
            self.load(server, "count")  # fails if a key is missing
        self.add(row, server, figures)

    def run(self, rows: list[str]) -> bool:
        """Returns whether all rows were measured. A failure ends only the rows that share its servers."""
        complete = True
        for group in (("calm",), ("first",), tuple(WARM), ("three",), LARGE):
            chosen = [row for row in group if row in rows]
            try:
                if not chosen:
                    continue
                if group == LARGE:
                    self.large(chosen)
                elif chosen[0] in WARM:
                    self.warm({row: WARM[row] for row in chosen}, members=1)
                elif chosen == ["three"]:
                    self.warm({"three": "get1000"}, members=3)
                else:
                    self.new(chosen[0])
            except (Failure, OSError) as failure:
                print(f"FAILED among {' '.join(chosen)}: {failure}", file=sys.stderr)
                complete = False
        return complete


def describe(options: argparse.Namespace) -> Figures:
    """Returns what must be equal in results that share a table."""
    model = re.search(r"model name\s*: (.*)", Path("/proc/cpuinfo").read_text())
    gibibytes = os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGE_SIZE") / 2**30
    java = Path(os.environ["JAVA_HOME"], "bin/java") if os.environ.get("JAVA_HOME") else "java"
    version = re.search(r'version "(.*?)"', subprocess.run([java, "-version"], capture_output=True, text=True).stderr)
    return {
        "hardware": f"{len(os.sched_getaffinity(0))} cores of {model[1] if model else os.uname().machine}, "
        f"{gibibytes:.0f} GiB of memory, Linux {os.uname().release.split('-')[0]}",
        "java": " ".join([version[1] if version else "?", *os.environ.get("QUORATE_JAVA_OPTS", "").split()]),
        "storage": options.storage,
        "alone": options.alone,
        "recorded": bool(options.record),
        "scale": options.scale,
        "pairs": options.pairs,
    }


def commit(dist: Path) -> str:
    """Returns the commit that a distribution was built from, with the suffix .dirty if there were changes."""
    found = re.search(r"\+\d{14}\.([0-9a-f]{8}\S*)", (dist / "VERSION").read_text())
    return found[1] if found else benchmark_report.UNKNOWN


def build(options: argparse.Namespace) -> None:
    steps: list[list[str | Path]] = [
        [TOP / "dev/install-etcd", "3.7.1"],
        ["go", "build", "-C", TOP / "dev/measure/scale", "-trimpath", "-o", SCALE],
        [options.dist / "bin/quorated" if options.dist else TOP / "quorated", "--version"],  # the latter builds
    ]
    for step in steps:
        subprocess.run(step, stdout=sys.stderr, env=os.environ | {"CGO_ENABLED": "0"}, check=True)
    options.dist = options.dist or TOP / "dist/target/quorate"
    for folder in filter(None, (options.record, options.dir, options.json.parent)):
        folder.mkdir(parents=True, exist_ok=True)


def parse_arguments() -> argparse.Namespace:
    def absolute(text: str) -> Path:
        return Path(text).resolve()

    parser = argparse.ArgumentParser(
        prog="dev/measure/benchmark", description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    add = parser.add_argument
    add("rows", nargs="*", metavar="ROW", help=f"default all: {' '.join(ROWS)}")
    add("--keys", type=int, default=1_000_000, metavar="N", help="keys of the large store, at least 1000 (1000000)")
    add("--size", type=int, default=1000, metavar="BYTES", help="of its values and those of calm (1000)")
    add("--alone", action="store_true", help="without etcd; by default the rows of the large store, from load on")
    add("--storage", default="rocksdb", metavar="ENGINE", help="of Quorate (rocksdb)")
    add("--dist", type=absolute, metavar="DIR", help="a distribution to measure instead of this checkout")
    add("--record", type=absolute, metavar="DIR", help="save a flight recording of each row's last run; slows Quorate")
    add("--pairs", type=int, default=2, metavar="N", help="runs of each side, except on the large store (2)")
    add("--scale", type=float, default=1.0, help="factor on requests, leases and durations, for a trial (1)")
    add("--dir", type=absolute, help="holds the data meanwhile; must be on a disk (the temporary directory)")
    add("--base-port", type=int, default=24790, metavar="PORT", help="the first of 16 ports on loopback (24790)")
    add("--json", type=absolute, default=SCALE.with_name(time.strftime("%Y%m%d-%H%M%S.json")), metavar="FILE")
    add("--report", type=Path, nargs="+", metavar="FILE", help="only print saved results; a later file replaces rows")
    add("--write", action="store_true", help="with --report: update docs/performance.md, its chart and README.md")
    options = parser.parse_args()
    if unknown := set(options.rows) - set(ROWS):
        parser.error(f"unknown row: {' '.join(sorted(unknown))}")
    if options.keys < 1000 or min(options.size, options.pairs, options.scale) <= 0:
        parser.error("--keys must be at least 1000, and --size, --pairs and --scale positive")
    if options.write and not options.report:
        parser.error("--write needs --report")
    return options


def measure(options: argparse.Namespace) -> bool:
    build(options)
    signal.pthread_sigmask(signal.SIG_BLOCK, pair.END_SIGNALS)
    with tempfile.TemporaryDirectory(prefix="benchmark-", dir=options.dir) as root:
        benchmark = Benchmark(options, Path(root))
        try:
            complete = benchmark.run(options.rows or list(LARGE if options.alone else ROWS))
        finally:
            pair.stop(list(pair.LIVE))
    if benchmark.figures:
        print(f"saved in {options.json}", file=sys.stderr)
        benchmark_report.report([options.json], None)
    return complete


def main() -> int:
    options = parse_arguments()
    try:
        if not options.report:
            return 0 if measure(options) else 2
        benchmark_report.report(options.report, TOP if options.write else None)
        return 0
    except (OSError, ValueError, subprocess.CalledProcessError) as failure:
        print(f"benchmark: {failure}", file=sys.stderr)
        return 2


if __name__ == "__main__":
    sys.exit(main())
