#!/usr/bin/env python3
"""Checks `swift build`, `swift run martlet dev` and `swift test`, without the settings that tools/build adds."""

import argparse
import os
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import urllib.request
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
ENVIRONMENT = {k: v for k, v in os.environ.items() if not k.startswith(("MARTLET_", "SWIFT_DETERMINISTIC"))}


def copy_checkout(copy: Path) -> None:
    """Copies what a clone would have if all changes were committed."""
    listing = subprocess.check_output(["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard"], cwd=ROOT)
    for name in os.fsdecode(listing).split("\0")[:-1]:
        if (ROOT / name).is_file() or (ROOT / name).is_symlink():
            (copy / name).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(ROOT / name, copy / name, follow_symlinks=False)


def swift(command: str, folder: Path) -> None:
    if subprocess.run(["swift", command], cwd=folder, env=ENVIRONMENT).returncode != 0:
        sys.exit(f"'swift {command}' failed")


def check_dev(folder: Path) -> None:
    """The command prints its address once the sample users have signed up, and exits if that takes too long."""
    command = ["swift", "run", "martlet", "dev"]
    with subprocess.Popen(command, cwd=folder, env=ENVIRONMENT, stdout=subprocess.PIPE, text=True) as dev:
        page = b""
        try:
            for line in dev.stdout or ():
                print(line, end="", flush=True)
                if address := re.search(r"http://127\.0\.0\.1:\d+/", line):
                    direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
                    page = direct.open(address[0], timeout=60).read()
                    break
            dev.send_signal(signal.SIGINT)
            print(dev.communicate(timeout=60)[0], end="")
        finally:
            dev.kill()
    if b"<html" not in page:
        sys.exit("'swift run martlet dev' did not serve the web chat")
    if dev.returncode != 0:
        sys.exit(f"'swift run martlet dev' exited with {dev.returncode}")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("clone", nargs="?", type=Path, help="use this clone and its build instead of a fresh copy")
    clone = parser.parse_args().clone
    # The build takes gigabytes, and /tmp may be in memory.
    with tempfile.TemporaryDirectory(dir=os.environ.get("TMPDIR", "/var/tmp")) as temporary:
        if clone is None:
            clone = Path(temporary, "martlet")
            copy_checkout(clone)
        swift("build", clone)
        check_dev(clone)
        swift("test", clone)


if __name__ == "__main__":
    main()
