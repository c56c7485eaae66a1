"""Encrypted backups in an S3-compatible bucket."""

import asyncio
import json
import pathlib
import signal
import subprocess

import pytest

from api_steps import create_group, send
from backup import run, succeed
from buckets import FULL_RESPONSE, SERVERS
from cluster import BINARY
from stored_files import MEBIBYTE, assert_served, config_of, eventually, prepare_restore, share

MARKER = "zq7marker"


@SERVERS
async def test_a_generation_stays_restorable_after_deletions(bucket, start_cluster):
    cluster = await start_cluster(config=bucket.config)
    ann, backup = cluster.token("ann"), bucket.backup("with space/and&more")
    shared = await share(cluster, 2 * MEBIBYTE + 1)
    group = await create_group(cluster, ann, MARKER, ["bob"])
    await send(cluster, ann, group, MARKER)
    copy = ("backup", *backup, "--config", config_of(cluster), "--json")
    first = await succeed(*copy, "--keep", "2")
    assert (await succeed(*copy))["copied_bytes"] < MEBIBYTE
    stored = bucket.keys("and&more/")
    chunks = [key.rsplit("/", 1)[1] for key in bucket.keys(shared[0])]
    assert not any(MARKER.encode() in bucket.get(key) or shared[1][:32] in bucket.get(key) for key in stored)
    assert not any(chunk in key for chunk in chunks for key in stored) and bucket.keys("locks/") == []

    assert (await cluster.rest(1, "DELETE", f"/v1/messages/{shared[2]}?for=everyone", token=ann)).status < 300
    await eventually("the file's objects are deleted", lambda: not bucket.keys(shared[0]))
    await succeed(*copy)
    generations = (await succeed("backup", "list", *backup, "--json"))["generations"]
    assert len(generations) == 2 and first["time"] < generations[0]["time"]
    earlier = (*backup, "--at", generations[0]["time"])
    verified = await succeed("backup", "verify", *earlier, "--json")
    assert (verified["uploads"], verified["incomplete_uploads"]) == (1, [])
    await succeed("backup", "check", *backup)

    await cluster.tool("down")
    await prepare_restore(cluster, 1, *earlier, "--take-over")
    await cluster.up()
    await assert_served(cluster, [shared])
    assert (await cluster.history(1, group, "bob"))[-1]["content"] == MARKER
    plan = pathlib.Path(cluster.directory, "node1", "RESTORE_PLAN")
    await eventually("the key and the credentials are removed", lambda: not plan.exists(), 10)
    await succeed(*copy)


async def test_keys_damage_and_locks(bucket, start_cluster, tmp_path):
    cluster = await start_cluster(config={"limits.move_bytes_per_second": MEBIBYTE})
    url, *key = bucket.backup()
    config = ("--config", config_of(cluster))
    await share(cluster, 3 * MEBIBYTE)
    result = await run("backup", url, *config)
    assert result.returncode == 2 and "--key-file" in result.stderr and bucket.keys() == []

    assert (await run("backup", url.replace("//", "/"), *key, *config)).returncode == 2

    killed = subprocess.Popen([BINARY, "backup", url, *key, *config], stdout=subprocess.DEVNULL)
    await eventually("the run has its lock", lambda: bucket.keys("unfinished/"))
    killed.send_signal(signal.SIGSTOP)
    assert (await run("backup", url, *key, *config)).returncode == 75
    killed.kill()
    await asyncio.to_thread(killed.wait)
    await succeed("backup", url, *key, *config)
    assert bucket.keys("locks/") == bucket.keys("unfinished/") == []

    (tmp_path / "other.key").write_text("x" * 32)
    for command in (("backup", url, *config), ("backup", "list", url), ("restore", url, *config)):
        result = await run(*command, "--key-file", tmp_path / "other.key")
        assert result.returncode == 78 and "another key" in result.stderr

    piece = max(bucket.keys("pieces/"), key=lambda key: len(bucket.get(key)))
    bucket.put(piece, bucket.get(piece)[::-1])
    for command in ("verify", "check"):
        result = await run("backup", command, url, *key)
        assert result.returncode == 65 and piece in result.stderr
    await succeed("backup", url, *key, *config, "--full")
    await succeed("backup", "verify", url, *key)
    bucket.server.client.delete_object(Bucket=bucket.name, Key=piece)
    await succeed("backup", url, *key, *config)
    await succeed("backup", "verify", url, *key)


