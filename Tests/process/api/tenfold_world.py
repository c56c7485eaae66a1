"""The data on which test_tenfold runs its table. A world of size n has about n of everything that can grow."""

import asyncio
import json
import time

from api_steps import store_postponed_writes
from checks import poll
from client import Client, fresh_id
from cluster import base64url
from documented_api import Caller, Request
from moving import metric
from people_commands import Commands

BYTES = base64url(b"a" * 32)
STAR = "private.star"
PAGE = 10
CROWD_MESSAGES = 320
# Background machines take their next step within a second.
QUIET_SECONDS = 1.5
# An idle node reads a few rows to look for work.
IDLE_ROWS = 30


def key(number):
    return base64url(number.to_bytes(16))


async def each(work, items):
    """The results of `await work(item)`, of which 32 run at a time."""
    permits = asyncio.Semaphore(32)

    async def run(item):
        async with permits:
            return await work(item)

    return await asyncio.gather(*map(run, items))


def say(sender, recipient, kind="group", **more):
    fields = {"recipient_id": recipient, "recipient_type": kind, "message_type": "text", "content": "hello"}
    return sender.sendMessage(client_message_id=fresh_id(), **fields | more)


class World:
    """Ann has many chats, stars and reports. Cat has few, so what she does must not depend on the size."""

    def __init__(self, cluster, size):
        self.cluster, self.size, self.commands = cluster, size, Commands(cluster)
        self.backend = self.caller({"token": cluster.token("backend", scope="server")})
        self.ann, self.bob, self.cat, self.dan, self.blocker, self.leaver = map(
            self.user, ("ann", "bob", "cat", "dan", "blocker", "leaver")
        )
        self.people = [self.user(f"u{number}") for number in range(size)]
        self.silent = [self.user(f"silent{number}") for number in range(4)]
        self.some = [person.id for person in self.people[:PAGE]]

    def caller(self, session=None):
        return Caller(self.cluster.client_port(1), "127.0.0.1", session)

    def user(self, name):
        return self.caller({"user_id": name, "token": self.cluster.token(name)})

    def admin(self, route, **body):
        method, target = route.split()
        headers = {"Authorization": "Bearer " + self.commands.cookie, "Content-Type": "application/json"}
        port = self.cluster.admin_port(1)
        return Request(route, method, target, headers, port, json.dumps(body).encode() if body else None)

    async def run(self, *lines):
        """Runs `martlet` with the words of each line."""
        for line in lines:
            await self.commands.run(*line.split())

    # Measuring

    async def total(self, name):
        return int(sum((await metric(self.cluster, 1, name)).values()))

    async def rows(self):
        return await self.total("store_operations_total")

    async def rest(self):
        """Waits until the node's background work has ended."""
        rows, since = await self.rows(), time.monotonic()

        async def is_quiet():
            nonlocal rows, since
            if (now := await self.rows()) > rows + IDLE_ROWS:
                rows, since = now, time.monotonic()
            return time.monotonic() > since + QUIET_SECONDS

        await poll("the background work has ended", 120, is_quiet, every=0.25)

    # Building

    async def build(self):
        others = [self.ann, self.bob, self.cat, self.dan, self.blocker, self.leaver, *self.silent]
        await each(lambda user: self.backend.createUser(user.id), others)
        await each(lambda user: self.backend.createUser(user.id, name=f"Person {user.id}"), self.people)
        self.kim, self.lee = [self.caller(await self.caller().signUp(request_id=n, name=n)) for n in ("Kim", "Lee")]
        await each(lambda person: self.blocker.block(person.id), self.people)
        await self.build_groups()
        await self.build_keys()
        await self.build_history()
        await self.build_chats()
        await store_postponed_writes(self.cluster)
        await self.rest()
        return self

    async def group(self, owner, members=()):
        group = (await self.admin("POST /groups", name="Group", owner_id=owner.id, force=True))["group_id"]
        await self.add(group, members)
        return group

    async def add(self, group, members):
        if members:
            await self.admin(f"POST /groups/{group}/members", user_ids=[member.id for member in members])

    async def build_groups(self):
        async def own_group(person):
            await person.createInvite(await self.group(person))

        await each(own_group, self.people)
        self.club = await self.group(self.cat, [self.dan])
        self.hook = (await self.cat.createHook(self.club, name="Alerts"))["hook_id"]
        self.gate = await self.group(self.cat)
        await self.cat.editGroup(self.gate, settings={"approve_joins": True})
        code = (await self.cat.createInvite(self.gate))["code"]
        await each(lambda person: person.joinByInvite(code), self.people)
        # The members join after most of the messages, which saves their fan-out.
        self.crowd = await self.group(self.dan)
        await each(lambda _: say(self.dan, self.crowd), range(CROWD_MESSAGES))
        await self.add(self.crowd, self.people)
        self.announcement = (await say(self.dan, self.crowd))["message_id"]

    async def build_keys(self):
        self.vault = await self.group(self.cat, [self.dan])
        for epoch in range(self.size // 10):
            await self.cat.commit(self.vault, generation=1, epoch=epoch, commit=BYTES, group_info=BYTES, proofs="proof")
            await self.dan.leaveNote(self.vault, id=key(epoch), user_ids=["cat"], data=BYTES)
        for start in range(0, self.size, 100):
            await self.cat.archive(records=[{"id": key(start + n), "data": BYTES} for n in range(100)])

    async def build_history(self):
        self.history = await self.group(self.bob, [self.ann, *self.silent])
        sent = await each(lambda _: say(self.bob, self.history), range(self.size))
        self.middle = min(sent, key=lambda message: abs(message["seq"] - self.size // 2))["message_id"]
        await each(lambda message: self.ann.annotate(message["message_id"], STAR, value="1"), sent)
        await each(lambda _: say(self.bob, self.history, message_type="file", content="{}"), range(2 * PAGE))
        # The first search makes the node index the chat. That must not count towards a row.
        await self.ann.searchMessages(query="hello", conversation_id=self.history)

    async def build_chats(self):
        await each(lambda person: say(self.leaver, person.id, "user"), self.people[: self.size // 5])
        sent = await each(lambda person: say(person, "ann", "user"), self.people)
        await each(lambda message: self.ann.reportMessage(message["message_id"], reason="Spam"), sent)
        async with Client(self.cluster, "ann", 1, "tablet") as tablet:
            await each(lambda message: tablet.acknowledge(message["conversation_id"], message["seq"]), sent)
