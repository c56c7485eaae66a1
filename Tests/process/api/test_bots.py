"""Bot accounts, with the settings that `martlet setup` chooses."""

import asyncio
import http.server
import json
import os
import re
import socket
import subprocess
import sys
import threading

import pytest
from standardwebhooks import Webhook

import helpdesk
from administration import Operator, create_group, send, sign_up
from checks import poll
from cluster import martlet
from page_steps import LOCK, choose_person
from page_steps import sign_up as sign_up_in_page
from page_users import Stage
from stored_files import config_of

SETUP = {"encryption.default": True, "accounts.sign_up": "invite"}
pytestmark = pytest.mark.cluster(config=SETUP)


async def bot(cluster, *arguments, code=0):
    result = await asyncio.to_thread(martlet, "bot", *arguments, "--config", config_of(cluster))
    assert result.returncode == code, result
    return result


async def create(cluster, name, *options):
    return json.loads((await bot(cluster, "create", name, "--json", *options)).stdout)


async def write(cluster, token, to, content):
    body = {"recipient_type": "user", "recipient_id": to, "message_type": "text", "content": content}
    answer = await cluster.rest(1, "POST", "/v1/messages", body | {"client_message_id": content}, token=token)
    assert answer.status < 300, answer
    return answer.json


class Inbox(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        body = self.rfile.read(int(self.headers["content-length"]))
        if self.server.status < 300:
            self.server.events[self.headers["webhook-id"]] = (body, dict(self.headers))
        self.send_response(self.server.status)
        self.end_headers()

    def log_message(self, *_):
        pass


class Receiver(http.server.ThreadingHTTPServer):
    def __init__(self):
        super().__init__(("127.0.0.1", 0), Inbox)
        self.status, self.events = 204, {}
        self.url = f"http://127.0.0.1:{self.server_port}/"

    async def take(self, count, secret):
        async def probe():
            return len(self.events) >= count

        await poll(f"{count} events arrive", 90, probe)
        events, self.events = self.events, {}
        return [Webhook(secret).verify(*each) for each in events.values()]


@pytest.fixture
def receiver():
    server = Receiver()
    threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
    yield server
    server.shutdown()
    server.server_close()


async def test_the_manuals_helpdesk_answers_a_person(module_cluster, browser):
    cluster = module_cluster
    with socket.create_server(("127.0.0.1", 0)) as probe:
        port = probe.getsockname()[1]
    made = await bot(cluster, "create", "Helpdesk", "--url", f"http://127.0.0.1:{port}/")
    secrets = {"TOKEN": made.stdout.strip(), "SECRET": re.search(r"whsec_\S+", made.stderr)[0]}
    server = {"SERVER": f"http://127.0.0.1:{cluster.client_port(1)}"}
    process = subprocess.Popen([sys.executable, "-c", helpdesk.program(port)], env=os.environ | secrets | server)
    stage = Stage(cluster, browser)
    try:
        invite = await Operator(cluster).ok("POST", "/invites")
        anns = await stage.open("/?invite=" + invite["code"])
        await sign_up_in_page(anns, "Ann")
        await anns.click("New chat")
        await anns.fill("Search", "help")
        await anns.shows("Bot", ".side .row .tag")
        await anns.photograph_sizes("bot-search")
        await choose_person(anns, "Helpdesk")
        await anns.click("Send without encryption")
        await anns.say("The printer is on fire")
        await anns.shows("We will look into this: The printer is on fire", "article")
        await anns.shows("Bot", ".about-talk .tag")
        await anns.has(LOCK, False)
        await anns.photograph_sizes("bot-chat")

        await anns.click("New chat")
        await anns.click("New group")
        await anns.fill("Group name", "Incidents")
        await choose_person(anns, "Helpdesk")
        await anns.click("Create group")
        await anns.shows("Incidents", ".about-talk")
        await anns.shows("Messages in this chat are not end-to-end encrypted", ".consent")
        await anns.info()
        await anns.shows("Bot", "dialog li .tag.bot")
        await anns.photograph_sizes("bot-group")
    finally:
        process.kill()
        process.wait()
        await stage.close()


async def test_a_bot_gets_the_events_of_its_own_conversations(receiver, start_cluster):
    cluster = await start_cluster(3, partitions=8, config=SETUP)
    ann, bob = [await sign_up(Operator(cluster), name) for name in ("Ann", "Bob")]
    made = await create(cluster, "Night Watch", "--url", receiver.url, "--types", "message.*")
    assert made["user_id"] == "night-watch@bot.martlet"
    profile = await cluster.rest(2, "GET", "/v1/users/me", token=made["token"])
    assert (profile.json["name"], profile.json["bot"]) == ("Night Watch", True)

    await write(cluster, ann["token"], bob["user_id"], "not for the bot")
    answer = await write(cluster, made["token"], ann["user_id"], "its own")
    question = await write(cluster, ann["token"], made["user_id"], "hello")
    [event] = await receiver.take(1, made["secret"])
    assert (event["type"], event["data"]["content"]) == ("message.created", "hello")

    # The changes wait in the backlog while the conversation's leader dies.
    receiver.status = 503
    for method, path, body in [
        ("PATCH", f"/v1/messages/{question['message_id']}", {"content": "hello?"}),
        ("PUT", f"/v1/messages/{answer['message_id']}/reaction", {"emoji": "👍"}),
        ("POST", f"/v1/messages/{answer['message_id']}/status", {"status": "read"}),
    ]:
        assert (await cluster.rest(1, method, path, body, token=ann["token"])).status == 200
    leader, _ = await cluster.leader(question["conversation_id"])
    await cluster.kill(leader)
    receiver.status = 204
    events = [each for each in await receiver.take(3, made["secret"]) if each["type"] != "message.created"]
    events += await receiver.take(3 - len(events), made["secret"])
    assert [event["type"] for event in events] == ["message.edited", "message.reaction", "message.read"]
    assert events[0]["data"]["content"] == "hello?" and events[1]["data"]["author_id"] == made["user_id"]


async def test_a_token_lasts_until_it_is_replaced_or_revoked(module_cluster, receiver):
    cluster, admin = module_cluster, Operator(module_cluster)
    first = await create(cluster, "Caretaker", "--url", receiver.url)

    async def status(made, expected):
        async def probe():
            return (await cluster.rest(1, "GET", "/v1/users/me", token=made["token"])).status == expected

        await poll(f"the token gets {expected}", 10, probe)

    await status(first, 200)
    refused = await cluster.rest(1, "PUT", "/v1/users/me/password", {"new": "a long way in"}, token=first["token"])
    assert refused.status == 403, refused
    for method, path in [("POST", "/v1/invites"), ("DELETE", "/v1/users/me")]:
        assert (await cluster.rest(1, method, path, {}, token=first["token"])).status == 403
    second = json.loads((await bot(cluster, "token", "caretaker", "--json")).stdout)
    await status(first, 401)
    await status(second, 200)

    ann = await sign_up(admin, "Ann")
    group = await create_group(cluster, ann["token"], "House", [second["user_id"]])
    await send(cluster, ann["token"], group, "the light is broken")
    assert [event["type"] for event in await receiver.take(2, second["secret"])] == ["group.created", "message.created"]

    await bot(cluster, "revoke", "Caretaker")
    await status(second, 401)
    assert re.search(r"caretaker@bot.martlet +Caretaker +revoked", (await bot(cluster, "list")).stdout)
    actions = [entry["action"] for entry in await admin.all("/audit", "entries") if entry["target"] == first["user_id"]]
    assert sorted(actions) == ["bot.create", "bot.revoke", "bot.token"]

    await admin.ok("DELETE", "/users/{}", first["user_id"])
    assert (await create(cluster, "Caretaker"))["user_id"] == "caretaker-2@bot.martlet"


async def test_bad_input_creates_nothing(module_cluster):
    cluster = module_cluster
    assert (await create(cluster, "Помощник"))["user_id"] == "bot@bot.martlet"
    before = (await bot(cluster, "list")).stdout
    for arguments, words in [
        (("create", "помощник"), "already a bot"),
        (("create", " "), "name"),
        (("create", "x" * 65), "name"),
        (("create", "X", "--url", "http://192.0.2.1/"), "https"),
        (("create", "X", "--url", "example.org"), "URL"),
        (("create", "X", "--types", "message.edit"), "message.edited"),
        (("token", "nobody"), "no such bot"),
    ]:
        assert words in (await bot(cluster, *arguments, code=1)).stderr
    assert (await bot(cluster, "list")).stdout == before
    assert (await cluster.http(cluster.admin_port(1), "GET", "/bots")).status == 401
    assert (await cluster.rest(1, "GET", "/v1/users/me", user="fake@bot.martlet")).status == 403
