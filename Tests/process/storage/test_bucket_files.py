"""Uploaded files in an S3-compatible bucket."""

import asyncio
import hashlib
import json
import os
import pathlib
import ssl
import subprocess

import pytest

from administration import Operator
from backup import run, succeed
from buckets import SERVERS
from cluster import BINARY
from conftest import variables
from media import Files, send
from moving import total
from stored_files import MEBIBYTE, assert_served, config_of, eventually, share

TUS = {"Tus-Resumable": "1.0.0"}


def cached_bytes(cluster):
    return sum(path.stat().st_size for path in pathlib.Path(cluster.directory).glob("node*/media/cache/*"))


async def restart(cluster, config):
    await cluster.tool("down")
    cluster.environment |= variables(config)
    await cluster.up()


@SERVERS
async def test_files_live_in_the_bucket_until_they_are_deleted(bucket, start_cluster):
    cluster = await start_cluster(nodes=2, config=bucket.config | {"media.s3.cache_bytes": 2 * MEBIBYTE})
    files = Files(cluster)
    media, data, message = large = await share(cluster, 5 * MEBIBYTE + 17)
    cluster_id = (await cluster.admin(1, "/cluster"))["cluster_id"]
    assert f"{cluster_id}/{media}/{hashlib.sha256(data[:MEBIBYTE]).hexdigest()}" in bucket.keys(media)
    await assert_served(cluster, [large])
    assert files.stored() == 0 and 0 < cached_bytes(cluster) <= 4 * MEBIBYTE

    path = f"/v1/media/{media}"
    status, _, body = await files.asked(
        2, "GET", path, "bob", headers={"Range": f"bytes={MEBIBYTE - 5}-{MEBIBYTE + 4}"}
    )
    assert (status, body) == (206, data[MEBIBYTE - 5 : MEBIBYTE + 5])
    assert (await files.asked(2, "GET", path, "eve"))[0] == 404

    copy = (await cluster.rest(2, "POST", f"{path}/copy", user="bob")).json["media_id"]
    expiring = (await files.create(1, "ann", b"short-lived"))["media_id"]
    body = {"client_message_id": "e", "recipient_id": "bob", "recipient_type": "user", "message_type": "file"}
    body |= {"content": "{}", "media": [expiring], "expires_in_ms": 1_000}
    assert (await cluster.rest(1, "POST", "/v1/messages", body, user="ann")).status == 201
    assert (await cluster.rest(1, "DELETE", f"/v1/messages/{message}?for=everyone", user="ann")).status < 300
    await eventually("deletion and expiry remove objects", lambda: bucket.keys() == bucket.keys(copy))
    await assert_served(cluster, [(copy, data, None)])
    assert (await Operator(cluster).call("DELETE", "/users/bob")).status < 300
    await eventually("erasure removes objects", lambda: bucket.keys() == [])


async def test_a_resumed_upload_leaves_no_spare_objects_and_a_changed_object_is_not_served(bucket, start_cluster):
    cluster = await start_cluster(config=bucket.config | {"media.s3.cache_bytes": 0})
    files, data = Files(cluster), os.urandom(3_000)
    _, headers, _ = await files.asked(1, "POST", "/v1/media/uploads", "ann", headers=TUS | {"Upload-Length": "3000"})
    media = headers["location"].rsplit("/", 1)[1]
    for offset in (0, 1_000, 2_000):
        headers = TUS | {"Upload-Offset": str(offset), "Content-Type": "application/offset+octet-stream"}
        assert (await files.asked(1, "PATCH", f"/v1/media/uploads/{media}", "ann", data[offset:][:1_000], headers))[
            0
        ] == 204
    await eventually("only the last chunk remains", lambda: len(bucket.keys()) == 1)
    await assert_served(cluster, [(media, data, None)], "ann")
    bucket.put(bucket.keys()[0], data[::-1])
    assert (await files.asked(1, "GET", f"/v1/media/{media}", "ann"))[0] == 503


