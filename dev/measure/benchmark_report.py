# SPDX-License-Identifier: Apache-2.0
"""Turns the saved results of dev/measure/benchmark into Markdown tables and a chart."""

from __future__ import annotations

import json
import math
import statistics
from collections import Counter
from dataclasses import dataclass
from pathlib import Path

from pair import Figures

BEGIN = "<!-- begin of the part that dev/measure/benchmark writes -->\n"
END = "<!-- end of the part that dev/measure/benchmark writes -->\n"
WORKLOADS = {
    "calm": "new server, 200 requests/s for {seconds:g} s",
    "first": "first {puts:,} puts of 100 clients",
    "put1": "warm, 1 client, put",
    "put1000": "warm, 1,000 clients, put",
    "get1000": "warm, 1,000 clients, get",
    "three": "three members, 1,000 clients, get",
    "watch": "one key, 1,000 watchers",
    "load": "load of all keys",
    "count": "count of all keys",
    "pages": "100 pages of 500 keys",
    "scattered": "1,000 scattered keys",
    "compact": "compaction, a quarter overwritten",
    "idle": "then idle for {idle:g} s",
    "expiry": "{leases:,} leases expire together",
    "killed": "restart after SIGKILL",
    "stopped": "restart after SIGTERM",
}
# Name in the results, label, unit, and the target for Quorate divided by etcd. More is better only for a unit /s.
FIGURES = (
    ("calm.start", "start", "ms", None),
    ("calm.cpu", "CPU", "s", 1.2),
    ("calm.p50", "p50", "ms", 1.1),
    ("calm.p99", "p99", "ms", 1.5),
    ("calm.memory", "resident memory", "MiB", 3),
    ("first.throughput", "throughput", "/s", 1.2),
    ("first.p99", "p99", "ms", 1.0),
    ("put1.p50", "p50", "ms", 0.6),
    ("put1000.throughput", "throughput", "/s", 2.5),
    ("put1000.cpu", "CPU per request", "µs", 0.2),
    ("get1000.throughput", "throughput", "/s", 2.2),
    ("get1000.cpu", "CPU per request", "µs", 0.2),
    ("three.throughput", "throughput", "/s", 1.6),
    ("three.cpu", "CPU per request", "µs", 0.45),
    ("watch.throughput", "events", "/s", 1.5),
    ("load.time", "time", "ms", None),
    ("load.cpu", "CPU", "s", None),
    ("load.longest_put", "longest put", "ms", None),
    ("load.memory", "anonymous memory", "MiB", None),
    ("count.time", "time", "ms", 0.003),
    ("pages.time", "time", "ms", 0.04),
    ("scattered.cpu", "CPU", "ms", 0.3),
    ("compact.time", "time", "ms", 0.3),
    ("compact.longest_put", "longest put", "ms", None),
    ("idle.memory", "anonymous memory", "MiB", None),
    ("idle.disk", "size on disk", "MiB", 0.5),
    ("expiry.time", "time", "ms", 0.2),
    ("killed.time", "time", "ms", 0.25),
    ("stopped.exit", "time to exit", "ms", None),
    ("stopped.time", "time", "ms", 0.25),
)
# The README has these figures, and all in which etcd is ahead.
HEADLINES = ("put1000.throughput", "get1000.throughput", "compact.time", "idle.disk", "killed.time")
UNKNOWN = "unknown"


@dataclass(frozen=True)
class Line:
    """One figure of both sides."""

    name: str
    workload: str
    label: str
    unit: str
    target: float | None
    etcd: float
    quorate: float

    @property
    def ratio(self) -> float:
        return self.quorate / self.etcd

    @property
    def behind(self) -> bool:
        return self.advantage(self.ratio) < 1

    def amounts(self) -> list[str]:
        return [amount(value, self.unit) for value in (self.etcd, self.quorate)]

    def advantage(self, ratio: float) -> float:
        """Returns how many times better than etcd a ratio is."""
        return ratio if self.unit == "/s" else 1 / ratio

    def goal(self) -> str:
        if self.target is None:
            return ""
        missed = self.advantage(self.ratio) < self.advantage(self.target)
        return f"{'≥' if self.unit == '/s' else '≤'} {self.target:g}{', missed' * missed}"


