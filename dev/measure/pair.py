# SPDX-License-Identifier: Apache-2.0
"""Compares one etcd-compatible server (B) with another (A) on one machine. Start it with dev/measure/pair.

  dev/measure/pair --workload put100 --workload get100 --gate 'put100.throughput>=1.7'
  dev/measure/pair --aa       A against itself, to measure the noise of the machine
  dev/measure/pair --list     the workloads and the arguments of the load tool

Method. For each workload, both sides get new data directories and the same flags. They run until the workload ends, so
a JVM stays warm. etcd's `benchmark` loads them in turn: A B, B A, A B and so on. Meanwhile the other side is suspended
with SIGSTOP if it is one member, and idle if it has three (see --exclusive). A run begins when every member answers a
linearizable read and, with three members, all have agreed on a leader for a second. The first run, of --warm requests
(at most twice a measured run), is reported separately as `cold`. With three members the clients use all of them. A run
counts only if the tool saw no error and made all its requests, and the revision rose by exactly the number of puts.

Figures. Throughput and latency come from the tool. cpu: CPU seconds of the members' process groups per million
operations, from just before the load until 0.5 s after it. jit: the part of it that a JVM's compilers used. load_cpu:
that of the tool. written: kB per operation that the members wrote to disk. rss: the sum of VmHWM since the start of the
server. disk: allocated blocks of the data directories. Ratios are B/A of the medians. `pairs` are the lowest and
highest B/A of one pair of runs, and ± is twice the standard error of their mean.

Noise. A workload is NOISY if ± of throughput or cpu exceeds --noise (more pairs help) or is unknown (one pair), or if
other programs and the hypervisor took over 5 % of the machine. With --aa it is also noisy if a ratio differs from 1 by
half of --noise. The report then also names a disk whose sync time, probed before each run, varied by half.

Commands are split as a shell does. They may begin with NAME=value and contain flags and prefixes such as `taskset -c
0`. Progress goes to stderr and tables to stdout; the last line holds all ratios.

Exit codes: 0 success; 1 a gate failed; 2 wrong usage, or a workload could not be measured; 3 --aa found the machine too
noisy; 128+n ended by signal n (14: --time-limit).
"""

from __future__ import annotations

import argparse
import contextlib
import ctypes
import functools
import itertools
import json
import operator
import os
import re
import resource
import shlex
import shutil
import signal
import socket
import statistics
import subprocess
import sys
import tempfile
import time
from collections import defaultdict
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any

Command = tuple[dict[str, str], list[str]]  # environment and words
Figures = dict[str, Any]  # a report, a run or a result, as --json writes it

ETCD = Path(os.environ.get("ETCD_PEERS") or Path.home() / ".cache/etcd-peers") / "3.7.5/bin"
START_LIMIT, RUN_LIMIT = 60, 240  # seconds until a server must answer, until a run of the load tool must have ended
SETTLE = 0.5  # seconds after a run in which CPU time still counts
FOREIGN_LIMIT = 0.05  # share of the machine that other programs may take
TICK, KERNEL = 1 / os.sysconf("SC_CLK_TCK"), -1
LIBC = ctypes.CDLL(None)
END_SIGNALS = {signal.SIGTERM, signal.SIGINT, signal.SIGHUP, signal.SIGALRM}
# Child processes get no variable that configures etcd or names a proxy.
ENVIRONMENT = {
    name: value
    for name, value in os.environ.items()
    if not name.startswith(("ETCD_", "ETCDCTL_")) and not name.lower().endswith("_proxy")
}
METRICS = {
    "throughput": "throughput /s",
    "p50": "p50 ms",
    "p99": "p99 ms",
    "p999": "p99.9 ms",
    "put_p50": "put p50 ms",
    "put_p99": "put p99 ms",
    "cpu": "server cpu s/M",
    "jit": "jit cpu s/M",
    "load_cpu": "load cpu s/M",
    "written": "written kB/op",
    "rss": "peak rss MiB",
    "disk": "disk MiB",
}
LAST_LINE = ("throughput", "p50", "p99", "cpu", "rss", "disk")
COMPARE = {">=": operator.ge, "<=": operator.le, ">": operator.gt, "<": operator.lt}


