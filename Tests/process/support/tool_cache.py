"""Downloads and system images that outlive the clone, in the cache of tools/cache."""

import fcntl
import pathlib
import subprocess
import sys

ROOT = pathlib.Path(__file__).resolve().parents[3]


def cached(name, *inputs, make):
    """A folder in the cache (tools/cache). If it is missing, `make(path)` creates it under a temporary name."""
    home = pathlib.Path(subprocess.check_output([ROOT / "tools" / "cache", name, *inputs], text=True).rstrip("\n"))
    folder, new = home / "ready", home / "new"
    with open(home / "lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not folder.exists():
            subprocess.run(["rm", "-rf", "--one-file-system", new], check=True)
            make(new)
            new.rename(folder)
    return folder


def add_wheels(requirements):
    """Makes the pinned packages of a requirements file importable, without their dependencies."""

    def install(folder):
        command = [sys.executable, "-m", "pip", "install", "--quiet", "--disable-pip-version-check", "--no-deps"]
        subprocess.run([*command, "--target", folder, "--requirement", requirements], check=True)

    sys.path.append(str(cached("wheels", sys.version, requirements.read_text(), make=install)))
