# SPDX-License-Identifier: Apache-2.0
"""Turns the saved results of dev/measure/benchmark into Markdown tables and a chart."""

from __future__ import annotations

import json
import math
import re
import statistics
from dataclasses import dataclass
from pathlib import Path

from benchmark_figures import CPU, HEADLINES, PAGE, ROWS, SUMMED, TARGETS, WORST_PAUSE, Figure
from benchmark_rows import PARTS, THREE
from benchmark_sides import BORINGSSL, PORTABLE, UNKNOWN
from pair import Figures

FIGURES = {f"{row}.{figure.key}": figure for row, (_, figures) in ROWS.items() for figure in figures}
SECTIONS = {
    "Three members": PARTS["three"],
    "Newly started servers": PARTS["new"],
    "Warm servers": PARTS["warm"],
    "Snapshots": PARTS["snapshot"],
    "Join under writes": PARTS["join"],
    "Large store": PARTS["large"],
}
MARGIN, NOISY_MARGIN = 1.15, 1.5  # the factor by which a figure may be worse than that of an earlier commit


@dataclass(frozen=True)
class Line:
    """One figure of Quorate and of another side."""

    name: str
    workload: str
    figure: Figure
    other: float
    quorate: float

    @property
    def row(self) -> str:
        return self.name.partition(".")[0]

    @property
    def label(self) -> str:
        summed = self.row.startswith(THREE) and self.figure in SUMMED
        return self.figure.label + (", sum of the members" if summed else "")

    @property
    def ratio(self) -> float:
        """Quorate divided by the other side, as it is printed."""
        return float(f"{self.quorate / self.other:.3g}")

    @property
    def behind(self) -> bool:
        return self.advantage(self.ratio) < 1

    def words(self) -> list[str]:
        return [f"`{self.row}`: {self.workload}", self.label]

    def amounts(self) -> list[str]:
        return [amount(value, self.figure.unit) for value in (self.other, self.quorate)]

    def marked_amounts(self) -> list[str]:
        """Returns the amounts with the better one in bold."""
        other, quorate = self.amounts()
        if self.ratio == 1:
            return [other, quorate]
        return [f"**{other}**", quorate] if self.behind else [other, f"**{quorate}**"]

    def advantage(self, ratio: float) -> float:
        """Returns how many times better than the other side a ratio is."""
        return ratio if self.figure.unit == "/s" else 1 / ratio if ratio else math.inf

    def goal(self) -> str:
        if (target := TARGETS.get(self.name)) is None:
            return ""
        missed = self.advantage(self.ratio) < self.advantage(target)
        return f"{'≥' if self.figure.unit == '/s' else '≤'} {target:g}{', missed' * missed}"


def number(value: float) -> str:
    """Three significant digits."""
    return f"{float(f'{value:.3g}'):,.0f}" if value >= 100 else f"{value:.3g}"


def amount(value: float, unit: str) -> str:
    if unit == "ms" and value >= 1000:
        return amount(value / 1000, "s")
    return f"{number(value)} {unit}".replace(" /", "/").rstrip()


def median(result: Figures, name: str, side: str) -> float:
    """Returns 0 for a figure that was not measured, or was too small for its clock. The worst pause is a maximum."""
    runs = result["figures"].get(name, {}).get(side, [0])
    return float(max(runs) if name.endswith(WORST_PAUSE.key) else statistics.median(runs))


def workload(name: str, setup: Figures) -> str:
    return ROWS[name.partition(".")[0]][0].format(**setup)


def table(head: list[str], rows: list[list[str]]) -> str:
    """Leaves out a first cell that repeats the one above."""
    rows = [["" if i and row[0] == rows[i - 1][0] else row[0], *row[1:]] for i, row in enumerate(rows)]
    return "".join(f"| {' | '.join(row)} |\n" for row in [head, ["---"] * len(head), *rows])


