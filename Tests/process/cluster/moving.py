"""What the test and the benchmark of large moves share: filling a cluster, load, and reading metrics."""

import asyncio
import base64
import contextlib
import http.client
import json
import os
import re
import signal

from checks import Failed, poll
from cluster import BINARY

WRITERS = 8


async def fill(cluster, total_bytes, message_bytes, conversations):
    """Stores messages of random text, which compresses as little as encrypted messages do."""

    def write(writer):
        connection = http.client.HTTPConnection("127.0.0.1", cluster.client_port(1 + writer % 3), timeout=60)
        token = cluster.token(f"writer{writer}", scope="server", exp=2**32)
        headers = {"Authorization": f"Bearer {token}", "Content-Type": "application/json"}
        for number in range(total_bytes // message_bytes // WRITERS):
            message = {
                "client_message_id": str(number),
                "recipient_id": f"reader{number % readers}",
                "recipient_type": "user",
                "message_type": "text",
                "content": base64.b64encode(os.urandom(message_bytes * 3 // 4)).decode(),
            }
            for _ in range(100):
                connection.request("POST", "/v1/messages", json.dumps(message), headers)
                response = connection.getresponse()
                body = response.read()
                if response.status < 429:
                    break
            if response.status not in (200, 201):
                raise Failed(f"a send was refused: {response.status} {body!r}")
        connection.close()

    async def exists(user):
        return (await cluster.rest(1, "GET", "/v1/users/me", user=user)).status == 200

    readers = conversations // WRITERS
    for number in range(readers):
        await poll("a recipient exists", 60, lambda number=number: exists(f"reader{number}"))
    await asyncio.gather(*(asyncio.to_thread(write, writer) for writer in range(WRITERS)))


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
