"""Files: uploaded by somebody else's tus client, resumed on another node, served by every node, gone when deleted.

    Tests/process/run media [--megabytes 100] [--only NAME ...]

The client is tuspy from PyPI, which nobody here wrote; everything else is plain HTTP.
"""

import argparse
import asyncio
import hashlib
import http.client
import io
import json
import os
import pathlib
import random
import shutil
import statistics
import time

from tusclient.client import TusClient
from tusclient.uploader import Uploader

from checks import Failed, check, check_slowdown, equal, figures, goal, main, poll, say
from client import Client, fresh_id
from cluster import Cluster, martlet
from load import Texts

parser = argparse.ArgumentParser()
parser.add_argument("--megabytes", type=int, default=100, help="size of the large file")
parser.add_argument("--only", nargs="*", default=[], help="parts of the test: basics resume rebuild deletion memory texts moves")
options = parser.parse_args(None if __name__ == "__main__" else [])


class Files:
    """Requests about files, on a cluster's nodes."""

    def __init__(self, cluster):
        self.cluster = cluster

    def headers(self, user):
        return {"Authorization": f"Bearer {self.cluster.token(user)}"} if user else {}

    def ask(self, number, method, path, user=None, body=None, headers=None, seconds=60):
        """Status, headers in lower case, and body."""
        connection = http.client.HTTPConnection("127.0.0.1", self.cluster.client_port(number), timeout=seconds)
        try:
            connection.request(method, path, body, {**self.headers(user), **(headers or {})})
            response = connection.getresponse()
            return response.status, {k.lower(): v for k, v in response.getheaders()}, response.read()
        finally:
            connection.close()

    async def asked(self, *arguments, **more):
        return await asyncio.to_thread(self.ask, *arguments, **more)

    async def create(self, number, user, data, kind="image/png", query=""):
        status, _, body = await self.asked(
            number, "POST", f"/v1/media{query}", user, data, {"Content-Type": kind})
        if status != 201:
            raise Failed(f"POST /v1/media: {status} {body[:300]!r}")
        return json.loads(body)

    def digest(self, number, media, user):
        """The hash of what a node serves, without holding it in memory."""
        connection = http.client.HTTPConnection("127.0.0.1", self.cluster.client_port(number), timeout=120)
        try:
            connection.request("GET", f"/v1/media/{media}", headers=self.headers(user))
            response = connection.getresponse()
            hashed, size = hashlib.sha256(), 0
            while piece := response.read(1 << 20):
                hashed.update(piece)
                size += len(piece)
            return response.status, size, hashed.hexdigest()
        finally:
            connection.close()

    def client(self, number, user):
        return TusClient(f"http://127.0.0.1:{self.cluster.client_port(number)}/v1/media/uploads", self.headers(user))

    def stored(self, node="*"):
        """Bytes of chunks on the disks of all nodes, or of one."""
        chunks = pathlib.Path(self.cluster.directory).glob(f"node{node}/media/chunks/*/*")
        return sum(path.stat().st_size for path in chunks if path.exists())


async def send(cluster, sender, recipient, media, number=1, message_id=None):
    return await cluster.rest(
        number, "POST", "/v1/messages", user=sender, body={
            "client_message_id": message_id or fresh_id(), "recipient_id": recipient, "recipient_type": "user",
            "message_type": "file", "content": "{}", "media": media})


