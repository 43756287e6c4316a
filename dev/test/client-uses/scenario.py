"""The processes, logs and waits of one scenario."""

import itertools
import os
import subprocess
import threading
import time
from collections.abc import Callable
from contextlib import ExitStack
from pathlib import Path


class Failure(Exception):
    """A client or a server has not done what was expected."""


class Process(subprocess.Popen[bytes]):
    def __init__(self, log: Path, *command: str | Path) -> None:
        self.output, self.error_output = log.with_suffix(".out"), log.with_suffix(".err")
        settings = ("ETCD", "QUORATE")  # the servers and etcdctl would read these variables as flags
        env = {name: value for name, value in os.environ.items() if not name.startswith(settings)}
        env["QUORATE_JAVA_OPTS"] = "-Xmx256m -XX:TieredStopAtLevel=1"
        with self.output.open("w") as out, self.error_output.open("w") as err:
            super().__init__(command, bufsize=0, stdin=subprocess.PIPE, stdout=out, stderr=err, env=env, cwd=log.parent)

    def lines(self) -> list[str]:
        """Returns the complete lines of the output so far. Fails if the process has exited."""
        self.check_running()
        return self.output.read_text().split("\n")[:-1]

    def check_running(self) -> None:
        if self.poll() is not None:
            last = " ".join(self.error_output.read_text().splitlines()[-2:])[-300:]
            raise Failure(f"{self.output.stem} has exited with {self.returncode}: {last}")

    def destroy(self) -> None:
        self.kill()
        self.wait()


class Scenario(ExitStack):
    """Ends its processes on exit. Each wait fails after `patience` seconds, or once `ended` is set."""

    def __init__(self, folder: Path, patience: int) -> None:
        super().__init__()
        folder.mkdir()
        self.folder, self.patience = folder, patience
        self.ended = threading.Event()
        self.numbers = itertools.count()

    def start(self, name: str, *command: str | Path) -> Process:
        process = Process(self.folder / f"{next(self.numbers):02}-{name}", *command)
        self.callback(process.destroy)
        return process

    def wait(self, what: str, condition: Callable[[], object]) -> None:
        """Polls the condition, also while the store is unavailable."""
        deadline = time.monotonic() + self.patience
        while True:
            cause = ""
            try:
                if condition():
                    return
            except ConnectionError as error:
                cause = f": {error}"
            if time.monotonic() > deadline or self.ended.wait(0.3):
                raise Failure(f"timed out waiting for {what}{cause}")
