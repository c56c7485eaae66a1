"""After an upgrade, a cluster still owns the backup that its release made (see released_backup.py)."""

import pathlib
import subprocess

import pytest

from backup import succeed
from client import fresh_id, send_frame
from released_backup import keep_backup_claims
from released_data import PARTITIONS, call
from stored_files import config_of, prepare_restore

FIXTURES = pathlib.Path(__file__).parent / "fixtures"
# The fixture has the first two generations.
GENERATIONS = (["deleted before the backup", "rows"], ["rows", "changes"], ["rows", "changes", "after the upgrade"])


@pytest.mark.packages("xz-utils")
@pytest.mark.parametrize("release", ["49e3da27", "cc091b3c"])
async def test_the_owner_adds_a_generation_and_each_one_restores(release, start_cluster, tmp_path):
    subprocess.run(["tar", "-xf", FIXTURES / f"{release}-backup.tar.xz", "-C", tmp_path, "--no-same-owner"], check=True)
    folder, group = tmp_path / "backup", (tmp_path / "group").read_text()
    keep_backup_claims(tmp_path / "cluster" / "node1")
    cluster = await start_cluster(partitions=PARTITIONS, directory=tmp_path / "cluster")
    await call(cluster, "ann", "POST", "/v1/messages", send_frame(group, "after the upgrade", fresh_id(), group=True))
    await succeed("backup", folder, "--config", config_of(cluster))
    assert (await succeed("backup", "check", folder, "--json"))["generations"] == 3

    listed = (await succeed("backup", "list", folder, "--json"))["generations"]
    for generation, expected in zip(listed, GENERATIONS, strict=True):
        await cluster.kill(1)
        await prepare_restore(cluster, 1, folder, "--at", generation["time"])
        await cluster.up()
        history = await cluster.history(1, group, "ann")
        texts = [each.get("content") for each in history if each["message_type"] == "text"]
        assert [text for text in texts if text] == expected
