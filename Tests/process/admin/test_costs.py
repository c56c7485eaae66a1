"""The table of costs: its static check, and the comparison of a run with it."""

import sys

import pytest

from cluster import ROOT

sys.path.append(str(ROOT / "tools"))
from testing import calibration, costs  # noqa: E402
from testing.runner import Result, Step  # noqa: E402

CHECKOUT = {
    "Sources/Core/Codec/a.swift": "",
    "Sources/Commands/martlet-echo/a.swift": "",
    "Sources/Node/Media/a.swift": "",
    "Sources/System/CLZ4/shim.h": "",
    "Tests/ChatTests/Sending/a.swift": "",
    "Tests/process/api/test_a.py": "",
    "Tests/process/test_scripts.py": 'default(\n"tls_short", "tls"), slow("soak")',
}


def test_every_module_test_file_script_and_step_needs_a_row(tmp_path):
    for name, text in CHECKOUT.items():
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_text(text)
    modules = {f"module {name}" for name in ("Codec", "martlet_echo", "Node", "WebChat", "ChatTests")}
    others = {"test api/test_a.py", "test test_scripts.py", "script tls_short", "step lint"}
    assert costs.required_rows(tmp_path, ["lint"]) == modules | others


def test_a_missing_row_an_obsolete_row_and_a_sum_over_the_cap_fail():
    cap = 60 * costs.CAP_MINUTES
    assert costs.problems({"step a": cap - 1, "library NIO": 1}, {"step a"}) == []
    assert costs.problems({"step a": cap, "test gone.py": 2}, {"step a", "step b", "test api/test_c.py"}) == [
        "the row 'step b' is missing; add an estimate",
        "the row 'test api/test_c.py' is missing; run tools/costs --measure test_c",
        "the row 'test gone.py' names nothing that exists; delete it",
        "the sum exceeds the cap by 2 seconds; make something else cheaper",
    ]


@pytest.mark.parametrize("line", ["-5 step a", "nan step a", "1,5 step a", "5 thing a", "step a", "2 step twice"])
def test_a_bad_line_is_named(line, tmp_path):
    (tmp_path / "table").write_text(f"\ufeff# A comment\r\n1\tstep twice\r\n{line}\r\n")
    with pytest.raises(costs.TableError, match="table: line 3 "):
        costs.read(tmp_path / "table")


def test_a_step_does_not_count_its_parts_again(tmp_path):
    (tmp_path / "build.costs").write_text("3 module Chat\n2.5 library NIO\n")
    results = [Result(Step("build", ""), True, 1, 8), Result(Step("lint", ""), True, 1, 4)]
    expected = {"module Chat": 3, "library NIO": 2.5, "step build": 2.5, "step lint": 4}
    assert costs.measured(results, tmp_path) == expected


def test_a_slow_host_gets_warnings_only_for_rows_that_grew(monkeypatch):
    table = {"step same": 100, "step small": 2, "step large": 100, "step grown": 30}
    run = table | {"step small": 11, "step large": 149, "step grown": 46, "step new": 11}
    monkeypatch.setattr(calibration, "run_job", lambda: 4 * calibration.REFERENCE_SECONDS)
    with calibration.Calibration(pause_seconds=60) as host:
        slow_run = {row: 4 * seconds for row, seconds in run.items()}
    assert costs.overruns(host.scaled(slow_run), table) == [
        "step grown took 46 s, and its entry is 30 s",
        "step new took 11 s, and its entry is 0 s",
    ]
