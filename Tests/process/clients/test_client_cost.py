"""martlet.js: what a restart and the ticks of a group message cost the cluster."""

import asyncio
import json

import pytest

from api_steps import eventually, store_postponed_writes
from checks import figures
from moving import metric

CHATS = 20
# Records the paths that all clients request, and the types of the frames on the latest connection.
SPY = """(Object.assign(globalThis, {
  paths: [],
  fetch: (url, options) => (paths.push(new URL(url).pathname), realFetch(url, options)),
  WebSocket: class extends WebSocket {
    received = [];
    sent = [];
    constructor(url) {
      globalThis.connection = super(url);
      this.addEventListener("message", ({ data }) => this.received.push(JSON.parse(data).type));
    }
    send(text) {
      this.sent.push(JSON.parse(text).type);
      super.send(text);
    }
  },
}), 0)"""

# With one partition, all writes share a log.
pytestmark = [pytest.mark.cluster(nodes=1, partitions=1), pytest.mark.js(script=SPY)]


async def rows_read(cluster) -> float:
    return (await metric(cluster, 1, "store_operations_total"))["read"]


@pytest.mark.parametrize("is_encrypted", [False, True])
async def test_a_restart_does_not_read_unchanged_chats(js, module_cluster, is_encrypted):
    await js.sign_up("ann")

    async def close() -> None:
        await js.run("ann.close()")
        await eventually("the node has ended Ann's session", lambda: metric(module_cluster, 1, "sessions"), {"": 0})
        await store_postponed_writes(module_cluster)

    async def start() -> None:
        await js.open("ann")
        await js.until("connection.sent.includes('confirm')")
        await js.run("ann.encryption.status()")

    async def restart() -> tuple[float, set[str]]:
        """The rows that a start reads once Ann has confirmed everything, and the types of the repeated frames."""
        # Cursors trail a live connection's events. The cursor of a new connection covers all that is stored.
        await close()
        await start()
        await close()
        before = await rows_read(module_cluster)
        await start()
        repeated = set(await js.run("connection.received")) & {"message", "group", "status", "update"}
        return await rows_read(module_cluster) - before, repeated

    empty, _ = await restart()
    (bob,) = await js.sign_up("bob")
    await js.run("void listen(ann)")
    options = json.dumps({"encrypted": is_encrypted})
    for number in range(CHATS):
        await js.run(f"ann.groups.create('G', ['{bob}'], {options}).then((group) => globalThis.g = group)")
        await js.run(f"ann.send(g, 'question {number}').then((sent) => globalThis.question = sent)")
        await js.received("bob", f"question {number}")
        await js.run(f"bob.send(g, 'answer {number}').then((sent) => globalThis.answer = sent)")
        await js.received("ann", f"answer {number}")
        await js.run("(bob.read(question), bob.edit(answer, 'edited'))")
    await js.until(f"ann.got.update.length >= {CHATS}")
    await js.until(f"seen.filter((each) => each.user_id === '{bob}' && each.status === 'read').length >= {CHATS}")
    await js.run("bob.close()")

    reads, repeated = await restart()
    figures("restart", encrypted=is_encrypted, without_chats=empty, reads=reads, repeated=sorted(repeated))
    assert not repeated
    # The count can include one read for each of up to 15 finished fan-outs, which the node records at its own pace.
    assert reads < min(empty + CHATS, 400), "a restart reads less than one row per chat"


async def test_the_ticks_of_a_group_message_take_at_most_three_requests(js):
    readers = ["bob", "cat", "dan", "eve", "fay"]
    _, *members = await js.sign_up("ann", *readers)
    await js.run(f"listen(ann).groups.create('G', {json.dumps(members)}).then((group) => globalThis.g = group)")
    await js.run("ann.send(g, 'hello').then((sent) => globalThis.hello = sent)")
    is_read = "seen.some((each) => each.all && each.status === 'read' && each.seq === hello.seq)"
    for label, user in zip(readers, members, strict=True):
        await js.received(label, "hello")
        assert not await js.run(is_read)
        await js.run(f"{label}.read(hello)")
        await js.until(f"seen.some((each) => each.user_id === '{user}' && each.status === 'read')")
        # People read one after another, not in a burst that could share a request.
        await asyncio.sleep(0.15)
    await js.until(is_read)
    requests = [path for path in await js.run("paths") if path.endswith(("/info", "/messages"))]
    assert 1 <= len(requests) <= 3, requests
