"""Records what a long run has finished, so that it can resume after an interruption."""

import hashlib
import json
import shutil
import subprocess
from collections.abc import Iterable
from pathlib import Path

from .runner import Result, Step
from .steps import NEEDS


def clean_commit(checkout: Path) -> str | None:
    """The commit whose files the checkout has, or None if they differ from it."""

    def git(*arguments: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run(["git", "-C", checkout, *arguments], capture_output=True, text=True)

    head, changes = git("rev-parse", "HEAD"), git("status", "--porcelain")
    return None if head.returncode or changes.returncode or changes.stdout else head.stdout.strip()


class Progress:
    """The results of one run, failures included: resuming must not give a failed step another try.

    Each step's files in the folder are named `STEP.*`.
    """

    def __init__(self, folder: Path, commit: str = "") -> None:
        self.folder, self.commit = folder, commit
        folder.mkdir(parents=True, exist_ok=True)

    @classmethod
    def of(cls, parent: Path, commit: str, names: Iterable[str]) -> "Progress":
        """Resumes an interrupted run. Discards a finished one, whose builds this one will overwrite.

        Raises FileExistsError if an interrupted run has another commit or other steps: it may have taken hours.
        """
        folder = _folder(parent, names)
        for marker in parent.glob("*/unfinished-*"):
            if marker != folder / f"unfinished-{commit}":
                raise FileExistsError(marker.name.removeprefix("unfinished-"))
        for other in parent.glob("*"):
            if not (other / f"unfinished-{commit}").exists():
                shutil.rmtree(other)
        return cls(folder, commit)._begin()

    @classmethod
    def repeating(cls, parent: Path, commit: str, names: set[str], affected: set[str]) -> "Progress | None":
        """Continues the last run after a fix. The affected steps run again, unless they ran on this commit."""
        folder = _folder(parent, names)
        if not folder.exists():
            return None
        progress = cls(folder, commit)
        if not (folder / f"unfinished-{commit}").exists():
            unfinished = {name for name in names if not progress._file(name).exists()}
            for name in affected | {needed for each in affected | unfinished for needed in NEEDS.get(each, [])}:
                result = progress.result(Step(name, ""))
                if not result or result.commit != commit:
                    for file in folder.glob(f"{name}.*"):
                        file.unlink()
        return progress._begin()

    def result(self, step: Step) -> Result | None:
        file = self._file(step.name)
        return Result(step, *json.loads(file.read_text())) if file.exists() else None

    def record(self, result: Result) -> None:
        new = self.folder / f"{result.step.name}.new"
        new.write_text(json.dumps([result.passed, result.wall, result.cpu, result.commit]))
        new.replace(self._file(result.step.name))

    def finish(self) -> None:
        for marker in self.folder.glob("unfinished-*"):
            marker.unlink()

    def _begin(self) -> "Progress":
        self.finish()
        (self.folder / f"unfinished-{self.commit}").touch()
        return self

    def _file(self, name: str) -> Path:
        return self.folder / f"{name}.result"


def _folder(parent: Path, names: Iterable[str]) -> Path:
    return parent / hashlib.sha256(" ".join(sorted(names)).encode()).hexdigest()[:8]
