"""Runs the steps of tools/test, several at a time, and reports what each one cost."""

import contextlib
import dataclasses
import os
import signal
import subprocess
import sys
import tempfile
import threading
import time
from pathlib import Path
from typing import IO, Protocol

LAST_LINES = 40
REAPER = Path(__file__).with_name("reaper.py")
# Linux shares the CPU between sessions before it considers nice values, and each node has its own session.
# It lets ordinary users change only one session's priority in a tenth of a second.
LOWEST_PRIORITY = """
for _ in {1..10}; do { echo 19 >/proc/self/autogroup; } 2>/dev/null && break; sleep 0.11; done
renice -n 19 $$ >/dev/null
"""


@dataclasses.dataclass(frozen=True)
class Step:
    name: str
    # For bash. It ends at the first command that fails.
    script: str
    # No later step can run if this one fails.
    is_essential: bool = False


@dataclasses.dataclass(frozen=True)
class Stage:
    """The steps of each list run in order, and the two lists run at the same time."""

    main: list[Step]
    beside: list[Step] = dataclasses.field(default_factory=list)
    # The steps beside get only the CPU time that the main ones leave. They all start at once, so that no core idles.
    yields: bool = False


@dataclasses.dataclass(frozen=True)
class Result:
    step: Step
    passed: bool
    wall: float
    cpu: float
    # Empty unless the run can be resumed.
    commit: str = ""


class Journal(Protocol):
    commit: str

    def result(self, step: Step) -> Result | None: ...

    def record(self, result: Result) -> None: ...


def clock(seconds: float) -> str:
    return f"{round(seconds) // 60}:{round(seconds) % 60:02}"


class Runner:
    def __init__(self, journal: Journal | None = None) -> None:
        self.results: list[Result] = []
        # The end of each failed step's output, which the main steps' output would otherwise bury.
        self.last_output: dict[str, str] = {}
        self._journal = journal
        self._started = time.monotonic()
        self._is_stopped = False
        self._beside: list[subprocess.Popen[bytes]] = []
        self._lock = threading.Lock()

    @property
    def elapsed(self) -> float:
        return time.monotonic() - self._started

    def run(self, stages: list[Stage]) -> None:
        for stage in stages:
            lanes = [[step] for step in stage.beside] if stage.yields else [stage.beside]
            threads = [threading.Thread(target=self._run_beside, args=(lane, stage.yields)) for lane in lanes]
            for thread in threads:
                thread.start()
            try:
                for step in stage.main:
                    if not self._is_stopped and not self._recall(step):
                        self._run_main(step)
                for thread in threads:
                    thread.join()
            except BaseException:
                self._stop()
                raise

    def _run_main(self, step: Step) -> None:
        self._say(f"{step.name}: started")
        started = time.monotonic()
        process = self._start(step.script)
        try:
            result = self._wait(step, process, started)
        except KeyboardInterrupt:
            # The step got the signal too, and may have nodes to stop.
            process.wait()
            raise
        self._record(result)

    def _run_beside(self, steps: list[Step], yields: bool) -> None:
        """Prints each step's output when it has ended, so that it does not mix with that of the main step."""
        for step in steps:
            if self._recall(step):
                continue
            with tempfile.TemporaryFile() as log:
                started = time.monotonic()
                with self._lock:
                    if self._is_stopped:
                        return
                    process = self._start((LOWEST_PRIORITY if yields else "") + step.script, log)
                    self._beside.append(process)
                result = self._wait(step, process, started)
                if self._is_stopped:
                    return
                log.seek(0)
                output = log.read().decode(errors="replace")
                self._say(f"{step.name}: output\n{output}")
                if not result.passed:
                    self.last_output[step.name] = "\n".join(output.splitlines()[-LAST_LINES:])
            self._record(result)

    def _start(self, script: str, log: IO[bytes] | None = None) -> subprocess.Popen[bytes]:
        command = [sys.executable, str(REAPER), "bash", "-euo", "pipefail", "-c", script]
        return subprocess.Popen(
            command, stdin=subprocess.DEVNULL, stdout=log, stderr=log, start_new_session=log is not None
        )

    def _wait(self, step: Step, process: subprocess.Popen[bytes], started: float) -> Result:
        _, status, usage = os.wait4(process.pid, 0)
        process.returncode = os.waitstatus_to_exitcode(status)
        wall, cpu = time.monotonic() - started, usage.ru_utime + usage.ru_stime
        return Result(step, process.returncode == 0, wall, cpu, self._journal.commit if self._journal else "")

    def _recall(self, step: Step) -> bool:
        """Takes over the result of a step that finished before an interruption or a fix."""
        result = self._journal.result(step) if self._journal else None
        if result:
            self._record(result, " earlier")
        return result is not None

    def _record(self, result: Result, when: str = "") -> None:
        if self._journal:
            self._journal.record(result)
        self.results.append(result)
        self._say(f"{result.step.name}: {'passed' if result.passed else 'FAILED'}{when}")
        if result.step.is_essential and not result.passed:
            self._stop()

    def _stop(self) -> None:
        with self._lock:
            self._is_stopped = True
            for process in self._beside:
                if process.returncode is None:
                    with contextlib.suppress(ProcessLookupError):
                        os.killpg(process.pid, signal.SIGINT)

    def _say(self, text: str) -> None:
        print(f"\n== [{clock(self.elapsed)}] {text}", flush=True)


def report(results: list[Result], wall: float) -> str:
    lines = [f"{'step':<16}{'wall':>8}{'CPU':>8}"]
    for each in results:
        times = f"{clock(each.wall):>8}{clock(each.cpu):>8}"
        commit = f"  {each.commit[:8]}" if each.commit else ""
        lines.append(f"{each.step.name:<16}{times}{commit}  {'passed' if each.passed else 'FAILED'}")
    lines.append(f"{'total':<16}{clock(wall):>8}{clock(sum(each.cpu for each in results)):>8}")
    return "\n".join(lines)