def versions(result: Figures) -> str:
    """Returns the end of a caption: the Java, the storage engine and the commits."""
    setup, commits = result["setup"], result["commits"]
    beside = f", and etcd at version {commits['etcd']}" if "etcd" in commits else ""
    return (
        f"with Java {setup['java']} and the storage engine `{setup['storage']}`. "
        f"Quorate is at commit {commits['quorate']}{beside}."
    )


def caption(result: Figures) -> str:
    return "Measured with `{command}` on {hardware}, ".format(**result["setup"]) + versions(result)


def long_caption(result: Figures) -> str:
    store = "The large store has {keys:,} keys with values of {size:,} bytes.".format(**result["setup"])
    return f"{caption(result)} {store}\n\n"


def compare(result: Figures, side: str = "etcd") -> list[Line]:
    """Returns the figures that both Quorate and the other side have."""
    return [
        Line(name, workload(name, result["setup"]), figure, other, median(result, name, "quorate"))
        for name, figure in FIGURES.items()
        if (other := median(result, name, side)) and "quorate" in result["figures"][name]
    ]


def variants(result: Figures) -> str:
    """The rows of new members again, on the machine's Java and with BoringSSL."""
    rows = []
    for line in compare(result):
        if any(values := [median(result, line.name, side) for side in (PORTABLE, BORINGSSL)]):
            cells = [f"{amount(one, line.figure.unit)} ({number(one / line.other)})" if one else "" for one in values]
            rows.append([line.workload, line.label, *cells])
    head = ["Workload", "Metric", f"Java {result['setup'].get('portable_java')}", "With BoringSSL"]
    legend = "The ratio to etcd is in parentheses."
    return f"\n### New members in other setups\n\n{legend}\n\n{table(head, rows)}" if rows else ""


def compilers(result: Figures) -> str:
    """The part of Quorate's CPU time that the JIT compilers used. It shows how warm each row was."""
    rows = []
    for row, (_, figures) in ROWS.items():
        cpu, jit = (median(result, f"{row}.{key}", "quorate") for key in ("cpu", "jit"))
        if cpu and CPU in figures:
            rows.append([workload(row, result["setup"]), amount(cpu, "µs"), amount(jit, "µs"), f"{jit / cpu:.0%}"])
    head = ["Workload", "Quorate's CPU per request", "Of which JIT compilers", "Share"]
    return f"\n### JIT compilers\n\n{table(head, rows)}" if rows else ""


def comparison(result: Figures) -> str:
    """All figures for the terminal, with the row names that the command line takes, and the targets."""
    rows = [[*line.words(), *line.marked_amounts(), number(line.ratio), line.goal()] for line in compare(result)]
    head = ["Row", "Metric", "etcd", "Quorate", "Quorate / etcd", "Target"]
    return long_caption(result) + table(head, rows) + variants(result) + compilers(result)


def sections(lines: list[Line]) -> str:
    """The figures of docs/performance.md, in one table for each kind of server."""
    text = f"etcd is ahead in {sum(line.behind for line in lines)} of {len(lines)} measurements.\n"
    for title, names in SECTIONS.items():
        rows = [
            [line.workload, line.label, *line.marked_amounts(), number(line.ratio)]
            for line in lines
            if line.row in names
        ]
        text += f"\n### {title}\n\n{table(['Workload', 'Metric', 'etcd', 'Quorate', 'Quorate / etcd'], rows)}"
    return text


def worse(result: Figures) -> str:
    """Lists the figures that are worse than those of the earlier commit by more than the noise."""
    lines = compare(result, "earlier")
    rows = [
        [*line.words(), *line.amounts(), number(line.ratio)]
        for line in lines
        if line.advantage(line.ratio) * (NOISY_MARGIN if line.figure.noisy else MARGIN) < 1
    ]
    summary = (
        f"Beside {result['commits']['earlier']}, {len(rows)} of {len(lines)} figures are worse by a factor above "
        f"{MARGIN} ({NOISY_MARGIN} for p99 latencies, slowest puts, pauses, startups and exits).\n"
    )
    if lacking := dict.fromkeys(line.row for line in compare(result) if "earlier" not in result["figures"][line.name]):
        summary += f"Not measured beside it: {' '.join(lacking)}\n"
    return summary + (f"\n{table(['Row', 'Metric', 'Earlier', 'Now', 'Now / earlier'], rows)}" if rows else "")


