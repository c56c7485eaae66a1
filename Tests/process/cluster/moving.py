"""What the test and the benchmark of large moves share: filling a cluster, load, and reading metrics."""

import asyncio
import base64
import contextlib
import json
import os
import random
import re
import signal

from checks import Failed, poll
from cluster import BINARY

WRITERS = 32
MESSAGE = (
    b'{"client_message_id":"%d","recipient_id":"reader%d","recipient_type":"user","message_type":"text","content":"%s"}'
)


async def fill(cluster, total_bytes, message_bytes, conversations, text: bytes | None = None):
    """Stores parts of `text` as messages. The default is random, and compresses as little as encrypted messages do."""

    async def write(writer: int) -> None:
        # Plain sockets: an HTTP library would take more CPU than the node.
        answers, requests = await asyncio.open_connection("127.0.0.1", cluster.client_port(1 + writer % cluster.count))
        token = cluster.token(f"writer{writer}", scope="server", exp=2**32)
        head = f"POST /v1/messages HTTP/1.1\r\nHost: 127.0.0.1\r\nAuthorization: Bearer {token}\r\n".encode()
        head += b"Content-Type: application/json\r\n"
        for number in range(total_bytes // message_bytes // WRITERS):
            start = random.randrange(len(text) - message_bytes)
            body = MESSAGE % (number, number % readers, text[start : start + message_bytes])
            for _ in range(100):
                requests.write(b"%sContent-Length: %d\r\n\r\n%s" % (head, len(body), body))
                headers = (await answers.readuntil(b"\r\n\r\n")).lower()
                answer = await answers.readexactly(int(headers.split(b"content-length:")[1].split(None, 1)[0]))
                status = int(headers.split(None, 2)[1])
                if status < 429:
                    break
            if status not in (200, 201):
                raise Failed(f"a send was refused: {status} {answer!r}")
        requests.close()

    async def exists(user):
        return (await cluster.rest(1, "GET", "/v1/users/me", user=user)).status == 200

    # Far more than any block that is compressed as one.
    text = text or base64.b64encode(os.urandom(24 << 20))
    readers = conversations // WRITERS
    for number in range(readers):
        await poll("a recipient exists", 60, lambda number=number: exists(f"reader{number}"))
    await asyncio.gather(*(write(writer) for writer in range(WRITERS)))


@contextlib.asynccontextmanager
async def load(cluster, nodes, rate, message_bytes=100):
    """Runs `martlet bench direct` during the block. Yields a dictionary that holds its report afterwards."""
    process = await asyncio.create_subprocess_exec(
        *(BINARY, "bench", "direct", "--json", "--warmup", "0", "--seconds", "86400", "--pairs", "40"),
        *("--rate", str(rate), "--size", str(message_bytes), "--secret-file", f"{cluster.directory}/auth.secret"),
        *("--endpoints", ",".join(f"127.0.0.1:{cluster.client_port(number)}" for number in nodes)),
        stdin=asyncio.subprocess.DEVNULL,
        stdout=asyncio.subprocess.PIPE,
        stderr=asyncio.subprocess.DEVNULL,
    )
    report = {}

    async def sent():
        return await total(cluster, nodes, "messages_sent_total")

    async def has_started():
        return await sent() > before

    try:
        before = await sent()
        await poll("the load has started", 60, has_started)
        yield report
        process.send_signal(signal.SIGINT)
        report.update(json.loads((await process.communicate())[0]))
    finally:
        with contextlib.suppress(ProcessLookupError):
            process.kill()
        await process.wait()


async def metric(cluster, number, name):
    """The values of one metric on one node, by the value of its label ("" if it has none)."""
    text = (await cluster.http(cluster.admin_port(number), "GET", "/metrics")).text
    rows = re.findall(rf'^martlet_{name}(?:{{\w+="([^"]*)"}})? (\S+)$', text, re.MULTILINE)
    return {label: float(value) for label, value in rows}


async def total(cluster, nodes, name):
    return sum([sum((await metric(cluster, number, name)).values()) for number in nodes])


async def partition_copies(cluster, number):
    """How often the node began to receive each partition."""
    copies = await metric(cluster, number, "partition_copies_total")
    copies.pop("metadata", None)
    return copies
