"""A run that cannot read some uploaded files saves the rest, fails, and expires no complete generation."""

import json

from backup import run, succeed
from cluster import node_file
from media import Files
from stored_files import config_of, share

INCOMPLETE = 74


async def missing(folder):
    return [each["missing_uploads"] for each in (await succeed("backup", "list", folder, "--json"))["generations"]]


def lose(bucket, media):
    for key in bucket.keys(media):
        bucket.server.client.delete_object(Bucket=bucket.name, Key=key)


async def test_the_bucket_has_lost_its_objects(bucket, start_cluster, tmp_path):
    cluster, folder = await start_cluster(partitions=2, config=bucket.config), tmp_path / "backup"
    copy = ("backup", folder, "--config", config_of(cluster), "--json")
    saved = (await share(cluster, 1_000))[0]
    await succeed(*copy)
    unsaved = (await share(cluster, 1_000))[0]
    for media in (saved, unsaved):
        lose(bucket, media)
    for _ in range(2):
        result = await run(*copy)
        assert result.returncode == INCOMPLETE and json.loads(result.stdout)["missing_uploads"] == [unsaved]
        assert await missing(folder) == [0, 1]
    assert "1 not saved" in await succeed("backup", "list", folder)
    restore = ("restore", folder, "--config", node_file(cluster, tmp_path / "data", 5, seeds=(5,)))
    for command in (("backup", "check", folder), ("backup", "verify", folder), restore):
        result = await run(*command)
        assert result.returncode == INCOMPLETE and unsaved in result.stderr
    assert f"lost: uploaded file {unsaved}\nrestored a part of" in await succeed(*restore, "--skip-damaged")
    assert await succeed("backup", "prune", folder, "--keep", "1", "--json") == {"removed": 0, "kept": 2}

    await succeed(*copy, "--accept-missing")
    await succeed(*copy)
    assert await missing(folder) == [0]
    assert (await succeed("backup", "verify", folder, "--json"))["incomplete_uploads"] == [unsaved]


async def test_the_bucket_is_down(bucket, start_cluster, tmp_path):
    cluster, folder = await start_cluster(partitions=2, config=bucket.config), tmp_path / "backup"
    copy = ("backup", folder, "--config", config_of(cluster))
    media = (await share(cluster, 1_000))[0]
    async with bucket.stopped():
        result = await run(*copy, "--accept-missing")
        assert result.returncode == INCOMPLETE and "not available" in result.stderr
        verified = json.loads((await run("backup", "verify", folder, "--json")).stdout)
        assert verified["rows"] > 0 and verified["missing_uploads"] == [media]
    await succeed(*copy)
    assert await missing(folder) == [0]


async def test_a_file_that_is_deleted_during_the_run_is_no_failure(bucket, start_cluster, tmp_path):
    cluster, folder = await start_cluster(partitions=2, config=bucket.config), tmp_path / "backup"
    media = (await Files(cluster).create(1, "ann", b"an upload"))["media_id"]

    async def delete_first(request):
        if request.startswith(b"GET") and f"{media}/".encode() in request:
            tus = {"Tus-Resumable": "1.0.0"}
            await Files(cluster).asked(1, "DELETE", f"/v1/media/uploads/{media}", "ann", headers=tus)
            lose(bucket, media)

    bucket.intercept = delete_first
    await succeed("backup", folder, "--config", config_of(cluster))
    assert (await succeed("backup", "verify", folder, "--json"))["incomplete_uploads"] == [media]