async def test_of_two_runs_that_start_together_one_succeeds(bucket, start_cluster):
    cluster = await start_cluster(partitions=1)
    both = asyncio.Barrier(2)
    looks = []

    async def meet(request):
        """Both have written their locks before either lists them."""
        if request.startswith(b"GET") and b"locks" in request and len(looks) < 2:
            looks.append(request)
            await both.wait()

    bucket.intercept = meet
    results = await asyncio.gather(*(run("backup", *bucket.backup(), "--config", config_of(cluster)) for _ in "ab"))
    assert sorted(result.returncode for result in results) == [0, 75]


async def test_a_full_bucket_is_pruned(bucket, start_cluster):
    cluster = await start_cluster(partitions=1)
    copy = ("backup", *bucket.backup(), "--config", config_of(cluster))
    message = (await share(cluster, 100_000))[2]
    await succeed(*copy, "--keep", "3")
    assert (await cluster.rest(1, "DELETE", f"/v1/messages/{message}?for=everyone", user="ann")).status < 300
    await succeed(*copy)
    before = bucket.keys("pieces/")

    async def refuse_writes(request):
        return FULL_RESPONSE if request.startswith(b"PUT") else None

    bucket.intercept = refuse_writes
    result = await run(*copy, "--keep", "1")
    assert result.returncode == 1 and "martlet backup prune" in result.stderr
    prune = ("backup", "prune", *bucket.backup(), "--keep", "1", "--json")
    bucket.put("nightly/locks/read_elsewhere", b"0")
    assert (await run(*prune)).returncode == 75 and bucket.keys("pieces/") == before
    bucket.server.client.delete_object(Bucket=bucket.name, Key="nightly/locks/read_elsewhere")
    assert await succeed(*prune) == {"removed": 1, "kept": 1}
    assert set(bucket.keys("pieces/")) < set(before)
    await succeed("backup", "verify", *bucket.backup())


@pytest.mark.slow
@pytest.mark.packages("libnss-wrapper")
@pytest.mark.parametrize("server", ["seaweedfs"], indirect=True)
async def test_virtual_hosts_and_a_listing_of_several_pages(bucket, start_cluster, tmp_path, monkeypatch):
    cluster = await start_cluster(partitions=1)
    for number in range(1_100):
        assert (await cluster.rest(1, "POST", "/v1/media", b"%d" % number, user=f"user{number // 20}")).status == 201
    (tmp_path / "hosts").write_text(f"127.0.0.1 {bucket.name}.s3.test\n")
    (tmp_path / "config").write_text("[default]\ns3 =\n  addressing_style = virtual\n")
    monkeypatch.setenv("LD_PRELOAD", "libnss_wrapper.so")
    monkeypatch.setenv("NSS_WRAPPER_HOSTS", str(tmp_path / "hosts"))
    monkeypatch.setenv("AWS_CONFIG_FILE", str(tmp_path / "config"))
    monkeypatch.setenv("AWS_ENDPOINT_URL", f"http://s3.test:{bucket.port}")
    await succeed("backup", *bucket.backup(), "--config", config_of(cluster))
    assert json.loads((await run("backup", "verify", *bucket.backup(), "--json")).stdout)["uploads"] == 1_100
    assert f"host: {bucket.name}.s3.test".encode() in bucket.requests and b"continuation-token" in bucket.requests