def number(value: float) -> str:
    """Three significant digits."""
    return f"{float(f'{value:.3g}'):,.0f}" if value >= 100 else f"{value:.3g}"


def amount(value: float, unit: str) -> str:
    return amount(value / 1000, "s") if unit == "ms" and value >= 1000 else f"{number(value)} {unit}".replace(" /", "/")


def median(result: Figures, name: str, side: str) -> float:
    """Returns 0 for a figure that was not measured, or was too small for its clock."""
    return float(statistics.median(result["figures"].get(name, {}).get(side, [0])))


def workload(name: str, setup: Figures) -> str:
    return WORKLOADS[name.partition(".")[0]].format(**setup)


def table(head: list[str], rows: list[list[str]]) -> str:
    """Leaves out a first cell that repeats the one above."""
    rows = [["" if i and row[0] == rows[i - 1][0] else row[0], *row[1:]] for i, row in enumerate(rows)]
    return "".join(f"| {' | '.join(row)} |\n" for row in [head, ["---"] * len(head), *rows])


def conditions(setup: Figures) -> str:
    """Returns the command and the machine."""
    defaults = {"keys": 1_000_000, "size": 1000, "storage": "rocksdb", "scale": 1, "pairs": 2}
    flags = "".join(f" --{name} {setup[name]}" for name, default in defaults.items() if setup[name] != default)
    flags = " --alone" * setup["alone"] + flags + " --record DIR" * setup["recorded"]
    return f"`dev/measure/benchmark{flags}` on {setup['hardware']}, with Java {setup['java']} and `{setup['storage']}`."


def commits(result: Figures) -> str:
    """Names the commit of most figures, and then each figure that was measured on another one."""
    measured = [(name, label, result["commits"][name]) for name, label, _, _ in FIGURES if name in result["commits"]]
    counts = Counter(commit for _, _, commit in measured)
    parts: list[str] = []
    for commit, _ in counts.most_common():
        labels: dict[str, list[str]] = {}
        for name, label, own in measured:
            if own == commit:
                labels.setdefault(workload(name, result["setup"]), []).append(label)
        figures = " and ".join(f'"{name}" ({", ".join(words)})' for name, words in labels.items())
        parts.append(f"{commit} for {figures}" if parts else commit)
    return f"Commit {'; '.join(parts)}."


def caption(result: Figures) -> str:
    store = "The large store has {keys:,} keys with values of {size:,} bytes.".format(**result["setup"])
    return f"{conditions(result['setup'])}\n{commits(result)}\n{store}\n\n"


def compare(result: Figures) -> list[Line]:
    """Returns the figures that both sides have."""
    lines = []
    for name, label, unit, target in FIGURES:
        etcd, quorate = (median(result, name, side) for side in ("etcd", "quorate"))
        if etcd and quorate:
            lines.append(Line(name, workload(name, result["setup"]), label, unit, target, etcd, quorate))
    return lines


def comparison(result: Figures, targets: bool) -> str:
    """All figures. A ratio is bold where etcd is ahead."""
    rows = []
    for line in compare(result):
        ratio = f"**{number(line.ratio)}**" if line.behind else number(line.ratio)
        rows.append([line.workload, line.label, *line.amounts(), ratio] + [line.goal()] * targets)
    return caption(result) + table(
        ["Workload", "Figure", "etcd", "Quorate", "Quorate / etcd"] + ["Target"] * targets, rows
    )


def headlines(result: Figures) -> str:
    """The table of the README. The better value is bold."""
    rows = []
    for line in sorted(compare(result), key=lambda line: line.behind):
        if line.behind or line.name in HEADLINES:
            etcd, quorate = line.amounts()
            values = [f"**{etcd}**", quorate] if line.behind else [etcd, f"**{quorate}**"]
            rows.append([line.workload, line.label, *values])
    return caption(result) + table(["Workload", "Figure", "etcd", "Quorate"], rows)


def growth(results: list[Figures]) -> str:
    """One column for each result without etcd."""
    results = sorted(results, key=lambda result: result["setup"]["keys"])
    rows = []
    for name, label, unit, _ in FIGURES:
        if any(values := [median(result, name, "quorate") for result in results]):
            cells = [amount(value, unit) if value else "" for value in values]
            rows.append([workload(name, results[0]["setup"]), label, *cells])
    heads = ["{keys:,} keys of {size:,} bytes".format(**result["setup"]) for result in results]
    commands = "".join(f"- {conditions(result['setup'])} {commits(result)}\n" for result in results)
    return f"### Quorate alone\n\n{commands}\n{table(['Workload', 'Figure', *heads], rows)}"


