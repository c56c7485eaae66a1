"""Every SDK ends up on a node that works, although it was given only the address of one that does not."""

import contextlib
import json
from collections.abc import AsyncIterator, Awaitable, Callable
from pathlib import Path

import pytest

from conformance import Device
from encrypted_clients import Clients
from fault_reports import one_set_aside, soon
from javascript import Program
from partial_faults import FAULTS
from routed_cluster import PATIENCE, Node, needs_hosts, routed_cluster
from swift_device import KIT

# Sends a text in both directions between the clients of two nodes, and waits until it has arrived.
Exchange = Callable[[str], Awaitable[None]]


@contextlib.asynccontextmanager
async def encrypted_chat(homes: list[Node], stores: Path) -> AsyncIterator[Exchange]:
    program = Program()
    program.command = homes[0].cluster.network.command(*program.command)

    async def exchange(text: str) -> None:
        for sender, recipient in [("ann", "bob"), ("bob", "ann")]:
            await js.run(f"{sender}.send({recipient}.me, {json.dumps(sender + text)})", PATIENCE)
            await js.received(recipient, sender + text)

    async with program:
        js = await Clients(program, [], stores).start()
        for label, home in zip(["ann", "bob"], homes, strict=True):
            await js.open(label, name=label, url=home.url)
        await js.run("ann.encrypt(bob.me)")
        yield exchange


@contextlib.asynccontextmanager
async def swift_chat(homes: list[Node]) -> AsyncIterator[Exchange]:
    users: dict[str, Device] = {}

    async def exchange(text: str) -> None:
        for sender, recipient in zip(users, reversed(users), strict=True):
            await users[sender].send(user=recipient, text=text)
            await users[recipient].sees("message", sender=sender, text=text)

    async with contextlib.AsyncExitStack() as stack:
        for home in homes:
            device = Device("swift")
            await device.launch(*home.cluster.network.command(KIT))
            stack.push_async_callback(device.kill)
            users[await device.connect(url=home.url, name="Swift")] = device
        yield exchange


@needs_hosts
@pytest.mark.parametrize(
    ("fault", "count"),
    [
        ("cut_link", 3),
        pytest.param("isolated", 3, marks=pytest.mark.slow),
        pytest.param("isolated", 5, marks=pytest.mark.slow),
    ],
)
async def test_all_sdks_leave_a_node_that_cannot_serve(fault: str, count: int, tmp_path: Path) -> None:
    async with routed_cluster(count) as cluster, contextlib.AsyncExitStack() as stack:
        homes = cluster.nodes[-2:]
        chats = [encrypted_chat(homes, tmp_path), swift_chat(homes)]
        exchanges = [await stack.enter_async_context(chat) for chat in chats]
        for exchange in exchanges:
            await exchange("before the fault")
        assert all([(await home.metrics())["sessions"] > 0 for home in homes])

        async def all_clients_have_left() -> None:
            assert (await aside.metrics())["sessions"] == 0

        async with FAULTS[fault](cluster, homes[-1]):
            for exchange in exchanges:
                await exchange("as it begins")
            aside = await one_set_aside(cluster.nodes[0], *homes)
            await soon(all_clients_have_left)
            for exchange in exchanges:
                await exchange("while it lasts")
