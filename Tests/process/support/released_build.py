"""Releases, as their own tools build and package them. The first use of each takes as long as tools/package."""

import functools
import pathlib
import subprocess
import tempfile

from tool_cache import ROOT, cached

# 0.6.0, from which a cluster upgrades node by node.
RELEASE = "7d5a82d3"
# 0.5.0, from which it upgrades with all nodes stopped.
EARLIER_RELEASE = "49e3da27"


def _build(release: str, folder: pathlib.Path) -> None:
    with tempfile.TemporaryDirectory(dir=folder.parent) as sources:
        archive = subprocess.check_output(["git", "archive", release], cwd=ROOT)
        subprocess.run(["tar", "-x", "-C", sources], input=archive, check=True)
        subprocess.run([f"{sources}/tools/package"], check=True)
        dist = pathlib.Path(sources, "dist")
        subprocess.run(["dpkg-deb", "--extract", *dist.glob("martlet_*.deb"), dist / "root"], check=True)
        dist.rename(folder)


def released_deb(release: str = RELEASE) -> pathlib.Path:
    folder = cached("released-package", release, make=functools.partial(_build, release))
    package: pathlib.Path = next(folder.glob("martlet_*.deb"))
    return package


def released_program(release: str = RELEASE) -> pathlib.Path:
    return released_deb(release).parent / "root" / "usr" / "bin" / "martlet"


if __name__ == "__main__":
    for each in (RELEASE, EARLIER_RELEASE):
        print(released_deb(each))
