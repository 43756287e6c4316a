# SPDX-License-Identifier: Apache-2.0
"""Measures Quorate beside real etcd. It first builds both. Requires Linux, Python 3.15, Go 1.27, OpenSSL, a JDK, Maven.

  dev/measure/benchmark --json page.json page                the rows of docs/performance.md; needs an idle machine
  dev/measure/benchmark --report page.json --write           writes them into that page and README.md
  dev/measure/benchmark --json all.json                      all rows
  dev/measure/benchmark --json three.json three              only the rows with three members
  dev/measure/benchmark --short --beside HEAD~5              ten minutes; lists what has become worse since that commit
  dev/measure/benchmark --record DIR calm compact            two rows, with a flight recording of each
  dev/measure/benchmark --alone --keys 100000 --size 100     the rows of the large store, without etcd

docs/contributors/benchmarks.md describes the method. Progress goes to stderr and the table to stdout. Results are saved
after each run.
Exit codes: 0 success; 2 wrong usage, or a row could not be measured; 128+n ended by signal n.
"""

from __future__ import annotations

import argparse
import os
import re
import signal
import subprocess
import sys
import tempfile
import time
from pathlib import Path

import benchmark_report
import benchmark_sides
import pair
from benchmark_figures import DEFAULTS, SHORT
from benchmark_rows import LARGE, PARTS, ROWS, Benchmark
from benchmark_sides import BUILT, PORTABLE, TOP, Side
from pair import Failure, Figures

JOIN_LIMIT = 240  # seconds


def machine(java: str) -> Figures:
    model = re.search(r"model name\s*: (.*)", Path("/proc/cpuinfo").read_text())
    gibibytes = os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGE_SIZE") / 2**30
    return {
        "hardware": f"{len(os.sched_getaffinity(0))} cores of {model[1] if model else os.uname().machine}, "
        f"{gibibytes:.0f} GiB of memory, Linux {os.uname().release.split('-')[0]}",
        "java": " ".join([java, *os.environ.get("QUORATE_JAVA_OPTS", "").split()]),
    }


def command(options: argparse.Namespace) -> str:
    """Returns the command line with all that affects the results, and without this machine's paths."""
    words = ["dev/measure/benchmark"]
    for name, default in (DEFAULTS | {"join_limit": JOIN_LIMIT}).items():
        if (value := getattr(options, name)) != default:
            words.append(f"--{name.replace('_', '-')} {value}")
    flags = {"alone": "--alone", "beside": "--beside COMMIT", "dist": "--dist DIR", "record": "--record DIR"}
    return " ".join([*words, *(flag for name, flag in flags.items() if getattr(options, name)), *options.names])


def describe(options: argparse.Namespace, sides: list[Side]) -> Figures:
    modes = {"alone": options.alone, "command": command(options)}
    java = {side.name: side.java for side in sides}
    modes["portable_java"] = java.get(PORTABLE, "")
    return machine(java["quorate"]) | modes | {name: getattr(options, name) for name in DEFAULTS}