# ---- workloads
@dataclass(frozen=True)
class Workload:
    """One load: the tool's arguments, with {} for the number of requests, and the meaning of its reports."""

    about: str
    clients: int
    total: int  # requests that take 5-10 s on etcd 3.7.1 with two cores
    args: str
    ops: tuple[int, ...] = (0,)  # the reports that count operations; the first of them gives the latency
    puts: int | None = None  # the report that counts writes, to be found again in the store's revision
    per_request: int = 1  # operations of one request
    latency: bool = True  # False if the latency that the tool reports does not describe the server
    preload: bool = False
    conns: int = 100  # to each member, or one for each client if that is fewer

    def arguments(self, requests: int) -> list[str]:
        conns = min(self.clients, self.conns)
        return [f"--clients={self.clients}", f"--conns={conns}", *self.args.format(requests).split()]


KEYS = "--key-size 8 --val-size {} --key-space-size {} --total {{}}"
FILL = Workload("10,000 keys", 100, 10_000, "put --sequential-keys " + KEYS.format(256, 10_000))
WORKLOADS = {
    f"put{clients}{suffix}": Workload(about, clients, total, f"put{flag} " + KEYS.format(256, 100_000), puts=0)
    for clients, total in ((1, 8_000), (16, 40_000), (100, 60_000), (1000, 100_000))
    for suffix, flag, about in (
        ("", "", "put, random keys out of 100,000"),
        (
            "seq",
            " --sequential-keys",
            "put, keys 0, 1, 2, … from 0 again in each run: new ones in the cold run, then overwrites",
        ),
    )
} | {
    "putbig": Workload("put of 64 KiB, 1,000 random keys", 16, 6_000, "put " + KEYS.format(65_536, 1_000), puts=0),
    "get100": Workload("linearizable get of one key", 100, 80_000, "range pair/one --total {}", preload=True),
    "get1000": Workload("linearizable get of one key", 1000, 120_000, "range pair/one --total {}", preload=True),
    "sget100": Workload(
        "serializable get of one key", 100, 90_000, "range pair/one --consistency s --total {}", preload=True
    ),
    "range1000": Workload(
        "linearizable range of 1,000 keys x 256 B", 16, 4_000, "range range/ --prefix --total {}", preload=True
    ),
    "txnput100": Workload(
        "transaction of 1 put, keys 0, 1, 2, …", 100, 40_000, "txn-put " + KEYS.format(256, 100_000), puts=0
    ),
    "txnmixed100": Workload(
        "transactions: 4 reads (first 100 of all 11,001 keys, linearizable) to 1 put; latency: of the reads",
        100,
        8_000,
        "txn-mixed - --rw-ratio 4 --limit 100 " + KEYS.format(256, 10_000),
        ops=(0, 1),
        puts=1,
        preload=True,
    ),
    "keepalive100": Workload(
        "keep-alive, a lease per client, a stream per call", 100, 60_000, "lease-keepalive --total {}"
    ),
    "watchfan": Workload(
        "1,000 watchers of one key on 10 streams, one client puts 256 B at 50/s (the first 50 at once); "
        "operation: one event at one watcher, latency from the put's answer on (0 if earlier): "
        "p99 is the first burst's; put p50, p99: of these puts",
        10,
        350,
        "watch-latency --streams 10 --watchers-per-stream 100 --put-rate 50 --key-size 8 --val-size 256 --put-total {}",
        ops=(1,),
        puts=0,
        per_request=1000,
    ),
    "watchmax": Workload(
        "1,000 watchers of one key on 10 streams, 10 clients put 4 B as fast as they can; "
        "operation: one event at one watcher",
        10,
        4_500,
        "watch --streams 10 --watch-per-stream 100 --key-size 8 --put-total {}",
        (1,),
        per_request=1000,
        latency=False,
    ),
}


# ---- processes
class Failure(Exception):
    """A workload cannot be measured. The text is for the user."""


def pause(seconds: float) -> None:
    """Waits. Signals that end this program take effect only here, when every child is registered."""
    if came := signal.sigtimedwait(END_SIGNALS, seconds):
        raise SystemExit(128 + came.si_signo)


def prepare_child() -> None:
    signal.pthread_sigmask(signal.SIG_UNBLOCK, END_SIGNALS)
    LIBC.prctl(1, signal.SIGKILL)  # PR_SET_PDEATHSIG: the last resort, if this program is killed hard


def processes() -> Iterator[tuple[int, int, float, bool]]:
    """Yields pid, process group or KERNEL, CPU seconds (with reaped children), and whether the process has ended."""
    for entry in filter(str.isdigit, os.listdir("/proc")):
        with contextlib.suppress(OSError):
            fields = Path("/proc", entry, "stat").read_text(errors="replace").rpartition(") ")[2].split()
            # Group 0 also contains init, which reaps other processes.
            group = KERNEL if fields[1:3] == ["2", "0"] else int(fields[2])
            yield int(entry), group, sum(map(int, fields[11:15])) * TICK, fields[0] in "ZX"


