"""The manual cites a test for each guarantee and each promise of the threat model. CI must run all of them."""

import collections
import importlib
import re

import pytest

from cluster import ROOT
from test_scripts import SCRIPTS

GUARANTEES = (ROOT / "docs" / "guarantees.md").read_text()
THREAT_MODEL, _, THREAT_MODEL_TESTS = (ROOT / "docs" / "threat-model.md").read_text().partition("\n## Tests\n")
# A type or an extension at the top level of a Swift file: its attributes, its name and its body.
SWIFT_TYPE = re.compile(
    r"^((?:@\w+(?:\([^{]*?\))?\s+)*)(?:final )?(?:struct|class|enum|extension) (\w+)[^{]*\{\n(.*?)^\}", re.M | re.S
)


def marks_of(owner):
    marks = getattr(owner, "pytestmark", [])
    return list(marks) if isinstance(marks, list | tuple) else [marks]


def process_tests_in_ci():
    """For each test function or script that is not slow: the names by which it can be cited, and its markers."""
    tests = [({each.values[0].split()[0].replace("../chaos/", "tools/")}, each.marks) for each in SCRIPTS]
    for path in ROOT.glob("Tests/process/*/test_*.py"):
        module = importlib.import_module(path.stem)
        functions = {name: test for name, test in vars(module).items() if name.startswith("test_")}
        tests += [({name, path.stem}, marks_of(module) + marks_of(test)) for name, test in functions.items()]
    return [(names, marks) for names, marks in tests if not {mark.name for mark in marks} & {"slow", "skip", "xfail"}]


def swift_suites(folder):
    """The suites that have a test and disable none, as `Target.Suite`. A name that only one target has suffices."""
    code = collections.defaultdict(str)
    for path in folder.glob("*Tests/**/*.swift"):
        for attributes, name, body in SWIFT_TYPE.findall(path.read_text()):
            code[path.relative_to(folder).parts[0], name] += f"{attributes}\n{body}"
    uses = collections.Counter(name for _, name in code)
    suites = [key for key, text in code.items() if re.search(r"^ +@Test\b", text, re.M) and ".disabled(" not in text]
    return {f"{target}.{name}" for target, name in suites} | {name for _, name in suites if uses[name] == 1}


@pytest.fixture(scope="module")
def in_ci():
    names = {"Simulation"}.union(*(names for names, _ in process_tests_in_ci())) | swift_suites(ROOT / "Tests")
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
        reason = f"docs/{page} cites tests that are slow, empty, ambiguous or gone: {', '.join(sorted(absent))}"
        pytest.fail(f"{reason}. Keep them in CI, or cite the tests that replace them.", pytrace=False)


def test_each_guarantee_cites_a_test_on_real_nodes_that_needs_no_root():
    cited, covered = citations(GUARANTEES), set()
    for names, marks in process_tests_in_ci():
        for number in (number for mark in marks if mark.name == "guarantee" for number in mark.args):
            assert names & cited[number], f"docs/guarantees.md does not cite {min(names)} for {number}"
            if not any(mark.name == "root" for mark in marks):
                covered.add(number)
    assert covered == {number for number in cited if re.fullmatch(r"G\d+", number)} != set()


def test_only_a_swift_suite_with_tests_and_a_clear_name_can_be_cited(tmp_path):
    suite = "%s struct %s {\n    %s func check() {}\n}\n"
    files = {
        "ATests/One.swift": suite % ("@Suite", "Twice", "@Test") + suite % ("@Suite(.serialized)", "Once", "@Test"),
        "BTests/Twice.swift": suite % ("@Suite", "Twice", "@Test"),
        "BTests/Empty.swift": suite % ("@Suite", "Empty", "// @Test"),
        "BTests/Off.swift": suite % ("@Suite(.disabled())", "Off", "@Test"),
    }
    for name, text in files.items():
        (tmp_path / name).parent.mkdir(exist_ok=True)
        (tmp_path / name).write_text(text)
    assert swift_suites(tmp_path) == {"ATests.Twice", "BTests.Twice", "ATests.Once", "Once"}


def test_each_section_of_the_threat_model_cites_tests():
    sections = re.findall(r"^##+ (.*)\n\n(?!#)", THREAT_MODEL, re.MULTILINE)
    anchors = {re.sub(r"[^\w -]", "", title).lower().replace(" ", "-") for title in sections}
    assert anchors == set(re.findall(r"\]\(#(.+?)\)", " ".join(citations(THREAT_MODEL_TESTS))))
