"""A device returns to an encrypted chat in which it has missed many messages."""

import pytest

from api_steps import eventually
from encrypted_clients import Clients, urls
from javascript import Program

pytestmark = pytest.mark.cluster(config={"limits.send_rate_per_second": 10_000, "limits.send_burst": 10_000})

MISSED = 260


async def test_the_newest_come_first_and_all_arrive_once_in_a_few_writes(cluster, tmp_path):
    async with Program() as program:
        js = await Clients(program, urls(cluster), tmp_path).start()
        await js.open("ann", token=cluster.token("ann"), store=None)
        await js.open("bob", token=cluster.token("bob"))
        await js.run("ann.encrypt('bob').then(() => ann.send('bob', 'first'))")
        await js.received("bob", "first")
        await js.until("ann.history('bob').then(([{ status }]) => status === 'delivered')")
        await js.run("bob.close()")
        await js.run(f"Promise.all(Array.from({{ length: {MISSED} }}, (_, n) => ann.send('bob', String(n))))", 240)
        texts = [str(n) for n in range(MISSED)]

        # Neither the socket's messages nor the start of the log arrive.
        await js.run(r"""void (globalThis.RealSocket = WebSocket, globalThis.WebSocket = class extends RealSocket {
          set onmessage(take) {
            super.onmessage = take && ((event) => JSON.parse(event.data).type === 'message' || take(event));
          }
        }, fetch = (url, more) => /encryption\?after=\d\b/.test(url) ? new Promise(() => {}) : realFetch(url, more))""")
        await js.open("bob", token=cluster.token("bob"))
        store = tmp_path / "bob.keys-bob"
        assert await js.run("texts(bob, 'ann')") == texts[-100:]
        preview = "bob.conversations().then(([row]) => row.last_message_preview)"
        await eventually("the list shows the last message", lambda: js.run(preview), texts[-1])
        assert store.read_text().count('["key ') < 10, "skipping ahead stores no key"
        await js.run("void (bob.close(), globalThis.WebSocket = RealSocket, intercept())")

        await js.open("bob", token=cluster.token("bob"))
        await js.received("bob", texts[-1])
        assert await js.run("bob.got.message.map(shown)") == texts
        assert store.read_text().count('["conversation ') < MISSED / 5
        await js.run("bob.send('ann', 'back')")
        await js.received("ann", "back")