COMPILERS: dict[int, dict[str, float]] = defaultdict(dict)  # by process and thread: the CPU seconds last seen


@functools.cache
def is_compiler(thread: str) -> bool:
    return Path(thread, "comm").read_bytes().startswith((b"C1 Compiler", b"C2 Compiler"))


def compiler_seconds(pid: int) -> float:
    """Returns the CPU time of a JVM's compilers. HotSpot may end one after 0.5 s without work, so call it as often."""
    for thread in (f"/proc/{pid}/task/{entry}" for entry in os.listdir(f"/proc/{pid}/task")):
        with contextlib.suppress(OSError):
            if is_compiler(thread):
                fields = Path(thread, "stat").read_text().rpartition(") ")[2].split()
                COMPILERS[pid][thread] = sum(map(int, fields[11:13])) * TICK
    return sum(COMPILERS[pid].values())


# The children of this program. Each leads its own group and is reaped last, so that a group is signalled only while
# its number cannot belong to another process.
LIVE: dict[int, subprocess.Popen[str]] = {}


def spawn(argv: list[str], **options: Any) -> subprocess.Popen[str]:  # noqa: ANN401 (those of Popen)
    child = subprocess.Popen(argv, start_new_session=True, preexec_fn=prepare_child, **options)
    return LIVE.setdefault(child.pid, child)


def call(
    argv: list[str],
    limit: float,
    env: dict[str, str],
    stdin: str | None = "",
    servers: Sequence[int] = (),
    meanwhile: Callable[[], object] | None = None,
) -> tuple[int, str, str, float]:
    """Runs a command to its end, or kills it if one of `servers` ends: exit status, stdout, stderr, CPU seconds.

    `meanwhile` runs after the command's first line, which is dropped, and before its standard input ends.
    """
    pipes, before = (
        dict.fromkeys(("stdin", "stdout", "stderr"), subprocess.PIPE),
        resource.getrusage(resource.RUSAGE_CHILDREN),
    )
    child, deadline = spawn(argv, env=env, text=True, errors="replace", **pipes), time.monotonic() + limit
    try:
        if meanwhile and child.stdout and child.stdout.readline():
            meanwhile()
    except Exception:
        stop([child.pid])
        raise
    while child.returncode is None:
        try:
            out, err = child.communicate(stdin, timeout=0.5)
        except subprocess.TimeoutExpired:
            stdin = None
            pause(0)
            if any(os.waitid(os.P_PID, pid, os.WEXITED | os.WNOHANG | os.WNOWAIT) for pid in servers):
                send(signal.SIGKILL, [child.pid])
            for pid in servers:
                compiler_seconds(pid)
            if time.monotonic() > deadline:
                stop([child.pid])
                raise Failure(f"not finished within {limit:.0f} s: {shlex.join(argv)}") from None
    del LIVE[child.pid]
    after = resource.getrusage(resource.RUSAGE_CHILDREN)
    return child.returncode, out, err, after.ru_utime + after.ru_stime - before.ru_utime - before.ru_stime


def send(number: int, pids: list[int]) -> None:
    for pid in LIVE.keys() & set(pids):
        os.killpg(pid, number)


def running(pids: list[int]) -> set[int]:
    """Those groups in which a process still runs."""
    return {group for _, group, _, ended in processes() if not ended} & set(pids)


def stop(pids: list[int], grace: float = 2) -> None:
    """Ends the groups with SIGTERM, after `grace` seconds with SIGKILL, and reaps their leaders."""
    for number, limit in ((signal.SIGTERM, grace), (signal.SIGKILL, 10)):
        deadline = time.monotonic() + limit
        send(number, pids)
        send(signal.SIGCONT, pids)
        while running(pids) and time.monotonic() < deadline:
            time.sleep(0.02)
    for pid in LIVE.keys() & set(pids):
        LIVE.pop(pid).wait()  # the other threads of a process end after its first


# ---- servers
def parse_command(text: str) -> Command:
    """`NAME=value … program argument …` as environment and words."""
    words, variables = shlex.split(text), dict(ENVIRONMENT)
    while words and re.match(r"\w+=", words[0]):
        name, _, variables[name] = words.pop(0).partition("=")
    program = shutil.which(os.path.expanduser(words[0])) if words else None
    if not program:
        raise argparse.ArgumentTypeError(f"no such program: {text!r}")
    return variables, [os.path.abspath(program), *words[1:]]


