"""Records what a long run has finished, so that it can resume after an interruption."""

import hashlib
import json
import shutil
import subprocess
from collections.abc import Iterable
from pathlib import Path

from .runner import Result, Step


def clean_commit(checkout: Path) -> str | None:
    """The commit whose files the checkout has, or None if they differ from it."""

    def git(*arguments: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run(["git", "-C", checkout, *arguments], capture_output=True, text=True)

    head, changes = git("rev-parse", "HEAD"), git("status", "--porcelain")
    return None if head.returncode or changes.returncode or changes.stdout else head.stdout.strip()


class Progress:
    """The results of one run, failures included: resuming must not give a failed step another try."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self._steps = folder / "steps"
        self._steps.mkdir(parents=True, exist_ok=True)

    @classmethod
    def of(cls, parent: Path, commit: str, names: Iterable[str]) -> "Progress":
        """Discards the progress of other runs, whose builds this one will overwrite."""
        folder = parent / f"{commit}-{hashlib.sha256(' '.join(sorted(names)).encode()).hexdigest()[:8]}"
        for other in parent.glob("*"):
            if other != folder:
                shutil.rmtree(other)
        return cls(folder)

    def result(self, step: Step) -> Result | None:
        file = self._steps / step.name
        return Result(step, *json.loads(file.read_text())) if file.exists() else None

    def record(self, result: Result) -> None:
        new = self._steps / f"{result.step.name}.new"
        new.write_text(json.dumps([result.passed, result.wall, result.cpu]))
        new.replace(self._steps / result.step.name)

    def discard(self) -> None:
        shutil.rmtree(self.folder)
