"""Finds the slowest process tests in pytest's reports."""

from collections.abc import Iterable
from pathlib import Path
from xml.etree import ElementTree

# Each pytest step writes STEP.xml here, in JUnit's format.
REPORTS = Path(".build/test-reports")
TESTS_SHOWN = 15


def slowest(steps: Iterable[str]) -> list[str]:
    """The lines of a table, or none if no step has a report. A test's time includes its fixtures."""
    reports = filter(Path.exists, (REPORTS / f"{step}.xml" for step in steps))
    tests = [
        (float(case.get("time", 0)), f"{case.get('classname', '').rpartition('.')[2]}::{case.get('name')}")
        for report in reports
        for case in ElementTree.parse(report).iter("testcase")
    ]
    rows = [f"{seconds:6.0f} s  {name}" for seconds, name in sorted(tests, reverse=True)[:TESTS_SHOWN]]
    return [f"The slowest process tests ({REPORTS} has all):", *rows] if rows else []