class Cluster:
    """One side: its members' processes, ports and data."""

    def __init__(self, side: str, command: Command, port: int, root: Path, options: argparse.Namespace) -> None:
        self.side, self.command, self.root, self.options = side, command, root, options
        self.ports = [(port + 2 * i, port + 2 * i + 1) for i in range(options.members)]
        self.endpoints = ",".join(f"127.0.0.1:{client}" for client, _ in self.ports)
        self.schemes = ("http", "http")  # for clients and for peers
        self.quota = 8 * 2**30
        self.pids: list[int] = []

    def identities(self) -> list[dict[str, str | Path]]:
        """Returns the flags of each member that the server and the restore of a snapshot have in common."""
        urls = {f"{self.side}{i}": f"{self.schemes[1]}://127.0.0.1:{port}" for i, (_, port) in enumerate(self.ports, 1)}
        return [
            {
                "name": name,
                "data-dir": self.root / "data" / name,
                "initial-advertise-peer-urls": url,
                "initial-cluster": ",".join(f"{other}={peer}" for other, peer in urls.items()),
                "initial-cluster-token": f"pair-{self.side}",
            }
            for name, url in urls.items()
        ]

    def launch(self) -> None:
        """Starts the members, on their data if they have run before."""
        self.pids = []
        (self.root / "data").mkdir(parents=True, exist_ok=True)
        for member in range(len(self.ports)):
            self.pids.append(self.launch_member(member))

    def launch_member(self, member: int, state: str = "new") -> int:
        """Returns the id of its process."""
        for port in self.ports[member]:
            socket.create_server(("127.0.0.1", port)).close()  # fails if it is taken
        identity, client = self.identities()[member], f"{self.schemes[0]}://127.0.0.1:{self.ports[member][0]}"
        flags = identity | {
            "quota-backend-bytes": self.quota,
            "listen-client-urls": client,
            "advertise-client-urls": client,
            "listen-peer-urls": identity["initial-advertise-peer-urls"],
            "initial-cluster-state": state,
        }
        argv = self.command[1] + [f"--{flag}={value}" for flag, value in flags.items()]
        with open(self.root / f"{identity['name']}.log", "wb") as log:
            return spawn(argv, env=self.command[0], cwd=self.root, stdin=subprocess.DEVNULL, stdout=log, stderr=log).pid

    def failure(self, text: str) -> Failure:
        logs = "".join(log.read_text(errors="replace")[-800:] for log in sorted(self.root.glob("*.log")))
        return Failure(f"server {self.side} {text}; its log ends:\n{logs}")

    def ask(self, *words: str, stdin: str = "", must: bool = True, limit: int = 5) -> Any:  # noqa: ANN401 (any JSON value)
        """Returns the output of etcdctl, or None if it fails and need not succeed."""
        flags = [
            f"--endpoints={self.endpoints}",
            "--dial-timeout=2s",
            f"--command-timeout={limit}s",
            "--write-out=json",
        ]
        env, program = self.options.etcdctl
        code, out, err, _ = call([*program, *words, *flags], 6 * limit, env, stdin)
        if code and must:
            raise self.failure(f"does not answer etcdctl {' '.join(words)}: {err.strip()[-300:]}")
        return None if code else json.loads(out)

    def await_ready(self) -> None:
        """Waits until each member answers a linearizable read, and a cluster has had one leader for a second."""
        deadline, since = time.monotonic() + START_LIMIT, 0.0
        agreed: set[tuple[int | None, int | None, str]] = set()
        while len(agreed) != 1 or (len(self.ports) > 1 and time.monotonic() - since < 1):
            late = time.monotonic() > deadline
            if late or running(self.pids) != set(self.pids):
                raise self.failure(f"is not ready after {START_LIMIT} s" if late else "ended")
            pause(0.1)
            healthy = self.ask("endpoint", "health", must=False)
            members = [member["Status"] for member in (healthy and self.ask("endpoint", "status", must=False)) or ()]
            view = {(member.get("leader"), member.get("raftTerm"), member.get("version", "?")) for member in members}
            if view != agreed:
                agreed, since = view, time.monotonic()
        [(_, _, self.version)] = agreed

    def revision(self) -> int:
        return int(self.ask("get", "pair/none")["header"]["revision"])

    def preload(self) -> None:
        """The keys of FILL; `pair/one` and `range/0000` … `range/0999`, 256 B each, by transactions of 100 puts."""
        drive(self, FILL.arguments(FILL.total))
        keys = [f"range/{i:04}" for i in range(1000)] + ["pair/one"]
        for i in range(0, len(keys), 100):
            self.ask("txn", stdin="\n" + "".join(f"put {key} {'v' * 256}\n" for key in keys[i : i + 100]) + "\n\n")
        if (count := len(self.ask("get", "range/", "--prefix", "--keys-only").get("kvs", ()))) != 1000:
            raise self.failure(f"shows {count} of 1,000 preloaded keys")

    def costs(self) -> dict[str, float]:
        """Returns what the members have used so far: microseconds of JIT compilers, and kB written to disk."""
        counters = "".join(Path(f"/proc/{pid}/io").read_text() for pid in self.pids)
        written = sum(map(int, re.findall(r"^write_bytes: (\d+)", counters, flags=re.M)))
        return {"jit": sum(map(compiler_seconds, self.pids)) * 1e6, "written": written / 1000}

    def costs_since(self, before: dict[str, float], operations: int) -> dict[str, float]:
        """Returns the costs per operation."""
        return {name: (cost - before[name]) / operations for name, cost in self.costs().items()}

    def footprint(self) -> tuple[float, float]:
        """MiB: the processes' peak memory, and what the data take on disk."""
        status, blocks = "", 0
        for path in [Path("/proc", str(pid), "status") for pid, group, *_ in processes() if group in self.pids]:
            with contextlib.suppress(OSError):
                status += path.read_text()
        for name in [os.path.join(folder, file) for folder, _, files in os.walk(self.root / "data") for file in files]:
            with contextlib.suppress(OSError):
                blocks += os.lstat(name).st_blocks
        return sum(map(int, re.findall(r"VmHWM:\s+(\d+) kB", status))) / 1024, blocks * 512 / 2**20


