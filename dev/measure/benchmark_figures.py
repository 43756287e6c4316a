# SPDX-License-Identifier: Apache-2.0
"""The figures that dev/measure/benchmark reports, with their words and targets, and the sizes of its two forms."""

from __future__ import annotations

from typing import NamedTuple

DEFAULTS = {"keys": 1_000_000, "size": 1000, "megabytes": 500, "storage": "rocksdb", "scale": 1, "pairs": 2}
SHORT = {"keys": 100_000, "megabytes": 100, "scale": 0.3, "pairs": 1}


class Figure(NamedTuple):
    """A figure of a row. More is better only for the unit /s."""

    key: str  # in the results
    label: str
    unit: str
    noisy: bool = False  # a few slow requests or a random timeout decide it


THROUGHPUT = Figure("throughput", "throughput", "/s")
P50, P99 = Figure("p50", "p50 latency", "ms"), Figure("p99", "p99 latency", "ms", noisy=True)
CPU, PEAK = Figure("cpu", "CPU per request", "µs"), Figure("rss", "peak memory", "MiB")
TIME, LONGEST = Figure("time", "time", "ms"), Figure("longest_put", "slowest put", "ms", noisy=True)
ANONYMOUS = Figure("memory", "anonymous memory", "MiB")
REQUESTS = (THROUGHPUT, P99, CPU, PEAK)
EVENTS = (Figure("throughput", "events", "/s"), Figure("cpu", "CPU per event", "µs"), PEAK)
SECOND = (Figure("answered", "answered requests", "/s"), P50, P99)
CLIENTS = {1: "1 client", 16: "16 clients", 100: "100 clients", 1000: "1,000 clients"}

# The description of each row, with the names of the setup in braces, and its figures.
ROWS: dict[str, tuple[str, tuple[Figure, ...]]] = {
    "calm": (
        "light load: 200 requests/s for {seconds:g} s",
        (
            Figure("start", "startup time", "ms", noisy=True),
            Figure("cpu", "CPU time", "s"),
            P50,
            P99,
            Figure("memory", "resident memory", "MiB"),
        ),
    ),
    "second": ("first second after startup", SECOND),
    "second3": ("first second after startup, three members, TLS", SECOND),
    "first": ("first {first:,} puts, 100 clients", REQUESTS),
    "firstalive": ("first {first:,} keep-alives, 100 clients", REQUESTS),
    "put1": ("puts, 1 client", (THROUGHPUT, P50, P99, CPU, PEAK)),
    **{f"put{n}": (f"puts, {CLIENTS[n]}", REQUESTS) for n in (16, 100, 1000)},
    **{f"put{n}seq": (f"puts to sequential keys, {clients}", REQUESTS) for n, clients in CLIENTS.items()},
    "putbig": ("puts of 64 KiB, 16 clients", REQUESTS),
    "tls": ("puts over mTLS, 100 clients", REQUESTS),
    "txnput100": ("transactions with one put, 100 clients", REQUESTS),
    "txnmixed100": ("mixed transactions, 100 clients", REQUESTS),
    **{f"get{n}": (f"gets, {CLIENTS[n]}", REQUESTS) for n in (100, 1000)},
    "sget100": ("serializable gets, 100 clients", REQUESTS),
    "three": ("gets from three members, 1,000 clients", REQUESTS),
    "range1000": ("range reads of 1,000 keys, 16 clients", REQUESTS),
    "keepalive100": ("lease keep-alives, 100 clients", REQUESTS),
    "watchmax": ("1,000 watchers of one key, unlimited puts", EVENTS),
    "watchfan": ("1,000 watchers of one key, 50 puts/s", (P99, *EVENTS)),
    "kubernetes": (
        "Kubernetes-like load",
        (
            THROUGHPUT,
            Figure("p99", "p99 update latency", "ms", noisy=True),
            Figure("list", "p50 list latency", "ms"),
            CPU,
            PEAK,
        ),
    ),
    "snapshot": (
        "snapshot of {megabytes:,} MB",
        (
            Figure("save", "time to save", "ms"),
            Figure("save_memory", "memory to save", "MiB"),
            Figure("p99", "p99 latency during a save", "ms", noisy=True),
            Figure("status", "time to print its status", "ms"),
            Figure("status_memory", "memory to print its status", "MiB"),
            Figure("restore", "time to restore", "ms"),
            Figure("restore_memory", "memory to restore", "MiB"),
            Figure("healthy", "startup time of three restored members", "ms", noisy=True),
        ),
    ),
    "load": ("loading all keys", (TIME, Figure("cpu", "CPU time", "s"), LONGEST, ANONYMOUS)),
    "count": ("counting all keys", (TIME,)),
    "pages": ("reading 100 pages of 500 keys", (TIME,)),
    "scattered": ("reading 1,000 scattered keys", (Figure("cpu", "CPU time", "ms"),)),
    "compact": ("compacting the large store", (TIME, LONGEST)),
    "idle": ("idle for {idle:g} s after that compaction", (ANONYMOUS, Figure("disk", "size on disk", "MiB"))),
    "expiry": ("expiring {leases:,} leases at once", (TIME,)),
    "killed": ("restarting the large store after SIGKILL", (TIME,)),
    "stopped": (
        "restarting the large store after SIGTERM",
        (TIME, Figure("exit", "time to exit", "ms", noisy=True)),
    ),
}
# Quorate divided by etcd. The target of every other figure is to become no worse.
TARGETS = {
    "range1000.throughput": 1.7,
    "range1000.cpu": 0.4,
    "range1000.rss": 3.5,
    "putbig.throughput": 1.2,
    "putbig.cpu": 0.9,
    "txnmixed100.rss": 3.5,
    "snapshot.save": 1.0,
    "snapshot.restore": 1.0,
    "snapshot.healthy": 1.0,
    "first.throughput": 1.2,
    "first.p99": 1.2,
    "second.answered": 0.7,
    "second3.answered": 0.5,
    "firstalive.throughput": 0.9,
    "keepalive100.throughput": 1.5,
    "watchmax.throughput": 1.3,
    "calm.cpu": 1.0,
    "calm.p99": 1.2,
    "calm.memory": 3,
}
# The table of the README.
HEADLINES = (
    "calm.memory",
    "second3.answered",
    "put1000.throughput",
    "get1000.throughput",
    "three.throughput",
    "range1000.throughput",
    "kubernetes.throughput",
    "compact.time",
    "idle.disk",
    "killed.time",
)
