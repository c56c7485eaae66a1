"""A node whose data disk has no free space at all."""

import configparser
import contextlib
import os
import pathlib
import shutil
import subprocess

import pytest

from api_steps import create_group, send
from checks import poll
from cluster import ROOT, ExtraNode, node_file


@pytest.fixture
def disk(tmp_path):
    mount = ["mount", "-t", "tmpfs", "-o", "size=256m,nr_inodes=1000", "tmpfs", tmp_path]
    if subprocess.run(mount, capture_output=True).returncode != 0:
        pytest.skip("needs the right to mount a tmpfs")
    yield tmp_path
    subprocess.run(["umount", "--lazy", tmp_path], check=True)


def fill(disk, free):
    filler = disk / "filler"
    filler.unlink(missing_ok=True)
    status = os.statvfs(disk)
    with filler.open("wb") as file:
        os.posix_fallocate(file.fileno(), 0, status.f_bavail * status.f_frsize - free)


async def starts(file):
    """Returns whether a node starts. If it does not, it must exit with the cause."""
    node = ExtraNode(file)

    async def has_decided():
        return node.process.poll() is not None or "listening for clients" in node.output

    try:
        await poll("the node starts or exits", 60, has_decided)
        code = node.process.poll()
        assert code is None or (code == 1 and "space" in node.output), (code, node.output)
        return code is None
    finally:
        node.kill()


async def test_a_node_exits_with_the_cause_and_starts_once_there_is_space(start_cluster, disk):
    cluster = await start_cluster(partitions=2)
    token = cluster.token("ann")
    group = await create_group(cluster, token, "Club", [])
    await send(cluster, token, group, "kept")
    await cluster.kill(1)
    shutil.copytree(pathlib.Path(cluster.directory, "node1"), disk / "data")
    limits = "limits: {disk_low_bytes: 2, disk_full_bytes: 1}\n"
    file = node_file(cluster, disk / "data", 1, seeds=(1,), more=limits)
    # A node frees some space of its own while it starts, so it may get further with each attempt.
    outcomes = []
    for free in (0, 4096, 4096, 4096, 8192, 16384, 65536):
        fill(disk, free)
        outcomes.append(await starts(file))
    assert not all(outcomes)

    (disk / "filler").unlink()
    node = ExtraNode(file)
    try:
        await cluster.ready(1)
        assert (await cluster.history(1, group, "ann"))[-1]["content"] == "kept"
    finally:
        node.kill()


@pytest.mark.parametrize("exists", [False, True])
async def test_a_full_disk_is_not_a_configuration_error(shared_cluster, disk, exists):
    if exists:
        (disk / "data").mkdir()
    with contextlib.suppress(OSError):
        for number in range(1000):
            (disk / str(number)).touch()
    assert not await starts(node_file(shared_cluster, disk / "data", 9))


def test_systemd_keeps_trying():
    unit = configparser.ConfigParser(interpolation=None, strict=False)
    unit.read(ROOT / "cluster-configs" / "systemd" / "martlet.service")
    assert unit["Unit"]["StartLimitIntervalSec"] == "0" and unit["Service"]["Restart"] == "on-failure"
    assert "1" not in unit["Service"]["RestartPreventExitStatus"].split()