# ---- measuring
def parse_reports(text: str) -> list[Figures]:
    """The load tool's reports in its order, latency in ms. Needs --precise, else the tool rounds to 0.1 ms."""
    if errors := re.findall(r"^  \[\d+\]\t.*$", text.partition("Error distribution:")[2], flags=re.M):
        raise Failure("the load tool saw errors: " + "; ".join(error.strip()[:150] for error in errors[:3]))
    reports = []
    for part in re.split(r"^Summary:$", text, flags=re.M)[1:]:
        count = sum(map(int, re.findall(r"^  \S+ \[(\d+)\]\s+\|", part, flags=re.M)))
        given = {percent: float(seconds) * 1000 for percent, seconds in re.findall(r"([\d.]+)% in (\S+) secs", part)}
        # The tool omits a percentile that is 0 (events before the answer of their put) or needs more requests.
        rate = re.search(r"Requests/sec:\s+(\S+)", part)
        if not rate:
            raise Failure("a report of the load tool has no rate")
        missing = 0.0 if count >= 1000 else None
        reports.append(
            {"count": count, "rate": float(rate[1])}
            | {name: given.get(percent, missing) for name, percent in (("p50", "50"), ("p99", "99"), ("p999", "99.9"))}
        )
    return reports


def usage() -> dict[int | str, float]:
    """Returns seconds so far: CPU by process group, of the whole machine (busy), lost to the hypervisor (steal)."""
    used: dict[int | str, float] = defaultdict(float)
    used["at"], used["own"] = time.monotonic(), time.process_time()
    for _, group, cpu, _ in processes():
        used[group] += cpu
    user, nice, system, _, _, irq, softirq, steal = (
        int(ticks) * TICK for ticks in Path("/proc/stat").read_text().split()[1:9]
    )
    used["busy"] = user + nice + system + irq + softirq  # interrupts also count for the interrupted process
    used["steal"] = steal
    return used


def sync_time(folder: Path) -> float:
    """Returns the median microseconds of 50 synced writes of 4 KiB, to distinguish a slow disk from a slow server."""
    ends = []
    with tempfile.TemporaryFile(dir=folder) as file:
        for _ in range(51):
            os.write(file.fileno(), bytes(4096))
            os.fdatasync(file.fileno())
            ends.append(time.perf_counter())
    return statistics.median(after - before for before, after in itertools.pairwise(ends)) * 1e6


