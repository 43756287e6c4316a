# SPDX-License-Identifier: Apache-2.0
"""The members of one side of dev/measure/benchmark, and what can be measured on them."""

from __future__ import annotations

import argparse
import contextlib
import functools
import json
import os
import re
import shlex
import signal
import subprocess
import time
from collections.abc import Callable
from pathlib import Path

import pair
from benchmark_sides import SCALE, Side
from pair import Cluster, Failure, Figures

LOAD_LIMIT = 3600  # seconds for one load of dev/measure/scale, or one command
EXIT_LIMIT = 120  # seconds
RECORDING = ["name=row", "settings=profile"]


@functools.cache
def certificate(folder: Path) -> tuple[Path, Path]:
    """Returns a certificate and its key. It is its own authority, and serves members and clients alike."""
    files = folder / "certificate.pem", folder / "key.pem"
    subject = ["-subj", "/CN=benchmark", "-addext", "subjectAltName=IP:127.0.0.1"]
    argv = ["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", *subject]
    code, _, err, _ = pair.call([*argv, "-out", str(files[0]), "-keyout", str(files[1])], 60, pair.ENVIRONMENT)
    if code:
        raise Failure(f"openssl cannot create a certificate: {err.strip()[-300:]}")
    return files


class Server(Cluster):
    """One member or three, not yet started. `tls` turns on mTLS for clients and peers."""

    def __init__(self, programs: Side, port: int, folder: Path, members: int, tls: bool) -> None:
        self.programs = programs
        server, client = [str(programs.server), *programs.flags], []
        self.identity: list[str] = []  # flags of a client
        if tls:
            public, key = certificate(folder)
            flags = f"cert-file={public}", f"key-file={key}", f"trusted-ca-file={public}", "client-cert-auth"
            server += [prefix + flag for prefix in ("--", "--peer-") for flag in flags]
            self.identity = [f"--cert={public}", f"--key={key}"]
            client = [*self.identity, f"--cacert={public}"]
        tools = argparse.Namespace(
            members=members,
            exclusive=False,
            bench=(pair.ENVIRONMENT, [str(pair.ETCD / "etcd-benchmark"), *client]),
            etcdctl=(pair.ENVIRONMENT, [str(pair.ETCD / "etcdctl"), *client]),
        )
        super().__init__(programs.name, (pair.ENVIRONMENT, server), port, folder / programs.name, tools)
        self.schemes = ("https", "https") if tls else ("http", "http")

    def await_ready(self) -> None:
        self.load("ready")

    def start(self) -> float:
        """Returns the milliseconds from the start of the processes until each has answered a linearizable read."""
        began = time.time() * 1000
        self.launch()
        return float(self.load("ready")["at"]) - began

    def load(self, name: str, meanwhile: Callable[[], object] | None = None, /, **flags: float | str) -> Figures:
        """Runs a load of dev/measure/scale, and adds the CPU seconds of the server to its figures.

        `meanwhile` is for the loads `writes` and `join`, and may end or add members. The CPU seconds are then 0.
        """
        flags = {"endpoints": self.endpoints, **flags}
        argv = [str(SCALE), *self.identity, *(f"-{flag}={value}" for flag, value in flags.items()), name]
        before, watched = pair.usage(), [] if meanwhile else self.pids
        code, out, err, _ = pair.call(argv, LOAD_LIMIT, pair.ENVIRONMENT, servers=watched, meanwhile=meanwhile)
        if code:
            raise self.failure(f"failed under the load {name}: {err.strip()[-300:]}")
        after = pair.usage()
        return dict(json.loads(out), cpu=sum(after[pid] - before[pid] for pid in watched))

    def leader_last(self) -> list[int]:
        """Returns the numbers of the members."""
        statuses = [member["Status"] for member in self.ask("endpoint", "status")]
        leads = [status.get("leader") == status["header"]["member_id"] for status in statuses]
        if sum(leads) != 1:
            raise self.failure(f"has {sum(leads)} leaders")
        return sorted(range(len(leads)), key=leads.__getitem__)

    def end_member(self, member: int, number: signal.Signals) -> None:
        pair.send(number, [self.pids[member]])
        deadline = time.monotonic() + EXIT_LIMIT
        while not os.waitid(os.P_PID, self.pids[member], os.WEXITED | os.WNOHANG | os.WNOWAIT):
            if time.monotonic() > deadline:
                raise self.failure(f"still runs {EXIT_LIMIT} s after {number.name}")
            pair.pause(0.01)
        pair.stop([self.pids[member]])

    def relaunch(self, member: int, load: str = "ready") -> Figures:
        """Starts a member that has ended, and sends a load to it alone."""
        self.pids[member] = self.launch_member(member)
        return self.load(load, endpoints=self.endpoints.split(",")[member])

    def join(self, **flags: float) -> Figures:
        """Adds a learner to a single member under the load `join`. Fails unless it catches up within the time limit."""
        self.ports.append((self.ports[0][0] + 2, self.ports[0][1] + 2))
        leader, learner = self.identities()

        def add() -> None:
            peer = f"--peer-urls={learner['initial-advertise-peer-urls']}"
            self.ask("member", "add", str(learner["name"]), "--learner", peer)
            self.pids.append(self.launch_member(1, "existing"))

        figures = self.load("join", add, joiner=f"127.0.0.1:{self.ports[1][0]}", **flags)
        snapshots = (self.root / f"{leader['name']}.log").read_text(errors="replace").count('"sending merged snapshot"')
        if not figures["caught_up"]:
            raise self.failure(
                f"has a new member that has not caught up after {flags['seconds']:g} s "
                f"(snapshots: {snapshots}, p99 latency of puts: {figures['p99']:.0f} ms)"
            )
        return {"time": figures["time"], "p99": figures["p99"], "snapshots": snapshots}

    def tool(self, name: str, *words: str | Path, meanwhile: Callable[[], object] = tuple) -> tuple[float, float]:
        """Runs the side's own etcdctl or etcdutl. Returns the milliseconds and its peak resident memory in MiB."""
        argv, began = [str(word) for word in (self.programs.tools / name, *words)], time.monotonic()
        self.root.mkdir(exist_ok=True)
        with open(self.root / "tool.out", "w+", errors="replace") as out:
            child = pair.spawn(argv, env=pair.ENVIRONMENT, stdin=subprocess.DEVNULL, stdout=out, stderr=out)
            try:
                meanwhile()
                while not (ended := os.wait4(child.pid, os.WNOHANG))[0]:
                    if time.monotonic() > began + LOAD_LIMIT:
                        raise Failure(f"not finished within {LOAD_LIMIT} s: {shlex.join(argv)}")
                    pair.pause(0.005)
            except Failure:
                pair.stop([child.pid])
                raise
            pair.LIVE.pop(child.pid).returncode = ended[1]
            if ended[1]:
                out.seek(0)
                raise Failure(f"{shlex.join(argv)} failed: {out.read().strip()[-300:]}")
        return (time.monotonic() - began) * 1000, ended[2].ru_maxrss / 1024

    def hashes(self, revision: int) -> set[int]:
        """Returns the hashes of the members' keys up to a revision."""
        return {member["HashKV"]["hash"] for member in self.ask("endpoint", "hashkv", f"--rev={revision}", limit=600)}

    def memory(self, line: str) -> float:
        """Returns the members' sum of a line of /proc/PID/status in MiB."""
        texts = [Path(f"/proc/{pid}/status").read_text() for pid in self.pids]
        return sum(int(text.partition(f"{line}:")[2].split()[0]) for text in texts) / 1024

    def store_size(self) -> float:
        """Returns the MiB on disk, without the Raft log."""
        blocks = 0
        for path in (self.root / "data").rglob("*"):
            with contextlib.suppress(FileNotFoundError):
                blocks += 0 if path.parent.name == "wal" else path.stat().st_blocks
        return blocks / 2048

    def begin_recording(self) -> None:
        """Begins a new flight recording, also in the processes that start from now on."""
        java = f"{os.environ.get('QUORATE_JAVA_OPTS', '')} -XX:StartFlightRecording={','.join(RECORDING)}"
        self.command = pair.ENVIRONMENT | {"QUORATE_JAVA_OPTS": java}, self.command[1]
        for pid in self.pids:
            jcmd(pid, "JFR.stop", RECORDING[0])
            jcmd(pid, "JFR.start", *RECORDING)

    def save_recording(self, stem: Path) -> None:
        for i, pid in enumerate(self.pids, 1):
            name = f"{stem}-{i}" if len(self.pids) > 1 else stem
            jcmd(pid, "JFR.dump", RECORDING[0], f'filename="{name}.jfr"')


def jcmd(pid: int, *words: str) -> None:
    """Calls the jcmd of the JDK that runs the process."""
    program = Path(f"/proc/{pid}/exe").resolve().with_name("jcmd")
    code, out, err, _ = pair.call([str(program), str(pid), *words], 120, pair.ENVIRONMENT)
    if code or not re.search("(Started|Stopped|Dumped) recording", out):
        raise Failure(f"jcmd {' '.join(words)}: {out}{err}")
