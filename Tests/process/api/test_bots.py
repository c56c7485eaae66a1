"""Bot accounts, with the settings that `martlet setup` chooses."""

import asyncio
import http.server
import json
import os
import re
import subprocess
import sys
import threading
import urllib.request

import pytest
from standardwebhooks import Webhook

import helpdesk
from administration import Operator, sign_up
from api_steps import create_group, send
from checks import poll
from client import Client
from cluster import free_ports, martlet
from javascript import node
from page_steps import LOCK, choose_person
from page_steps import sign_up as sign_up_in_page
from page_users import Stage
from stored_files import config_of
from test_console import Console
from window import Window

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
        status = self.server.handle(json.loads(body)["data"]) or self.server.status
        if status < 300:
            self.server.events[self.headers["webhook-id"]] = (body, dict(self.headers))
        self.send_response(status)
        self.end_headers()

    def log_message(self, *_):
        pass


class Receiver(http.server.ThreadingHTTPServer):
    def __init__(self):
        super().__init__(("127.0.0.1", 0), Inbox)
        self.status, self.events = 204, {}
        self.handle = lambda data: None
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
    [port] = free_ports(1)
    made = await bot(cluster, "create", "Helpdesk", "--url", f"http://127.0.0.1:{port}/")
    secrets = {"TOKEN": made.stdout.strip(), "SECRET": re.search(r"whsec_\S+", made.stderr)[0]}
    server = {"SERVER": f"http://127.0.0.1:{cluster.client_port(1)}"}
    process = subprocess.Popen([sys.executable, "-c", helpdesk.program(port)], env=os.environ | secrets | server)
    stage = Stage(cluster, browser, lean=True)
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


async def listed(cluster, made, field):
    """Waits until the bot's entry in the list has a value for the field."""

    async def probe():
        bots = (await Operator(cluster).ok("GET", "/bots"))["bots"]
        return next((each for each in bots if each["user_id"] == made["user_id"] and each[field]), None)

    return await poll(f"the list has {field}", 90, probe)


async def test_a_rejected_event_is_reported_and_then_skipped(receiver, start_cluster, browser):
    cluster = await start_cluster(3, partitions=8, config=SETUP)
    admin = Operator(cluster)
    ann, bob = [await sign_up(admin, name) for name in ("Ann", "Bob")]
    made = await create(cluster, "Picky", "--url", receiver.url)
    # The handler crashes on "crash", which closes the connection.
    receiver.handle = lambda data: {"reject": 400, "fine": 204}[data["content"]]
    await write(cluster, ann["token"], made["user_id"], "reject")
    await write(cluster, bob["token"], made["user_id"], "crash")
    await listed(cluster, made, "failure")
    assert re.search(r"Picky +failing", (await bot(cluster, "list")).stdout)

    await write(cluster, bob["token"], made["user_id"], "fine")
    assert [event["data"]["content"] for event in await receiver.take(1, made["secret"])] == ["fine"]
    await listed(cluster, made, "last_skip")
    for number in cluster.numbers:
        [entry] = (await Operator(cluster, number).ok("GET", "/bots"))["bots"]
        assert (entry["delivery"], entry["failing_conversations"], entry["skipped_events"]) == ("failing", 1, 1)
    text = (await bot(cluster, "list")).stdout
    assert "status 400" in text and "skipped 1 rejected event," in text
    console = Console(await Window.open(browser, f"http://127.0.0.1:{cluster.admin_port(1)}/#token={admin.cookie}"))
    await console.clicks("People")
    await console.shows("Deliveries fail in 1 chat")
    await console.picture("bot-problems")


