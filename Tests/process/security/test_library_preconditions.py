"""Requests aimed at the preconditions and forced unwraps in NIO's HTTP decoder and Hummingbird's URI parser."""

import asyncio
import contextlib

TARGETS = [b"*", b"http://", b"http://h", b"http://h:", b"http://h?", b"h:80", b"/?", b"/?&&=&", b"/?#", b"/\xff?\xff"]
TARGETS += [b"/v1/ws?access_token=%", b"/v1/ws?\xcc\x81=\xcc\x81", b"/v1/media", b"/v1/users/%"]
LINES = [b"GET %s HTTP/1.1" % target for target in TARGETS] + [b"CONNECT h:80 HTTP/1.1", b"GET /", b"FLUSH / RTSP/1.0"]
HEADERS = [b": a", b":path: /", b"a: b\r\n c", b"a:\r\n" * 300 + b"b:", b"Content-Length: 18446744073709551615"]
HEADERS += [b"Transfer-Encoding: chunked\r\n\r\n" + body for body in (b"0\r\na:", b"0\r\n:a", b"ffffffffffffffff")]


async def test_malformed_requests_do_not_stop_a_node(shared_cluster):
    requests = [line + b"\r\nHost: localhost" for line in LINES]
    requests += [b"POST /v1/messages HTTP/1.1\r\nHost: localhost\r\n" + header for header in HEADERS]
    for port in (shared_cluster.client_port(1), shared_cluster.admin_port(1)):
        for request in requests:
            reader, writer = await asyncio.open_connection("127.0.0.1", port)
            with contextlib.suppress(ConnectionError), contextlib.closing(writer):
                writer.write(request + b"\r\n\r\n")
                writer.write_eof()
                assert not (await reader.readline()).startswith(b"HTTP/1.1 500"), request
    assert (await shared_cluster.rest(1, "GET", "/v1/server")).status == 200
