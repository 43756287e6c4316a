"""Builds the clients, and starts long-running calls in them."""

import itertools
import os
import shutil
import subprocess
import sys
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

from scenario import Failure, Process, Scenario

HERE = Path(__file__).parent
TOP = HERE.parents[2]
BUILT = TOP / "target/clients"


@dataclass
class Call:
    """`lines` returns the output so far, or raises the call's Failure. `release` unlocks or resigns."""

    lines: Callable[[], list[str]]
    release: Callable[[], None]


Client = Callable[[str, str], Call]  # takes a verb and a key


class Library:
    """A program that makes calls with a client library.

    Its arguments are a user and a password, which are empty without authentication, and then the endpoints.
    Each input line is "ID VERB KEY", and each output line "ID TEXT" or "ID failed: CAUSE". The verbs "lock" and
    "campaign" print once they have won, and hold until the verb "release". The other verbs print each value they see.
    "increment" and "reread" also print "behind" for each "future revision" error, and end with "done".
    """

    def __init__(self, process: Process) -> None:
        self.process = process
        self.numbers = itertools.count()

    def __call__(self, verb: str, key: str) -> Call:
        prefix = f"{verb}-{next(self.numbers)} "
        self.send(f"{prefix}{verb} {key}\n")
        return Call(lambda: self.lines(prefix), lambda: self.send(f"{prefix}release {key}\n"))

    def send(self, line: str) -> None:
        self.process.check_running()
        assert self.process.stdin
        self.process.stdin.write(line.encode())

    def lines(self, prefix: str) -> list[str]:
        lines = [line.removeprefix(prefix) for line in self.process.lines() if line.startswith(prefix)]
        for line in lines:
            if line.startswith("failed: "):
                raise Failure(line.removeprefix("failed: "))
        return lines


def etcdctl(scenario: Scenario, programs: Path, urls: list[str], mirror_url: str) -> Client:
    def start(endpoints: list[str], *words: str) -> Process:
        flags = [f"--endpoints={','.join(endpoints)}", "--dial-timeout=60s", "--keepalive-timeout=60s"]
        return scenario.start(f"etcdctl-{words[0]}", programs / "etcdctl", *flags, *words)

    def call(verb: str, key: str) -> Call:
        words = {
            "watch": ["watch", key],
            "lock": ["lock", "--ttl=60", key],
            "campaign": ["elect", key, "candidate"],
            "observe": ["elect", "--listen", key],
            "mirror": ["make-mirror", f"--prefix={key}", mirror_url],
        }
        process = start(urls, *words[verb])
        printer = start([mirror_url], "watch", key) if verb == "mirror" else process

        def lines() -> list[str]:
            process.check_running()
            return printer.lines()

        return Call(lines, process.terminate)

    return call


def build_libraries() -> dict[str, list[str | Path]]:
    """Returns the command of each Library."""

    def run(*command: str | Path) -> None:
        subprocess.run(command, check=True, env=os.environ | {"CGO_ENABLED": "0"})

    def if_changed(source: str, *commands: list[str | Path]) -> None:
        used = BUILT / f"{source}.used"
        if not used.exists() or used.read_bytes() != (HERE / source).read_bytes():
            for command in commands:
                run(*command)
            shutil.copy(HERE / source, used)

    BUILT.mkdir(parents=True, exist_ok=True)
    # The flags are those of dev/install-etcd, so that the packages that it has compiled are used again.
    run("go", "build", "-C", TOP / "dev/measure/scale", "-trimpath", "-o", BUILT / "go-calls", "./clients")
    python = BUILT / "python/bin/python"
    if_changed(
        "requirements.txt",
        [sys.executable, "-m", "venv", "--clear", BUILT / "python"],
        [
            python,
            "-m",
            "pip",
            "--disable-pip-version-check",
            "install",
            "-q",
            "--no-deps",
            "-r",
            HERE / "requirements.txt",
        ],
    )
    jars = BUILT / "classpath"
    if_changed("pom.xml", ["mvn", "-B", "-q", "-f", HERE, "dependency:build-classpath", f"-Dmdep.outputFile={jars}"])
    path = f"{BUILT}:{jars.read_text()}"
    javac = ["javac", "-proc:none", "-Xlint:all", "-Werror"]
    if_changed("JetcdCalls.java", [*javac, "-cp", path, "-d", BUILT, HERE / "JetcdCalls.java"])
    return {
        "go": [BUILT / "go-calls"],
        "jetcd": ["java", "-Xmx128m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-cp", path, "JetcdCalls"],
        "patroni": [python, "-B", HERE / "patroni_calls.py"],
    }
