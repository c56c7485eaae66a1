"""HTTP as real clients speak it: files, encodings, queries, Expect, HEAD and public addresses."""

import asyncio
import base64
import email.message
import gzip
import json
from urllib.parse import quote

import pytest
from websockets.asyncio.client import connect

from api_steps import found_people
from cluster import martlet
from curl import curl

pytestmark = pytest.mark.packages("curl")

TUS = {"Tus-Resumable": "1.0.0"}
TUS_PART = TUS | {"Content-Type": "application/offset+octet-stream"}
EXPECT = {"Expect": "100-continue"}


class User:
    def __init__(self, cluster, name, **claims):
        self.name, self.token, self.port = name, cluster.token(name, **claims), cluster.client_port(1)
        self.origin = f"http://127.0.0.1:{self.port}"

    async def __call__(self, path, *options, **keywords):
        return await curl(self.origin + path, *options, **{"token": self.token} | keywords)

    async def download(self, upload, *options):
        assert upload.status == 201, upload
        return await self(f"/v1/media/{upload.headers.get('media-id') or upload.json['media_id']}", *options)

    async def raw(self, request):
        """All bytes that the server sends until it closes the connection."""
        reader, writer = await asyncio.open_connection("127.0.0.1", self.port)
        writer.write(request.encode())
        try:
            return await asyncio.wait_for(reader.read(), 60)
        finally:
            writer.close()


@pytest.fixture
def ann(shared_cluster, unique):
    return User(shared_cluster, unique("ann"))


@pytest.fixture
async def message(shared_cluster, unique):
    bob = User(shared_cluster, unique("bob"))
    await bob("/v1/conversations")
    return {"recipient_type": "user", "recipient_id": bob.name, "client_message_id": "m1",
            "message_type": "text", "content": "hi"}


async def test_empty_files(ann):
    for upload in (
        await ann("/v1/media", data=b""),
        await ann("/v1/media", data=b"", headers={"Transfer-Encoding": "chunked"}),
        await ann("/v1/media", "-XPOST"),
        await ann("/v1/media/uploads", "-XPOST", headers=TUS | {"Upload-Length": 0}),
        await ann("/v1/media/uploads", data=b"", headers=TUS_PART | {"Upload-Length": 0}),
    ):
        for options in ((), ("--range", "0-1023"), ("--head",)):
            got = await ann.download(upload, *options)
            assert (got.status, got.headers["content-length"], got.body) == (200, "0", b"")
    patch = await ann(upload.headers["location"], "-XPATCH", data=b"", headers=TUS_PART | {"Upload-Offset": 0})
    assert (patch.status, patch.headers["upload-offset"]) == (204, "0")
    assert (await ann.download(await ann(f"/v1/media/{patch.headers['media-id']}/copy", "-XPOST"))).body == b""


async def test_an_envelope_is_never_stored_as_the_file(ann, message):
    form = await ann("/v1/media", "-F", f"file=@{__file__}")
    assert form.status == 415 and "--data-binary" in form.json["error"]["message"]
    packed = gzip.compress(json.dumps(message).encode())
    for path in ("/v1/media", "/v1/media/uploads", "/v1/messages", "/v1/accounts"):
        for coding in ({"Content-Encoding": "GZIP"}, {"Content-Encoding": "identity, br"},
                       {"Transfer-Encoding": "gzip, chunked"}):
            got = await ann(path, data=packed, headers=coding | TUS_PART | {"Upload-Length": len(packed)})
            assert (got.status, got.headers["accept-encoding"]) == (415, "identity"), (path, coding)
    plain = {"Content-Type": "application/gzip", "Content-Encoding": "identity", "Transfer-Encoding": "chunked"}
    assert (await ann.download(await ann("/v1/media", data=packed, headers=plain))).body == packed
    assert (await ann("/v1/messages", data=message, headers={"Content-Encoding": "UTF-8"})).status == 201


