#!/usr/bin/env python3
"""Makes a folder an exact copy of some paths of another: mirror.py SOURCE COPY PATH...

Files are compared by content. An unchanged file keeps its modification time, so SwiftPM does not compile it again,
whichever clone it came from. Everything else in COPY is deleted.
"""

import os
import shutil
import stat
import sys
from collections.abc import Iterator
from pathlib import Path


def is_folder(path: Path) -> bool:
    return path.is_dir() and not path.is_symlink()


def walk(path: Path) -> Iterator[Path]:
    """The path and everything in it, parents first. Links are not followed."""
    if os.path.lexists(path) and path.name != "__pycache__":
        yield path
        for child in sorted(path.iterdir()) if is_folder(path) else ():
            yield from walk(child)


def content(path: Path) -> tuple[object, ...]:
    if path.is_symlink():
        return "link", os.readlink(path)
    if path.is_file():
        return "file", path.read_bytes(), path.stat().st_mode & stat.S_IXUSR
    return ("folder",) if path.is_dir() else ("missing",)


def remove(path: Path) -> None:
    if is_folder(path):
        shutil.rmtree(path)
    else:
        path.unlink(missing_ok=True)


def mirror(source: Path, copy: Path, paths: list[str]) -> None:
    wanted = {file.relative_to(source) for path in paths for file in walk(source / path)}
    wanted |= {parent for name in wanted for parent in name.parents}
    for name in sorted(wanted):
        original, target = source / name, copy / name
        if content(original) == content(target):
            continue
        remove(target)
        if is_folder(original):
            target.mkdir(parents=True)
        else:
            shutil.copy(original, target, follow_symlinks=False)
    for file in reversed(list(walk(copy))):
        if file.relative_to(copy) not in wanted:
            remove(file)


if __name__ == "__main__":
    mirror(Path(sys.argv[1]).resolve(), Path(sys.argv[2]).resolve(), sys.argv[3:])
