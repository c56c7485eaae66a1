"""Rule B1: a catch-up finishes on every transport and repeats little, also if the device acknowledges nothing."""

import asyncio
import contextlib
import json
import secrets

import pytest
from websockets.asyncio.client import connect

from api_steps import new_users
from client import Client, fresh_id, send_frame

# A cursor has 160 marks, the leader lists 256 conversations at a time, and a poll ends at 512 events.
CHATS, LONG_CHAT, LATE = 600, 1_500, 40
FRAMES_PER_CONNECTION = 400


@pytest.fixture(scope="module")
async def node(start_module_cluster):
    return await start_module_cluster()


async def send_as(node, senders, recipient):
    """Sends one message for each entry of `senders`, as a backend. Returns the messages' IDs."""
    token, ids = node.token("backend", scope="server"), set()
    async with Client(node, "backend", 1, token=token) as backend:
        for start in range(0, len(senders), 32):
            since = len(backend.frames)
            batch = {fresh_id(): sender for sender in senders[start:start + 32]}
            for name, sender in batch.items():
                await backend.write(send_frame(recipient.id, "hello", name, sender_id=sender, ref=name))
            for name in batch:
                answer = await backend.wait("a response", lambda frame, name=name: frame.get("ref") == name, 60, since)
                assert answer["type"] == "sent", answer
                ids.add(answer["message_id"])
    return ids


async def by_poll(user, cursor):
    """Each transport returns the frames of one short connection, and the last cursor."""
    response = await user.ok("GET", f"/poll?device=phone&wait_ms=0&cursor={cursor}")
    return response["events"], response["cursor"]


async def until_cut(receive, cursor):
    frames = []
    while len(frames) < FRAMES_PER_CONNECTION and not (frames and frames[-1]["type"] == "sync_done"):
        frames.append(json.loads(await asyncio.wait_for(receive(), 60)))
        cursor = frames[-1].get("cursor", cursor)
    return frames, cursor


async def by_socket(user, cursor):
    url = f"ws://127.0.0.1:{user.cluster.client_port(1)}/v1/ws?device=phone&cursor={cursor}"
    async with connect(url, additional_headers={"Authorization": f"Bearer {user.token}"}, max_queue=None) as socket:
        return await until_cut(socket.recv, cursor)


async def by_stream(user, cursor):
    reader, writer = await asyncio.open_connection("127.0.0.1", user.cluster.client_port(1))

    async def receive():
        await reader.readuntil(b"data: ")
        return await reader.readline()

    with contextlib.closing(writer):
        headers = f"Authorization: Bearer {user.token}\r\nLast-Event-ID: {cursor}\r\n"
        writer.write(f"GET /v1/events?device=phone HTTP/1.0\r\n{headers}\r\n".encode())
        return await until_cut(receive, cursor)


@pytest.mark.guarantee("G6")
@pytest.mark.parametrize("transport", [by_poll, by_stream, by_socket])
async def test_short_connections_catch_up_with_many_chats_and_a_long_one(node, transport):
    (bob,) = await new_users(node, "bob")
    cursor = (await bob.ok("GET", "/poll?device=phone&wait_ms=0"))["cursor"]
    friends = [f"friend{number}" for number in range(CHATS)]
    missing = await send_as(node, ["talker"] * LONG_CHAT + friends, bob)
    total, count, last_seqs = len(missing) + LATE, 0, {}

    for connection in range(20):
        frames, cursor = await transport(bob, cursor)
        for message in (frame for frame in frames if frame["type"] == "message"):
            last = last_seqs.get(message["conversation_id"], 0)
            assert message["seq"] <= last + 1, "a message was skipped"
            last_seqs[message["conversation_id"]] = max(last, message["seq"])
            missing.discard(message["message_id"])
            count += 1
        if connection == 0:
            missing |= await send_as(node, friends[::CHATS // LATE], bob)
        if not missing:
            break
    assert not missing
    assert count <= 1.3 * total


async def test_a_receipt_advances_only_the_device_that_it_names(node):
    ann, bob = await new_users(node, "ann", "bob")

    async def polled(device):
        events = (await bob.ok("GET", f"/poll?device={device}&wait_ms=10000"))["events"]
        return [event["content"] for event in events if event["type"] == "message"]

    for device in ("phone", "laptop"):
        await bob.ok("GET", f"/poll?device={device}&wait_ms=0")
    texts = [secrets.token_hex(4) for _ in range(2)]
    first = await ann.send(bob, texts[0])
    await bob.ok("POST", f"/messages/{first['message_id']}/status?device=phone", {"status": "delivered"})
    await ann.send(bob, texts[1])
    assert (await polled("laptop"))[0] == texts[0]
    assert await polled("phone") == texts[1:]