def headlines(lines: list[Line]) -> str:
    """The table of the README."""
    named = {line.name: line for line in lines}
    rows = [[words, *named[name].marked_amounts()] for name, words in HEADLINES.items()]
    return table(["Measurement (median)", "etcd", "Quorate"], rows)


def growth(results: list[Figures]) -> str:
    """One column for each result without etcd."""
    results = sorted(results, key=lambda result: result["setup"]["keys"])
    rows = []
    for name, (_, label, unit, _) in FIGURES.items():
        if any(values := [median(result, name, "quorate") for result in results]):
            cells = [amount(value, unit) if value else "" for value in values]
            rows.append([workload(name, results[0]["setup"]), label, *cells])
    heads = ["{keys:,} keys of {size:,} bytes".format(**result["setup"]) for result in results]
    commands = "".join(f"- {caption(result)}\n" for result in results)
    return f"### Quorate alone\n\n{commands}\n{table(['Workload', 'Metric', *heads], rows)}"


def chart(lines: list[Line]) -> str:
    """Bars on a logarithmic axis from 8 times worse to 32 times better. Longer bars are cut."""

    def x(advantage: float) -> int:
        return round(590 + 45 * math.log2(min(32, max(1 / 8, advantage))))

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


def read(file: Path) -> Figures:
    result: Figures = json.loads(file.read_text())
    if "command" not in result.get("setup", ()):
        raise ValueError(f"{file} is not a result of this version of the benchmark; measure again")
    return result


def with_part(page: Path, part: list[str], writer: str = "dev/measure/benchmark") -> str:
    """Returns the text of a page with a new generated part."""
    begin, end = (f"<!-- {edge} of the part that {writer} writes -->\n" for edge in ("begin", "end"))
    kept = re.split(f"(?s){re.escape(begin)}.*?{re.escape(end)}", page.read_text(encoding="utf-8"))
    if len(kept) != 2:
        raise ValueError(f"{page} must have one part from {begin.strip()} to {end.strip()}")
    return kept[0] + "\n".join([begin, *part, end]) + kept[1]


def report(files: list[Path]) -> None:
    """Prints the tables of each file with the targets. Results without etcd share one table."""
    results = [read(file) for file in files]
    paired = [comparison(result) for result in results if not result["setup"]["alone"]]
    alone = [result for result in results if result["setup"]["alone"]]
    changes = [worse(result) for result in results if compare(result, "earlier")]
    print(*paired, *([growth(alone)] if alone else []), *changes, sep="\n", end="")


def write(file: Path, top: Path) -> None:
    """Writes the documents of a checkout, from a result of one commit with all figures of the page."""
    result = read(file)
    commit = result["commits"]["quorate"]
    if commit == UNKNOWN or commit.endswith(".dirty"):
        raise ValueError(f"the commit of {file} is {commit}; commit all changes, and measure a new build")
    wanted = [f"{row}.{key}" for row, keys in PAGE.items() for key in keys]
    lines = [line for line in compare(result) if line.name in wanted]
    if lacking := set(wanted) - {line.name for line in lines}:
        raise ValueError(f"{file} lacks {', '.join(sorted(lacking))} of one side; run dev/measure/benchmark page")
    page, readme = top / "docs/performance.md", top / "README.md"
    picture = "![Bar chart of the ratios in the tables below](performance.svg)\n"
    texts = {
        page: with_part(page, [picture, long_caption(result) + sections(lines)]),
        page.with_suffix(".svg"): chart(lines),
        readme: with_part(readme, [headlines(lines), f"Measured {versions(result)}\n"]),
    }
    for path, text in texts.items():
        path.write_text(text, encoding="utf-8")