async def basics(cluster, files):
    picture = random.randbytes(3_000_000)
    made = await files.create(1, "ann", picture, query="?name=caf%C3%A9.png")
    equal(made, {
        "media_id": made["media_id"], "size": len(picture), "sha256": hashlib.sha256(picture).hexdigest(),
        "content_type": "image/png", "name": "café.png"}, "POST /v1/media describes the file")
    media = made["media_id"]
    equal((await files.asked(2, "GET", f"/v1/media/{media}", "bob"))[0], 404, "nobody else sees it before it is sent")
    answer = await send(cluster, "ann", "bob", [media], message_id="with-a-picture")
    equal(answer.status, 201, "a message has it")
    equal((await send(cluster, "ann", "bob", [media], message_id="with-a-picture")).status, 200, "a retry is the same")
    again = await send(cluster, "ann", "eve", [media])
    equal((again.status, again.code), (404, "media_unknown"), "it can be attached once")
    check("copy it first" in again.json["error"]["message"], "the error says how to send it again")
    stolen = await send(cluster, "bob", "ann", [media])
    equal((stolen.status, stolen.code), (404, "media_unknown"), "only its uploader can attach it")
    history = await cluster.history(3, answer.json["conversation_id"], "bob")
    equal(history[-1]["media"], [media], "history names it")
    for number in cluster.numbers:
        status, headers, body = await files.asked(number, "GET", f"/v1/media/{media}", "bob")
        equal((status, body == picture), (200, True), f"node {number} serves it to the recipient")
    check("immutable" in headers["cache-control"] and headers["etag"], "it may be cached for ever", headers)
    equal((await files.asked(1, "GET", f"/v1/media/{media}", "eve"))[0], 404, "somebody else gets 404")
    status, headers, body = await files.asked(2, "GET", f"/v1/media/{media}", "bob", headers={"Range": "bytes=0-1"})
    equal((status, headers["content-range"], body), (206, f"bytes 0-1/{len(picture)}", picture[:2]), "a range")
    start = (1 << 20) - 3
    status, _, body = await files.asked(
        3, "GET", f"/v1/media/{media}", "bob", headers={"Range": f"bytes={start}-{start + 9}"})
    equal((status, body), (206, picture[start:start + 10]), "a range over the border of two chunks")
    status, _, body = await files.asked(3, "GET", f"/v1/media/{media}", "bob", headers={"Range": "bytes=-5"})
    equal((status, body), (206, picture[-5:]), "the last bytes")
    status, headers, body = await files.asked(1, "HEAD", f"/v1/media/{media}", "bob")
    equal((status, headers["content-length"], body), (200, str(len(picture)), b""), "HEAD")
    link = (await cluster.rest(2, "GET", f"/v1/media/{media}/link", user="bob")).json
    status, _, body = await files.asked(3, "GET", link["url"][link["url"].index("/v1/"):])
    equal((status, body == picture), (200, True), "a link needs no token, on any node")
    broken = link["url"][link["url"].index("/v1/"):-3] + "abc"
    equal((await files.asked(3, "GET", broken))[0], 401, "a link that was changed is none")
    page = await files.create(1, "ann", b"<script>alert(1)</script>", kind="text/html")
    _, headers, _ = await files.asked(1, "GET", f"/v1/media/{page['media_id']}", "ann")
    check(
        headers["content-disposition"].startswith("attachment") and "sandbox" in headers["content-security-policy"]
        and headers["x-content-type-options"] == "nosniff", "a page is served as a download", headers)
    copy = await cluster.rest(2, "POST", f"/v1/media/{media}/copy", user="bob")
    equal((copy.status, copy.json["sha256"]), (201, made["sha256"]), "the recipient copies it")
    equal((await send(cluster, "bob", "eve", [copy.json["media_id"]])).status, 201, "and forwards the copy")
    equal((await files.asked(1, "GET", f"/v1/media/{copy.json['media_id']}", "eve"))[2] == picture, True, "eve has it")
    face = await files.create(1, "ann", b"a face")
    profile = await cluster.rest(1, "PATCH", "/v1/users/me", {"avatar": face["media_id"]}, user="ann")
    equal((profile.status, profile.json["avatar"]), (200, face["media_id"]), "a profile has a picture")
    equal((await files.asked(3, "GET", f"/v1/media/{face['media_id']}", "eve"))[2], b"a face", "that everybody sees")
    await live(cluster, files)
    await tus(cluster, files)


async def live(cluster, files):
    async with Client(cluster, "bob", 2) as bob, Client(cluster, "ann", 3) as ann:
        made = await files.create(3, "ann", b"a voice", kind="audio/ogg")
        # Pipelined: what is sent behind a file stays behind it.
        for place, more in enumerate([{"media": [made["media_id"]]}, {}, {}]):
            await ann.write({
                "type": "send", "client_message_id": f"piped-{place}", "recipient_id": "bob", "recipient_type": "user",
                "message_type": "text", "content": f"piped {place}", "timestamp": 1, **more})
        await bob.message("piped 2")
        piped = [m for m in bob.messages() if m["content"].startswith("piped")]
        equal([m["content"] for m in piped], ["piped 0", "piped 1", "piped 2"], "texts do not overtake a file")
        equal(piped[0]["media"], [made["media_id"]], "the live frame names it")


