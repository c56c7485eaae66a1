"""Steps through the client API that many tests share. Those through the web page are in page_steps.py."""

import contextlib
import secrets
from urllib.parse import quote

from checks import poll
from client import Client, fresh_id, send_frame


async def sign_up(cluster, name="Ann", node=1, **fields):
    """Returns the response, which may be a refusal. A node allows each address 30 sign-ups a minute."""
    body = {"request_id": secrets.token_hex(), "name": name, **fields}
    return await cluster.rest(node, "POST", "/v1/accounts", body, seconds=60)


async def new_account(cluster, name="Ann", node=1, **fields):
    """Signs up, and returns the session."""
    answer = await sign_up(cluster, name, node, **fields)
    assert answer.status == 201, answer
    return answer.json


async def create_group(cluster, token, name, members, **fields):
    """Returns the group's ID. Only users who already exist become members."""
    answer = await cluster.rest(1, "POST", "/v1/groups", {"name": name, "member_ids": members, **fields}, token=token)
    assert answer.status == 201, answer
    return answer.json["group_id"]


async def send(cluster, token, group, content):
    """Sends a text to a group, and returns the message's ID."""
    body = send_frame(group, content, fresh_id(), group=True)
    answer = await cluster.rest(1, "POST", "/v1/messages", body, token=token)
    assert answer.status < 300, answer
    return answer.json["message_id"]


async def eventually(what, read, expected):
    """Waits until `await read()` returns the expected value."""

    async def probe():
        actual = await read()
        assert actual == expected, actual
        return True

    await poll(what, 90, probe)


async def found_people(cluster, query, names, node=1, **caller):
    """Waits until a search finds these names, and returns all hits. A write waits for the index only half a second."""

    async def probe():
        answer = await cluster.rest(node, "GET", "/v1/users?query=" + quote(query), **caller)
        assert answer.status == 200 and set(names) <= {user["name"] for user in answer.json["users"]}, answer
        return answer.json["users"]

    return await poll(f"{query!r} finds {names}", 90, probe)


async def frame_with(client, since=0, **fields):
    """Waits for the first frame from index `since` on that has these fields."""
    return await client.wait(f"a frame with {fields}", lambda frame: fields.items() <= frame.items(), 60, since)


def frames_with(client, **fields):
    return [frame for frame in client.frames if fields.items() <= frame.items()]


class User:
    """A user with a backend's token. Paths are relative to /v1."""

    def __init__(self, cluster, user_id):
        self.cluster, self.id, self.token = cluster, user_id, cluster.token(user_id)

    async def call(self, method, path, body=None, node=1):
        return await self.cluster.rest(node, method, "/v1" + path, body, token=self.token, seconds=60)

    async def ok(self, method, path, body=None, node=1):
        answer = await self.call(method, path, body, node)
        assert answer.status < 300, (method, path, answer)
        return answer.json

    async def refused(self, method, path, body=None, node=1):
        """Returns the status and the error code."""
        answer = await self.call(method, path, body, node)
        return answer.status, answer.code

    def connect(self, node=1, device="phone", **options):
        return Client(self.cluster, self.id, node, device, **options)

    async def send(self, recipient, text, node=1, **fields):
        """The recipient is a `User` or a group's ID. Returns the `sent` frame."""
        is_group = isinstance(recipient, str)
        frame = send_frame(recipient if is_group else recipient.id, text, fresh_id(), is_group, **fields)
        return await self.ok("POST", "/messages", frame, node)

    async def history(self, conversation, node=1):
        return await self.cluster.history(node, conversation, self.id)

    async def is_erased(self, conversation, node=1):
        """Whether retention has erased every message. History hides them sooner."""
        page = await self.ok("GET", f"/conversations/{conversation}/messages?limit=1", node=node)
        return page.get("gone_up_to_seq") == page["newest_seq"]

    async def listed(self, *fields, node=1):
        """These fields of each row in the conversation list."""
        rows = (await self.ok("GET", "/conversations", node=node))["conversations"]
        return [tuple(row.get(field) for field in fields) for row in rows]


async def new_users(cluster, *names):
    """Creates a user for each name, with an ID that no other test uses."""
    users = [User(cluster, name + secrets.token_hex(4)) for name in names]
    for user in users:
        await user.ok("PUT", f"/users/{user.id}")
    return users


async def store_postponed_writes(cluster):
    """Returns once the node has stored all inbox rows, and the positions of the devices that have disconnected.

    The cluster must have one partition.
    """
    # A new conversation makes all inbox rows due.
    sender, recipient = await new_users(cluster, "sender", "recipient")
    await sender.send(recipient, "hello")
    await eventually("the new conversation is listed", lambda: recipient.listed("last_seq"), [(1,)])
    # Due writes join the next log entry, or the one after it if their previous batch is still in flight.
    await new_users(cluster, "first", "second")


async def user_leader(cluster, user_id):
    """The number of the node that leads a user's partition."""

    async def probe():
        leader = (await cluster.admin(1, f"/cluster/locate?user_id={user_id}"))["leader"]
        members = (await cluster.admin(1, "/cluster"))["members"]
        return next((member["number"] for member in members if member["node_id"] == leader), None)

    return await poll(f"a node leads {user_id}", 60, probe)


@contextlib.asynccontextmanager
async def killed(cluster, *numbers):
    """Kills these nodes and yields the others. Starts them again on exit, so that tests can share the cluster."""
    await cluster.kill(*numbers)
    try:
        yield [number for number in cluster.numbers if number not in numbers]
    finally:
        await cluster.start(*numbers)
        await cluster.ready(*cluster.numbers)


async def answered(request):
    """Repeats `await request()` while its partition has no leader, and returns the first other response."""

    async def probe():
        answer = await request()
        return answer.status not in (503, 504) and answer

    return await poll("a leader responds", 90, probe)
