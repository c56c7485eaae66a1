"""martlet.js: what a restart and the ticks of a group message cost the cluster."""

import asyncio
import json
import re

import pytest

from checks import figures, poll

CHATS = 20
# Records the frames that all clients receive, and the paths that they request.
SPY = """(Object.assign(globalThis, {
  received: [],
  paths: [],
  fetch: (url, options) => (paths.push(new URL(url).pathname), realFetch(url, options)),
  WebSocket: class extends WebSocket {
    constructor(url) {
      super(url);
      this.addEventListener("message", ({ data }) => received.push(JSON.parse(data).type));
    }
  },
}), 0)"""

pytestmark = [pytest.mark.cluster(nodes=1, partitions=4), pytest.mark.js(script=SPY)]


async def rows_read(cluster) -> float:
    page = await cluster.http(cluster.admin_port(1), "GET", "/metrics")
    [count] = re.findall(r'^martlet_store_operations_total{operation="read"} (\S+)$', page.text, re.M)
    return float(count)


@pytest.mark.parametrize("is_encrypted", [False, True])
async def test_a_restart_does_not_read_unchanged_chats(js, module_cluster, is_encrypted):
    _, bob = await js.sign_up("ann", "bob")

    async def restart() -> tuple[float, set[str]]:
        """The rows that Ann's next start reads, and the types of the frames that it gets again."""
        # Cursors trail the events, and the measured interval must not include the end of the last connection.
        await asyncio.sleep(0.5)
        await js.run("ann.close()")
        await asyncio.sleep(0.2)
        before = await rows_read(module_cluster)
        await js.run("received.length = 0")
        await js.open("ann")
        await js.until("received.includes('sync_done')")
        await js.run("ann.encryption.status()")
        repeated = set(await js.run("received")) & {"message", "group", "status", "update"}
        return await rows_read(module_cluster) - before, repeated

    empty, _ = await restart()
    options = json.dumps({"encrypted": is_encrypted})
    for number in range(CHATS):
        await js.run(f"ann.groups.create('G', ['{bob}'], {options}).then((group) => globalThis.g = group)")
        await js.run(f"ann.send(g, 'question {number}').then((sent) => globalThis.question = sent)")
        await js.received("bob", f"question {number}")
        await js.run(f"bob.send(g, 'answer {number}').then((sent) => globalThis.answer = sent)")
        await js.received("ann", f"answer {number}")
        await js.run("(bob.read(question), bob.edit(answer, 'edited'))")
    await js.until(f"ann.got.update.length >= {CHATS}")
    await js.run("bob.close()")

    # The first restart may still get the last events, and the server stores positions after a delay.
    async def is_cheap() -> bool:
        reads, repeated = await restart()
        figures("restart", encrypted=is_encrypted, without_chats=empty, reads=reads, repeated=sorted(repeated))
        return not repeated and reads < min(empty + CHATS, 400)

    await poll("a restart repeats nothing, and reads less than one row per chat", 60, is_cheap)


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
