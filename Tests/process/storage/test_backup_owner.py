"""Only the cluster that owns a backup adds generations to it."""

import pathlib
import shutil

import pytest

from backup import run, succeed
from cluster import ExtraNode, node_file
from stored_files import config_of


def contents(folder):
    return {path: path.read_bytes() for path in folder.rglob("*") if path.is_file()}


async def assert_refused(folder, config, reason, *options):
    before = contents(folder)
    result = await run("backup", folder, "--config", config, *options)
    assert result.returncode == 1 and reason in result.stderr and contents(folder) == before


@pytest.mark.parametrize("rehearsal", [False, True])
async def test_a_restored_copy_beside_production(start_cluster, tmp_path, rehearsal):
    cluster, folder = await start_cluster(partitions=2), tmp_path / "backup"
    await succeed("backup", folder, "--config", config_of(cluster))
    before, file = contents(folder), node_file(cluster, tmp_path / "data", 5, seeds=(5,))
    await succeed("restore", folder, "--config", file, *["--rehearsal"] * rehearsal)
    node = ExtraNode(file)
    try:
        await cluster.ready(5)
        await assert_refused(folder, file, "belongs to the cluster")
        if rehearsal:
            await assert_refused(folder, file, "A rehearsal cannot", "--take-over")
            assert contents(folder) == before
        await succeed("backup", folder, "--config", config_of(cluster))
        if not rehearsal:
            await succeed("backup", folder, "--config", file, "--take-over")
            await assert_refused(folder, config_of(cluster), "--take-over")
            await succeed("backup", folder, "--config", file)
    finally:
        node.kill()


@pytest.mark.parametrize("clone", ["copied directory", "older disk image"])
async def test_a_clone(start_cluster, tmp_path, clone):
    cluster, folder = await start_cluster(partitions=2), tmp_path / "backup"
    home, copy = pathlib.Path(cluster.directory, "node1"), ("backup", folder, "--config", config_of(cluster))
    await succeed(*copy)
    if clone == "copied directory":
        await cluster.kill(1)
        shutil.copytree(home.rename(home.with_name("original")), home)
        await cluster.start(1)
        await cluster.ready(1)
    else:
        image = (home / "BACKUPS").read_bytes()
        await succeed(*copy)
        (home / "BACKUPS").write_bytes(image)
    await assert_refused(folder, config_of(cluster), "another copy of this cluster")
    await succeed(*copy, "--take-over")
    await succeed(*copy)
    await succeed("backup", "verify", folder)