@pytest.mark.parametrize("state", ["down", "full", pytest.param("stalled", marks=pytest.mark.slow)])
async def test_uploads_fail_clearly_and_texts_do_not(bucket, start_cluster, state):
    cluster = await start_cluster(config=bucket.config)
    _, _, message = await share(cluster, 100)
    bucket.close() if state == "down" else bucket.become(state)
    upload = asyncio.create_task(cluster.rest(1, "POST", "/v1/media", b"a file", user="ann", seconds=40))
    assert (await send(cluster, "ann", "bob", [])).status == 201
    assert (await cluster.rest(1, "DELETE", f"/v1/messages/{message}?for=everyone", user="ann")).status < 300
    answer = await upload
    assert answer.code == ("storage_full" if state == "full" else "unavailable") and "file storage" in answer.text
    assert str(bucket.port) not in answer.text and await total(cluster, [1], "media_bucket_errors_total") > 0
    await bucket.open() if state == "down" else bucket.become("up")
    await eventually("the deletion is caught up", lambda: bucket.keys() == [])


@SERVERS
async def test_a_private_authority_and_rotated_credentials(bucket, start_cluster, tmp_path, monkeypatch):
    command = (
        "openssl req -x509 -newkey rsa:2048 -nodes -keyout key -out ca -subj /CN=s3 -addext subjectAltName=IP:127.0.0.1"
    )
    subprocess.run(command.split(), cwd=tmp_path, check=True, capture_output=True)
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(tmp_path / "ca", tmp_path / "key")
    bucket.close()
    await bucket.open(tls)
    cluster = await start_cluster(config=bucket.config | {"media.s3.ca_file": tmp_path / "ca"})
    await share(cluster, 100)
    bucket.use_key("second")

    async def doctor(config):
        for name, value in variables(config).items():
            monkeypatch.setenv(name, value)
        checks = json.loads((await run("doctor", "--config", config_of(cluster), "--json")).stdout)["checks"]
        return next(check for check in checks if check["check"] == "bucket")

    assert "not trusted" in (await doctor(bucket.config))["detail"]
    assert (await doctor({"media.s3.ca_file": tmp_path / "ca"}))["status"] == "ok" and bucket.keys("doctor") == []
    # SeaweedFS creates a missing bucket.
    if bucket.server.kind == "moto":
        assert "NoSuchBucket" in (await doctor({"media.s3.bucket": "absent"}))["detail"]
    for _ in range(1_000):
        bucket.requests.clear()
        await share(cluster, 100)
        if b"Credential=second/" in bucket.requests:
            break
    assert b"Credential=second/" in bucket.requests
    if bucket.server.kind != "moto":
        bucket.use_key("second", "wrong")
        assert "SignatureDoesNotMatch" in (await doctor({"media.s3.bucket": bucket.name}))["detail"]


@SERVERS
async def test_files_move_both_ways_and_a_killed_move_resumes(bucket, start_cluster):
    cluster = await start_cluster(nodes=3, config={"limits.move_bytes_per_second": 4 * MEBIBYTE})
    files = Files(cluster)
    shared = [await share(cluster, MEBIBYTE + number, f"sender{number}") for number in range(10)]
    move = ("media", "move", "--config", config_of(cluster), "--to")
    assert "node1 has no bucket" in (await run(*move, "s3")).stderr
    await cluster.kill(1)
    cluster.environment |= variables(bucket.config)
    await cluster.start(1)
    await cluster.ready(1, 2, 3)
    assert "node2 has no bucket" in (await run(*move, "s3")).stderr and bucket.keys() == []
    await restart(cluster, bucket.config)

    command = subprocess.Popen([BINARY, *move, "s3"], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    await eventually("the move has begun", bucket.keys)
    await cluster.kill(1)
    assert await asyncio.to_thread(command.wait) != 0
    await cluster.start(1)
    await cluster.ready(1, 2, 3)
    await assert_served(cluster, shared, nodes=[2])
    cluster_id = (await cluster.admin(1, "/cluster"))["cluster_id"]
    orphan = f"{cluster_id}/{shared[0][0][:-4]}0000/{'0' * 64}"
    for key in (orphan, "another-cluster/file", f"{cluster_id}/notes.txt"):
        bucket.put(key, b"x")
    summary, _ = await asyncio.gather(succeed(*move, "s3", "--json"), assert_served(cluster, shared))
    assert summary["moved"] > 0 and (await succeed(*move, "s3", "--json"))["moved"] == 0
    await eventually("the disks are empty", lambda: files.stored() == 0 and orphan not in bucket.keys())
    await assert_served(cluster, shared, nodes=[3])

    result = await run(*move, "local")
    assert "moved 10 files" in result.stdout and "media.s3.uploads" in result.stderr
    await eventually("only foreign objects remain", lambda: len(bucket.keys()) == 2)
    await eventually("every node has the files", lambda: files.stored() >= 30 * MEBIBYTE)
    bucket.close()
    await assert_served(cluster, shared)
