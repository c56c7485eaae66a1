"""The scenario in which three users of each SDK talk without encryption, through an expired token and a killed node."""

import asyncio
import random
import time

from api_steps import eventually
from checks import poll
from conformance import PATIENCE, Device, rejection


class Scenario:
    """Ann and Bob have built-in accounts, and Cat gets tokens from a backend. All three know only node 1."""

    def __init__(self, cluster, name, folder):
        self.cluster, self.sdk, self.folder = cluster, name, folder
        self.url = f"http://127.0.0.1:{cluster.client_port(1)}"
        self.devices = []
        # The lifetime of Cat's next token in seconds; None while the backend is down.
        self.lifetime = 3600
        self.expiry = 0
        self.texts = []

    async def device(self, tokens=None):
        device = Device(self.sdk, tokens)
        await device.start()
        self.devices.append(device)
        return device

    async def stop(self):
        await asyncio.gather(*(device.kill() for device in self.devices))

    def token(self):
        if self.lifetime is None:
            return None
        now = int(time.time())
        self.expiry = now + self.lifetime
        # As from a backend's cache: the token expires earlier than its lifetime suggests.
        return self.cluster.token(self.cat_id, iat=now - 60, exp=self.expiry)

    def store(self, name):
        return str(self.folder / f"{self.sdk}-{name}.store")

    async def say(self, device, count):
        texts = [f"kumquat {len(self.texts) + n}" for n in range(count)]
        self.texts += texts
        for text in texts:
            await device.queue(group=self.group, text=text)
        return texts

    async def sign_up(self):
        self.ann, self.bob, self.cat = await asyncio.gather(self.device(), self.device(), self.device(self.token))
        self.cat_id = f"auth0|cat+{self.sdk}"
        self.ann_id, self.bob_id, cat_id = await asyncio.gather(
            self.ann.connect(url=self.url, name=f"Ann {self.sdk}", password="correct horse", store=self.store("ann")),
            self.bob.connect(url=self.url, name="Bob"),
            self.cat.connect(url=self.url, provider=True, store=self.store("cat")),
        )
        assert cat_id == self.cat_id
        assert await self.ann.setUsername(username=f"ann.{self.sdk}") == f"ann.{self.sdk}"
        assert await rejection(self.bob.setUsername(username=f"ann.{self.sdk}")) == "user_exists"
        await eventually("Bob finds Ann", lambda: self.bob.findPeople(text=f"ann {self.sdk}"), [f"Ann {self.sdk}"])
        assert await self.bob.hideLastSeen() == "nobody"

    async def talk(self):
        ann, bob = self.ann, self.bob
        assert await ann.history(user=self.bob_id) == []
        assert await rejection(ann.send(user="nobody-at-all", text="Hello")) == "recipient_unknown"
        text = 'Grüße "&+%/ \\ 你好 👩‍💻\n'
        first = await ann.send(user=self.bob_id, text=text)
        await bob.sees("message", id=first, text=text, sender=self.ann_id, seq=1)
        await ann.sees("delivered", user=self.bob_id, seq=1)
        await bob.read(user=self.ann_id, seq=1)
        await ann.sees("read", user=self.bob_id, seq=1)
        await bob.watch(user=self.ann_id)
        await bob.sees("presence", user=self.ann_id, online=True)

        async def typing():
            await ann.typing(user=self.bob_id)
            return bob.seen("typing", user=self.ann_id)

        await poll("Bob sees Ann typing", PATIENCE, typing)
        await ann.edit(message=first, text="Hello")
        await bob.sees("edited", id=first, text="Hello")
        await bob.react(message=first, text="👍")
        await ann.sees("reaction", id=first, emoji="👍")
        second = await ann.send(user=self.bob_id, text="Oops")
        await bob.sees("message", id=second)
        await ann.delete(message=second)
        await bob.sees("deleted", id=second)
        history = [(m["text"], m["deleted"], m["reactions"]) for m in await bob.history(user=self.ann_id)]
        assert history == [("", True, []), ("Hello", False, ["👍"])]

    async def form_a_group(self):
        self.group = await self.ann.createGroup(name="Hike", members=[self.bob_id])
        assert await self.cat.join(code=await self.ann.invite(group=self.group)) == self.group
        await self.bob.sees("group", change="joined")
        assert sorted(await self.bob.members(group=self.group)) == sorted([self.ann_id, self.bob_id, self.cat_id])
        await eventually("Bob has two conversations", self.bob.conversations, ["Hike", f"Ann {self.sdk}"])
        self.file = self.folder / f"{self.sdk} größe.bin"
        self.file.write_bytes(random.Random(1).randbytes(2**20 + 70_000))
        progress = await self.ann.upload(path=str(self.file))
        assert progress == sorted(progress) and 0 < progress[0] < progress[-1] == 1

    async def add_devices(self):
        laptop, tablet = await asyncio.gather(self.device(), self.device())
        login = {"url": self.url, "username": f"Ann.{self.sdk}"}
        assert await rejection(laptop.connect(**login, password="wrong")) == "wrong_credentials"
        assert await laptop.connect(**login, password="correct horse") == self.ann_id
        linking = asyncio.create_task(tablet.connect(url=self.url, link=True))
        await laptop.approve(code=(await tablet.sees("link"))["code"])
        assert await linking == self.ann_id
        await tablet.signOut()
        await tablet.sees("state", state="signed_out")
        await eventually("two devices are left", laptop.devices, 2)
        await asyncio.gather(laptop.kill(), tablet.kill())

    async def queue_with_an_expired_token(self):
        """Cat's backend goes down and her token expires. Her messages wait until she gets a new one."""
        await self.cat.kill()
        self.lifetime = 3
        self.cat = await self.device(self.token)
        await self.cat.connect(url=self.url, provider=True, store=self.store("cat"))
        await self.cat.sees("state", state="online")
        self.lifetime = None

        async def is_cut_off():
            state = self.cat.seen("state")[-1]["state"]
            assert state != "signed_out", "the client gave up while the backend was down"
            return time.time() > self.expiry + 0.5 and state == "connecting"

        await poll("the token expires", PATIENCE, is_cut_off)
        queued = await self.say(self.cat, 3)
        assert await self.cat.outbox() == queued
        self.lifetime = 3600
        await eventually("the client recovers with a new token", self.cat.outbox, [])

    async def start_sending(self):
        await self.say(self.ann, 12)
        self.sending = asyncio.create_task(self.ann.sendFile(group=self.group, path=str(self.file), text="The map"))

    async def go_on_without_node_1(self):
        """Cat queues messages and is killed at once. The restarted process knows the other nodes from its store."""
        await self.say(self.ann, 4)
        self.file_message = await self.sending
        await eventually("Ann's outbox is empty", self.ann.outbox, [])
        texts = await self.say(self.cat, 5)
        await self.bob.sees("message", text=texts[0])
        await self.cat.kill()
        self.cat = await self.device(self.token)
        await self.cat.connect(url=self.url, provider=True, store=self.store("cat"))
        await self.bob.sees("message", text=texts[-1])
        await eventually("Cat's outbox is empty", self.cat.outbox, [])

    async def verify(self):
        bob = self.bob
        history = (await bob.history(group=self.group))[::-1]
        assert [m["seq"] for m in history] == list(range(1, len(history) + 1))
        written = [m for m in history if m["type"] == "text"]
        assert [m["text"] for m in written] == self.texts, "every message is stored once, in order"
        received = [m["text"] for m in bob.seen("message") if m["text"].startswith("kumquat")]
        assert received == self.texts, "every message arrives once, in order"
        found = sorted(m["id"] for m in written)

        async def search():
            return sorted(await bob.search(text="KUMQ"))

        await eventually("search finds every message once", search, found)
        assert [m["id"] for m in history if m["type"] == "file"] == [self.file_message]
        copy = await bob.forward(group=self.group, message=self.file_message, user=self.cat_id)
        forwarded = await self.cat.sees("message", id=copy, forwarded=True)
        saved = self.folder / f"{self.sdk}.saved"
        await self.cat.download(message=forwarded["files"][0], path=str(saved))
        assert saved.read_bytes() == self.file.read_bytes()
        await self.ann.kill()
        again = await self.device()
        assert await again.connect(url=self.url, store=self.store("ann")) == self.ann_id
        assert (await again.sees("state", state="online"))["port"] != self.cluster.client_port(1)


async def run(cluster, folder):
    """Runs the scenario for both SDKs at the same time, so that they share the death of node 1."""
    scenarios = [Scenario(cluster, name, folder) for name in ("swift", "js")]

    async def step(*methods):
        async def each(scenario):
            try:
                for method in methods:
                    await method(scenario)
            except Exception as error:
                error.add_note(f"SDK: {scenario.sdk}")
                raise

        await asyncio.gather(*map(each, scenarios))

    try:
        await cluster.ready(*cluster.numbers)
        await step(Scenario.sign_up, Scenario.talk, Scenario.form_a_group, Scenario.add_devices)
        await step(Scenario.queue_with_an_expired_token)
        await step(Scenario.start_sending)
        await cluster.kill(1)
        await step(Scenario.go_on_without_node_1, Scenario.verify)
    finally:
        await asyncio.gather(*(scenario.stop() for scenario in scenarios))
