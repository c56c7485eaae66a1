"""The cache and the test runner: a stale cache must not change a result, and no failure may get lost."""

import json
import os
import pathlib
import re
import shutil
import subprocess
import sys

import pytest

from cluster import ROOT
from workers import DIVIDED, LONGEST, name_of

sys.path.append(str(ROOT / "tools"))
from measuring.pages import BLOCK, PAGES, filled  # noqa: E402
from measuring.tables import TABLES, figure, size  # noqa: E402
from testing.progress import Progress, clean_commit  # noqa: E402
from testing.runner import Runner, Stage, Step  # noqa: E402
from testing.steps import ALL, DEFAULT, NEEDS, SELECTIONS, SLOW_FORMS, SYSTEM  # noqa: E402

BURN = "python3 -c 'import time\nwhile time.process_time() < 0.5: pass'"


def write(folder, files):
    for name, text in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(text)


FAKE_SWIFT = """#!/bin/bash
mkdir -p "$SWIFT_SCRATCH"/{x86-linux/release,release}
touch "$SWIFT_SCRATCH/release/martlet" Package.resolved
cd "$SWIFT_SCRATCH"
if [ -f error ]; then cat error; exit 1; fi
"""


def build(clone, cache):
    """Runs the real tools/build with a `swift` that fails while the scratch folder has a file named `error`."""
    write(clone, {"bin/swift": FAKE_SWIFT, "tools/install-packages": "#!/bin/sh", "tools/building/frontend": ""})
    write(clone, {"tools/building/standard-library.hpp": "#include <value.h>"})
    for name in ("build", "cache"):
        shutil.copy(ROOT / "tools" / name, clone / "tools")
    for name in ("bin/swift", "tools/install-packages"):
        (clone / name).chmod(0o755)
    if not cache.exists():
        write(cache, {"system/value.h": "int value();"})
    environment = {"PATH": f"{clone}/bin:{os.environ['PATH']}", "XDG_CACHE_HOME": str(cache)}
    environment["CPLUS_INCLUDE_PATH"] = str(cache / "system")
    done = subprocess.run([clone / "tools/build", "--program"], env=os.environ | environment)
    (folder,) = cache.glob("martlet/swift-*")
    return done.returncode, folder


def test_the_copy_of_the_sources_follows_content_and_not_dates(tmp_path):
    one, two, cache = (tmp_path / name for name in ("one", "two", "cache"))
    kept = {"Sources/A/same": "same", "docs/guide.md": "guide", "Tests/AKit/a": "", "Package.resolved": ""}
    write(one, kept | {"Sources/A/changed": "old", "Tests/BTests/gone": "", "Sources/C": "a file"})
    files = kept | {"Sources/A/changed": "new", "Sources/C/inside": "a folder"}
    write(two, files | {"docs/other.md": "", "Tests/process/other.py": ""})
    (two / "Sources/A/link").symlink_to("same")
    os.utime(two / "Sources/A/changed", (0, 0))
    copy = build(one, cache)[1] / "martlet"
    before = {name: (copy / "Sources/A" / name).stat().st_mtime_ns for name in ("same", "changed")}

    assert build(two, cache)[0] == 0
    copied = {str(path.relative_to(copy)): path.read_text() for path in copy.rglob("*") if path.is_file()}
    assert copied == files | {"Sources/A/link": "same"}
    assert (copy / "Sources/A/link").is_symlink() and not (copy / "Tests/BTests").exists()
    assert (copy / "Sources/A/same").stat().st_mtime_ns == before["same"]
    assert (copy / "Sources/A/changed").stat().st_mtime_ns > before["changed"]


def test_a_damaged_build_is_deleted_and_one_with_an_error_in_the_code_is_kept(tmp_path):
    clone, cache = tmp_path / "clone", tmp_path / "cache"
    scratch = build(clone, cache)[1] / "build"
    mistakes = "A.swift:1:1: error: cannot find 'x' in scope\n 1 | x(error: \"file is empty\")\n"
    write(scratch, {"object.o": "", "error": mistakes + "ld.lld: error: undefined symbol: x"})
    assert build(clone, cache)[0] == 1 and (scratch / "object.o").exists()
    write(scratch, {"error": "ld.lld: error: object.o: section header table goes past the end of the file"})
    assert build(clone, cache)[0] == 0 and not (scratch / "object.o").exists()


