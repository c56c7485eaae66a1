"""The link between nodes 2 and 3 stays cut during all of these tests. Both still reach node 1."""

import asyncio
import contextlib
import json
from collections.abc import AsyncIterator
from typing import NamedTuple

import pytest
from websockets.asyncio.client import ClientConnection
from websockets.exceptions import InvalidStatus

from client import send_frame
from fault_reports import logged, one_set_aside, reported, soon
from partial_faults import cut_link
from routed_cluster import PATIENCE, PROGRAM, Json, Node, completed, needs_hosts, routed_cluster
from steady_traffic import Traffic, connection_to, steady_traffic


class Cut(NamedTuple):
    witness: Node
    ends: list[Node]
    traffic: Traffic


@pytest.fixture(scope="module")
async def cut() -> AsyncIterator[Cut]:
    async with routed_cluster() as cluster, steady_traffic(cluster) as traffic, cut_link(cluster, cluster.nodes[2]):
        yield Cut(cluster.nodes[0], cluster.nodes[1:], traffic)
        cluster.show_logs()


def names_the_link(text: str) -> bool:
    return "node2 cannot reach node3 over TCP" in text or "node3 cannot reach node2 over TCP" in text


async def next_frame(connection: ClientConnection, kind: str) -> Json:
    async with asyncio.timeout(PATIENCE):
        while (frame := json.loads(await connection.recv()))["type"] != kind:
            pass
    return frame


@needs_hosts
async def test_every_conversation_delivers(cut: Cut) -> None:
    await cut.traffic.delivers()


@needs_hosts
async def test_one_end_is_set_aside_and_the_other_nodes_are_ready(cut: Cut) -> None:
    aside = await one_set_aside(cut.witness, *cut.ends)
    for node in [cut.witness, *cut.ends]:
        assert names_the_link((await reported(node, "tcp", *cut.ends))["summary"])

    async def the_others_serve_all_clients() -> None:
        for node in aside.cluster.without(aside):
            view = await node.view()
            assert (view["unavailable"], view["outage"], await node.is_ready()) == (0, False, True)
        assert aside not in {phone.node for phone in cut.traffic.phones}

    await soon(the_others_serve_all_clients)


@needs_hosts
async def test_status_doctor_and_the_log_name_the_fault(cut: Cut) -> None:
    aside = await one_set_aside(cut.witness, *cut.ends)

    async def the_commands_name_the_fault() -> None:
        faults = [line for line in (await cut.witness.succeed("status")).splitlines() if line.startswith("FAULT: ")]
        assert any(names_the_link(line) and f"{aside} leads no partitions" in line for line in faults), faults
        await cut.witness.succeed("status", "--check")
        doctor = await completed(*cut.witness.on_host(PROGRAM, "doctor", "--config", str(cut.witness.config)))
        assert names_the_link(doctor.stdout), doctor

    await soon(the_commands_name_the_fault)
    assert any(map(names_the_link, await logged([cut.witness, *cut.ends], "detected", "tcp")))


@needs_hosts
async def test_the_metrics_show_the_link(cut: Cut) -> None:
    aside = await one_set_aside(cut.witness, *cut.ends)

    async def the_metrics_are_true() -> None:
        for node in [cut.witness, *cut.ends]:
            metrics = await node.metrics()
            for peer in node.cluster.without(node):
                assert metrics[f'peer_link_up{{peer="{peer}"}}'] == (cut.witness in (node, peer)), (node, peer)
            assert metrics["node_set_aside"] == (node is aside), node
            assert metrics['faults{kind="tcp"}'] > 0, node
            if node is not aside:
                assert metrics["outage"] == metrics["partitions_unavailable"] == 0, node

    await soon(the_metrics_are_true)


@needs_hosts
async def test_clients_with_nowhere_else_to_go_keep_what_service_there_is(cut: Cut) -> None:
    aside = await one_set_aside(cut.witness, *cut.ends)
    async with contextlib.AsyncExitStack() as stack:

        async def stay_and_send(user: str) -> ClientConnection | None:
            try:
                connection = await stack.enter_async_context(connection_to(aside, user))
            except InvalidStatus as refusal:
                # The user's own partition is led at the other end of the link.
                assert json.loads(refusal.response.body)["error"]["code"] == "unavailable"
                return None
            await next_frame(connection, "welcome")
            offered = (await next_frame(connection, "draining"))["reconnect_to"]
            assert offered and aside.url not in offered
            await connection.send('{"type":"ping"}')
            await next_frame(connection, "pong")
            await connection.send(json.dumps(send_frame(user, "A note", "note", ref="note")))
            return connection

        # The node reaches the leaders of only some partitions.
        connections = await asyncio.gather(*(stay_and_send(f"stranded{number}") for number in range(40)))
        sends = [asyncio.create_task(next_frame(connection, "sent")) for connection in connections if connection]
        for send in sends:
            stack.callback(send.cancel)
        done, _ = await asyncio.wait(sends, return_when=asyncio.FIRST_COMPLETED)
        assert done.pop().result()["seq"] == 1
