"""Inspects a running process. Its threads and open files can disappear between listing and reading them."""

import contextlib
import os
import pathlib
import time
from typing import NamedTuple


class Thread(NamedTuple):
    name: str
    cpu_seconds: float
    wakeups: int


def cpu_seconds(pid: int) -> float:
    """Includes threads that have ended. Reads the process's CPU clock, because /proc counts in steps of 10 ms."""
    return time.clock_gettime(~pid << 3 | 2)


def threads(pid: int) -> dict[int, Thread]:
    """The running threads by their IDs."""
    found = {}
    for task in pathlib.Path(f"/proc/{pid}/task").iterdir():
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):
            nanoseconds, _, wakeups = map(int, (task / "schedstat").read_text().split())
            found[int(task.name)] = Thread((task / "comm").read_text().strip(), nanoseconds / 1e9, wakeups)
    return found


def open_files(pid: int) -> dict[int, str]:
    """What each file descriptor refers to."""
    found = {}
    for link in pathlib.Path(f"/proc/{pid}/fd").iterdir():
        with contextlib.suppress(FileNotFoundError):
            found[int(link.name)] = os.readlink(link)
    return found
