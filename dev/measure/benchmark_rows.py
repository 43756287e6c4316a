# SPDX-License-Identifier: Apache-2.0
"""The rows of dev/measure/benchmark: which servers and loads each has, and in which order the sides take turns."""

from __future__ import annotations

import argparse
import contextlib
import json
import os
import shutil
import signal
import sys
import time
from collections.abc import Callable, Iterator
from dataclasses import replace
from functools import partial
from pathlib import Path

import pair
from benchmark_figures import PAGE
from benchmark_server import EXIT_LIMIT, Server
from benchmark_sides import BORINGSSL, PORTABLE, Side
from pair import Failure, Figures

# Rows that share warm servers, each with its warm-up: steps of its own load that all sides get and that do not count.
# Benchmark.step runs them. The JVM optimizes a method after 16,384 calls, and many requests share a packet.
Group = dict[str, tuple[str, ...]]

THREE = "three-"  # the prefix of the rows with three members and mTLS
KUBERNETES = ("kubernetes",) * 3
GROUPS: tuple[Group, ...] = (
    {
        "three-put100": ("three-put100",) * 6,
        "three-put1": ("three-put1",) * 4,
        "three-put1000": ("three-put1000",) * 2,
        "three-get1000": ("preload", "three-get1000", "three-get1000"),
        "three-kubernetes": ("objects", *KUBERNETES),
        # These come last, because they leave cold members, and write for a time instead of a count.
        "three-second": ("second",) * 2,
        "three-kill": (),
        "three-rolling": (),
    },
    {"put100": ("put100",) * 2},
    {"putbig": ("putbig",) * 3},
    {"range1000": ("preload", "range1000", "range1000")},
    {"keepalive100": ("keepalive100",) * 2},
    {"watchmax": ("watchmax",), "watchfan": ("watchfan",)},
    {
        # Without the compactions, the old revisions of the warm-up would count as etcd's resident memory.
        "kubernetes": ("objects", *KUBERNETES, "compact", *KUBERNETES, "compact", "kubernetes", "kubernetes"),
        "kubernetes10": ("objects10", "kubernetes10"),
    },
)
SAME_WRITES = 0.01  # the share by which the revisions of the sides may differ before a warm row
# Requests of a run, where the workload of dev/measure/pair would take three members too long.
REQUESTS = {"three-put1000": 60_000, "three-put100": 40_000, "three-put1": 4_000, "three-get1000": 60_000}
TLS_CONNS = 10  # to each member; with 100, the handshakes at the start of a run decide its p99 latency
# Runs in addition to --pairs. One election is a small sample, and a long run is a large one.
MORE_RUNS = {"three-start": 3, "three-kill": 3, "three-rolling": 3, "calm": -1}
# A median of three resists one outlier. The README's rows need that, and so do lists, which vary with each connection.
MORE_RUNS |= dict.fromkeys(("three-first", "three-put100", "three-kubernetes", "kubernetes", "kubernetes10"), 1)
NEW = ("three-start", "three-first", "calm", "second")
VARIANTS = {PORTABLE: NEW, BORINGSSL: ("three-first",)}  # the only rows of these sides
WARM = tuple(row for group in GROUPS for row in group)
# "stopped" precedes "killed", because a member that has just restarted first finishes its checks of the store.
LARGE = ("load", "count", "pages", "scattered", "compact", "idle", "expiry", "stopped", "killed")
ROWS = (*NEW, *WARM, "snapshot", "join", *LARGE)
# Names that select several rows.
PARTS = {
    "page": tuple(PAGE),
    "three": tuple(row for row in ROWS if row.startswith(THREE)),
    "new": tuple(row for row in NEW if not row.startswith(THREE)),
    "warm": tuple(row for row in WARM if not row.startswith(THREE)),
    "snapshot": ("snapshot",),
    "join": ("join",),
    "large": LARGE,
}
QUIET, QUIET_LIMIT = 0.2, 10  # the cores that idle servers may use together, and the seconds to wait for that
SNAPSHOT_VALUE = 10_000  # bytes
FAILURES = (Failure, OSError, ValueError, LookupError)


