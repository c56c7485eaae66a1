"""Runs the standalone scripts. Each can also be run alone, with options: Tests/process/run NAME [OPTIONS]"""

import pathlib
import re
import signal
import subprocess
import sys

import pytest

from cluster import ROOT

HERE = pathlib.Path(__file__).parent
MODULES = sorted(HERE.glob("*/*.py"))
browser, root, timed = pytest.mark.browser, pytest.mark.root, pytest.mark.timed
guarantee = pytest.mark.guarantee
# These run with `main`, but produce files and check nothing.
GENERATORS = {"pictures"} | {f"released_{kind}" for kind in "backup bucket data gap group page stores".split()}


def path_of(command):
    name = command.split()[0]
    return HERE / f"{name}.py" if "/" in name else next(HERE.glob(f"*/{name}.py"))


def area_of(command):
    folder = path_of(command).parent.name
    return pytest.mark.area("cluster" if folder == "chaos" else folder)


def default(name, command, *marks):
    return pytest.param(command, id=name, marks=[pytest.mark.timeout(900), area_of(command), *marks])


def slow(command, *marks, seconds=3600):
    name = pathlib.Path(command).name
    marks = [pytest.mark.slow, pytest.mark.timeout(seconds), area_of(command), *marks]
    return pytest.param(command, id=name, marks=marks)


SCRIPTS = [
    default("three_nodes", "three_nodes", guarantee("G4", "G8")),
    default("push", "push"),
    default("media_basics", "media --only basics"),
    default("key_example", "key_example"),
    default("link_previews", "link_previews", browser, root("netns")),
    default("chaos_short", "../chaos/chaos --minutes 0.6 --nodes 3 --mix kill", root("netns")),
    # Short forms of the tests behind the guarantees. They check that nothing is lost and that service resumes; the
    # full forms also check how fast, which needs an idle machine.
    default("crash_all_short", "crash_all --clients 20 --rounds 2 --messages 300", guarantee("G2", "G3")),
    default("power_cut_short", "power_cut --clients 12 --rounds 2 --messages 200", root("loop"), guarantee("G1", "G2")),
    default("failover_short", "failover --clients 18 --rounds 2 --max-gap 20 --max-others 20"),
    default("corruption_short", "corruption --clients 8 --messages 300 --clean-stop"),
    default("backup_short", "backup --seconds 2"),
    default("media_short", "media --megabytes 8 --only resume rebuild", guarantee("G12")),
    default("tls", "tls"),
    default("hostile_values_short", "hostile_values --requests 4000 --seed 1"),
    default(
        "hostile_short",
        "hostile --seconds 1 --no-timing bodies_without_a_token pipelined_history_frames a_laptops_token"
        " control_frames a_removed_member dns_rebinding hostile_admin_requests lost_log dead_disk"),
    *map(slow, "api_fuzz corruption crash_all hostile_values monitoring recover".split()),
    *(slow(name, timed) for name in "backup death failover lagging media topology_load".split()),
    *map(slow, "idle_cpu reconnect_storm".split()),
    slow("active_connections"),
    slow("backup_reads --messages 50000"),
    slow("call_speed", browser),
    slow("encryption_cost --rounds 2"),
    slow("mix_rates"),
    slow("overload --seconds 5"),
    slow("presence_leases"),
    slow("search_speed queries --own 10000 --others 100000"),
    slow("sdk_examples", browser),
    slow("power_cut", root("loop")),
    *(slow(f"{name} --debian {n}", timed, root("netns", "cgroup")) for name in ("guides", "package") for n in (12, 13)),
    # These build the released packages, if the step `releases` has not.
    slow("upgrade", timed, seconds=3 * 3600),
    slow("released_package", timed, root("netns", "cgroup"), seconds=3 * 3600),
    slow("../chaos/chaos", timed, root("netns", "loop")),
    slow("soak --periods 4 --period-seconds 45", timed, root("netns")),
    slow("hostile", timed, root),
    slow("rebuild --megabytes 200"),
    slow("restore_share --megabytes 200"),
]


@pytest.fixture(scope="module")
def debian_package():
    subprocess.run([ROOT / "tools" / "package"], check=True)


@pytest.mark.parametrize("command", SCRIPTS)
def test_script(command, request, capfd):
    name, *arguments = command.split()
    if name in ("guides", "package", "released_package"):
        request.getfixturevalue("debian_package")
    path = path_of(command)
    script = subprocess.Popen([sys.executable, "-u", path, *arguments], cwd=ROOT, stdin=subprocess.DEVNULL)
    try:
        status = script.wait()
    finally:
        # After a timeout, SIGINT lets the script stop its nodes. A script that has exited is not signalled.
        script.send_signal(signal.SIGINT)
        try:
            script.wait(60)
        finally:
            script.kill()
    if status != 0:
        # The summary of a run shows only the message, so that has the script's last words.
        output, errors = capfd.readouterr()
        print(output, errors, sep="\n")
        pytest.fail(f"`Tests/process/run {command}` failed: …{(output or errors)[-600:]}", pytrace=False)


def test_every_script_is_listed():
    scripts = {path.stem for path in MODULES if re.search(r"^ *main\(.*, ", path.read_text(), re.MULTILINE)}
    listed = {script.values[0].split()[0] for script in SCRIPTS}
    assert scripts - GENERATORS == listed - {"../chaos/chaos"}


def test_bare_names_are_unambiguous():
    """Imports and `run` find a module by its name alone, and `run` prefers an area to a script."""
    names = [path.stem for path in MODULES]
    assert {name for name in names if names.count(name) > 1} == set()
    assert {path.parent.name for path in MODULES} & {script.values[0].split()[0] for script in SCRIPTS} == set()
