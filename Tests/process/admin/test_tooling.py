"""The cache and the test runner: a stale cache must not change a result, and no failure may get lost."""

import os
import pathlib
import subprocess
import sys

import pytest

from cluster import ROOT

sys.path.append(str(ROOT / "tools"))
from testing.runner import Runner, Stage, Step, report  # noqa: E402

BURN = "python3 -c 'import time\nwhile time.process_time() < 0.5: pass'"


def write(folder, files):
    for name, text in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(text)


def mirror(source, copy):
    subprocess.run([ROOT / "tools" / "building" / "mirror.py", source, copy, "Sources", "docs/guide.md"], check=True)
    return {str(path.relative_to(copy)): path.read_text() for path in copy.rglob("*") if path.is_file()}


def test_the_mirror_follows_content_and_not_dates(tmp_path):
    one, two, copy = (tmp_path / name for name in ("one", "two", "copy"))
    kept = {"Sources/A/same": "same", "docs/guide.md": "guide"}
    write(one, kept | {"Sources/A/changed": "old", "Sources/B/gone": "", "Sources/C": "a file", "docs/other.md": ""})
    files = kept | {"Sources/A/changed": "new", "Sources/C/inside": "a folder"}
    write(two, files)
    (two / "Sources/A/link").symlink_to("same")
    os.utime(two / "Sources/A/changed", (0, 0))
    assert "docs/other.md" not in mirror(one, copy)
    before = {name: (copy / "Sources/A" / name).stat().st_mtime_ns for name in ("same", "changed")}

    assert mirror(two, copy) == files | {"Sources/A/link": "same"}
    assert (copy / "Sources/A/link").is_symlink() and not (copy / "Sources/B").exists()
    assert (copy / "Sources/A/same").stat().st_mtime_ns == before["same"]
    assert (copy / "Sources/A/changed").stat().st_mtime_ns > before["changed"]


@pytest.fixture
def cache(tmp_path):
    def run(*arguments):
        command = [ROOT / "tools" / "cache", *arguments]
        return subprocess.run(command, env=os.environ | {"XDG_CACHE_HOME": str(tmp_path)}, capture_output=True)

    return run


def test_each_list_of_inputs_has_its_own_folder(cache):
    folders = [cache("x", *inputs).stdout for inputs in (["a", "b"], ["a b"], ["ab"], ["a", "b"])]
    assert len(set(folders)) == 3 and folders[0] == folders[3]
    assert cache("../x").returncode == 2


def test_only_unused_folders_expire(cache):
    used, unused = (pathlib.Path(os.fsdecode(cache("x", name).stdout.strip())) for name in ("used", "unused"))
    for folder in (used, unused):
        write(folder, {"file": ""})
        os.utime(folder, (0, 0))
    cache("x", "used")
    assert (used / "file").exists() and not unused.exists()


def outcomes(*stages):
    runner = Runner()
    runner.run(list(stages))
    return {result.step.name: result for result in runner.results}


def test_a_failure_is_reported_and_only_an_essential_one_ends_the_run():
    results = outcomes(
        Stage([Step("main", "false; true", 1)], beside=[Step("beside", "false | true", 1)], yields=True),
        Stage([Step("later", "true", 1), Step("build", "kill -SEGV $$", 1, is_essential=True)]),
        Stage([Step("never", "true", 1)], beside=[Step("never beside", "true", 1)]),
    )
    passed = {name: result.passed for name, result in results.items()}
    assert passed == {"main": False, "beside": False, "later": True, "build": False}


def test_a_detached_process_counts_toward_the_budget():
    # Its parent exits at once, as tools/cluster does.
    script = f"pid=$(setsid {BURN} >/dev/null & echo $!); tail --pid=$pid --sleep-interval=0.01 --follow /dev/null"
    results = outcomes(Stage([Step("costly", script, 0), Step("cheap", "true", 60)]))
    assert results["costly"].passed and results["costly"].cpu >= 0.5
    warnings = [line for line in report(list(results.values()), 1, 60).splitlines() if line.startswith("warning")]
    assert len(warnings) == 1 and "costly" in warnings[0]