def drive(cluster: Cluster, arguments: list[str]) -> tuple[list[Figures], float]:
    """The load tool's reports and its CPU seconds."""
    env, program = cluster.options.bench
    argv = [*program, f"--endpoints={cluster.endpoints}", "--precise", *arguments]
    code, out, err, cpu = call(argv, RUN_LIMIT, env, servers=cluster.pids)
    if code:
        raise cluster.failure(f"made the load tool end with {code}: {err.strip()[-300:]}")
    return parse_reports(out), cpu


def measure(cluster: Cluster, load: Workload, requests: int, title: str) -> Figures:
    """One run of the load tool, and what it cost the server; the other side does nothing."""
    send(signal.SIGCONT, cluster.pids)
    cluster.await_ready()
    sync, revision, costs, before = sync_time(cluster.root), cluster.revision(), cluster.costs(), usage()
    reports, load_cpu = drive(cluster, load.arguments(requests))
    pause(SETTLE)
    used = usage()
    for key, seconds in before.items():
        used[key] -= seconds
    counted = [reports[i] for i in load.ops if i < len(reports)]
    ops, puts = sum(report["count"] for report in counted), reports[load.puts] if load.puts is not None else None
    if ops != requests * load.per_request:
        raise cluster.failure(f"did {ops:,} operations instead of {requests * load.per_request:,}")
    if puts and (written := cluster.revision() - revision) != puts["count"]:
        raise cluster.failure(f"answered {puts['count']:,} puts but its revision rose by {written:,}")
    cpu, machine = sum(used[pid] for pid in cluster.pids), used["at"] * (os.cpu_count() or 1)
    rss, disk = cluster.footprint()
    run = {
        "throughput": sum(report["rate"] for report in counted),
        "cpu": cpu / ops * 1e6,
        "load_cpu": load_cpu / ops * 1e6,
        **cluster.costs_since(costs, ops),
        "rss": rss,
        "disk": disk,
        "seconds": used["at"],
        "sync_us": sync,
        "steal": used["steal"] / machine,
        "others": max(0, used["busy"] - cpu - load_cpu - used[KERNEL] - used["own"]) / machine,
    }
    if load.latency:
        run |= {name: counted[0][name] for name in ("p50", "p99", "p999")}
    if puts and puts is not counted[0]:
        run |= {f"put_{name}": puts[name] for name in ("p50", "p99")}
    os.sync()  # so that the dirty pages of this run are not written during the next
    if cluster.options.exclusive:
        send(signal.SIGSTOP, cluster.pids)
    print(
        f"{title} {cluster.side}: {figure(run['throughput'])}/s, p99 {figure(run.get('p99'))} ms, "
        f"cpu {figure(run['cpu'])} s/M; "
        f"{used['at']:.1f} s, others {run['others']:.0%}, steal {run['steal']:.0%}, sync {sync:.0f} µs",
        file=sys.stderr,
    )
    return run


def compare(name: str, options: argparse.Namespace, root: Path) -> Figures:
    """All runs of one workload; `failed` says why if it could not be measured."""
    load, sides = WORKLOADS[name], []
    requests = max(load.clients, round(load.total * options.scale))
    warm = max(load.clients, min(options.warm, 2 * requests))  # enough that every client has one
    result: Figures = {
        "about": load.about,
        "command": " ".join(load.arguments(requests)),
        "warm": warm,
        "cold": {},
        "runs": [],
    }
    try:
        for side, command, port in (("A", options.a, options.base_port), ("B", options.b, options.base_port + 10)):
            cluster = Cluster(side, command, port, root / f"{name}-{side}", options)
            sides.append(cluster)
            cluster.launch()
            cluster.await_ready()
            if load.preload:
                cluster.preload()
            result["cold"][side] = measure(cluster, load, warm, f"{name} cold")
        result["versions"] = {cluster.side: cluster.version for cluster in sides}
        for pair in range(options.pairs):
            for cluster in sides if pair % 2 == 0 else sides[::-1]:
                run = measure(cluster, load, requests, f"{name} {pair + 1}/{options.pairs}")
                result["runs"].append({"pair": pair, "side": cluster.side} | run)
        result["summary"] = summary(result["runs"])
        result["noise"] = noise(result, options.noise, options.aa)
    except (Failure, OSError, ValueError, LookupError) as failure:
        result["failed"] = str(failure)
    finally:
        stop([pid for cluster in sides for pid in cluster.pids])
        for cluster in sides:
            shutil.rmtree(cluster.root / "data", ignore_errors=True)
    return result


# ---- reporting
def ratio(b: float | None, a: float | None) -> float | None:
    return b / a if a and b is not None else None


