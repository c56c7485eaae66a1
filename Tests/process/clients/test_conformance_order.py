"""Messages keep their order under rate limits (G5), in both SDKs and in clients that follow the protocol."""

import asyncio
import contextlib

import pytest

from api_steps import eventually, frame_with, new_users
from client import send_frame
from conformance import SDK

pytestmark = pytest.mark.cluster(
    nodes=1, config={"limits.group_send_burst": 5, "limits.group_send_rate_per_second": 30}
)
TEXTS = [f"note {number}" for number in range(50)]


@pytest.fixture(params=["swift", "js"])
async def sdk(request, module_cluster, tmp_path):
    sdk = SDK(request.param, module_cluster, tmp_path)
    yield sdk
    await sdk.stop()


@pytest.fixture
async def slow_url(module_cluster):
    """Leads to the node at 40 KB/s, so that a limit recovers between two sends in flight."""

    async def copy(source, target, size, pause):
        with contextlib.suppress(OSError), contextlib.closing(target):
            while data := await source.read(size):
                await asyncio.sleep(pause)
                target.write(data)

    async def relay(near_reader, near_writer):
        far_reader, far_writer = await asyncio.open_connection("127.0.0.1", module_cluster.client_port(1))
        await asyncio.gather(copy(near_reader, far_writer, 400, 0.01), copy(far_reader, near_writer, 65536, 0))

    with contextlib.closing(await asyncio.start_server(relay, "127.0.0.1", 0)) as server:
        yield f"http://127.0.0.1:{server.sockets[0].getsockname()[1]}"


async def stored_order(device, **chat):
    """Queues all texts at once, and returns them as the server has stored them."""
    for text in TEXTS:
        await device.queue(text=text, **chat)
    await device.sees("outgoing", text=TEXTS[-1], status="sent")
    await eventually("the outbox is empty", device.outbox, [])
    return [message["text"] for message in reversed(await device.history(**chat)) if message["type"] == "text"]


async def test_two_devices_share_a_limit(sdk, slow_url):
    ann, *readers = await new_users(sdk.cluster, "ann", "bob", "eva")
    token = sdk.cluster.token(ann.id)
    devices = [await sdk.user(url=slow_url, token=token, encryption=None) for _ in readers]
    work = [stored_order(device, user=reader.id) for device, reader in zip(devices, readers, strict=True)]
    assert await asyncio.gather(*work) == [TEXTS, TEXTS]


async def test_encrypted_messages_meet_a_groups_limit(sdk):
    ann, bob = await asyncio.gather(sdk.user("Ann"), sdk.user("Bob"))
    group = await ann.createGroup(name="Choir", members=[bob.id])
    assert await stored_order(ann, group=group) == TEXTS


@pytest.mark.guarantee("G5")
async def test_a_client_repeats_its_refused_sends_in_order_or_drops_them(module_cluster):
    ann, bob = await new_users(module_cluster, "ann", "bob")
    group = (await ann.ok("POST", "/groups", {"name": "Choir", "member_ids": [bob.id]}))["group_id"]
    async with ann.connect() as anns:

        async def pipeline(texts, gap):
            since = len(anns.frames)
            for text in texts:
                await anns.write(send_frame(group, text, text, True, ref=text, follows=text != texts[0]))
                await asyncio.sleep(gap)
            responses = [await frame_with(anns, since, ref=text) for text in texts]
            refused = [frame for frame in responses if frame["type"] != "sent"]
            assert {frame["code"] for frame in refused} <= {"rate_limited"}
            await asyncio.sleep(max([frame["retry_after_ms"] for frame in refused], default=0) / 1000)
            return {frame["ref"]: frame["seq"] for frame in responses if frame["type"] == "sent"}

        seqs = {}
        while waiting := [text for text in TEXTS[:20] if text not in seqs]:
            seqs |= await pipeline(waiting, 0.005)
        assert sorted(seqs, key=seqs.get) == TEXTS[:20]
        assert len(await pipeline(TEXTS[20:], 0)) < 30
        await anns.sent(group, "instead of the refused ones", group=True, seconds=5)
