"""A pytest plugin that divides the tests among the workers of `--numprocesses`, and records failures for tools/test."""

import pathlib

import pytest
from xdist.scheduler import LoadScopeScheduling

# The files and scripts that take the most CPU time, longest first. They start early, so that none ends the run alone.
LONGEST = [
    "test_lying_server",
    "test_life",
    "test_released_page",
    "chaos_short",
    "test_phone_page",
    "test_arguments",
    "test_encryption_page",
    "test_restore_shares",
    "test_message_cost",
    "test_tenfold",
    "test_released_data",
    "test_web_chat",
    "test_wrong_clocks",
    "hostile_short",
    "test_sharing",
    "test_engines",
]
# Too long for one worker. Their test functions must not depend on each other.
DIVIDED = {"test_lying_server"}
REASON_LENGTH = 700


def name_of(node_id):
    """The name of a test's file or script."""
    file, _, test = node_id.partition("::")
    is_script = test.startswith("test_script[")
    return test.removeprefix("test_script[").removesuffix("]") if is_script else pathlib.PurePath(file).stem


class FileScheduling(LoadScopeScheduling):
    """Two workers start with the longest files. The others start at the far end, with files that mostly wait."""

    def _split_scope(self, nodeid):
        """The tests of a file share clusters and may depend on their order. Each script stands alone."""
        return nodeid.partition("[")[0] if name_of(nodeid) in DIVIDED else name_of(nodeid)

    def _assign_work_unit(self, node):
        if node.gateway.id not in ("gw0", "gw1"):
            self.workqueue.move_to_end(next(reversed(self.workqueue)), last=False)
        super()._assign_work_unit(node)


class FailureLog:
    """Writes each failure at once, so that an interrupted run keeps it."""

    def __init__(self, path):
        self.path = path

    def pytest_runtest_logreport(self, report):
        if report.failed:
            crash = getattr(report.longrepr, "reprcrash", None)
            reason = " ".join((crash.message if crash else report.longreprtext).split())
            with self.path.open("a") as file:
                print(f"  {report.nodeid}: {reason[:REASON_LENGTH]}", file=file)

    pytest_collectreport = pytest_runtest_logreport


def pytest_addoption(parser):
    parser.addoption("--failures", type=pathlib.Path, help="append each failed test and its error to this file")


def pytest_configure(config):
    config.option.loadscopereorder = False
    if not hasattr(config, "workerinput") and (path := config.getoption("failures")):
        config.pluginmanager.register(FailureLog(path))


def pytest_xdist_make_scheduler(config, log):
    return FileScheduling(config, log)


@pytest.hookimpl(trylast=True)
def pytest_collection_modifyitems(config, items):
    if hasattr(config, "workerinput"):
        ranks = {name: rank for rank, name in enumerate(LONGEST)}
        items.sort(key=lambda item: ranks.get(name_of(item.nodeid), len(ranks)))
