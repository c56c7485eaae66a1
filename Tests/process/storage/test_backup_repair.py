"""`martlet backup` into a directory in which a file was lost or damaged."""

import hashlib
import shutil

import pytest

from api_steps import create_group, send
from backup import pieces, run, succeed
from cluster import node_file

DAMAGES = {
    "lost": lambda path: path.unlink(),
    "truncated": lambda path: path.write_bytes(path.read_bytes()[:-1]),
    "changed": lambda path: path.write_bytes(path.read_bytes()[::-1]),
}
UPLOAD = hashlib.sha256(b"an upload").hexdigest()
# The fifth byte of a piece is its kind.
KINDS = {"rows": 1, "changes": 2, "settings": 3, "a partition's manifest": 4, "media": None}


def back_up(cluster, folder):
    return run("backup", folder, "--config", f"{cluster.directory}/node1/node.yaml")


def piece_of(folder, kind):
    if KINDS[kind] is None:
        return folder / "pieces" / UPLOAD[:2] / UPLOAD
    return next(path for path in pieces(folder) if path.read_bytes().startswith(b"MRP1%c" % KINDS[kind]))


@pytest.fixture(scope="module")
async def original(start_module_cluster, tmp_path_factory):
    """A cluster, and a backup of it that has every kind of piece."""
    cluster, folder = await start_module_cluster(partitions=2), tmp_path_factory.mktemp("backup")
    token = cluster.token("ann")
    group = await create_group(cluster, token, "Club", [])
    assert (await cluster.rest(1, "POST", "/v1/media", b"an upload", token=token)).status == 201
    for text in ("in the rows", "in the changes"):
        await send(cluster, token, group, text)
        assert (await back_up(cluster, folder)).returncode == 0
    return cluster, folder


@pytest.fixture
def copy(original, tmp_path):
    cluster, folder = original
    return cluster, shutil.copytree(folder, tmp_path / "backup")


async def assert_repaired(cluster, folder):
    result = await back_up(cluster, folder)
    assert result.returncode == 0, result.stderr
    await succeed("backup", "check", folder)
    verified = await succeed("backup", "verify", folder, "--json")
    assert (verified["uploads"], verified["incomplete_uploads"]) == (1, [])


@pytest.mark.parametrize("damage", DAMAGES)
@pytest.mark.parametrize("piece", KINDS)
async def test_a_piece_is_repaired(copy, piece, damage):
    cluster, folder = copy
    DAMAGES[damage](piece_of(folder, piece))
    await assert_repaired(cluster, folder)
    if damage == "lost":
        await succeed("restore", folder, "--config", node_file(cluster, folder.with_name("data"), 2, seeds=(2,)))


async def test_a_damaged_manifest_fails_until_it_is_deleted(copy):
    cluster, folder = copy
    for path in folder.rglob("*"):
        if path.is_file():
            DAMAGES["truncated"](path)
    result = await back_up(cluster, folder)
    assert result.returncode == 65 and "delete" in result.stderr
    (folder / "manifest.json").unlink()
    await assert_repaired(cluster, folder)
