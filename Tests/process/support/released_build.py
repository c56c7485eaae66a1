"""The last release, as its own tools build and package it. The first use takes as long as tools/package."""

import pathlib
import subprocess
import tempfile

from tool_cache import ROOT, cached

RELEASE = "d93cadf7"


def _build(folder: pathlib.Path) -> None:
    with tempfile.TemporaryDirectory(dir=folder.parent) as sources:
        archive = subprocess.check_output(["git", "archive", RELEASE], cwd=ROOT)
        subprocess.run(["tar", "-x", "-C", sources], input=archive, check=True)
        subprocess.run([f"{sources}/tools/package"], check=True)
        dist = pathlib.Path(sources, "dist")
        subprocess.run(["dpkg-deb", "--extract", *dist.glob("martlet_*.deb"), dist / "root"], check=True)
        dist.rename(folder)


def released_deb() -> pathlib.Path:
    package: pathlib.Path = next(cached("released-package", RELEASE, make=_build).glob("martlet_*.deb"))
    return package


def released_program() -> pathlib.Path:
    return released_deb().parent / "root" / "usr" / "bin" / "martlet"
