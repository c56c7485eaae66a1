"""The people who write while the operator works, and the record of what the cluster has acknowledged to them."""

import asyncio
import contextlib
import dataclasses
import itertools
import json
import os

from checks import Failed, poll
from client import Sender, compare, fresh_id, send_frame
from encrypted_clients import Clients, urls
from javascript import Program
from media import Files, send
from operated_cluster import PARTITIONS, PATIENCE

# How long a send may wait during an outage before it counts as failed. The node would hold it for ten seconds.
OUTAGE_SECONDS = 1.5


@dataclasses.dataclass
class Chat:
    """Has the fields of a `Sender` that `compare` reads."""

    user: str
    recipient: str
    conversation: str | None = None
    acknowledged: dict = dataclasses.field(default_factory=dict)

    def record(self, sent, text):
        if sent["seq"] in self.acknowledged:
            raise Failed(f"{sent} has the seq of {self.acknowledged[sent['seq']]}")
        self.conversation = sent["conversation_id"]
        self.acknowledged[sent["seq"]] = (sent["message_id"], text)


class RoamingSender(Sender):
    """Follows the members as they come and go."""

    async def _next_node(self, client):
        self.nodes = sorted({self.node, *self.cluster.numbers})
        await super()._next_node(client)


class Writers:
    """Steady texts over WebSockets, a file during each step, and one chat on each partition for probing."""

    def __init__(self, cluster):
        self.cluster = cluster
        self.probes = {}
        self.senders = []
        self.files = {}
        # Its first message is as old as the cluster. Nobody expects to read it again.
        self.old_group = None
        self._tasks = []

    async def start(self):
        cluster, node = self.cluster, self.cluster.numbers[0]
        for user in ["ann", "bob", "cat", "dan"]:
            await self._ok(node, "PUT", f"/v1/users/{user}", user)
        for index in itertools.count():
            chat = Chat(f"friend{index}", "dan")
            await self._probe(chat, node)
            place = await cluster.admin(node, f"/cluster/locate?conversation_id={chat.conversation}")
            self.probes.setdefault(place["partition"], chat)
            if len(self.probes) == PARTITIONS:
                break
        old = await self._ok(node, "POST", "/v1/groups", "cat", {"name": "Old", "member_ids": []})
        self.old_group = old["group_id"]
        group = await self._ok(node, "POST", "/v1/groups", "cat", {"name": "Family", "member_ids": ["ann", "bob"]})
        chats = [("ann", "bob"), ("bob", "cat"), ("cat", group["group_id"])]
        for (user, recipient), number in zip(chats, itertools.cycle(cluster.numbers)):
            self.senders.append(RoamingSender(cluster, user, recipient, number, pause=0.25, group=user == "cat"))
        self._tasks = [asyncio.create_task(sender.run()) for sender in self.senders]

    async def stop(self):
        for task in self._tasks:
            task.cancel()
        await asyncio.gather(*self._tasks, return_exceptions=True)

    async def _ok(self, node, method, path, user, body=None, seconds=30):
        token = self.cluster.token(user, scope="server")
        answer = await self.cluster.rest(node, method, path, body, token=token, seconds=seconds)
        if answer.status >= 300:
            raise Failed(f"{method} {path} for {user} on node {node}: {answer}")
        return answer.json

    async def _probe(self, chat, node, seconds=30):
        text = f"probe {fresh_id()}"
        frame = send_frame(chat.recipient, text, fresh_id())
        chat.record(await self._ok(node, "POST", "/v1/messages", chat.user, frame, seconds), text)

    async def require_sends_work(self):
        """Each node must deliver to each partition, at the first attempt."""
        for node in self.cluster.numbers:
            await asyncio.gather(*(self._probe(chat, node) for chat in self.probes.values()))

    async def require_sends_fail(self, partition):
        async def attempt(node):
            with contextlib.suppress(Failed, TimeoutError):
                await self._probe(self.probes[partition], node, OUTAGE_SECONDS)
                return node

        if nodes := [node for node in await asyncio.gather(*map(attempt, self.cluster.numbers)) if node]:
            raise Failed(f"partition {partition} has no majority, but the nodes {nodes} have acknowledged a send")

    async def share_file(self, size):
        """Uploads and sends a file, and tries other nodes for as long as that fails."""
        data, message_id, attempts = os.urandom(size), fresh_id(), itertools.count()

        def next_node():
            return self.cluster.numbers[next(attempts) % len(self.cluster.numbers)]

        async def attach():
            answer = await send(self.cluster, "ann", "dan", [media], next_node(), message_id)
            return answer.status < 500 and answer

        files = Files(self.cluster)
        upload = await poll("an upload", 4 * PATIENCE, lambda: files.create(next_node(), "ann", data), every=0.5)
        media = upload["media_id"]
        answer = await poll("a file is sent", 4 * PATIENCE, attach, every=0.5)
        if answer.status >= 300:
            raise Failed(f"the upload {media} was acknowledged, but cannot be sent: {answer}")
        self.files[media] = data

    async def require_progress(self):
        """No sender is stuck, was refused, or was given one seq twice."""
        before = [sender.issued for sender in self.senders]

        async def have_sent():
            return all(sender.issued > issued for sender, issued in zip(self.senders, before, strict=True))

        await poll("every WebSocket client gets an acknowledgement", PATIENCE, have_sent)
        for sender in self.senders:
            if sender.errors or len(sender.acknowledged) < sender.issued - 1:
                raise Failed(f"{sender.user} has {len(sender.acknowledged)} of {sender.issued}: {sender.errors}")

    async def require_everything_readable(self):
        async def read_chat(writer, node):
            chat = Chat(writer.user, writer.recipient, writer.conversation, dict(writer.acknowledged))
            if list(chat.acknowledged) != sorted(chat.acknowledged):
                raise Failed(f"{chat.user} got acknowledgements out of order: {list(chat.acknowledged)}")
            history = await self.cluster.history(node, chat.conversation, chat.user)
            compare(chat, node, [(each["seq"], each["message_id"], each.get("content")) for each in history])

        async def read_file(media, node):
            status, _, body = await Files(self.cluster).asked(node, "GET", f"/v1/media/{media}", "dan")
            if (status, body) != (200, self.files[media]):
                raise Failed(f"the file {media} on node {node}: {status}, {len(body)} bytes, {body[:200]}")

        for node in self.cluster.numbers:
            await asyncio.gather(*(read_chat(writer, node) for writer in [*self.probes.values(), *self.senders]))
            await asyncio.gather(*(read_file(media, node) for media in list(self.files)))