class Benchmark:
    """Runs the rows, and saves the results after each run.

    A single member is suspended except during its turn. A cluster would hold an election when it continues, so it runs
    all rows of its group and ends before the next one starts.
    """

    def __init__(self, options: argparse.Namespace, setup: Figures, sides: list[Side], root: Path) -> None:
        self.options, self.sides, self.root = options, sides, root
        self.sizes = {
            "keys": options.keys,
            "size": options.size,
            "seconds": 20 * options.scale,
            "leases": max(1, round(20_000 * options.scale)),
            "requests": max(100, round(10_000 * options.scale)),
        }
        self.setup = setup | self.sizes | {"first": self.requests("put100"), "idle": 75 * options.scale}
        self.figures: dict[str, dict[str, list[float]]] = {}
        self.failed: list[str] = []
        self.revisions: dict[str, tuple[str, int]] = {}  # by warm row: the first side, and its revision before the runs
        self.began = self.lap = time.monotonic()

    def run(self, rows: list[str]) -> None:
        for row in (row for row in NEW if row in rows):
            self.new(row)
        for group in GROUPS:
            if chosen := [row for row in group if row in rows]:
                with self.servers_of(chosen[0]) as servers:
                    for together in [[one] for one in servers] if chosen[0].startswith(THREE) else [servers]:
                        self.warm(group, chosen, together)
        if "snapshot" in rows:
            self.snapshot()
        if "join" in rows:
            self.join()
        if chosen := [row for row in LARGE if row in rows]:
            self.large(chosen)

    # ---- turns
    @contextlib.contextmanager
    def servers(self, members: int = 1, tls: bool = False, row: str = "") -> Iterator[list[Server]]:
        """Yields a server of each side, and removes them afterwards."""
        first = self.options.base_port
        sides = [side for side in self.sides if side.name not in VARIANTS or row in VARIANTS[side.name]]
        servers = [Server(side, first + 10 * i, self.root, members, tls) for i, side in enumerate(sides)]
        try:
            yield list(servers)
        finally:
            for server in servers:
                pair.stop(server.pids, grace=0)
                shutil.rmtree(server.root, ignore_errors=True)

    def turns(
        self,
        row: str,
        servers: list[Server],
        work: Callable[[Server], Figures],
        run: int = 0,
        needed: bool = False,
        last: bool = False,
    ) -> None:
        """Gives each server a turn, in reverse for an odd run.

        A server that fails in `needed` work ends and leaves the list. Each server ends after its `last` turn.
        """
        for server in servers[:: -1 if run % 2 else 1]:
            records = self.options.record and server.side == "quorate"
            try:
                if server.pids:
                    pair.send(signal.SIGCONT, server.pids)
                    server.await_ready()
                if records:
                    server.begin_recording()
                if figures := work(server):
                    self.add(row, server, figures)
                    if records:
                        server.save_recording(self.options.record / row)
            except FAILURES as failure:
                print(f"FAILED {row} {server.side}: {failure}", file=sys.stderr)
                self.failed.append(f"{row} ({server.side})")
                if needed:
                    servers.remove(server)
            if last or server not in servers:
                pair.stop(server.pids, grace=0)
            elif len(server.ports) == 1:
                pair.send(signal.SIGSTOP, server.pids)
            os.sync()  # so that the dirty pages of this side are not written during the turn of the next

    def add(self, row: str, server: Server, figures: Figures) -> None:
        print(row, server.side, *(f"{name}={pair.figure(value)}" for name, value in figures.items()), file=sys.stderr)
        for name, value in figures.items():
            if value is not None:
                self.figures.setdefault(f"{row}.{name}", {}).setdefault(server.side, []).append(value)
        saved = {"setup": self.setup, "commits": {side.name: side.commit for side in self.sides}}
        unfinished = self.options.json.with_suffix(".partial")
        unfinished.write_text(json.dumps(saved | {"figures": self.figures}, indent=1) + "\n")
        unfinished.replace(self.options.json)

    def done(self, row: str) -> None:
        before, self.lap = self.lap, time.monotonic()
        print(
            f"== {row} took {self.lap - before:.0f} s; {(self.lap - self.began) / 60:.1f} min in all", file=sys.stderr
        )

    def runs(self, row: str) -> range:
        return range(max(1, self.options.pairs + MORE_RUNS.get(row, 0)))

    def requests(self, step: str) -> int:
        load = pair.WORKLOADS[step.removeprefix(THREE)]
        return max(load.clients, round(REQUESTS.get(step, load.total) * float(self.options.scale)))

    def step(self, step: str, server: Server) -> Figures:
        """One run of a workload of dev/measure/pair, an outage, or a load of dev/measure/scale.

        `cpu` and `jit` are in microseconds per operation, and `rss` is the peak of the resident memory.
        """
        name = step.removeprefix(THREE)
        if name in pair.WORKLOADS:
            load = replace(pair.WORKLOADS[name], conns=TLS_CONNS) if server.identity else pair.WORKLOADS[name]
            return pair.measure(server, load, self.requests(step), step)
        if step in OUTAGES:
            figures = OUTAGES[step](server)
            revision = server.revision()
            server.await_ready()  # each member has then applied that revision
            if len(server.hashes(revision)) != 1:
                raise server.failure("has members with different hashes")
            return figures
        if name == "preload":
            server.preload()
            return {}
        costs, requests = server.costs(), self.sizes["requests"]
        figures = server.load(name.removesuffix("10"), objects=10_000 if name.endswith("10") else 1000, **self.sizes)
        figures |= {"cpu": figures["cpu"] * 1e6 / requests, "rss": server.memory("VmHWM")}
        return figures | server.costs_since(costs, requests)

    # ---- new servers
    def new(self, row: str) -> None:
        def work(server: Server) -> Figures:
            if row == "second":
                server.launch()
                return server.load(row)
            figures = {"start": server.start()}
            if row == "calm":
                figures |= server.load(row, **self.sizes) | {"memory": server.memory("VmRSS")}
            return figures | self.step("put100", server) if row == "three-first" else figures

        for run in self.runs(row):
            with self.servers_of(row) as servers:
                self.turns(row, servers, work, run, last=True)
        self.done(row)

    def servers_of(self, row: str) -> contextlib.AbstractContextManager[list[Server]]:
        return self.servers(3, tls=True, row=row) if row.startswith(THREE) else self.servers(row=row)

    # ---- warm servers
    def warm(self, group: Group, rows: list[str], servers: list[Server]) -> None:
        def prepare(row: str, server: Server) -> Figures:
            if not server.pids:
                server.start()
            for step in group[row]:
                self.step(step, server)
            if row not in OUTAGES:
                self.check_same_writes(row, server)
            return {}

        def work(row: str, server: Server) -> Figures:
            if row.startswith(THREE):
                await_quiet(server.pids)
            return self.step(row, server)

        for row in rows:
            self.turns(row, servers, partial(prepare, row), needed=True)
            for run in self.runs(row):
                self.turns(row, servers, partial(work, row), run)
            self.done(row)
        for server in servers:
            pair.stop(server.pids, grace=0)
        os.sync()

    def check_same_writes(self, row: str, server: Server) -> None:
        """Fails unless the store has about the revision that the first side had before the same row."""
        revision = server.revision()
        side, expected = self.revisions.setdefault(row, (server.side, revision))
        if abs(revision - expected) > SAME_WRITES * expected:
            raise Failure(
                f"the stores differ in size: {server.side} is at revision {revision:,}, and {side} was at "
                f"{expected:,}; look for a failed run above, and measure again"
            )

    # ---- snapshots
    def snapshot(self) -> None:
        """Saves a snapshot of each side, and restores it into three members, which must have the hash of the first."""
        files = {side.name: self.root / f"{side.name}.db" for side in self.sides}
        saved: dict[str, tuple[int, set[int]]] = {}  # revision and hash
        lasted: dict[str, float] = {}

        def fill(server: Server) -> Figures:
            server.start()
            keys = self.options.megabytes * 1_000_000 // SNAPSHOT_VALUE
            load = pair.Workload("", 50, keys, "put --sequential-keys " + pair.KEYS.format(SNAPSHOT_VALUE, keys))
            pair.drive(server, load.arguments(keys))
            saved[server.side] = (revision := server.revision()), server.hashes(revision)
            return {}

        def save(server: Server) -> Figures:
            words = f"--endpoints={server.endpoints}", "snapshot", "save", files[server.side]
            lasted[server.side], memory = server.tool("etcdctl", *words)
            return {"save": lasted[server.side], "save_memory": memory}

        def save_beside_requests(server: Server) -> Figures:
            calm: Figures = {}
            words = f"--endpoints={server.endpoints}", "snapshot", "save", server.root / "second.db"
            seconds = lasted[server.side] / 1000
            server.tool("etcdctl", *words, meanwhile=lambda: calm.update(server.load("calm", seconds=seconds)))
            return {"p99": calm["p99"], "slowest": calm["slowest"]}

        def status(server: Server) -> Figures:
            took, memory = server.tool("etcdutl", "snapshot", "status", files[server.side])
            return {"status": took, "status_memory": memory}

        def restore(member: int, server: Server) -> Figures:
            flags = [f"--{flag}={value}" for flag, value in server.identities()[member].items()]
            flags += server.programs.flags
            took, memory = server.tool("etcdutl", "snapshot", "restore", files[server.side], *flags)
            return {"restore": took, "restore_memory": memory}

        def start(server: Server) -> Figures:
            healthy, (revision, hashes) = server.start(), saved[server.side]
            if server.hashes(revision) != hashes:
                raise server.failure("has a restored member with another hash than that of the saved member")
            return {"healthy": healthy}

        with self.servers() as servers:
            self.turns("snapshot", servers, fill, needed=True)
            for run in range(self.options.pairs):
                self.turns("snapshot", servers, save, run, needed=True)
            self.turns("snapshot", servers, save_beside_requests)
        with self.servers(3) as servers:
            servers = [server for server in servers if server.side in lasted]
            self.turns("snapshot", servers, status)
            for member in range(3):
                self.turns("snapshot", servers, partial(restore, member), member, needed=True)
            self.turns("snapshot", servers, start, last=True)
        for file in files.values():
            file.unlink(missing_ok=True)
        self.done("snapshot")

    def join(self) -> None:
        """Fills a single member of each side, and adds a second one while clients keep writing."""
        keys = round(self.options.gigabytes * 1e9 / SNAPSHOT_VALUE)

        def work(server: Server) -> Figures:
            server.quota += 2 * keys * SNAPSHOT_VALUE
            try:
                server.start()
                server.load("fill", keys=keys, size=SNAPSHOT_VALUE)
                os.sync()
                return server.join(keys=keys, size=SNAPSHOT_VALUE, seconds=self.options.join_limit)
            finally:  # the disk need not hold the stores of all sides
                shutil.rmtree(server.root / "data", ignore_errors=True)

        for run in self.runs("join"):
            with self.servers() as servers:
                self.turns("join", servers, work, run, last=True)
        self.done("join")

    # ---- the large store
    def large(self, rows: list[str]) -> None:
        """Loads one store for each side, and measures each row once."""

        def work(row: str, server: Server) -> Figures:
            if row in ("killed", "stopped"):
                return self.restart(server, kill=row == "killed")
            if row == "load":
                server.start()
            if row == "compact":
                server.load("overwrite", **self.sizes)
            if row == "expiry":
                pair.pause(2)  # a leader that was suspended extends all leases, even new ones
            figures = server.load(row, **self.sizes)
            if row == "scattered":
                figures["cpu"] *= 1e6 / figures.pop("keys")  # ms per 1,000 keys
            return figures | {"memory": server.memory("RssAnon")}

        def sizes(server: Server) -> Figures:
            return {"memory": server.memory("RssAnon"), "disk": server.store_size()}

        with self.servers() as servers:
            for row in dict.fromkeys(["load", *rows]):
                if row == "idle":  # all sides at the same time, since only sizes are measured
                    pair.send(signal.SIGCONT, [pid for server in servers for pid in server.pids])
                    pair.pause(self.setup["idle"])
                self.turns(row, servers, sizes if row == "idle" else partial(work, row), needed=row == "load")
                self.done(row)

    def restart(self, server: Server, kill: bool) -> Figures:
        if kill:
            server.load("overwrite", **self.sizes)  # without recent writes, the restart would have nothing to recover
        began = time.monotonic()
        if kill:
            pair.send(signal.SIGKILL, server.pids)
        pair.stop(server.pids, grace=EXIT_LIMIT)
        figures = {"exit": (time.monotonic() - began) * 1000, "time": server.start()}
        server.load("count", **self.sizes)  # fails if a key is missing
        return figures


