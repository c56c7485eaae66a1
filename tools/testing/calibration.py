"""Measures this machine's speed with a fixed job, so that costs can be compared between machines."""

import os
import statistics
import subprocess
import threading
from pathlib import Path

JOB = ["swiftc", "-O", "-parse-as-library", "-c", str(Path(__file__).with_suffix(".swift")), "-o", os.devnull]
# The job's CPU time on the reference machine, a 2.0 GHz Xeon with both cores busy. It is derived from the
# first build of 0.5.0, which takes 36.5 CPU-minutes there, and 22.6 on a machine where the job takes 1.86 s.
REFERENCE_SECONDS = 3.0


def run_job() -> float | None:
    """Returns the job's CPU seconds, or None if it failed."""
    process = subprocess.Popen(JOB, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL, start_new_session=True)
    _, status, usage = os.wait4(process.pid, 0)
    process.returncode = os.waitstatus_to_exitcode(status)
    return usage.ru_utime + usage.ru_stime if process.returncode == 0 else None


class Calibration:
    """Repeats the job while a `with` block runs, because the speed of a shared host changes from minute to minute."""

    def __init__(self, pause_seconds: float) -> None:
        self._pause_seconds = pause_seconds
        self._samples: list[float] = []
        self._is_over = threading.Event()
        self._thread = threading.Thread(target=self._repeat)

    def __enter__(self) -> "Calibration":
        self._thread.start()
        return self

    def __exit__(self, *_: object) -> None:
        self._is_over.set()
        self._thread.join()

    def _repeat(self) -> None:
        # The first run may fill the compiler's module cache.
        run_job()
        while True:
            if seconds := run_job():
                self._samples.append(seconds)
            if self._is_over.wait(self._pause_seconds):
                return

    @property
    def has_samples(self) -> bool:
        return bool(self._samples)

    def scaled(self, costs: dict[str, float]) -> dict[str, float]:
        """Converts this machine's seconds to those of the reference machine."""
        factor = REFERENCE_SECONDS / statistics.mean(self._samples)
        return {row: seconds * factor for row, seconds in costs.items()}
