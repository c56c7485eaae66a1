"""Outgoing events, verified with the Standard Webhooks library."""

import asyncio
import base64
import collections
import datetime
import http.server
import pathlib
import re
import threading

import pytest
from standardwebhooks import Webhook

from checks import poll
from client import Client
from cluster import ExtraNode, martlet, node_file
from test_groups import Group
from test_hooks import post

SECRETS = ["whsec_" + base64.b64encode(bytes([number]) * 32).decode() for number in (1, 2)]


class Receiver(http.server.ThreadingHTTPServer):
    """Responds with `status`, and keeps the events that it accepted, without repeats."""

    def __init__(self):
        super().__init__(("127.0.0.1", 0), Handler)
        self.status = 204
        self.events = {}
        self.attempts = collections.Counter()
        self.problems = []

    def of(self, conversation):
        return [event for event in list(self.events.values()) if event["data"]["conversation_id"] == conversation]

    async def wait(self, conversation, count):
        async def probe():
            return len(self.of(conversation)) >= count

        await poll(f"{count} events arrive", 120, probe)
        events = self.of(conversation)
        assert [event["data"]["seq"] for event in events] == list(range(1, count + 1))
        return events


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def do_POST(self):
        length = int(self.headers["content-length"])
        body, status = self.rfile.read(length), self.server.status
        if len(body) < length:
            return
        try:
            assert self.path == "/events?token=hidden"
            event, _ = (Webhook(secret).verify(body, dict(self.headers)) for secret in SECRETS)
            self.server.attempts[self.headers["webhook-id"]] += 1
            if status < 300:
                self.server.events.setdefault(self.headers["webhook-id"], event)
        except Exception as error:
            self.server.problems.append(error)
        self.send_response(status)
        self.send_header("location", "/elsewhere")
        self.send_header("content-length", "0")
        self.end_headers()

    def log_message(self, *_):
        pass


@pytest.fixture
def receiver(tmp_path):
    server = Receiver()
    secret = tmp_path / "events.secret"
    secret.write_text("\r\n".join(SECRETS) + "\r\n")
    server.config = {
        "events.url": f"http://127.0.0.1:{server.server_port}/events?token=hidden",
        "events.secret_file": secret,
    }
    threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
    yield server
    server.shutdown()
    server.server_close()
    assert server.problems == []


async def wait_for_backlog(cluster, number, count):
    async def probe():
        metrics = (await cluster.http(cluster.admin_port(number), "GET", "/metrics")).text
        backlog = int(re.search(r"^martlet_events_backlog (\d+)$", metrics, re.MULTILINE)[1])
        # After a crash, events that were already accepted may be pending again.
        return backlog >= count if count else backlog == 0

    await poll(f"the backlog has {count} events", 60, probe)


async def test_events_survive_an_outage_a_crash_and_a_restore(receiver, start_cluster):
    cluster = await start_cluster(partitions=2, config=receiver.config)
    home = pathlib.Path(cluster.directory)
    group = await Group.create(cluster, "ann", "bob")
    url = (await group.change("POST", "/hooks", {"name": "CI"}))["url"]
    await group.say("hello é")
    await post(url, {"text": "built"})
    await group.change("DELETE", "/members/bob")
    async with Client(cluster, "bob", 1) as bob:
        direct = (await bob.sent("ann", "why?"))["conversation_id"]

    created, hello, built, removed = await receiver.wait(group.id, 4)
    assert (created["type"], created["data"]["user_ids"]) == ("group.created", ["bob"])
    assert (hello["type"], hello["data"]["content"]) == ("message.created", "hello é")
    assert round(datetime.datetime.fromisoformat(hello["timestamp"]).timestamp() * 1000) == hello["data"]["timestamp"]
    assert built["data"]["bot"] is True
    assert (removed["type"], removed["data"]["user_ids"]) == ("group.removed", ["bob"])
    assert (await receiver.wait(direct, 1))[0]["data"]["recipient_id"] == "ann"
    await wait_for_backlog(cluster, 1, 0)

    receiver.status = 307
    first = await group.say("during the outage")
    await group.change("POST", "/members", {"user_ids": ["bob"]})

    async def retried():
        return receiver.attempts[first] >= 2

    await poll("the event is retried under its ID", 60, retried)
    await wait_for_backlog(cluster, 1, 2)
    await cluster.kill(1)
    assert "hidden" not in (home / "node1" / "output.txt").read_text()
    receiver.status = 410
    await cluster.start(1)
    await cluster.ready(1)
    await group.say("after the crash")
    await wait_for_backlog(cluster, 1, 3)

    admin = f"http://127.0.0.1:{cluster.admin_port(1)}"
    result = await asyncio.to_thread(martlet, "backup", str(home / "backup"), "--admin", admin)
    assert result.returncode == 0, result.stderr
    await cluster.kill(1)
    events = "events:\n" + "".join(f"  {key.split('.')[1]}: {value}\n" for key, value in receiver.config.items())
    file = node_file(cluster, home / "restored", 2, seeds=(2,), more=events)
    result = await asyncio.to_thread(martlet, "restore", str(home / "backup"), "--config", str(file))
    assert result.returncode == 0, result.stderr
    receiver.status = 200
    node = ExtraNode(file)
    try:
        await cluster.ready(2)
        moved = url.replace(f":{cluster.client_port(1)}/", f":{cluster.client_port(2)}/")
        assert (await post(moved, {"text": "restored"}))[1] == b"ok"
        events = await receiver.wait(group.id, 8)
        assert [event["data"].get("content") for event in events[4:]] == [
            "during the outage",
            None,
            "after the crash",
            "restored",
        ]
    finally:
        node.kill()


async def test_another_node_takes_over_the_backlog_and_the_hooks(receiver, start_cluster):
    cluster = await start_cluster(nodes=3, partitions=2, config=receiver.config)
    receiver.status = 503
    group = await Group.create(cluster, "ann")
    key = (await group.change("POST", "/hooks", {"name": "CI"}))["url"].rsplit("/", 1)[1]
    for number in range(5):
        await group.say(f"message {number}")
    leader, _ = await cluster.leader(group.id)
    await cluster.kill(leader)
    survivor = leader % 3 + 1

    async def posted():
        return (await cluster.rest(survivor, "POST", f"/hooks/{key}", {"text": "still here"})).text == "ok"

    await poll("a survivor takes the post", 60, posted)
    history = await cluster.history(survivor, group.id, "ann")
    receiver.status = 200
    events = await receiver.wait(group.id, len(history))
    assert [event["data"]["message_id"] for event in events] == [message["message_id"] for message in history]


async def test_the_backend_gets_the_types_that_it_asks_for(receiver, start_cluster):
    cluster = await start_cluster(partitions=2, config=receiver.config | {"events.types": "message.deleted"})
    group = await Group.create(cluster, "ann", "bob")
    message = await group.say("oops")
    for method, path, body in [("PUT", "/reaction", {"emoji": "👍"}), ("DELETE", "?for=everyone", None)]:
        assert (await cluster.rest(1, method, f"/v1/messages/{message}{path}", body, user="ann")).status == 200

    async def arrived():
        return receiver.of(group.id)

    [event] = await poll("the deletion arrives", 60, arrived)
    assert (event["type"], event["data"]["message_id"]) == ("message.deleted", message)
    await wait_for_backlog(cluster, 1, 0)