async def tus(cluster, files):
    path, kind = "/v1/media/uploads", {"Tus-Resumable": "1.0.0", "Content-Type": "application/offset+octet-stream"}
    status, headers, _ = await files.asked(1, "OPTIONS", path)
    equal((status, headers["tus-version"]), (204, "1.0.0"), "OPTIONS needs no token")
    for extension in ["creation", "creation-with-upload", "checksum", "expiration", "termination"]:
        check(extension in headers["tus-extension"].split(","), f"tus extension {extension}")
    status, headers, _ = await files.asked(1, "POST", path, "ann", b"first ", {**kind, "Upload-Length": "12"})
    equal((status, headers["upload-offset"]), (201, "6"), "creation with upload")
    place = headers["location"]
    check(place.startswith("/") and headers["upload-expires"].endswith("GMT"), "a relative Location that expires", headers)
    equal((await files.asked(2, "HEAD", place, "bob"))[0], 404, "an upload is its owner's")
    equal((await files.asked(2, "PATCH", place, "ann", b"x", {**kind, "Upload-Offset": "3"}))[0], 409, "a wrong offset")
    wrong = {**kind, "Upload-Offset": "6", "Upload-Checksum": "sha1 " + "A" * 27 + "="}
    equal((await files.asked(2, "PATCH", place, "ann", b"second", wrong))[0], 460, "a wrong checksum")
    status, headers, _ = await files.asked(3, "HEAD", place, "ann")
    equal((status, headers["upload-offset"], headers["upload-length"]), (200, "6", "12"), "changes nothing")
    status, headers, _ = await files.asked(3, "PATCH", place, "ann", b"second", {**kind, "Upload-Offset": "6"})
    equal((status, headers["upload-offset"]), (204, "12"), "another node goes on")
    equal((await files.asked(1, "GET", f"/v1/media/{headers['media-id']}", "ann"))[2], b"first second", "the file")
    equal((await files.asked(1, "DELETE", place, "ann", headers=kind))[0], 204, "termination")
    equal((await files.asked(1, "HEAD", place, "ann"))[0], 404, "ends it")
    status, _, body = await files.asked(
        1, "POST", path, "ann", headers={"Tus-Resumable": "1.0.0", "Upload-Length": str(101 << 20)})
    check(status == 413 and b"media_too_large" in body and b"media_bytes_max" in body, "a file that is too large", body)
    small = random.randbytes(2_500_000)
    uploader = files.client(2, "ann").uploader(
        file_stream=io.BytesIO(small), chunk_size=700_000, upload_checksum=True, metadata={"filename": "a", "filetype": "video/mp4"})
    await asyncio.to_thread(uploader.upload)
    media = uploader.url.rsplit("/", 1)[1]
    equal(files.digest(1, media, "ann")[2], hashlib.sha256(small).hexdigest(), "odd parts with checksums, by tuspy")


