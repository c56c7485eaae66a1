"""Files whose bytes are lost are reported, do not hold the cluster up, and come back from a backup."""

import json
import pathlib

from backup import run, succeed
from checks import poll
from media import Files
from moving import total
from stored_files import MEBIBYTE, assert_served, config_of, doctor_checks, eventually, share


async def assert_reported(cluster, media):
    before = await total(cluster, [1], "media_missing_total")
    assert (await Files(cluster).asked(1, "GET", f"/v1/media/{media}", "bob"))[0] == 503
    assert await total(cluster, [1], "media_missing_total") > before
    log = pathlib.Path(cluster.directory, "node1", "output.txt")
    await eventually(
        "the log names the file",
        lambda: any(media in line and "media repair" in line for line in log.read_text().splitlines()),
    )
    check = (await doctor_checks(config_of(cluster)))["attachments"]
    assert check["status"] == "failed" and media in check["detail"]


async def test_objects_come_back_unless_their_file_was_deleted(bucket, start_cluster, tmp_path):
    cluster = await start_cluster(partitions=2, config=bucket.config | {"media.s3.cache_bytes": 0})
    config = ("--config", config_of(cluster))
    missing, damaged, deleted, intact = [await share(cluster, size) for size in (MEBIBYTE + 5, 100, 100, 100)]
    await succeed("backup", *bucket.backup(), *config)
    newer = await share(cluster, 100)
    await cluster.rest(1, "DELETE", f"/v1/messages/{deleted[2]}?for=everyone", user="ann")
    await eventually("the deleted file is gone", lambda: not bucket.keys(deleted[0]))
    for key in bucket.keys(missing[0]) + bucket.keys(newer[0]):
        bucket.server.client.delete_object(Bucket=bucket.name, Key=key)
    bucket.put(bucket.keys(damaged[0])[0], bytes(100))
    await assert_reported(cluster, missing[0])
    await assert_reported(cluster, damaged[0])

    repair = ("media", "repair", *config, "--json", "--from")
    wrong = await run(*repair, tmp_path)
    assert wrong.returncode != 0 and "no backup" in wrong.stderr and not wrong.stdout
    failed = [{"media_id": newer[0], "reason": "it is not in this backup"}]
    # The quick run finds the missing objects, and the full one the damaged one.
    for options in (["--quick"], []):
        result = await run(*repair, *bucket.backup(), *options)
        assert (result.returncode, json.loads(result.stdout)) == (1, {"checked": 4, "repaired": 1, "failed": failed})
    await assert_served(cluster, [missing, damaged, intact])
    assert (await cluster.admin(1, "/media"))["missing"] == [newer[0]]

    cookie = pathlib.Path(cluster.directory, "node1", "admin.cookie").read_text().strip()
    for media, token, status in ((newer[0], None, 401), (newer[0], cookie, 400), (deleted[0], cookie, 200)):
        answer = await cluster.http(cluster.admin_port(1), "POST", f"/backup/repair/{media}", {"bytes": "AAAA"}, token)
        assert answer.status == status and not bucket.keys(media), answer


async def test_a_node_joins_although_a_file_is_on_no_disk(start_cluster, tmp_path):
    cluster = await start_cluster(partitions=2)
    config = ("--config", config_of(cluster))
    lost = await share(cluster, MEBIBYTE + 5)
    await succeed("backup", tmp_path, *config)
    for path in list(pathlib.Path(cluster.directory, "node1", "media").rglob("?" * 64)):
        path.unlink()
    intact = await share(cluster, 100)
    await assert_reported(cluster, lost[0])

    cluster.count = 2
    await cluster.tool("add")

    async def has_joined():
        view = await cluster.admin(1, "/cluster")
        return not view["moves"] and [member["replicas"] for member in view["members"]] == [2, 2]

    await poll("the new node has its replicas", 90, has_joined)
    summary = await succeed("media", "repair", "--from", tmp_path, *config, "--json")
    assert summary == {"checked": 2, "repaired": 1, "failed": []}
    await assert_served(cluster, [lost, intact])
    assert "attachments" not in await doctor_checks(config_of(cluster))