def parse_arguments() -> argparse.Namespace:
    def absolute(text: str) -> Path:
        return Path(text).resolve()

    parser = argparse.ArgumentParser(
        prog="dev/measure/benchmark", description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    add = parser.add_argument
    add("names", nargs="*", metavar="ROW", help=f"default all: {' '.join(ROWS)}; or several rows: {' '.join(PARTS)}")
    short = " ".join(f"--{name} {value}" for name, value in SHORT.items())
    add("--short", action="store_true", help=f"all rows in about ten minutes: the defaults become {short}")
    add("--beside", metavar="COMMIT", help="or a distribution's folder: a third side, to list what has become worse")
    add("--keys", type=int, metavar="N", help="keys of the large store, at least 1000 (%(default)s)")
    add("--size", type=int, metavar="BYTES", help="of its values and those of calm (%(default)s)")
    add("--megabytes", type=int, metavar="N", help="of the values in the snapshot (%(default)s)")
    add("--gigabytes", type=float, metavar="N", help="of the values in the store of join, at least 0.1 (%(default)s)")
    add("--join-limit", type=float, default=JOIN_LIMIT, metavar="SECONDS", help="for a join to catch up (%(default)s)")
    add("--alone", action="store_true", help="without etcd; by default the rows of the large store, from load on")
    add("--storage", metavar="ENGINE", help="of Quorate (%(default)s)")
    add("--dist", type=absolute, metavar="DIR", help="a distribution or a folder with packages, instead of a build")
    add("--record", type=absolute, metavar="DIR", help="save a flight recording of each row's last run; slows Quorate")
    add("--pairs", type=int, metavar="N", help="runs of each side in most rows (%(default)s)")
    add("--scale", type=float, help="factor on requests, leases and durations (%(default)s)")
    add("--dir", type=absolute, help="holds the data meanwhile; must be on a disk (the temporary directory)")
    add("--base-port", type=int, default=24790, metavar="PORT", help="the first of 46 ports on loopback (24790)")
    add("--json", type=absolute, default=BUILT / time.strftime("%Y%m%d-%H%M%S.json"), metavar="FILE")
    add("--report", type=Path, nargs="+", metavar="FILE", help="only print saved results")
    add("--write", action="store_true", help="with --report of one file: update docs/performance.md and README.md")
    parser.set_defaults(**DEFAULTS)
    if parser.parse_args().short:
        parser.set_defaults(**SHORT)
    options = parser.parse_args()
    options.rows = [row for name in options.names for row in PARTS.get(name, (name,))]
    if unknown := set(options.rows) - set(ROWS):
        parser.error(f"unknown row: {' '.join(sorted(unknown))}")
    if options.keys < 1000 or min(options.size, options.megabytes, options.pairs, options.scale) <= 0:
        parser.error("--keys must be at least 1000, and --size, --megabytes, --pairs and --scale positive")
    if options.gigabytes < 0.1 or options.join_limit <= 0:
        parser.error("--gigabytes must be at least 0.1, and --join-limit positive")
    if options.write and len(options.report or ()) != 1:
        parser.error("--write needs --report with one file, so that the documents describe one run")
    return options


def measure(options: argparse.Namespace) -> bool:
    benchmark_sides.build_tools()
    sides = [] if options.alone else [benchmark_sides.etcd()]
    if options.beside:
        sides.append(benchmark_sides.earlier(options.beside, options.storage))
    # Two commits are compared on the same Java.
    build = benchmark_sides.build_checkout if options.beside else benchmark_sides.build_packages
    sides += benchmark_sides.quorate(options.dist or build(), options.storage, variants="page" not in options.names)
    for folder in filter(None, (options.record, options.dir, options.json.parent)):
        folder.mkdir(parents=True, exist_ok=True)
    signal.pthread_sigmask(signal.SIG_BLOCK, pair.END_SIGNALS)
    with tempfile.TemporaryDirectory(prefix="benchmark-", dir=options.dir) as root:
        benchmark = Benchmark(options, describe(options, sides), sides, Path(root))
        try:
            benchmark.run(options.rows or list(LARGE if options.alone else ROWS))
        finally:
            pair.stop(list(pair.LIVE))
    if benchmark.figures:
        print(f"saved in {options.json}", file=sys.stderr)
        benchmark_report.report([options.json])
    if benchmark.failed:
        print(f"not measured: {', '.join(dict.fromkeys(benchmark.failed))}", file=sys.stderr)
    return not benchmark.failed


def main() -> int:
    options = parse_arguments()
    try:
        if not options.report:
            return 0 if measure(options) else 2
        benchmark_report.report(options.report)
        if options.write:
            benchmark_report.write(options.report[0], TOP)
        return 0
    except (Failure, OSError, ValueError, subprocess.CalledProcessError) as failure:
        print(f"benchmark: {failure}", file=sys.stderr)
        return 2


if __name__ == "__main__":
    sys.exit(main())