def test_the_header_is_precompiled_again_only_after_a_system_header_has_changed(tmp_path):
    def dates():
        status, folder = build(tmp_path / "clone", tmp_path / "cache")
        assert status == 0
        return [(folder / name).stat().st_mtime_ns for name in ("standard-library.hpp", "standard-library.hpp.pch")]

    first = dates()
    assert dates() == first
    write(tmp_path, {"cache/system/value.h": "long value();"})
    assert all(new > old for new, old in zip(dates(), first, strict=True))


@pytest.mark.slow
def test_a_python_environment_is_replaced_after_a_killed_upgrade(tmp_path):
    def install(name):
        environment = os.environ | {"XDG_CACHE_HOME": str(tmp_path / "cache"), "PIP_NO_INDEX": "1"}
        return subprocess.run([ROOT / "tools/venv", name, "requirements.txt"], cwd=tmp_path, env=environment).returncode

    write(tmp_path, {"requirements.txt": ""})
    assert install("one") == 0
    (pip,) = tmp_path.glob("one/lib/*/site-packages/pip/__main__.py")
    pip.write_text("raise SystemExit(1)")
    assert install("two") == 1
    assert (tmp_path / "one" / "requirements.txt").exists(), "a failed upgrade keeps the environment"
    pip.write_text("import os; os.kill(os.getpid(), 9)")
    assert install("two") == 137
    assert install("one") == 0
    subprocess.run([tmp_path / "one/bin/python", "-m", "pip", "--version"], check=True)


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
        Stage([Step("main", "false; true")], beside=[Step("beside", "false | true")], yields=True),
        Stage([Step("later", "true"), Step("build", "kill -SEGV $$", is_essential=True)]),
        Stage([Step("never", "true")], beside=[Step("never beside", "true")]),
    )
    passed = {name: result.passed for name, result in results.items()}
    assert passed == {"main": False, "beside": False, "later": True, "build": False}


def test_a_detached_process_counts_toward_its_step():
    # Its parent exits at once, as tools/cluster does.
    script = f"pid=$(setsid {BURN} >/dev/null & echo $!); tail --pid=$pid --sleep-interval=0.01 --follow /dev/null"
    results = outcomes(Stage([Step("costly", script), Step("cheap", "true")]))
    assert results["costly"].passed and results["costly"].cpu >= 0.5 > results["cheap"].cpu


def test_an_interrupted_run_repeats_only_the_unfinished_steps(tmp_path):
    log, again = tmp_path / "log", tmp_path / "again"

    def step(name, then="true"):
        return Step(name, f"echo {name} >>{log}; {then}")

    def run(commit):
        log.write_text("")
        progress = Progress.of(tmp_path / "progress", commit, ["all"])
        runner = Runner(progress)
        first = Stage([step("good"), step("flaky", f"test -e {again}")], beside=[step("beside")])
        cut = step("cut", f"test -e {again} || kill -INT {os.getpid()}")
        runner.run([first, Stage([cut, step("last")])])
        progress.finish()
        return log.read_text().split(), [result.step.name for result in runner.results if not result.passed]

    with pytest.raises(KeyboardInterrupt):
        run("one")
    again.touch()
    with pytest.raises(FileExistsError, match="one"):
        run("two")
    assert run("one") == (["cut", "last"], ["flaky"])
    started, failed = run("two")
    assert (len(started), failed) == (5, [])


def test_only_a_checkout_without_changes_can_resume(tmp_path):
    assert clean_commit(tmp_path) is None
    commit = "git -c user.name=Test -c user.email=test@example.org commit -q --allow-empty -m One"
    subprocess.run(f"git init -q && {commit}", shell=True, cwd=tmp_path, check=True)
    assert len(clean_commit(tmp_path)) == 40
    (tmp_path / "new").touch()
    assert clean_commit(tmp_path) is None


def checkout_with(folder, scripts):
    """A clean checkout with the real tools/test, whose steps run the given scripts. Returns a function to run it."""
    shutil.copytree(ROOT / "tools" / "testing", folder / "tools" / "testing")
    shutil.copy(ROOT / "tools" / "test", folder / "tools")
    write(folder, {name: f"#!/bin/bash\n{script}\n" for name, script in scripts.items()} | {".gitignore": "*"})
    for name in scripts:
        (folder / name).chmod(0o755)
    commit = "git -c user.name=Test -c user.email=test@example.org commit -q --allow-empty -m One"
    subprocess.run(f"git init -q && {commit}", shell=True, cwd=folder, check=True)
    command = ["bash", "-c", 'RUNNER=$$ exec tools/test "$@"', "-"]
    return lambda *arguments: subprocess.run([*command, *arguments], cwd=folder, capture_output=True, text=True)


