"""A pytest plugin that divides the tests among the workers of `--numprocesses`, and reports times and failures."""

import collections
import contextlib
import os
import pathlib
import shlex
import sys

import pytest
from xdist.scheduler import LoadScopeScheduling

TOOLS = pathlib.Path(__file__).resolve().parents[3] / "tools"
sys.path.append(str(TOOLS))
from testing import costs  # noqa: E402

REAPER = TOOLS / "testing" / "reaper.py"
COSTS = pytest.StashKey()
FILES_SHOWN = 20
REASON_LENGTH = 700


def unit_of(node_id):
    """The tests of a file share clusters and may depend on their order. Each script stands alone."""
    file, _, test = node_id.partition("::")
    return test.removeprefix("test_script[").removesuffix("]") if test.startswith("test_script[") else file


def row_of(node_id):
    """The test's row in the table of costs."""
    unit = unit_of(node_id)
    return f"test {unit}" if unit.endswith(".py") else f"script {unit}"


class FileScheduling(LoadScopeScheduling):
    """Two workers take the costliest files first. Any others take the cheapest, which mostly wait."""

    def _split_scope(self, nodeid):
        return unit_of(nodeid)

    def _assign_work_unit(self, node):
        if node.gateway.id not in ("gw0", "gw1"):
            self.workqueue.move_to_end(next(reversed(self.workqueue)), last=False)
        super()._assign_work_unit(node)


def pytest_addoption(parser):
    parser.addoption("--file-times", type=pathlib.Path, help="write each file's CPU seconds to this file")
    parser.addoption("--failures", type=pathlib.Path, help="append each failed test and its error to this file")


def pytest_configure(config):
    try:
        config.stash[COSTS] = costs.read(costs.TABLE)
    except costs.TableError as error:
        raise pytest.UsageError(str(error)) from None
    config.option.loadscopereorder = False
    config.pluginmanager.register(FileTimes(config))


def pytest_terminal_summary(terminalreporter, config):
    if hasattr(config, "workerinput") or not (path := config.getoption("failures")):
        return
    with path.open("a") as file:
        for report in terminalreporter.getreports("failed") + terminalreporter.getreports("error"):
            crash = getattr(report.longrepr, "reprcrash", None)
            reason = " ".join((crash.message if crash else report.longreprtext).split())
            print(f"  {report.nodeid}: {reason[:REASON_LENGTH]}", file=file)


def pytest_xdist_make_scheduler(config, log):
    return FileScheduling(config, log)


def pytest_xdist_setupnodes(specs):
    for spec in specs:
        spec.python = shlex.join([sys.executable, str(REAPER), sys.executable])


@pytest.hookimpl(trylast=True)
def pytest_collection_modifyitems(config, items):
    """The costliest files go first, so that the workers finish together."""
    if hasattr(config, "workerinput"):
        table = config.stash[COSTS]
        items.sort(key=lambda item: (-table.get(row_of(item.nodeid), 0), unit_of(item.nodeid)))


def cpu_seconds():
    """The CPU time of this worker and of all its descendants, running or not."""
    children, ticks = collections.defaultdict(list), {}
    for pid in filter(str.isdigit, os.listdir("/proc")):
        with contextlib.suppress(OSError, IndexError):
            fields = pathlib.Path("/proc", pid, "stat").read_bytes().rpartition(b")")[2].split()
            children[int(fields[1])].append(int(pid))
            ticks[int(pid)] = sum(map(int, fields[11:15]))
    tree = [int(os.environ.get("REAPER_PID", os.getpid()))]
    for pid in tree:
        tree += children.pop(pid, [])
    return sum(ticks.get(pid, 0) for pid in tree) / os.sysconf("SC_CLK_TCK")


class FileTimes:
    def __init__(self, config):
        self.path = None if hasattr(config, "workerinput") else config.getoption("file_times")
        self.wall, self.cpu = collections.Counter(), collections.Counter()
        self.counted = None

    @pytest.hookimpl(tryfirst=True)
    def pytest_runtest_protocol(self):
        if self.counted is None:
            self.counted = cpu_seconds()

    @pytest.hookimpl(wrapper=True)
    def pytest_runtest_makereport(self):
        """Runs in the worker. The report takes its attributes along to the controller."""
        report = yield
        before, self.counted = self.counted, cpu_seconds()
        report.cpu = self.counted - before
        return report

    def pytest_runtest_logreport(self, report):
        self.wall[row_of(report.nodeid)] += report.duration
        self.cpu[row_of(report.nodeid)] += getattr(report, "cpu", 0)

    def pytest_terminal_summary(self, terminalreporter):
        if not self.path:
            return
        terminalreporter.write_line(f"{'slowest test files and scripts, in seconds':<56}{'wall':>6}{'CPU':>6}")
        for row, wall in self.wall.most_common(FILES_SHOWN):
            terminalreporter.write_line(f"{row:<56}{wall:6.0f}{self.cpu[row]:6.0f}")
        self.path.write_text("".join(f"{max(0, seconds):.2f} {row}\n" for row, seconds in self.cpu.items()))
