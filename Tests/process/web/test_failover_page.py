"""The web chat keeps sending, without a reload, when its own node or the conversation's leader is killed."""

import pytest

from page_users import Stage

pytestmark = pytest.mark.cluster(nodes=3, partitions=4)


def connected_node(page, cluster):
    url = [url for url in page.requested.values() if url.startswith("ws")][-1]
    ports = {number: (cluster.page_port(number), cluster.client_port(number)) for number in cluster.numbers}
    return next(number for number, pair in ports.items() if any(f":{port}/" in url for port in pair))


async def test_no_message_is_lost_doubled_or_reordered(cluster, browser):
    stage, texts = Stage(cluster, browser), ["Hello"]
    ann, bob = await stage.users("Ann", "Bob")
    chat = (await bob.send(ann, texts[0]))["conversation_id"]
    page = await ann.open("Bob")

    async def write(count):
        for _ in range(count):
            texts.append(f"Message {len(texts)}")
            await page.say(texts[-1])

    async def write_through_a_kill(node):
        await write(3)
        await cluster.kill(node)
        await write(3)
        await page.tick(texts[-1], "sent")

    await write(1)
    await page.tick(texts[-1], "sent")
    own = connected_node(page, cluster)
    await write_through_a_kill(own)
    assert connected_node(page, cluster) != own
    await cluster.start(own)
    await cluster.ready(own)
    leader, _ = await cluster.leader(chat)
    await write_through_a_kill(leader)

    survivor = next(number for number in cluster.numbers if number != leader)
    stored = await cluster.history(survivor, chat, bob.id)
    assert [message["content"] for message in stored] == texts
    path = f"/v1/messages/{stored[-1]['message_id']}/status"
    assert (await cluster.rest(survivor, "POST", path, {"status": "read"}, user=bob.id)).status < 300
    await page.tick(texts[-1], "read")
    assert await page.run("bubbles()") == [[texts[0], None], *([text, "read"] for text in texts[1:])]
    await stage.close()
