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
from dataclasses import dataclass
from functools import partial
from pathlib import Path

import pair
from benchmark_server import Server
from benchmark_sides import Side
from pair import Failure, Figures


@dataclass(frozen=True)
class Group:
    """Rows that share warm servers. A run is that of the workload with the row's name, unless RUNS has another."""

    rows: tuple[str, ...]
    warm_up: tuple[str, ...]  # runs that do not count; the JVM compiles during the first 300,000 requests of a kind
    writes: bool = True  # if not, etcd gets only the first of these runs, since they leave the stores equal
    members: int = 1
    tls: str = ""


PUTS = tuple(f"put{clients}{order}" for clients in (1000, 100, 16, 1) for order in ("", "seq"))
GROUPS = (
    Group(("range1000",), ("range1000",) * 2, writes=False),
    Group(("putbig",), ("putbig",) * 2),
    Group(("txnmixed100",), ("txnmixed100",) * 2),
    Group(("keepalive100",), ("keepalive100",) * 3, writes=False),
    Group(("watchmax", "watchfan"), ("watchmax",) * 2),
    Group(("kubernetes",), ("kubernetes",) * 3),
    Group((*PUTS, "txnput100"), ("put1000", "put1000", "txnput100", "txnput100", "put100", "put1seq")),
    Group(("get1000", "get100", "sget100"), ("sget100", "get1000", "get1000", "get100"), writes=False),
    Group(("tls",), ("tls",) * 3, tls="clients"),
    Group(("three",), ("three",) * 3, writes=False, members=3),
)
# Rows whose workload of dev/measure/pair has another name.
RUNS = {"first": "put100", "firstalive": "keepalive100", "three": "get1000", "tls": "put100"}
NEW = ("calm", "first", "firstalive", "second", "second3")
LARGE = ("load", "count", "pages", "scattered", "compact", "idle", "expiry", "killed", "stopped")
ROWS = (*NEW, *(row for group in GROUPS for row in group.rows), "snapshot", *LARGE)
SNAPSHOT_VALUE = 10_000  # bytes
FAILURES = (Failure, OSError, ValueError, LookupError)


class Benchmark:
    """Runs the rows, and saves the results after each run. A server is suspended except during its turn."""

    def __init__(self, options: argparse.Namespace, setup: Figures, sides: list[Side], root: Path) -> None:
        self.options, self.sides, self.root = options, sides, root
        self.sizes = {
            "keys": options.keys,
            "size": options.size,
            "seconds": 20 * options.scale,
            "leases": max(1, round(20_000 * options.scale)),
            "requests": max(100, round(10_000 * options.scale)),
        }
        self.setup = setup | self.sizes | {"first": self.requests("first"), "idle": 75 * options.scale}
        self.figures: dict[str, dict[str, list[float]]] = {}
        self.failed: list[str] = []
        self.began = self.lap = time.monotonic()

    def run(self, rows: list[str]) -> None:
        for row in (row for row in NEW if row in rows):
            self.new(row)
        for group in GROUPS:
            if chosen := [row for row in group.rows if row in rows]:
                self.warm(group, chosen)
        if "snapshot" in rows:
            self.snapshot()
        if chosen := [row for row in LARGE if row in rows]:
            self.large(chosen)

    # ---- turns
    @contextlib.contextmanager
    def servers(self, members: int = 1, tls: str = "") -> Iterator[list[Server]]:
        """Yields a server of each side, and removes them afterwards."""
        first = self.options.base_port
        servers = [Server(side, first + 10 * i, self.root, members, tls) for i, side in enumerate(self.sides)]
        try:
            yield list(servers)
        finally:
            for server in servers:
                pair.stop(server.pids, grace=0)
                shutil.rmtree(server.root, ignore_errors=True)

    def turns(
        self, row: str, servers: list[Server], work: Callable[[Server], Figures], run: int = 0, needed: bool = False
    ) -> None:
        """Gives each server a turn, in reverse for an odd run. One that fails in `needed` work leaves the list."""
        for server in servers[:: -1 if run % 2 else 1]:
            records = self.options.record and server.side == "quorate"
            try:
                if server.pids:
                    pair.send(signal.SIGCONT, server.pids)
                    server.ready()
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

    def requests(self, row: str) -> int:
        load = workload_of(row)
        return max(load.clients, round(load.total * float(self.options.scale)))

    def workload(self, row: str, server: Server) -> Figures:
        """One run. `cpu` is in microseconds per operation, and `rss` is the peak of the resident memory."""
        if row != "kubernetes":
            return pair.measure(server, workload_of(row), self.requests(row), row)
        figures = server.load(row, **self.sizes)
        return figures | {"cpu": figures["cpu"] * 1e6 / self.sizes["requests"], "rss": server.memory("VmHWM")}

    # ---- new servers
    def new(self, row: str) -> None:
        def work(server: Server) -> Figures:
            if row.startswith("second"):
                server.launch()
                return server.load("second")
            start = server.start()
            figures = server.load(row, **self.sizes) if row == "calm" else self.workload(row, server)
            return figures | {"start": start, "memory": server.memory("VmRSS")}

        # One second is a small sample, so it gets more runs.
        for run in range(self.options.pairs * (2 if row.startswith("second") else 1)):
            with self.servers(3, "peers") if row == "second3" else self.servers() as servers:
                self.turns(row, servers, work, run)
        self.done(row)

    # ---- warm servers
    def warm(self, group: Group, rows: list[str]) -> None:
        def prepare(server: Server) -> Figures:
            server.launch()
            server.ready()
            if rows == ["kubernetes"]:
                server.load("objects")
            elif workload_of(rows[0]).preload:
                server.preload()
            for row in group.warm_up[: 1 if server.side == "etcd" and not group.writes else None]:
                self.workload(row, server)
            return {}

        def work(row: str, server: Server) -> Figures:
            if len(group.rows) > 1:
                server.reset_peak_memory()
            return self.workload(row, server)

        with self.servers(group.members, group.tls) as servers:
            self.turns(" ".join(rows), servers, prepare, needed=True)
            for row in rows:
                for run in range(self.options.pairs):
                    self.turns(row, servers, partial(work, row), run)
                self.done(row)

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
            return {"p99": calm["p99"]}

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
            self.turns("snapshot", servers, start)
        for file in files.values():
            file.unlink(missing_ok=True)
        self.done("snapshot")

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
        began = time.monotonic()
        if kill:
            pair.send(signal.SIGKILL, server.pids)
        pair.stop(server.pids, grace=120)
        figures = {"exit": (time.monotonic() - began) * 1000, "time": server.start()}
        server.load("count", **self.sizes)  # fails if a key is missing
        return figures


def workload_of(row: str) -> pair.Workload:
    return pair.WORKLOADS[RUNS.get(row, row)]