class EncryptedChat:
    """Two people with martlet.js, who open their apps after each step."""

    PEOPLE = ("eve", "fay")

    def __init__(self, cluster, program: Program):
        self.cluster = cluster
        self.clients = Clients(program, [], cluster.directory)
        self.texts = []

    async def start(self):
        await self.clients.start()
        await self.clients.run("(globalThis.realNow = Date.now, 0)")
        async with self._opened():
            await self.clients.run("eve.encrypt('fay').then(() => 0)", PATIENCE)

    @contextlib.asynccontextmanager
    async def _opened(self):
        await self.clients.run(f"(Date.now = () => realNow() + {1000 * self.cluster.seconds_ahead}, 0)")
        self.clients.urls = urls(self.cluster)
        for user in self.PEOPLE:
            await self.clients.open(user, token=self.cluster.token(user))
            await self.clients.until(f"{user}.encryption.status().then((status) => status === 'ready')", PATIENCE)
        yield
        await self.clients.run("(eve.close(), fay.close(), 0)")

    async def write_and_read(self):
        writer, reader = self.PEOPLE if len(self.texts) % 2 else reversed(self.PEOPLE)
        self.texts.append(f"secret {len(self.texts)}")
        async with self._opened():
            sending = f"{writer}.send('{reader}', {json.dumps(self.texts[-1])}, {{ require_encryption: true }})"
            await self.clients.run(f"{sending}.then(() => 0)", PATIENCE)
            for user, other in [(writer, reader), (reader, writer)]:
                if (found := await self.clients.run(f"texts({user}, '{other}')", PATIENCE)) != self.texts:
                    raise Failed(f"{user} reads {found} in the encrypted chat, not {self.texts}")