async def test_a_byte_order_mark_is_ignored_in_json_and_kept_in_files(ann, message):
    text = "\ufeff" + json.dumps(message)
    assert (await ann("/v1/messages", data=text.encode(), headers={"Transfer-Encoding": "chunked"})).status == 201
    assert (await ann.download(await ann("/v1/media", data=text.encode()))).body == text.encode()
    async with connect(f"ws://127.0.0.1:{ann.port}/v1/ws?device=a&access_token={ann.token}") as socket:
        await socket.send("\ufeff" + json.dumps(message | {"type": "send", "ref": "r"}))
        while (frame := json.loads(await socket.recv()))["type"] not in ("sent", "error"):
            pass
        assert frame["type"] == "sent"


async def test_file_names_and_types(ann):
    sheet = "application/vnd.openxmlformats-officedocument.spreadsheetml.sheet"
    long = "資" * 250 + ".xlsx"
    for sent, name in (("Team+plan.pdf", "Team plan.pdf"), ("C%2B%2B.txt", "C++.txt"), ("100%+sure", "100% sure"),
                       ("%c3%9cber.txt", "Über.txt"), (quote('a";b\\.txt'), 'a";b\\.txt'), (quote(long), long)):
        upload = await ann(f"/v1/media?name={sent}", data=b"PK", headers={"Content-Type": sheet})
        got = await ann.download(upload)
        parsed = email.message.Message()
        parsed["Content-Disposition"] = got.headers["content-disposition"]
        encoded = parsed.get_params(header="Content-Disposition")[-1][1][2]
        assert (upload.json["name"], encoded.encode("latin-1").decode()) == (name, name)
        assert (got.headers["content-type"], parsed.get_content_disposition()) == (sheet, "attachment")
    assert "percent-encode" in (await ann.raw("GET /v1/users?query=Über HTTP/1.1\r\n\r\n")).decode()
    for name, status in ((long, 201), (long + "x", 400), ("a\nb", 400)):
        metadata = {"Upload-Length": 1, "Upload-Metadata": "filename " + base64.b64encode(name.encode()).decode()}
        assert (await ann("/v1/media/uploads", "-XPOST", headers=TUS | metadata)).status == status


async def test_plus_is_a_space_in_a_search(shared_cluster, ann, unique):
    name = unique("Ottla") + " Brenning"
    assert (await ann("/v1/users/me", "-XPATCH", data={"name": name})).status == 200
    await found_people(shared_cluster, name, [name], token=ann.token)
    found = await ann("/v1/users?query=" + name.replace(" ", "+"))
    assert [person["name"] for person in found.json["users"]] == [name]


async def test_user_ids_keep_their_plus(shared_cluster, unique):
    backend = User(shared_cluster, unique("backend"), scope="server")
    for name in (unique("a+b@example.org"), unique("auth0|5be")):
        for spelled in (name, quote(name, safe="")):
            assert (await backend(f"/v1/users/{spelled}", "-XPUT")).json["user_id"] == name
            for path, data in (("/v1/conversations", None), ("/v1/media", b"x")):
                assert (await User(shared_cluster, name)(f"{path}?sender_id={spelled}", data=data)).status < 300


async def test_expect_continue(ann, message, unique):
    account = {"request_id": unique("r"), "name": "Eve"}
    for path, data in (("/v1/messages", message), ("/v1/media", b"x"), ("/v1/accounts/", account)):
        got = await ann(path, data=data, headers=EXPECT)
        assert (got.continued, got.status) == (True, 201), path
    for path, token, data, status in (
        ("/v1/messages", None, message, 401), ("/v1/media", "bad", b"x", 401), ("/nothing", None, b"x", 404),
        ("/v1/messages", ann.token, b" " * 1_100_000, 413), ("/v1/accounts", None, b" " * 20_000, 413),
    ):
        got = await ann(path, token=token, data=data, headers=EXPECT)
        assert (got.continued, got.status) == (False, status), path


async def test_extra_slashes(ann):
    for path in ("/v1/server/", "//v1/server", "/v1/openapi.yaml/", "/v1/conversations/?limit=1",
                 "/v1/poll/?device=a&wait_ms=0"):
        assert (await ann(path)).status == 200, path
    media = (await ann("/v1/media/?name=a", data=b"x")).json["media_id"]
    link = (await ann(f"/v1/media/{media}/link/")).json["url"]
    assert (await curl(link.replace("?", "/?"))).body == b"x"
    assert (await ann("/v1/media/uploads/", "-XPOST", headers=TUS | {"Upload-Length": 1})).status == 201


