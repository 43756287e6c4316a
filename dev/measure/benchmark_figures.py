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
P50, P99 = Figure("p50", "p50", "ms"), Figure("p99", "p99", "ms", noisy=True)
CPU, PEAK = Figure("cpu", "CPU per request", "µs"), Figure("rss", "peak memory", "MiB")
TIME, LONGEST = Figure("time", "time", "ms"), Figure("longest_put", "longest put", "ms", noisy=True)
ANONYMOUS = Figure("memory", "anonymous memory", "MiB")
REQUESTS = (THROUGHPUT, P99, CPU, PEAK)
EVENTS = (Figure("throughput", "events", "/s"), Figure("cpu", "CPU per event", "µs"), PEAK)
SECOND = (Figure("answered", "answered requests", "/s"), P50, P99)
CLIENTS = {1: "1 client", 16: "16 clients", 100: "100 clients", 1000: "1,000 clients"}

# The description of each row, with the names of the setup in braces, and its figures.
ROWS: dict[str, tuple[str, tuple[Figure, ...]]] = {
    "calm": (
        "new server, 200 requests/s for {seconds:g} s",
        (
            Figure("start", "start", "ms", noisy=True),
            Figure("cpu", "CPU", "s"),
            P50,
            P99,
            Figure("memory", "resident memory", "MiB"),
        ),
    ),
    "second": ("first second of one member", SECOND),
    "second3": ("first second of three members with TLS", SECOND),
    "first": ("first {first:,} puts of 100 clients", REQUESTS),
    "firstalive": ("first {first:,} keep-alives of 100 clients", REQUESTS),
    "put1": ("1 client, put", (THROUGHPUT, P50, P99, CPU, PEAK)),
    **{f"put{n}": (f"{CLIENTS[n]}, put", REQUESTS) for n in (16, 100, 1000)},
    **{f"put{n}seq": (f"{clients}, put in sequence", REQUESTS) for n, clients in CLIENTS.items()},
    "putbig": ("16 clients, put of 64 KiB", REQUESTS),
    "tls": ("100 clients with TLS, put", REQUESTS),
    "txnput100": ("100 clients, transaction with a put", REQUESTS),
    "txnmixed100": ("100 clients, transactions that list or put", REQUESTS),
    **{f"get{n}": (f"{CLIENTS[n]}, get", REQUESTS) for n in (100, 1000)},
    "sget100": ("100 clients, serializable get", REQUESTS),
    "three": ("three members, 1,000 clients, get", REQUESTS),
    "range1000": ("16 clients, list of 1,000 keys", REQUESTS),
    "keepalive100": ("100 clients, keep-alive", REQUESTS),
    "watchmax": ("one key, 1,000 watchers", EVENTS),
    "watchfan": ("one key, 1,000 watchers, 50 puts/s", (P99, *EVENTS)),
    "kubernetes": (
        "the pattern of Kubernetes",
        (
            THROUGHPUT,
            Figure("p99", "p99 of updates", "ms", noisy=True),
            Figure("list", "p50 of lists", "ms"),
            CPU,
            PEAK,
        ),
    ),
    "snapshot": (
        "snapshot of {megabytes:,} MB",
        (
            Figure("save", "time to save", "ms"),
            Figure("save_memory", "memory to save", "MiB"),
            Figure("p99", "p99 during a save", "ms", noisy=True),
            Figure("status", "time for the status", "ms"),
            Figure("status_memory", "memory for the status", "MiB"),
            Figure("restore", "time to restore", "ms"),
            Figure("restore_memory", "memory to restore", "MiB"),
            Figure("healthy", "start of three restored members", "ms", noisy=True),
        ),
    ),
    "load": ("load of all keys", (TIME, Figure("cpu", "CPU", "s"), LONGEST, ANONYMOUS)),
    "count": ("count of all keys", (TIME,)),
    "pages": ("100 pages of 500 keys", (TIME,)),
    "scattered": ("1,000 scattered keys", (Figure("cpu", "CPU", "ms"),)),
    "compact": ("compaction, a quarter overwritten", (TIME, LONGEST)),
    "idle": ("then idle for {idle:g} s", (ANONYMOUS, Figure("disk", "size on disk", "MiB"))),
    "expiry": ("{leases:,} leases expire together", (TIME,)),
    "killed": ("restart after SIGKILL", (TIME,)),
    "stopped": ("restart after SIGTERM", (TIME, Figure("exit", "time to exit", "ms", noisy=True))),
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
    "range1000.throughput",
    "kubernetes.throughput",
    "compact.time",
    "idle.disk",
    "killed.time",
)