def chart(lines: list[Line]) -> str:
    """Bars on a logarithmic axis from 8 times worse to 32 times better. Longer bars are cut."""

    def x(advantage: float) -> int:
        return round(590 + 45 * min(5, max(-3, math.log2(advantage))))

    def text(left: int, top: int, anchor: str, words: str) -> str:
        return f'<text x="{left}" y="{top}" text-anchor="{anchor}">{words}</text>'

    bottom = 50 + 20 * len(lines)
    parts = [
        f'<svg xmlns="http://www.w3.org/2000/svg" width="880" height="{bottom + 30}" font-family="sans-serif"'
        ' font-size="12">',
        '<rect width="100%" height="100%" fill="white"/>',
        text(x(1) - 8, 18, "end", "← etcd is better"),
        text(x(1) + 8, 18, "start", "Quorate is better →"),
        text(870, 38, "end", "ratio"),
        text(870, bottom + 20, "end", "The ratio is Quorate divided by etcd."),
    ]
    for power in range(-3, 6):
        parts.append(f'<path d="M{x(2**power)} 44V{bottom}" stroke="{"#ddd" if power else "#555"}"/>')
        parts.append(text(x(2**power), 38, "middle", f"{2 ** abs(power)}&#215;"))
    for i, line in enumerate(lines):
        top, end = 60 + 20 * i, x(line.advantage(line.ratio))
        parts.append(text(x(1 / 8) - 10, top + 4, "end", f"{line.workload}: {line.label}"))
        colour = "#0072b2" if end > x(1) else "#d55e00"
        parts.append(f'<path d="M{x(1)} {top}H{end}" stroke="{colour}" stroke-width="12"/>')
        parts.append(text(870, top + 4, "end", number(line.ratio)))
    return "\n".join([*parts, "</svg>\n"])


def merge(files: list[Path]) -> list[Figures]:
    """Returns one result for each setup, with the commit of each figure. A later file replaces earlier figures."""
    merged: dict[str, Figures] = {}
    for file in files:
        saved = json.loads(file.read_text())
        empty = {"setup": saved["setup"], "figures": {}, "commits": {}}
        result = merged.setdefault(json.dumps(saved["setup"], sort_keys=True), empty)
        result["figures"].update(saved["figures"])
        result["commits"].update(dict.fromkeys(saved["figures"], saved.get("commit", UNKNOWN)))
    return list(merged.values())


def with_part(page: Path, parts: list[str]) -> str:
    """Returns the text of a page with a new generated part."""
    before, _, rest = page.read_text(encoding="utf-8").partition(BEGIN)
    _, end, after = rest.partition(END)
    if not end:
        raise ValueError(f"{page} lacks the lines {BEGIN.strip()} and {END.strip()}")
    return before + "\n".join([BEGIN, *parts, END]) + after


def report(files: list[Path], top: Path | None) -> None:
    """Prints the tables with the targets. With the top of a checkout, it also writes its documents."""
    results = merge(files)
    paired = [result for result in results if not result["setup"]["alone"]]
    if len(paired) > 1:
        setups = "\n".join(conditions(result["setup"]) for result in paired)
        raise ValueError(f"results of different setups cannot share a table:\n{setups}")
    alone = [result for result in results if result["setup"]["alone"]]
    last = [growth(alone)] if alone else []
    print(*(comparison(result, targets=True) for result in paired), *last, sep="\n", end="")
    if not top:
        return
    if any(UNKNOWN in result["commits"].values() for result in results):
        raise ValueError('a result names no commit; measure a checkout or a package, or add "commit" to its file')
    if not paired:
        raise ValueError("the documents need a result beside etcd; add its file to --report")
    page, readme = top / "docs/performance.md", top / "README.md"
    picture = "![The ratios of the table below](performance.svg)\n"
    texts = {
        page: with_part(page, [picture, comparison(paired[0], targets=False), *last]),
        page.with_suffix(".svg"): chart(compare(paired[0])),
        readme: with_part(readme, [headlines(paired[0])]),
    }
    for path, text in texts.items():
        path.write_text(text, encoding="utf-8")