async def test_head_has_the_headers_of_get_and_no_body(ann):
    async def head(path, token):
        request = f"HEAD {path} HTTP/1.1\r\nHost: x\r\nAuthorization: Bearer {token}\r\nConnection: close\r\n\r\n"
        headers, _, body = (await ann.raw(request)).partition(b"\r\n\r\n")
        assert body == b"", path
        return int(headers.split()[1]), headers.decode()

    for token in (ann.token, "bad"):
        for path in ("/", "/nothing", "/v1/nothing", "/v1/server", "/v1/conversations", "/v1/media/x"):
            got, (status, headers) = await ann(path, token=token), await head(path, token)
            assert status == got.status and f"content-length: {len(got.body)}\r\n" in headers, path
    for path in ("/v1/events?device=a", f"/v1/users/{ann.name}/keys"):
        assert (await head(path, ann.token))[0] == 405


async def test_other_http_versions(ann, message):
    # Java's HttpClient offers h2c with every request, as curl does here.
    assert (await ann("/v1/messages", "--http2", data=message)).status == 201
    first = "GET /v1/server HTTP/1.0\r\nConnection: keep-alive\r\n\r\n"
    both = await ann.raw(first + "GET http://x/v1/server HTTP/1.0\r\n\r\n")
    assert both.count(b" 200 OK") == 2 and b"connection: keep-alive" in both


async def test_basic_credentials_for_a_proxy_are_ignored(ann):
    basic, query = {"Authorization": "Basic dTpw"}, f"?device=a&wait_ms=0&access_token={ann.token}"
    for path, data, status in (("/v1/conversations", None, 200), ("/v1/poll", None, 200), ("/v1/media", b"x", 201)):
        assert (await ann(path + query, token=None, headers=basic, data=data)).status == status
    assert (await ann("/v1/conversations", "-H", "Authorization: Basic dTpw")).status == 200
    assert (await ann("/v1/conversations", token=None, headers=basic)).status == 401
    async with connect(f"ws://127.0.0.1:{ann.port}/v1/ws{query}", additional_headers=basic) as socket:
        assert json.loads(await socket.recv())["type"] == "welcome"
    reader, writer = await asyncio.open_connection("127.0.0.1", ann.port)
    writer.write(f"GET /v1/events{query} HTTP/1.0\r\nAuthorization: Basic dTpw\r\n\r\n".encode())
    headers = await reader.readuntil(b"\r\n\r\n")
    assert b" 200 " in headers and b"chunked" not in headers and b'"welcome"' in await reader.readuntil(b"\n\n")
    writer.close()


@pytest.mark.cluster(config={"advertise.client_url": "https://example.org/chat/"})
async def test_every_url_names_the_public_address(cluster):
    ann = User(cluster, "ann")
    for prefix in ("", "/chat"):  # The proxy strips the prefix, or leaves it in.
        assert (await ann(f"{prefix}/")).headers["content-type"].startswith("text/html")
        assert (await ann(f"{prefix}/v1/server")).json["nodes"] == ["https://example.org/chat"]
        upload = await ann(f"{prefix}/v1/media/uploads", data=b"x", headers=TUS_PART | {"Upload-Length": 1})
        media = upload.headers["media-id"]
        assert upload.headers["location"] == f"/chat/v1/media/uploads/{media}"
        link = await ann(f"{prefix}/v1/media/{media}/link")
        assert link.json["url"].startswith(f"https://example.org/chat/v1/media/{media}?link=")
    assert (await ann("/chat?invite=x")).headers["location"] == "/chat/?invite=x"
    admin = f"http://127.0.0.1:{cluster.admin_port(1)}"
    assert "https://example.org/chat/?invite=" in martlet("invite", "--admin", admin).stdout
    async with connect(f"ws://127.0.0.1:{ann.port}/chat/v1/ws?device=a&access_token={ann.token}") as socket:
        assert json.loads(await socket.recv())["nodes"] == ["wss://example.org/chat/v1/ws"]
