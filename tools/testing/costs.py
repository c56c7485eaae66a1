"""The table of what each part of a CI run costs, in CPU seconds on the reference machine."""

import re
from collections import Counter
from collections.abc import Iterable
from pathlib import Path

from .runner import Result

TABLE = Path(__file__).with_name("costs.txt")
LAST_RUN = Path(".build/costs.txt")
CAP_MINUTES = 130
KINDS = ("step", "module", "library", "test", "script")
HEADER = """\
# CPU seconds of tools/test with an empty cache, scaled to a 2.0 GHz Xeon by calibration.py. tools/costs checks and
# updates this table. A step's row excludes its modules, libraries, tests and scripts, which have their own.
"""

# Seconds by row. A row is named by its kind and its name, as in "module Chat".
Costs = dict[str, float]


class TableError(ValueError):
    pass


def parse(text: str) -> Costs:
    """Each line has seconds, a kind and a name."""
    costs: Costs = {}
    for number, line in enumerate(text.splitlines(), 1):
        if not line.strip() or line.startswith("#"):
            continue
        match = re.fullmatch(rf"\s*(\d+(?:\.\d+)?)\s+({'|'.join(KINDS)})\s+(\S+)\s*", line)
        if not match:
            form = f"seconds such as 1.5, a kind ({', '.join(KINDS)}) and a name"
            raise TableError(f"line {number} must have {form}, but is '{line}'")
        if (row := f"{match[2]} {match[3]}") in costs:
            raise TableError(f"line {number} repeats the row '{row}'; keep one of them")
        costs[row] = float(match[1])
    return costs


def read(file: Path) -> Costs:
    """A missing file has no rows."""
    try:
        return parse(file.read_text(encoding="utf-8-sig", errors="replace")) if file.exists() else {}
    except TableError as error:
        raise TableError(f"{file}: {error}") from None


def write(file: Path, costs: Costs) -> None:
    file.parent.mkdir(exist_ok=True)
    file.write_text(HEADER + "".join(f"{costs[row]:7.1f}  {row}\n" for row in sorted(costs)))


def required_rows(root: Path, steps: Iterable[str]) -> set[str]:
    """The rows that the checkout needs. Only a build can tell which libraries there are."""
    folders = [*root.glob("Sources/*/*/"), *root.glob("Tests/*Tests/"), *root.glob("Tests/*Kit/")]
    targets = {root / "Sources" / each.parent.name if each.parent.name.startswith("Node") else each for each in folders}
    modules = {each.name.replace("-", "_") for each in targets if any(each.rglob("*.swift"))} | {"WebChat"}
    process = root / "Tests" / "process"
    scripts = re.findall(r'\bdefault\(\s*"(\w+)"', (process / "test_scripts.py").read_text())
    return {
        *(f"step {name}" for name in steps),
        *(f"module {name}" for name in modules),
        *(f"test {path.relative_to(process)}" for path in process.rglob("test_*.py")),
        *(f"script {name}" for name in scripts),
    }


def problems(table: Costs, required: set[str]) -> list[str]:
    found = []
    for row in sorted(required - table.keys()):
        kind, name = row.split()
        remedy = f"run tools/costs --measure {Path(name).stem}" if kind in ("test", "script") else "add an estimate"
        found.append(f"the row '{row}' is missing; {remedy}")
    for row in sorted(table.keys() - required):
        if not row.startswith("library "):
            found.append(f"the row '{row}' names nothing that exists; delete it")
    if (excess := sum(table.values()) - 60 * CAP_MINUTES) > 0:
        found.append(f"the sum exceeds the cap by {excess:.0f} seconds; make something else cheaper")
    return found


def measured(results: Iterable[Result], records: Path) -> Costs:
    """The rows of a run, in this machine's seconds."""
    costs: Counter[str] = Counter()
    for result in results:
        parts = read(records / f"{result.step.name}.costs")
        costs.update(parts | {f"step {result.step.name}": max(0, result.cpu - sum(parts.values()))})
    return dict(costs)


def overruns(costs: Costs, table: Costs) -> list[str]:
    """The rows that exceed their entries by both half and ten seconds."""
    return [
        f"{row} took {seconds:.0f} s, and its entry is {table.get(row, 0):.0f} s"
        for row, seconds in sorted(costs.items())
        if seconds > max(1.5 * table.get(row, 0), table.get(row, 0) + 10)
    ]