def test_the_summary_lists_the_goals_that_workers_missed_before_an_interruption(tmp_path):
    interrupted = f"touch again; '{sys.executable}' -m pytest -n 2 test_a.py; kill -TERM $RUNNER"
    scripts = dict.fromkeys(["tools/install-packages", "tools/build", "tools/package"], "")
    scripts["Tests/process/run"] = f"if [[ $* = *--failures* && ! -e again ]]; then {interrupted}; fi"
    run = checkout_with(tmp_path, scripts)
    test = "from checks import goal\ndef test_speed(): goal(True, 'small'); goal(False, 'fast', 7)"
    write(tmp_path, {"test_a.py": test})
    assert run("--all", "slow").returncode == 143
    resumed = run("--all", "slow")
    assert resumed.returncode == 0 and "build: passed earlier" in resumed.stdout, resumed
    assert "Missed benchmark goals:\n  test_a.py::test_speed: fast; measured: 7\n\n" in resumed.stdout


def test_after_a_fix_only_the_affected_steps_and_those_they_need_run_again(tmp_path):
    scripts = dict.fromkeys(["tools/install-packages", "tools/build", "tools/lint"], "")
    run = checkout_with(tmp_path, scripts | {"tools/fuzz": "[[ -e fixed ]]", "tools/venv": ""})

    def table(*arguments):
        rows = re.findall(r"^(\S+) .* (\w{8})  (\w+)$", run("--all", "lint", "fuzz", *arguments).stdout, re.MULTILINE)
        return {step: (commit, result) for step, commit, result in rows}

    assert table("--repeat", "fuzz") == {}
    first = table()
    assert first["fuzz"][1] == first["guided-fuzz"][1] == "FAILED"
    (tmp_path / "fixed").touch()
    assert table("--repeat", "fuzz") == first
    fix = "git -c user.name=Test -c user.email=test@example.org commit -q --allow-empty -m Fix"
    subprocess.run(fix, shell=True, cwd=tmp_path, check=True)
    passed = (clean_commit(tmp_path)[:8], "passed")
    assert table("--repeat", "fuzz") == first | {"fuzz": passed}
    assert table("--repeat", "lint") == first | dict.fromkeys(["fuzz", "lint", "environments"], passed)


def checkout_with_pytest(folder, after=""):
    """Its process tests are the files in the folder. `after` is a command that follows them."""
    run_tests = f"""[[ $* != *--failures* ]] || {{ '{sys.executable}' -m pytest -p workers "${{@: -2}}"; {after} }}"""
    scripts = dict.fromkeys(["tools/install-packages", "tools/build", "tools/package"], "")
    return checkout_with(folder, scripts | {"Tests/process/run": run_tests})


def test_a_test_that_failed_before_an_interruption_stays_failed(tmp_path):
    run = checkout_with_pytest(tmp_path, after="[ -e again ] || { touch again; kill -TERM $RUNNER; };")
    write(tmp_path, {"test_a.py": "import os\ndef test_flaky(): assert os.path.exists('again')"})
    assert run("--all", "slow").returncode == 143
    resumed = run("--all", "slow")
    assert resumed.returncode == 1 and "FAILED: slow\n  test_a.py::test_flaky: " in resumed.stdout, resumed


def test_the_summary_ends_with_the_slowest_tests(tmp_path):
    run = checkout_with_pytest(tmp_path)
    write(tmp_path, {"test_a.py": "import time\ndef test_short(): pass\ndef test_long(): time.sleep(1)"})
    summary = run("process").stdout.partition("\ntotal ")[2]
    assert re.findall(r" s  test_a::(\w+)", summary) == ["test_long", "test_short"]


def collected(*selections):
    """The tests that each list of options selects. One process collects them all, so it imports each file only once."""
    script = f"import pytest\nfor more in {selections}: assert not pytest.main(['--co', '-q', *more]); print('\\0')"
    output = subprocess.check_output([sys.executable, "-c", script], cwd=ROOT / "Tests/process", text=True)
    return [[line for line in part.splitlines() if "::" in line] for part in output.split("\0")[:-1]]


