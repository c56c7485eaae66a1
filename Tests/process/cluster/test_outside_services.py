"""A node keeps delivering while its log output or an outside service hangs."""

import asyncio
import contextlib
import fcntl
import json
import os
import pathlib
import subprocess
from collections.abc import AsyncIterator, Awaitable, Callable, Iterator
from typing import BinaryIO

import pytest

from client import Client
from cluster import BINARY, Cluster
from signing_keys import SigningKey

StartCluster = Callable[..., Awaitable[Cluster]]


class SilentServer:
    """Accepts connections and never responds."""

    def __init__(self) -> None:
        self.address = ""
        self.called = asyncio.Event()
        self.connections: list[asyncio.StreamWriter] = []

    def accept(self, _: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        self.connections.append(writer)
        self.called.set()


@pytest.fixture
async def silent() -> AsyncIterator[dict[str, SilentServer]]:
    servers = {name: SilentServer() for name in ("keys", "sign-on", "push", "events", "bucket")}
    async with contextlib.AsyncExitStack() as stack:
        for server in servers.values():
            listener = await stack.enter_async_context(await asyncio.start_server(server.accept, "127.0.0.1", 0))
            server.address = f"127.0.0.1:{listener.sockets[0].getsockname()[1]}"
        yield servers
        for server in servers.values():
            for connection in server.connections:
                connection.close()


@contextlib.contextmanager
def node_with_blocked_log(cluster: Cluster) -> Iterator[tuple[subprocess.Popen[bytes], BinaryIO]]:
    """Starts node 1 with a full pipe as its output. Yields the process and the pipe's other end."""
    reader, writer = os.pipe()
    os.write(writer, b"\n" * fcntl.fcntl(writer, fcntl.F_GETPIPE_SZ))
    command = [BINARY, "node", "--config", f"{cluster.directory}/node1/node.yaml"]
    with (
        open(reader, "rb") as output,
        subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=writer, stderr=writer) as node,
    ):
        os.close(writer)
        try:
            yield node, output
        finally:
            node.kill()


async def assert_delivers(cluster: Cluster, token: str | None = None) -> None:
    async with Client(cluster, "bob", 1) as bob, Client(cluster, "ann", 1, token=token) as ann:
        for number in range(10):
            await ann.sent("bob", f"text {number}")
            await bob.message(f"text {number}")


@pytest.mark.parametrize("is_read_later", [False, True])
async def test_a_node_serves_and_stops_with_a_blocked_log(start_cluster: StartCluster, is_read_later: bool) -> None:
    cluster = await start_cluster(partitions=2)
    await cluster.kill(1)
    with node_with_blocked_log(cluster) as (node, output):
        await cluster.ready(1, seconds=30)
        await assert_delivers(cluster)
        node.terminate()
        if is_read_later:
            log = await asyncio.wait_for(asyncio.to_thread(output.read), 30)
            assert log.index(b"starting") < log.index(b"draining") < log.rindex(b"stopped")
        assert await asyncio.to_thread(node.wait, 30) == 0


async def test_a_node_that_cannot_start_exits_with_a_blocked_log(shared_cluster: Cluster) -> None:
    # The running node holds the data directory.
    with node_with_blocked_log(shared_cluster) as (node, _):
        assert await asyncio.to_thread(node.wait, 30) > 0


async def test_texts_are_delivered_while_every_outside_service_hangs(
    start_cluster: StartCluster, silent: dict[str, SilentServer], tmp_path: pathlib.Path
) -> None:
    key = SigningKey("known", "ES256")
    (tmp_path / "keys").write_text(json.dumps({"keys": [key.jwk()]}))
    (tmp_path / "secret").write_text("whsec_" + "c2Vj" * 11)
    (tmp_path / "credentials").write_text("[default]\naws_access_key_id = test\naws_secret_access_key = test\n")
    config = {
        "auth.jwks_file": tmp_path / "keys",
        "auth.jwks_url": f"http://{silent['keys'].address}/keys",
        "accounts.oidc.issuer": f"http://{silent['sign-on'].address}",
        "accounts.oidc.client_id": "martlet",
        "push.webhook.secret_file": tmp_path / "secret",
        "push.webhook.hosts": "127.0.0.1",
        "push.grace_ms": 100,
        "events.url": f"http://{silent['events'].address}/events",
        "events.secret_file": tmp_path / "secret",
        "media.s3.endpoint": f"http://{silent['bucket'].address}",
        "media.s3.bucket": "files",
        "media.s3.region": "us-east-1",
        "media.s3.credentials_file": tmp_path / "credentials",
    }
    cluster = await start_cluster(partitions=2, config=config)
    async with Client(cluster, "bob", 1, device="away"):
        hook = {"provider": "webhook", "url": f"https://{silent['push'].address}/hook"}
        answer = await cluster.rest(1, "PUT", "/v1/users/me/devices/away/push", hook, user="bob")
        assert answer.status < 300, answer
    async with Client(cluster, "ann", 1) as ann:
        await ann.sent("bob", "causes a push and an event")
    upload = asyncio.create_task(cluster.rest(1, "POST", "/v1/media", b"a file", user="ann", seconds=40))
    try:
        for server in silent.values():
            await asyncio.wait_for(server.called.wait(), 30)
        # The node's shortest timeout for these services is five seconds.
        await asyncio.wait_for(assert_delivers(cluster, key.token(sub="ann")), 4)
        assert not upload.done()
    finally:
        upload.cancel()