async def test_bots_that_answer_each_other_are_stopped(module_cluster):
    cluster = module_cluster
    ann = await sign_up(Operator(cluster), "Ann")
    bots = [await create(cluster, name) for name in ("Ping", "Pong")]
    group = await create_group(cluster, ann["token"], "Table", [made["user_id"] for made in bots])

    async def client_of(made):
        [device] = (await Operator(cluster).ok("GET", "/users/{}", made["user_id"]))["devices"]
        return Client(cluster, made["user_id"], 1, device["device_id"], token=made["token"])

    ping, pong = [await client_of(made) for made in bots]
    async with ping, pong:
        for turn in range(60):
            client = (ping, pong)[turn % 2]
            answer = await client.send(group, f"turn {turn}", group=True)
            if answer["type"] == "error":
                break
        assert turn >= 20 and (answer.get("code"), answer.get("reason")) == ("forbidden", "bot_loop"), answer
        assert f"{client.user}: a loop was stopped" in (await bot(cluster, "list")).stdout
        await send(cluster, ann["token"], group, "Go on")
        await client.sent(group, "Thanks", group=True)


@pytest.mark.slow
@pytest.mark.parametrize("way", ["rest", "hook"])
async def test_receivers_that_answer_everything_are_stopped(start_cluster, receiver, way):
    cluster = await start_cluster(3, partitions=8, config=SETUP)
    ann = await sign_up(Operator(cluster), "Ann")
    bots = [await create(cluster, name, "--url", receiver.url, "--types", "message.created") for name in "AB"]
    group = await create_group(cluster, ann["token"], "Table", [made["user_id"] for made in bots])
    hook = (await cluster.rest(1, "POST", f"/v1/groups/{group}/hooks", {"name": "H"}, token=ann["token"])).json
    origin = f"http://127.0.0.1:{cluster.client_port(1)}"

    def answer(data):
        token = next(made["token"] for made in bots if made["user_id"] != data["sender_id"])
        path, body = "/hooks/" + hook["url"].split("/")[-1], {"text": "again"}
        if way == "rest":
            path, body = "/v1/messages", {"recipient_type": "group", "recipient_id": group, "message_type": "text"}
            body |= {"content": "again", "client_message_id": data["message_id"]}
        headers = {"authorization": "Bearer " + token, "content-type": "application/json"}
        urllib.request.urlopen(urllib.request.Request(origin + path, json.dumps(body).encode(), headers)).close()

    async def has_ended():
        entries = (await Operator(cluster).ok("GET", "/bots"))["bots"]
        return any(each["last_loop"] for each in entries) and all(each["delivery"] == "ok" for each in entries)

    receiver.handle = answer
    await send(cluster, ann["token"], group, "start")
    await poll("the loop ends", 90, has_ended)
    assert 20 <= (await cluster.rest(1, "GET", f"/v1/conversations/{group}", token=ann["token"])).json["last_seq"] < 100


@pytest.mark.slow
async def test_bots_are_stopped_in_an_encrypted_chat(module_cluster, tmp_path):
    bots = [await create(module_cluster, name) for name in ("Tick", "Tock")]
    script = """
      import { connect } from "./martlet.js";
      const [a, b] = await Promise.all(JSON.parse(process.argv[3]).map(({ token, name }) =>
        connect({ url: process.argv[2], token, store: name })));
      for (const chat of [a, b]) {
        chat.on("message", (m) => m.mine || !m.text || chat.send(m, "again").catch((error) => {
          console.log(JSON.stringify([m.encrypted, m.seq < 40, error.code]));
          process.exit();
        }));
      }
      await b.encrypt({ user_id: b.user_id });
      await a.encrypt({ user_id: b.user_id });
      await a.send(b.user_id, "start");
    """
    origin = f"http://127.0.0.1:{module_cluster.client_port(1)}"
    for name in ("martlet.js", "martlet-mls.js"):
        urllib.request.urlretrieve(f"{origin}/{name}", tmp_path / name)
    (tmp_path / "package.json").write_text('{"type": "module"}')
    (tmp_path / "loop.js").write_text(script)
    command = [*node("loop.js"), origin, json.dumps(bots)]
    result = await asyncio.to_thread(subprocess.run, command, cwd=tmp_path, capture_output=True, text=True, timeout=90)
    assert result.stdout.strip() == '[true,true,"forbidden"]', result.stderr[-1000:]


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