async def resume(cluster, files):
    """The large file; returns its id and hash."""
    path = pathlib.Path(cluster.directory) / "large"
    with open(path, "wb") as large:
        for _ in range(options.megabytes):
            large.write(random.randbytes(1 << 20))
    size, digest = path.stat().st_size, hashlib.sha256(path.read_bytes()).hexdigest()
    uploader = files.client(1, "ann").uploader(str(path), metadata={"filename": "film.mp4", "filetype": "video/mp4"})
    uploader.set_url(await asyncio.to_thread(uploader.create_url))
    place = uploader.url[uploader.url.index("/v1/"):]
    task = asyncio.create_task(asyncio.to_thread(uploader.upload))

    async def half():
        _, headers, _ = await files.asked(2, "HEAD", place, "ann")
        return int(headers["upload-offset"]) >= size // 2
    await poll("half of the file has come", 120, half, every=0.05)
    await cluster.kill(1)
    try:
        await task
        say("     (the upload was over before the kill)")
    except Exception as error:
        say(f"ok   the client noticed: {type(error).__name__}")

    async def reachable():
        status, headers, _ = await files.asked(2, "HEAD", place, "ann", seconds=15)
        return status == 200 and int(headers["upload-offset"])
    offset = await poll("node 2 knows where the upload stands", 30, reachable)
    check(offset >= size // 2, f"it stands at {offset >> 20} of {size >> 20} MiB on another node")
    second = Uploader(
        str(path), url=f"http://127.0.0.1:{cluster.client_port(2)}{place}", client=files.client(2, "ann"))
    equal(second.offset, offset, "tuspy resumes there")
    await asyncio.to_thread(second.upload)
    await cluster.start(1)
    await cluster.ready(1, 2, 3)
    media = place.rsplit("/", 1)[1]
    equal((await files.asked(3, "HEAD", place, "ann"))[1]["media-id"], media, "HEAD names the finished file")
    equal((await send(cluster, "ann", "bob", [media], 2)).status, 201, "it is sent")
    await served(cluster, files, media, size, digest)
    path.unlink()
    return media, size, digest


async def served(cluster, files, media, size, digest):
    for number in cluster.numbers:
        found = await asyncio.to_thread(files.digest, number, media, "bob")
        equal(found, (200, size, digest), f"node {number} serves all {size >> 20} MiB")


async def rebuild(cluster, files, media, size, digest):
    await cluster.kill(3)
    shutil.rmtree(pathlib.Path(cluster.directory) / "node3" / "wal")
    shutil.rmtree(pathlib.Path(cluster.directory) / "node3" / "media")
    say((await cluster.tool("rebuild", "3", seconds=240)).strip().splitlines()[-1])

    async def whole():
        view = await cluster.admin(1, "/cluster")
        return not view["under_replicated"] and not view["moves"]
    await poll("every partition has three replicas again", 240, whole)
    await cluster.ready(1, 2, 3)
    await served(cluster, files, media, size, digest)


async def deletion(cluster, files):
    """Bytes go from all disks when the last message that has them is deleted, and not before."""
    data = random.randbytes(5 << 20)

    async def alike():
        return len({files.stored(number) for number in cluster.numbers}) == 1
    # An upload is over when two nodes have it.
    await poll("all nodes have the earlier files", 30, alike)
    before = files.stored()
    first = await files.create(1, "dora", data)
    sent = await send(cluster, "dora", "emil", [first["media_id"]])
    copy = await cluster.rest(2, "POST", f"/v1/media/{first['media_id']}/copy", user="emil")
    other = await send(cluster, "emil", "dora", [copy.json["media_id"]])

    async def everywhere():
        return files.stored() - before >= 3 * len(data)
    await poll("three nodes have the file", 30, everywhere)
    equal(files.stored() - before, 3 * len(data), "once each, with two files of the same bytes")
    await cluster.rest(1, "DELETE", f"/v1/messages/{sent.json['message_id']}?for=everyone", user="dora")

    async def first_gone():
        return (await files.asked(2, "GET", f"/v1/media/{first['media_id']}", "dora"))[0] == 404
    await poll("the file of the deleted message is gone", 60, first_gone)
    equal(
        (await files.asked(3, "GET", f"/v1/media/{copy.json['media_id']}", "dora"))[2] == data, True,
        "the forwarded copy stays")
    await cluster.rest(1, "DELETE", f"/v1/messages/{other.json['message_id']}?for=everyone", user="emil")

    async def all_gone():
        return files.stored() <= before
    await poll("the bytes are gone from all disks", 150, all_gone)


async def memory(cluster, files):
    def resident(number):
        fields = pathlib.Path(f"/proc/{cluster.pid(number)}/statm").read_text().split()
        return int(fields[1]) * os.sysconf("SC_PAGESIZE")

    data = random.randbytes(12 << 20)
    media = (await files.create(1, "mia", data))["media_id"]
    await asyncio.to_thread(files.digest, 1, media, "mia")
    before, most = {n: resident(n) for n in cluster.numbers}, {n: 0 for n in cluster.numbers}

    def upload(number):
        files.client(1, f"mia{number}").uploader(file_stream=io.BytesIO(random.randbytes(12 << 20))).upload()

    tasks = [asyncio.create_task(asyncio.to_thread(upload, n)) for n in range(20)]
    tasks += [asyncio.create_task(asyncio.to_thread(files.digest, 1, media, "mia")) for _ in range(20)]
    while not all(task.done() for task in tasks):
        for number in cluster.numbers:
            most[number] = max(most[number], resident(number) - before[number])
        await asyncio.sleep(0.05)
    await asyncio.gather(*tasks)
    grown = {n: round(most[n] / 1e6, 1) for n in most}
    figures("media memory", grown_mb=grown)
    check(max(most.values()) < 50_000_000, f"20 uploads and 20 downloads at once take less than 50 MB: {grown}")


async def texts(cluster, files):
    """Two clients upload 50 MB each, again and again, beside 500 texts a second."""
    def upload(number):
        data = random.randbytes(50_000_000)
        until = time.time() + 12
        count = 0
        while time.time() < until:
            # Never the same bytes twice: those would not travel.
            data = data[1:] + data[:1]
            files.client(number, f"tex{number}").uploader(file_stream=io.BytesIO(data)).upload()
            count += 1
        return count

    async with Texts(cluster).running() as load:
        # The first seconds of a cluster are slower. Then by turns, so that the machine's moods meet both.
        await asyncio.sleep(15)
        alone, beside, count = [], [], 0
        for _ in range(4):
            began = time.time()
            await asyncio.sleep(12)
            alone.append((began, time.time()))
            count += sum(await asyncio.gather(*(asyncio.to_thread(upload, number) for number in (1, 2))))
            beside.append((alone[-1][1], time.time()))
    check(load.report["ok"], "no text is lost, duplicated or out of order beside the uploads", load.report)
    rate = count * 50 / sum(until - since for since, until in beside)
    each = [[load.p99_ms(*span) for span in spans] for spans in (alone, beside)]
    # The median of the rounds: a machine that stalls once for 100 ms would decide a percentile of all of them.
    alone, beside = map(statistics.median, each)
    figures("media_texts", p99_ms_alone=alone, p99_ms_beside_uploads=beside, uploads_mb_per_second=round(rate, 1), each=each)
    goal(beside <= 1.5 * alone, f"p99 of texts: {beside} ms beside uploads, {alone} ms without")
    check_slowdown("p99 of texts beside uploads, in the median round", beside, alone)


async def moves(cluster, files):
    """A node leaves, and its disk is wiped at once: by then the others have all files."""
    sent = []
    for number in range(16):
        made = await files.create(1 + number % 3, f"mover{number}", random.randbytes(3 << 20))
        equal((await send(cluster, f"mover{number}", "bob", [made["media_id"]])).status, 201, f"file {number + 1} is sent")
        sent.append(made)

    async def settled():
        view = await cluster.admin(1, "/cluster")
        return not view["moves"] and not view["under_replicated"] and all(
            m["replicas"] for m in view["members"] if m["state"] == "up")
    await cluster.tool("add", seconds=300)
    started = time.monotonic()
    await poll("a fourth node has its share", 180, settled)
    say(f"     after {time.monotonic() - started:.1f} s")
    result = martlet("decommission", "2", "--admin", f"http://127.0.0.1:{cluster.admin_port(1)}")
    equal(result.returncode, 0, f"node 2 is decommissioned {result.stderr}")

    async def left():
        return next(m for m in (await cluster.admin(1, "/cluster"))["members"] if m["number"] == 2)["state"] == "left"
    await poll("it leaves", 180, left, every=0.02)
    home = pathlib.Path(cluster.directory)
    await cluster.kill(2)
    shutil.rmtree(home / "node2")
    for made in sent:
        disks = {n: len(list(home.glob(f"node{n}/media/files/*/{made['media_id']}/*"))) for n in (1, 3, 4)}
        if any(count != 3 for count in disks.values()):
            raise Failed(f"the chunks of {made['media_id']} by node: {disks}")
    check(True, "the three that stay have all chunks of all files at that moment")
    for made in sent:
        for number in (1, 3, 4):
            found = await asyncio.to_thread(files.digest, number, made["media_id"], "bob")
            if found != (200, made["size"], made["sha256"]):
                raise Failed(f"node {number} serves {found} for {made}")
    say("ok   and serve them")


async def test():
    parts = options.only or ["basics", "resume", "rebuild", "deletion", "memory", "texts", "moves"]
    async with Cluster(3).running() as cluster:
        files = Files(cluster)
        for user in ["ann", "bob", "eve", "dora", "emil"]:
            await cluster.rest(1, "GET", "/v1/conversations", user=user)
        if "basics" in parts:
            await basics(cluster, files)
        if "deletion" in parts:
            await deletion(cluster, files)
        if "memory" in parts:
            await memory(cluster, files)
        if "resume" in parts or "rebuild" in parts:
            large = await resume(cluster, files)
            if "rebuild" in parts:
                await rebuild(cluster, files, *large)
        if "texts" in parts:
            await texts(cluster, files)
        if "moves" in parts:
            await moves(cluster, files)


if __name__ == "__main__":
    main(test, 1800)
