"""The steps of tools/test, and their order."""

import dataclasses
import shlex
from pathlib import Path

from .durations import REPORTS
from .runner import Stage, Step

# Swift code that allocates much runs faster with jemalloc.
FAST_HEAP = "export LD_PRELOAD=libjemalloc.so.2 MALLOC_CONF=thp:always,metadata_thp:always\n"

# CI's seeds are fixed, so that a run can be repeated. FaultPlan.swift says which features a seed enables: all of them
# from 10^12 on, with cold reads from 10^12 + 1,000, accidents from 1.5 * 10^12, shared clocks from 1.6 * 10^12 and
# shared push tokens from 1.8 * 10^12.
SIMULATE = """
tools/simulate --seeds 12 --from 1500000000000
tools/simulate --seeds 14 --from 1600000000000
tools/simulate --seeds 8 --from 1800000000000
tools/simulate --seeds 26 --from 1000000001000
tools/simulate --seeds 20 --from 1000000000000
tools/simulate --scenario lasting-faults --seeds 14
tools/simulate --scenario three-zones --nodes 30 --seeds 1
tools/simulate --scenario gossip --nodes 300 --seeds 1
tools/simulate --regressions
"""
FRESH_SEEDS = """
tools/simulate --seeds 1000
tools/simulate --scenario lasting-faults --seeds 100 --from $SRANDOM
"""

SWIFT_TESTS = ".build/release/martletPackageTests.xctest --testing-library swift-testing"
INSTALL = "Tests/process/run pytest --quiet --install-only"
ENVIRONMENTS = """
tools/venv .build/process-venv Tests/process/requirements.txt
tools/venv .build/lint-venv tools/linting/requirements.txt
"""

# The markers that divide the process tests between tools/test and tools/test --system.
SELECTIONS = {"guarantees": "not slow and guarantee", "process": "not slow and not guarantee"}
# A process test waits for more than half of its time, so it takes several to keep two cores busy.
WORKERS = 4

# The steps of tools/test, and those of tools/test --system.
DEFAULT = {"format", "layers", "lint", "web", "build", "guarantees", "simulate", "mutants", "unit"}
SYSTEM = {"process", "docs", "debug-files", "fuzz"}

# The steps that a step on the command line adds to the run.
NEEDS = {
    "lint": ["environments"],
    "web": ["environments"],
    "guarantees": ["environments", "build"],
    "unit": ["build", "scenarios"],
    "scenarios": ["build"],
    "packages": ["upgrades"],
    "process": ["upgrades", "packages", "build"],
    "slow": ["upgrades", "packages", "build", "releases"],
    "timed": ["upgrades", "packages", "build", "package", "releases"],
    "benchmarks": ["upgrades", "packages", "build"],
}
# What --all adds to a step.
SLOW_FORMS = {
    "process": ["slow", "timed", "benchmarks"],
    "simulate": ["fresh-seeds"],
    "fuzz": ["guided-fuzz"],
    "build": ["plain"],
}


def stages(records: Path) -> list[Stage]:
    """A pytest step appends its failures to `records/STEP.failures`, and its missed goals to `missed-goals`."""

    def pytest(name: str, markers: str, workers: int = 0) -> Step:
        report, failures = REPORTS / f"{name}.xml", shlex.quote(str(records / f"{name}.failures"))
        options = f"--verbose -m '{markers}' --numprocesses {workers} --failures={failures} --junitxml={report}"
        goals = f"MARTLET_TEST_MISSED_GOALS={shlex.quote(str(records / 'missed-goals'))}"
        return Step(name, f"rm -f {report}; {goals} Tests/process/run pytest {options}")

    return [
        # The test packages are installed beside the build. Any system header that they would upgrade goes first.
        Stage([Step("upgrades", f"MARTLET_INSTALL=upgrades {INSTALL}", is_essential=True)]),
        Stage(
            [Step("build", "tools/build", is_essential=True)],
            beside=[
                Step("environments", ENVIRONMENTS, is_essential=True),
                Step("packages", INSTALL, is_essential=True),
                Step("layers", "tools/check-layers"),
                Step("format", "swift format lint --strict --recursive --parallel Package.swift Sources Tests"),
            ],
        ),
        # The main steps have sockets and deadlines. Those beside only compute, and fill the time that the others wait.
        Stage(
            [
                pytest("guarantees", SELECTIONS["guarantees"], workers=3),
                Step("unit", f"{SWIFT_TESTS} --skip SimulationTests"),
                Step("web", "Tests/web/run"),
            ],
            beside=[
                Step("lint", "tools/lint"),
                Step("simulate", FAST_HEAP + SIMULATE),
                Step("mutants", FAST_HEAP + "tools/mutants --known --budget 5000"),
                Step("scenarios", FAST_HEAP + f"{SWIFT_TESTS} --filter SimulationTests"),
            ],
            yields=True,
        ),
        # The fuzzer has sockets and deadlines too, so these steps do not yield.
        Stage(
            [pytest("process", SELECTIONS["process"], WORKERS)],
            beside=[
                Step("docs", "tools/docs"),
                Step("debug-files", "tools/build -- tools/testing/debug_files.py"),
                Step("fuzz", "tools/fuzz --replay --minutes 0.1"),
            ],
        ),
        Stage(
            [
                Step("releases", "Tests/process/run released_build"),
                pytest("slow", "slow and not timed and not benchmark", workers=3),
                Step("fresh-seeds", FAST_HEAP + FRESH_SEEDS),
                Step("package", "tools/package"),
                pytest("timed", "slow and timed and not benchmark"),
                pytest("benchmarks", "slow and benchmark"),
                Step("guided-fuzz", "tools/fuzz --minutes 1"),
                Step("plain", "tools/testing/plain_commands.py"),
            ]
        ),
    ]


ALL = [step.name for stage in stages(Path()) for step in stage.main + stage.beside]


def only(names: set[str], stage: Stage) -> Stage:
    main, beside = ([step for step in steps if step.name in names] for steps in (stage.main, stage.beside))
    return dataclasses.replace(stage, main=main, beside=beside) if main else Stage(beside)
