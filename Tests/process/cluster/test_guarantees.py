"""Short tests of those guarantees in docs/guarantees.md whose other tests need root or use no real nodes."""

import contextlib
import os
import pathlib
import signal
import time

import pytest

from api_steps import answered, new_users
from checks import poll
from client import fresh_id, send_frame

pytestmark = pytest.mark.cluster(nodes=3, partitions=1)


@contextlib.asynccontextmanager
async def paused(cluster, *numbers):
    """Unlike a killed node, a paused one keeps its connections open, so its peers learn nothing but its silence."""
    pids = [cluster.pid(number) for number in numbers]

    async def have_stopped():
        threads = [thread for pid in pids for thread in pathlib.Path(f"/proc/{pid}/task").iterdir()]
        return all("\nState:\tT" in (thread / "status").read_text() for thread in threads)

    try:
        for pid in pids:
            os.kill(pid, signal.SIGSTOP)
        await poll("the nodes have stopped", 60, have_stopped, every=0.005)
        yield
    finally:
        for pid in pids:
            os.kill(pid, signal.SIGCONT)


async def chat(cluster):
    """Returns two users, their conversation with one message, and the nodes with its leader first."""
    await cluster.ready(*cluster.numbers)
    ann, bob = await new_users(cluster, "ann", "bob")
    conversation = (await ann.send(bob, "hello"))["conversation_id"]
    leader, _ = await cluster.leader(conversation)
    return ann, bob, conversation, sorted(cluster.numbers, key=lambda number: number != leader)


async def texts(user, conversation, node):
    page = await answered(lambda: user.call("GET", f"/conversations/{conversation}/messages?order=asc", node=node))
    return [message["content"] for message in page.json["messages"]]


@pytest.mark.guarantee("G7")
async def test_receipts_never_move_backward_and_read_implies_delivered(cluster):
    ann, bob = await new_users(cluster, "ann", "bob")
    sent = [await ann.send(bob, f"text {seq}") for seq in (1, 2, 3, 4)]
    conversation = sent[0]["conversation_id"]

    async def counts():
        infos = [await ann.ok("GET", f"/messages/{each['message_id']}/info") for each in sent]
        return [(info["delivered_count"], info["read_count"]) for info in infos]

    async with bob.connect(2) as phone, bob.connect(3, "laptop") as laptop:
        await phone.acknowledge(conversation, 2, "read")
        assert await counts() == [(1, 1), (1, 1), (0, 0), (0, 0)]
        await phone.acknowledge(conversation, 3, "delivered")
        for device in (laptop, phone):
            for status in ("delivered", "read"):
                await device.acknowledge(conversation, 1, status)
        assert await counts() == [(1, 1), (1, 1), (1, 0), (0, 0)]


@pytest.mark.guarantee("G5", "G9")
async def test_a_node_that_missed_a_send_reads_it_and_numbers_the_next_higher(cluster):
    ann, bob, conversation, (leader, behind, _) = await chat(cluster)
    async with paused(cluster, behind):
        frame = send_frame(bob.id, "missed", fresh_id())
        missed = await answered(lambda: ann.call("POST", "/messages", frame, leader))
    assert await texts(bob, conversation, behind) == ["hello", "missed"]
    assert (missed.json["seq"], (await bob.send(ann, "next", behind))["seq"]) == (2, 3)


@pytest.mark.guarantee("G1", "G11")
async def test_a_send_that_reaches_no_majority_is_reported_as_unknown(cluster):
    ann, bob, conversation, (leader, *followers) = await chat(cluster)
    message_id = fresh_id()
    async with ann.connect(leader) as anns:
        # A node's first send to a chat can begin with a read, whose failure leaves no doubt.
        await anns.sent(bob.id, "certain")
        async with paused(cluster, *followers):
            answer = await anns.send(bob.id, "in doubt", message_id, seconds=60)
    assert (answer["type"], answer.get("code")) == ("error", "unknown")
    repeated = await answered(lambda: ann.call("POST", "/messages", send_frame(bob.id, "in doubt", message_id)))
    assert repeated.json["seq"] == 3
    assert await texts(bob, conversation, leader) == ["hello", "certain", "in doubt"]


@pytest.mark.guarantee("G13")
async def test_messages_flow_again_within_ten_seconds_while_the_leader_hangs(cluster):
    ann, bob, _, (leader, first, second) = await chat(cluster)
    message_id = fresh_id()
    async with ann.connect(first) as anns, bob.connect(second) as bobs, paused(cluster, leader):
        started = time.monotonic()

        async def is_sent():
            return (await anns.send(bob.id, "still here", message_id))["type"] == "sent"

        await poll("the send is acknowledged", 10, is_sent)
        await bobs.message("still here")
        assert time.monotonic() - started <= 10
