# SPDX-License-Identifier: Apache-2.0
"""Builds the programs that dev/measure/benchmark compares: etcd, this checkout, and an earlier commit."""

from __future__ import annotations

import os
import re
import shutil
import subprocess
import sys
import tempfile
from dataclasses import dataclass
from pathlib import Path

from pair import ETCD

TOP = Path(__file__).resolve().parents[2]
BUILT = TOP / "target/benchmark"
SCALE = BUILT / "scale"
DIST = "dist/target/quorate"
PACKAGES = TOP / "dist/target/packages"
UNKNOWN = "unknown"
PORTABLE, BORINGSSL = "portable", "boringssl"  # the sides that vary the package


@dataclass(frozen=True)
class Side:
    """The programs of one side. `flags` are for the server and for the restore of a snapshot."""

    name: str
    commit: str
    server: Path
    tools: Path  # the folder of etcdctl and etcdutl
    flags: tuple[str, ...] = ()
    java: str = ""  # its version


def run(*argv: str | Path) -> None:
    variables = os.environ | {"CGO_ENABLED": "0", "QUORATE_AUTO_ARCHIVE": "false"}
    subprocess.run(argv, stdout=sys.stderr, env=variables, check=True)


def build_tools() -> None:
    run(TOP / "dev/install-etcd", "--benchmark", "3.7.5")
    run("go", "build", "-C", TOP / "dev/measure/scale", "-trimpath", "-o", SCALE)


def etcd() -> Side:
    return Side("etcd", "3.7.5", ETCD / "etcd", ETCD)


def java_version(home: str | Path | None = None) -> str:
    """Returns the version of the Java in a folder, or else of the machine's Java."""
    home = home or os.environ.get("JAVA_HOME")
    said = subprocess.run([Path(home, "bin/java") if home else "java", "-version"], capture_output=True, text=True)
    version = re.search(r'version "(.*?)"', said.stderr)
    return version[1] if version else "?"


def build_checkout() -> Path:
    run(TOP / "quorated", "--version")
    return TOP / DIST


def build_packages() -> Path:
    run("mvn", "-B", "-q", "-f", TOP, "-Dquick=dist", "-Dpackages", "-pl", "dist", "-am", "package")
    return PACKAGES


def quorate(folder: Path, storage: str, variants: bool = True) -> list[Side]:
    """Returns the side of a distribution, or the sides of a folder with packages."""
    if (folder / "bin/quorated").exists():
        return [distribution("quorate", folder, storage, UNKNOWN)]
    names = ["quorate", PORTABLE, BORINGSSL] if variants else ["quorate"]
    return [package(name, folder, storage) for name in names]


def package(name: str, folder: Path, storage: str) -> Side:
    """Unpacks the Linux archive. The side PORTABLE gets the archive without a runtime."""
    found = [file for file in folder.glob("quorate-*.tar.gz") if ("-linux-" in file.name) != (name == PORTABLE)]
    if len(found) != 1:
        raise ValueError(f"{folder} must have bin/quorated, or one Linux archive and one archive without a runtime")
    home = BUILT / "unpacked" / name
    shutil.rmtree(home, ignore_errors=True)
    home.mkdir(parents=True)
    run("tar", "-xzf", found[0], "--strip-components=1", "-C", home)
    if name == BORINGSSL:
        platform = "linux-" + os.uname().machine.replace("aarch64", "aarch_64")
        version = re.findall(r"netty-tcnative-classes@([\w.]+)", (home / "sbom.cdx.xml").read_text())[0]
        artifact = f"-Dartifact=io.netty:netty-tcnative-boringssl-static:{version}:jar:{platform}"
        run("mvn", "-B", "-q", "-N", "-f", TOP, "dependency:copy", artifact, f"-DoutputDirectory={home}/lib/ext")
    return distribution(name, home, storage, UNKNOWN)


def earlier(source: str, storage: str) -> Side:
    """Returns the side of a distribution's folder, or of a commit."""
    dist = Path(source).resolve() if Path(source, "bin/quorated").exists() else build_commit(source)
    return distribution("earlier", dist, storage, dist.name)


def distribution(name: str, dist: Path, storage: str, unnamed: str) -> Side:
    """The commit has the suffix .dirty if there were changes, and is `unnamed` if the distribution does not name it."""
    commit = re.search(r"\+\d{14}\.([0-9a-f]{8}\S*)", (dist / "VERSION").read_text())
    # A distribution that was moved starts slowly, and would create its class archives during the measurement.
    if (archiver := dist / "bin/quorate-archive-classes").exists():
        run(archiver)
    flags = (f"--storage={storage}",)
    java = java_version(dist / "runtime" if (dist / "runtime").exists() else None)
    return Side(name, commit[1] if commit else unnamed, dist / "bin/quorated", dist / "compat", flags, java)


def build_commit(name: str) -> Path:
    """Builds a commit in a temporary checkout, unless its distribution is there from an earlier run."""
    query = ["git", "-C", str(TOP), "rev-parse", "--verify", "--quiet", "--short=8", f"{name}^{{commit}}"]
    commit = subprocess.run(query, stdout=subprocess.PIPE, text=True).stdout.strip()
    if not commit:
        raise ValueError(f"{name} is neither a commit of this repository nor a folder with bin/quorated")
    if not (BUILT / commit).exists():
        with tempfile.TemporaryDirectory(prefix="checkout-") as checkout:
            run("git", "clone", "--quiet", "--shared", "--no-checkout", TOP, checkout)
            run("git", "-C", checkout, "checkout", "--quiet", "--detach", commit)
            run(Path(checkout, "quorated"), "--version")  # builds
            partial = BUILT / f"{commit}.partial"
            shutil.rmtree(partial, ignore_errors=True)
            shutil.copytree(Path(checkout, DIST), partial, symlinks=True)
            partial.rename(BUILT / commit)
    return BUILT / commit