def figure(value: float | None) -> str:
    return (
        "-"
        if value is None
        else f"{value:,.0f}"
        if value >= 1000
        else f"{value:.1f}"
        if value >= 10
        else f"{value:.3f}"
    )


def summary(runs: list[Figures]) -> dict[str, Figures]:
    result = {}
    for metric in METRICS:
        if all(run.get(metric) is not None for run in runs):
            a, b = ([run[metric] for run in runs if run["side"] == side] for side in "AB")
            middles = statistics.median(a), statistics.median(b)
            pairs = [of_b / of_a for of_a, of_b in zip(a, b, strict=True) if of_a]
            error = 2 * statistics.stdev(pairs) / len(pairs) ** 0.5 if len(pairs) > 1 else None
            result[metric] = {
                "a": middles[0],
                "b": middles[1],
                "ratio": ratio(middles[1], middles[0]),
                "error": error,
                "min": min(pairs, default=None),
                "max": max(pairs, default=None),
            }
    return result


def noise(result: Figures, limit: float, same: bool) -> list[str]:
    """Returns the reasons why the figures of a workload are unreliable."""
    reasons, runs = [], result["runs"]
    for metric in ("throughput", "cpu"):
        middle, error = result["summary"][metric]["ratio"] or 0, result["summary"][metric]["error"]
        if error is None or error > limit * middle or (same and abs(middle - 1) > limit / 2):
            reasons.append(f"{metric} B/A {middle:.2f} ± {figure(error)}")
    if (taken := max(run["others"] + run["steal"] for run in runs)) > FOREIGN_LIMIT:
        reasons.append(f"others took up to {taken:.0%} of the machine")
    fast, slow = min(run["sync_us"] for run in runs), max(run["sync_us"] for run in runs)
    if (reasons and slow > 1.5 * fast) or slow < 20:
        reasons.append(f"a disk sync took {fast:.0f} .. {slow:.0f} µs" + ": not on a disk? use --dir" * (slow < 20))
    return reasons


def print_result(name: str, result: Figures) -> None:
    print(f"\n{name}: {result['about']}\n  {result['command']}")
    if "failed" in result:
        print(f"  FAILED: {result['failed']}", flush=True)
        return
    print(f"  {'':16}{'A ' + result['versions']['A']:>12}{'B ' + result['versions']['B']:>12}{'B/A':>8}{'±':>8}  pairs")
    for metric, row in result["summary"].items():
        a, b, middle, error, low, high = (figure(row[key]) for key in ("a", "b", "ratio", "error", "min", "max"))
        print(f"  {METRICS[metric]:16}{a:>12}{b:>12}{middle:>8}{error:>8}  {low} .. {high}")
    for metric in ("throughput", "p50", "p99", "cpu"):
        a, b = (result["cold"][side].get(metric) for side in "AB")
        print(
            f"  {'cold ' + metric:16}{figure(a):>12}{figure(b):>12}{figure(ratio(b, a)):>8}"
            f"  first {result['warm']:,} requests"
        )
    print(*(f"  NOISY: {reason}\n" for reason in result["noise"]), sep="", end="", flush=True)


def finish(options: argparse.Namespace, results: dict[str, Figures], ended_by: int | None) -> int:
    """Prints gates and the last line, writes the file; returns the exit status."""
    gates, noisy = [], [name for name, result in results.items() if result.get("noise")]
    failed = [name for name, result in results.items() if "failed" in result]
    print()
    for text, name, metric, op, bound in options.gate:
        value = results.get(name, {}).get("summary", {}).get(metric, {}).get("ratio")
        gates.append({"gate": text, "value": value, "passed": value is not None and COMPARE[op](value, bound)})
        print(f"gate {text}: {figure(value)} {'ok' if gates[-1]['passed'] else 'FAILED'}")
    for text, names in ("not measured", failed), ("too noisy, repeat when the machine is calmer", noisy):
        print(f"{text}: {' '.join(names)}\n" if names else "", end="")
    if options.aa and results and not failed + noisy:
        print("calm enough: A against itself stays within the limits")
    if options.json:
        about = {"arguments": sys.argv[1:], "kernel": os.uname().release, "cores": os.cpu_count(), "time": time.time()}
        options.json.write_text(
            json.dumps(about | {"workloads": results, "gates": gates, "ended_by": ended_by}, indent=1) + "\n"
        )
    print(
        " ".join(
            f"{name}.{metric}={row['ratio']:.3f}"
            for name, result in results.items()
            for metric, row in result.get("summary", {}).items()
            if metric in LAST_LINE and row["ratio"] is not None
        )
    )
    return ended_by or (
        1 if not all(gate["passed"] for gate in gates) else 2 if failed else 3 if options.aa and noisy else 0
    )


