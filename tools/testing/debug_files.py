#!/usr/bin/env python3
"""Type-checks some files as a plain `swift build` would: tools/build -- tools/testing/debug_files.py

tools/build compiles whole modules with MUTANTS, and a debug build compiles a few files at a time with DEBUG. That
matters to files that test those conditions, and to files that use C's structures. Several C modules declare such a
structure, and its members are visible only if the file imports the module that the compiler happened to read first.
"""

import json
import os
import re
import shlex
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

STRUCTURES = (
    r"stat|statv?fs|timespec|timeval|tm|rlimit|rusage|sockaddr\w*|in6?_addr|addrinfo|pollfd|termios|winsize|utsname"
)
SENSITIVE = re.compile(rf"#if .*\b(DEBUG|MUTANTS)\b|\bimport CoreFoundation|\b({STRUCTURES})\(\)|\.pointee\.")
# The options that say what to write, and a few that only the development build has, with their numbers of values.
DROPPED = {
    **dict.fromkeys(["-emit-module-path", "-output-file-map", "-emit-objc-header-path", "-num-threads"], 1),
    **dict.fromkeys(["-c", "-emit-module", "-emit-dependencies", "-emit-objc-header", "-serialize-diagnostics"], 0),
    **dict.fromkeys(["-parseable-output", "-warnings-as-errors", "-DMUTANTS"], 0),
    "-driver-use-frontend-path": 1,
}


def compilations(scratch: Path) -> Iterator[list[str]]:
    """The command with which the development build compiles each Swift module."""
    for line in (scratch / "release.yaml").read_text().splitlines():
        if line.startswith("    args: [") and '"-emit-module"' in line:
            yield json.loads(line.partition(":")[2])


def type_check(compilation: list[str], files: list[str]) -> list[str]:
    """The frontend's command that checks these files of the module, and only reads the declarations of the others."""
    driver, words = [], iter(compilation)
    for word in words:
        if word in ("-Xcc", "-Xfrontend", "-Xllvm"):
            driver += [word, next(words)]
        elif word not in DROPPED:
            driver.append(word)
        elif DROPPED[word]:
            next(words)
    driver += ["-DDEBUG", "-typecheck", "-driver-print-jobs", "-driver-filelist-threshold", "100000"]
    job = shlex.split(subprocess.check_output(driver, text=True))
    if absent := set(files) - set(job):
        sys.exit(f"The compiler's command does not name {min(absent)}: {shlex.join(job)}")
    return [part for word in job for part in (["-primary-file", word] if word in files else [word])]


def main() -> None:
    scratch = Path(os.environ["SWIFT_SCRATCH"])
    checked, failed = 0, False
    for compilation in compilations(scratch):
        listing = Path(next(word[1:] for word in compilation if word.startswith("@")))
        # The plan also has those modules of the dependencies that are never built.
        sources = shlex.split(listing.read_text()) if listing.exists() else []
        own = [name for name in sources if not Path(name).is_relative_to(scratch)]
        if files := [name for name in own if SENSITIVE.search(Path(name).read_text())]:
            checked += len(files)
            failed |= subprocess.run(type_check(compilation, files)).returncode != 0
    if not checked:
        sys.exit(f"No file was checked. Has the format of {scratch}/release.yaml changed?")
    if failed:
        sys.exit("A plain `swift build` or `swift test` would fail with these errors.")
    print(f"{checked} files compile as in a debug build")


if __name__ == "__main__":
    main()
