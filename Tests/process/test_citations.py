"""The manual cites a test for each guarantee and each promise of the threat model. CI must run all of them."""

import importlib
import re

import pytest

from cluster import ROOT
from test_scripts import SCRIPTS

GUARANTEES = (ROOT / "docs" / "guarantees.md").read_text()
THREAT_MODEL, _, THREAT_MODEL_TESTS = (ROOT / "docs" / "threat-model.md").read_text().partition("\n## Tests\n")


def always_runs(marks):
    marks = marks if isinstance(marks, list | tuple) else [marks]
    return not {mark.name for mark in marks} & {"slow", "skip", "xfail"}


def pytest_tests_in_ci():
    """The test functions that are not slow, and the files that have one."""
    for path in ROOT.glob("Tests/process/*/test_*.py"):
        module = importlib.import_module(path.stem)
        if always_runs(getattr(module, "pytestmark", [])):
            for name, test in vars(module).items():
                if name.startswith("test_") and always_runs(getattr(test, "pytestmark", [])):
                    yield from (name, path.stem)


@pytest.fixture(scope="module")
def in_ci():
    names = {"Simulation", *pytest_tests_in_ci()}
    names |= {each.values[0].split()[0].replace("../chaos/", "tools/") for each in SCRIPTS if always_runs(each.marks)}
    names |= {path.stem for path in ROOT.glob("Tests/*Tests/**/*Tests.swift")}
    names |= {path.name for path in ROOT.glob("Tests/web/*.test.js")}
    if "test_scenarios" in names:
        names |= {path.stem for path in ROOT.glob("Tests/lying-server/scenarios/*.js")}
    return names


def citations(table):
    """The first column of each row, with the tests in its last."""
    rows = re.findall(r"^\| (.+?) \|(?:.*\|)? (.*) \|$", table, re.MULTILINE)
    return {promise: {test.strip("`") for test in tests.split(", ")} for promise, tests in rows if tests != "Tested by"}


@pytest.mark.parametrize("page", ["guarantees.md", "threat-model.md"])
def test_ci_runs_the_tests_that_guarantees_cite(page, in_ci):
    cited = citations(GUARANTEES if page == "guarantees.md" else THREAT_MODEL_TESTS)
    assert len(cited) >= 13
    if absent := set().union(*cited.values()) - in_ci:
        reason = f"docs/{page} cites tests that are slow, renamed or deleted: {', '.join(sorted(absent))}"
        pytest.fail(f"{reason}. Keep them in CI, or cite the tests that replace them.", pytrace=False)


def test_each_section_of_the_threat_model_cites_tests():
    sections = re.findall(r"^##+ (.*)\n\n(?!#)", THREAT_MODEL, re.MULTILINE)
    anchors = {re.sub(r"[^\w -]", "", title).lower().replace(" ", "-") for title in sections}
    assert anchors == set(re.findall(r"\]\(#(.+?)\)", " ".join(citations(THREAT_MODEL_TESTS))))