# ---- the program
def parse_gate(text: str) -> tuple[str, str, str, str, float]:
    found = re.fullmatch(r"(\w+)\.(\w+)(>=|<=|>|<)(\d+\.?\d*)", text.replace(" ", ""))
    if not found or found[1] not in WORKLOADS or found[2] not in METRICS:
        raise argparse.ArgumentTypeError(f"not workload.metric>=number: {text!r}; metrics: {' '.join(METRICS)}")
    return text, found[1], found[2], found[3], float(found[4])


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(
        prog="dev/measure/pair", description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    add = parser.add_argument
    add("--a", type=parse_command, metavar="COMMAND", help="server A, the reference")
    add("--b", type=parse_command, metavar="COMMAND", help="server B, the one in question")
    add("--aa", action="store_true", help="two instances of A: how far ratios stray on this machine")
    add(
        "--workload",
        action="append",
        choices=WORKLOADS,
        metavar="NAME",
        help=f"repeatable; default all: {' '.join(WORKLOADS)}",
    )
    add(
        "--pairs", type=int, choices=range(1, 100), default=3, metavar="N", help="runs of each side (3; even is fairer)"
    )
    add("--members", type=int, choices=(1, 3), default=1)
    add(
        "--dir",
        type=Path,
        metavar="WORKDIR",
        help="data and logs go to a new folder in here (logs stay); default: temporary",
    )
    add("--base-port", type=int, default=24790, help="A takes up to 6 ports from here, B from 10 above (24790)")
    add("--warm", type=int, default=20_000, metavar="REQUESTS", help="first run of each server, not compared (20000)")
    add("--scale", type=float, default=1.0, help="factor on the number of requests of measured runs")
    add(
        "--exclusive",
        action=argparse.BooleanOptionalAction,
        help="suspend the other side while one is measured; default only for one member, as three would elect anew",
    )
    add("--json", type=Path, metavar="FILE", help="write everything measured here")
    add(
        "--gate",
        action="append",
        type=parse_gate,
        default=[],
        metavar="W.METRIC>=X",
        help="exit 1 unless the ratio B/A holds",
    )
    add("--noise", type=float, default=0.15, help="relative error of a ratio from which it is called noisy (0.15)")
    add("--time-limit", type=int, default=7200, metavar="SECONDS", help="for everything (7200)")
    add("--bench", type=parse_command, default=str(ETCD / "etcd-benchmark"), metavar="COMMAND", help="the load tool")
    add("--etcdctl", type=parse_command, default=str(ETCD / "etcdctl"), metavar="COMMAND")
    listing = "\n".join(
        f"{name}: {load.about}\n  {' '.join(load.arguments(load.total))}" for name, load in WORKLOADS.items()
    )
    add("--list", action="version", version=listing, help="print the workloads and end")
    options = parser.parse_args()
    options.workload = list(dict.fromkeys(options.workload or WORKLOADS))
    options.exclusive = options.members == 1 if options.exclusive is None else options.exclusive
    options.b = options.a if options.aa else options.b
    if not (options.a and options.b):
        parser.error("--a and --b are needed, or --a and --aa")
    if idle := [gate[0] for gate in options.gate if gate[1] not in options.workload]:
        parser.error(f"gate on a workload that is not run: {' '.join(idle)}")
    return options


def main() -> int:
    options = parse_arguments()
    os.makedirs(options.dir or tempfile.gettempdir(), exist_ok=True)
    signal.pthread_sigmask(signal.SIG_BLOCK, END_SIGNALS)
    signal.alarm(options.time_limit)
    root = Path(tempfile.mkdtemp(prefix="pair-", dir=options.dir)).resolve()
    results, ended_by = {}, None
    try:
        for name in options.workload:
            results[name] = compare(name, options, root)
            print_result(name, results[name])
    except SystemExit as ended:
        if not isinstance(ended.code, int):
            raise
        ended_by = ended.code
        print(f"ended by {signal.Signals(ended_by - 128).name}", file=sys.stderr)
    finally:
        stop(list(LIVE))
        if not options.dir:
            shutil.rmtree(root, ignore_errors=True)
    return finish(options, results, ended_by)


if __name__ == "__main__":
    sys.exit(main())