def test_the_two_runs_divide_the_tests_between_them():
    default, first, second = collected([], *(["-m", markers] for markers in SELECTIONS.values()))
    assert first and second and sorted(first + second) == sorted(default)
    assert {*LONGEST, *DIVIDED} - set(map(name_of, second)) == set(), "workers.py names tests that are gone"


def test_each_step_belongs_to_one_run_or_serves_another_step():
    slow = {step for steps in SLOW_FORMS.values() for step in steps}
    needed = {step for name in DEFAULT | SYSTEM | slow for step in NEEDS.get(name, [])}
    assert DEFAULT.isdisjoint(SYSTEM) and DEFAULT | SYSTEM | slow | needed == set(ALL)
    assert SELECTIONS.keys() <= DEFAULT | SYSTEM


def test_a_planted_bug_without_a_seed_fails_the_run(tmp_path):
    write(tmp_path, {"tools/simulate": "#!/bin/sh\necho OLD NEW", "tools/mutant-seeds": "OLD 1 found"})
    (tmp_path / "tools/simulate").chmod(0o755)
    mutants = shutil.copy(ROOT / "tools/mutants", tmp_path / "tools")
    done = subprocess.run([mutants, "--known"], capture_output=True, text=True)
    assert done.returncode == 1 and "Run tools/mutants --write NEW" in done.stderr


@pytest.mark.parametrize(("value", "status"), [("other", 0), ("missing", 1)])
def test_code_that_only_a_debug_build_compiles_is_checked(tmp_path, value, status):
    sources = {"a.swift": f"#if DEBUG && !MUTANTS\nlet value = {value}\n#endif", "b.swift": "let other = 1"}
    command = ["swiftc", "-module-name", "A", "-emit-module", "-whole-module-optimization", "-parse-as-library"]
    command += ["-DMUTANTS", "-c", f"@{tmp_path}/build/sources"]
    write(tmp_path, sources | {"build/release.yaml": f"    args: {json.dumps(command)}"})
    write(tmp_path, {"build/sources": "\n".join(str(tmp_path / name) for name in sources)})
    environment = os.environ | {"SWIFT_SCRATCH": str(tmp_path / "build")}
    done = subprocess.run([ROOT / "tools/testing/debug_files.py"], env=environment, capture_output=True, text=True)
    assert (done.returncode, "cannot find 'missing'" in done.stderr) == (status, bool(status)), done.stderr


def test_each_table_of_figures_has_one_place_in_the_manual():
    pages = [(ROOT / page).read_text() for page in PAGES]
    assert sorted(name for page in pages for name in BLOCK.findall(page)) == sorted(TABLES)
    for page in pages:
        rewritten = filled(page, {name: f"| {name} \\1 |" for name in TABLES})
        assert BLOCK.sub("", rewritten) == BLOCK.sub("", page)
        assert all(f"\n| {name} \\1 |\n" in rewritten for name in BLOCK.findall(page))


def test_writing_one_table_of_figures_keeps_the_others():
    page = "<!-- figures: load -->\nkept\n<!-- /figures -->\n<!-- figures: faults -->\n{}\n<!-- /figures -->"
    assert filled(page.format("old"), {"faults": "new"}) == page.format("\nnew\n")


def test_figures_have_two_significant_digits():
    assert [figure(value) for value in (13_129, 51.6, 9.96, 1.729, 0.0456)] == ["13,000", "52", "10", "1.7", "0.046"]
    assert [size(count) for count in (196, 13_762, 8.58e12, 4e15)] == ["200 bytes", "14 KB", "8.6 TB", "4,000 TB"]


@pytest.mark.parametrize(("other", "conflicts"), [('1, "a"', False), ('2, "a"', True), ('1, "b"', True)])
def test_the_package_is_not_linked_from_objects_that_disagree_on_a_constant(tmp_path, other, conflicts):
    constant = '__attribute__((weak)) struct { long count; char *text; } value __asm__("$s4Chat3keyTv_") = {%s};'
    write(tmp_path, {"one.c": constant % '1, "a"', "other.c": 'char *first = "z";' + constant % other})
    write(tmp_path, {"list": "one.o\n'other.o'\n"})
    subprocess.run(["clang", "-c", "one.c", "other.c"], cwd=tmp_path, check=True)
    check = [ROOT / "tools/packaging/check-constants", "list"]
    done = subprocess.run(check, cwd=tmp_path, capture_output=True, text=True)
    assert (done.returncode, "$s4Chat3keyTv_ differs in one.o and other.o" in done.stderr) == (conflicts, conflicts)
