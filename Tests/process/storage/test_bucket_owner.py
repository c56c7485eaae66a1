"""A clone deletes nothing from production's bucket until it takes over. BucketClaimTests has the timing."""

import pathlib
import shutil

from backup import run, succeed
from checks import poll
from cluster import ExtraNode, node_file
from conftest import variables
from media import Files
from moving import total
from stored_files import assert_served, doctor_checks, eventually, share


async def test_a_clone_deletes_nothing_until_it_takes_over(bucket, start_cluster, monkeypatch):
    config = bucket.config | {"media.s3.cache_bytes": 0}
    cluster = await start_cluster(partitions=2, config=config)

    async def becomes(number, standing):
        async def probe():
            is_stopped = await total(cluster, [number], "media_deletions_stopped") == 1
            view = await cluster.admin(number, "/media")
            return (view["bucket"], is_stopped) == (standing, standing != "owner")

        await poll(f"node {number} is {standing}", 60, probe)

    async def delete(number, file):
        path = f"/v1/messages/{file[2]}?for=everyone"
        assert (await cluster.rest(number, "DELETE", path, user="ann")).status < 300

    deleted, moved = await share(cluster, 100), await share(cluster, 100)
    await becomes(1, "owner")
    await cluster.kill(1)
    home = pathlib.Path(cluster.directory)
    shutil.copytree(home / "node1", home / "clone")
    for name, value in variables(config).items():
        monkeypatch.setenv(name, value)
    file = node_file(cluster, home / "clone", 2, seeds=(2,), name="node1")
    clone = ExtraNode(file)
    try:
        # The clone even starts first.
        await cluster.ready(2)
        await delete(2, deleted)
        await becomes(2, "waiting")
        await cluster.start(1)
        await cluster.ready(1)
        later, erased = await share(cluster, 100), await share(cluster, 100)
        await succeed("media", "move", "--to", "local", "--config", file)
        await becomes(2, "displaced")
        assert "take-over" in (await run("media", "move", "--to", "s3", "--config", file)).stderr
        assert (await doctor_checks(file))["bucket owner"]["status"] == "failed"
        assert not bucket.keys((await Files(cluster).create(2, "ann", b"on the clone"))["media_id"])
        await delete(1, erased)
        await eventually("production still deletes", lambda: not bucket.keys(erased[0]))
        await assert_served(cluster, [deleted, moved, later])
        await eventually("the clone says why", lambda: "deletions from the bucket are stopped" in clone.output)

        assert (await cluster.http(cluster.admin_port(2), "POST", "/media/take-over?force=true")).status == 401
        refused = await run("media", "take-over", "--config", file)
        assert refused.returncode == 1 and "--force" in refused.stderr
        await cluster.kill(1)
        await succeed("media", "take-over", "--force", "--config", file)
        await eventually("the new owner catches up", lambda: bucket.keys() == [])
        await cluster.start(1)
        await becomes(1, "displaced")
        await becomes(2, "owner")
    finally:
        clone.kill()
