"""Fixtures for the process tests. The markers are listed in pytest.ini.

Each worker takes whole files, has its own range of ports, and shares one Chromium and one `shared_cluster` among its
files. Use `module_cluster` for another configuration, and `cluster` only if the test kills nodes or changes the
cluster. `servers` gives each node its own settings.

Modules import each other by bare name, so file names must be unique across folders. Pin a new Python package in
requirements.txt; a test must not install into the shared environment.
"""

import contextlib
import os
import secrets
import shutil
import subprocess

import pytest

import privileges
from chromium import Browser
from cluster import BINARY, ROOT, Cluster
from configured_cluster import ConfiguredCluster

pytest_plugins = ["buckets", "client_fixtures", "conformance", "workers"]

# Chromium cannot open a page on a system without any font.
BROWSER_PACKAGES = ("chromium", "chromium-headless-shell", "fonts-dejavu-core")


def pytest_addoption(parser):
    parser.addoption("--area", help="run only the tests and scripts of this folder")
    parser.addoption("--install-only", action="store_true", help="install the packages of the selected tests, and exit")


def area_of(item):
    marker = item.get_closest_marker("area")
    return marker.args[0] if marker else item.path.parent.name


def pytest_generate_tests(metafunc):
    """A test with its own `full_browser` marker gets its own instance of the `browser` fixture, not the file's."""
    is_marked = any(marker.name == "full_browser" for marker in metafunc.definition.own_markers)
    if is_marked and "browser" in metafunc.fixturenames:
        metafunc.parametrize("browser", ["full"], indirect=True, ids=[pytest.HIDDEN_PARAM], scope="function")


@pytest.hookimpl(tryfirst=True)
def pytest_collection_modifyitems(config, items):
    if area := config.getoption("area"):
        config.hook.pytest_deselected(items=[item for item in items if area_of(item) != area])
        items[:] = [item for item in items if area_of(item) == area]
    for item in items:
        if "browser" in item.fixturenames:
            item.add_marker(pytest.mark.browser)
        if area_of(item) == "benchmarks":
            item.add_marker(pytest.mark.benchmark)
        markers = {marker.name for marker in item.iter_markers()}
        if "guarantee" in markers and (conflicts := markers & {"browser", "packages", "slow", "skip", "xfail"}):
            raise pytest.UsageError(f"{item.nodeid} tests a guarantee, so it cannot have the marker {min(conflicts)}")


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_setup(item):
    for marker in item.iter_markers("root"):
        if reason := privileges.missing(*marker.args):
            pytest.skip(reason)


def pytest_collection_finish(session):
    """Installs the Debian packages of all selected tests in one step, outside any test's timeout."""
    packages = set()
    for item in session.items:
        for marker in item.iter_markers("packages"):
            packages.update(marker.args)
        if item.get_closest_marker("browser"):
            packages.update(BROWSER_PACKAGES)
    if packages and not session.config.option.collectonly:
        subprocess.run([ROOT / "tools" / "install-packages", *sorted(packages)], check=True)
    if session.config.getoption("install_only") and not session.testsfailed:
        pytest.exit("the packages are installed", returncode=0)


def variables(config):
    """Turns {"auth.issuer": "x"} into {"MARTLET_AUTH_ISSUER": "x"}."""

    def text(value):
        if isinstance(value, list | tuple):
            return ",".join(map(text, value))
        return str(value).lower() if isinstance(value, bool) else str(value)

    return {"MARTLET_" + key.upper().replace(".", "_"): text(value) for key, value in config.items()}


@contextlib.asynccontextmanager
async def cluster_factory(session):
    """Yields a function that starts clusters, and stops them all on exit. Their data is kept if a test failed."""
    clusters = []
    failures_before = session.testsfailed

    async def start(nodes=1, partitions=8, config=None, environment=None, directory=None):
        if not os.access(BINARY, os.X_OK):
            pytest.fail(f"{BINARY} does not exist. Run tools/build, or set MARTLET_BINARY.", pytrace=False)
        settings = {"MARTLET_BINARY": BINARY, "MARTLET_PARTITIONS": str(partitions)}
        cluster = Cluster(nodes, directory, settings | variables(config or {}) | (environment or {}))
        clusters.append(cluster)
        await cluster.up()
        return cluster

    try:
        yield start
    finally:
        for cluster in clusters:
            for number in cluster.numbers:
                await cluster.tool("kill", str(number), may_fail=True)
            if session.testsfailed > failures_before:
                cluster.show_logs()
                await cluster.tool("down", may_fail=True)
                print(f"The nodes' directories are kept in {cluster.directory}")
            else:
                await cluster.wipe()


def cluster_options(request):
    marker = request.node.get_closest_marker("cluster")
    return marker.kwargs if marker else {}


@pytest.fixture
async def start_cluster(request):
    """`await start_cluster(nodes=1, partitions=8, config={}, environment={})` starts a cluster for this test."""
    async with cluster_factory(request.session) as start:
        yield start


@pytest.fixture(scope="module")
async def start_module_cluster(request):
    """Like `start_cluster`, for module-scoped fixtures."""
    async with cluster_factory(request.session) as start:
        yield start


@pytest.fixture
async def cluster(request, start_cluster):
    """A cluster for this test alone, configured by the `cluster` marker."""
    return await start_cluster(**cluster_options(request))


@pytest.fixture(scope="module")
async def module_cluster(request, start_module_cluster):
    """A cluster shared by the tests of one file, configured by the file's `cluster` marker."""
    return await start_module_cluster(**cluster_options(request))


@pytest.fixture(scope="session")
async def shared_cluster(request):
    """One node with the default configuration, shared by all tests. Do not stop it, and use `unique` IDs."""
    async with cluster_factory(request.session) as start:
        yield await start()


@pytest.fixture
async def servers(request, tmp_path):
    """A `ConfiguredCluster` without nodes, for a test whose nodes differ in their settings or programs."""
    failures_before = request.session.testsfailed
    cluster = ConfiguredCluster(tmp_path)
    yield cluster
    await cluster.kill(*cluster.processes)
    if request.session.testsfailed > failures_before:
        cluster.show_logs()
    else:
        shutil.rmtree(tmp_path)


@pytest.fixture
def unique():
    """`unique("alice")` returns an ID that no other test uses, such as "alice3f9c01ab"."""
    suffix = secrets.token_hex(4)
    return lambda name: name + suffix


@pytest.fixture(scope="session")
async def shared_browser(tmp_path_factory):
    """`await shared_browser(full)` returns the worker's Chromium of that kind, which starts when it is first needed."""
    started = {}

    async def get(full):
        if full not in started:
            chromium = Browser(tmp_path_factory.mktemp("chromium"), full=full)
            await chromium.start()
            started[full] = chromium
        return started[full]

    yield get
    for chromium in started.values():
        await chromium.stop()
        shutil.rmtree(chromium.directory, ignore_errors=True)


@pytest.fixture(scope="module")
async def browser(request, shared_browser):
    """The headless shell, or with the marker `full_browser` all of Chromium. chromium.py says how they differ.

    The pages and profiles of one file are closed after its last test, and around a test with a marker of its own.
    """
    chromium = await shared_browser(full=bool(request.node.get_closest_marker("full_browser")))
    yield chromium
    await chromium.reset()