def await_quiet(pids: list[int]) -> None:
    """Waits for the background work of earlier turns, such as compilations and merges of files."""
    deadline = time.monotonic() + QUIET_LIMIT
    while time.monotonic() < deadline:
        before = pair.usage()
        pair.pause(0.25)
        after = pair.usage()
        used = sum(after[pid] - before[pid] for pid in pids)
        if used < QUIET * (after["at"] - before["at"]):
            return
    print(f"the servers are still busy after {QUIET_LIMIT} s", file=sys.stderr)


# ---- outages of three members
def restart_follower(server: Server) -> Figures:
    follower = server.leader_last()[0]
    server.end_member(follower, signal.SIGTERM)
    return server.relaunch(follower, "second")


def kill_leader(server: Server) -> Figures:
    leader = server.leader_last()[-1]

    def outage() -> None:
        pair.pause(0.5)
        server.end_member(leader, signal.SIGKILL)
        pair.pause(1)

    figures = server.load("writes", outage)
    server.relaunch(leader)
    return figures | {"worst_pause": figures["pause"]}


def restart_all(server: Server) -> Figures:
    members = server.leader_last()

    def outage() -> None:
        for member in members:
            pair.pause(1)
            server.end_member(member, signal.SIGTERM)
            server.relaunch(member)
        pair.pause(1)

    return server.load("writes", outage)


OUTAGES = {"three-second": restart_follower, "three-kill": kill_leader, "three-rolling": restart_all}
