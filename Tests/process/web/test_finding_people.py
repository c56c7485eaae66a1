"""Inviting a friend, the list of people in "New chat", and notifications of reactions."""

import json
import pathlib
import time
from collections.abc import AsyncIterator, Callable
from typing import Any

import pytest

from page_steps import new_person
from checks import poll
from client import Client
from cluster import Cluster
from encrypted_clients import MARKER
from notifications import notifications
from page_users import PHONE, Page, Stage
from providers import Providers
from push import configure

pytestmark = pytest.mark.stage(on="node")

Json = dict[str, Any]


class Payloads(Providers):
    def __init__(self, directory: str) -> None:
        super().__init__(directory)
        self.reactions: list[Json] = []

    def _note(self, name: str, said: Json, *_: object) -> None:
        if said["type"] == "reaction":
            self.reactions.append(said)

    async def reaction_to(self, message_id: str) -> Json:
        async def found() -> Json | None:
            return next((each for each in self.reactions if each["message_id"] == message_id), None)

        return await poll("a reaction is pushed", 20, found)


@pytest.fixture(scope="module")
async def providers(tmp_path_factory: pytest.TempPathFactory) -> AsyncIterator[Payloads]:
    providers = Payloads(str(tmp_path_factory.mktemp("push")))
    await providers.start()
    yield providers
    providers.stop()
    assert providers.faults == []


@pytest.fixture(scope="module")
async def node(start_module_cluster: Callable[..., Any], providers: Payloads) -> Cluster:
    config = {"accounts.sign_up": "invite", "encryption.default": True, "push.grace_ms": 200}
    cluster = await start_module_cluster(config=config)
    await configure(cluster, providers)
    return cluster


async def administer(node: Cluster, path: str, body: Json) -> Json:
    cookie = pathlib.Path(node.directory, "node1", "admin.cookie").read_text().strip()
    answer = await node.http(node.admin_port(1), "POST", path, body, token=cookie)
    assert answer.status < 300, answer
    return answer.json


async def operator_invite(node: Cluster) -> str:
    return (await administer(node, "/invites", {}))["code"]


async def test_new_chat_lists_people_and_invites_a_friend(stage: Stage, node: Cluster) -> None:
    zoe, emil, blocker, blocked, suspended = await stage.users("Zoe Abel", "Émil", "Blocker", "Blocked", "Suspended")
    await blocker.call("PUT", f"/users/me/blocks/{zoe.id}")
    await zoe.call("PUT", f"/users/me/blocks/{blocked.id}")
    await administer(node, f"/users/{suspended.id}/suspend", {"reason": "x"})
    own = {user.id for user in (zoe, emil, blocker, blocked, suspended)}
    assert [each["name"] for each in (await zoe.call("GET", "/directory"))["users"] if each["user_id"] in own] == [
        "Émil"
    ]
    assert (await node.rest(1, "POST", "/v1/invites", user=zoe.id)).status == 403
    assert (await node.rest(1, "POST", "/v1/previews", {}, user=zoe.id)).status == 403
    zoes = await zoe.open()
    await zoes.click("New chat")
    await zoes.until(
        "a backend's user cannot invite", "find('button', 'New group') && !find('button', 'Invite a friend')"
    )

    inas = await new_person(stage, "Ina", f"/?invite={await operator_invite(node)}")
    await inas.click("New chat")
    await inas.shows("Zoe Abel", ".side")
    names = [name for name in await inas.run("chats()") if name in ("Blocked", "Émil", "Zoe Abel", "Suspended", "Ina")]
    assert names == ["Blocked", "Émil", "Zoe Abel"]
    await inas.photograph("new-chat")
    await inas.click("Invite a friend")
    link = await inas.until("the link", "find('textbox', 'Invite link')?.value")
    await inas.photograph("invite-friend")
    path = link.removeprefix(stage.origin)
    freds = await stage.open(path, **PHONE, dark=True)
    await freds.shows("Ina invites you.")
    await freds.fill("Your name", "Fred")
    await freds.click("Start chatting")
    await freds.shows("Ina", ".about-talk")
    await freds.click("Back")
    await freds.click("New chat")
    await freds.shows("Zoe Abel", ".side")
    await freds.photograph("new-chat-phone")
    await freds.click("Invite a friend")
    await freds.has(".qr")
    await freds.photograph("invite-friend-phone")
    assert (await node.rest(1, "GET", "/v1/invites/" + path.split("=")[1][:43])).status == 410


@pytest.mark.slow
async def test_the_operator_can_end_invites_and_the_directory(start_cluster: Callable[..., Any]) -> None:
    node = await start_cluster(config={"accounts.sign_up": "invite"})

    async def join(name: str, invite: str) -> Any:
        return await node.rest(1, "POST", "/v1/accounts", {"request_id": name * 8, "name": name, "invite": invite})

    token = (await join("Ina", await operator_invite(node))).json["token"]
    answers = [await node.rest(1, "POST", "/v1/invites", token=token) for _ in range(11)]
    assert [answer.status for answer in answers] == [201] * 10 + [429]
    await node.kill(1)
    node.environment |= {"MARTLET_ACCOUNTS_MEMBER_INVITES": "false", "MARTLET_ACCOUNTS_DIRECTORY": "false"}
    await node.start(1)
    await node.ready(1)
    assert (await join("Fred", answers[0].json["code"])).code == "sign_up_closed"
    assert (await node.rest(1, "POST", "/v1/invites", token=token)).status == 403
    assert (await node.rest(1, "GET", "/v1/directory", token=token)).status == 403
    assert not {"directory", "friend_invites", "previews"} & set((await node.rest(1, "GET", "/v1/server")).json)
    assert (await join("Olga", await operator_invite(node))).status == 201


async def test_only_the_author_is_pushed_and_not_when_muted_quiet_or_connected(
    node: Cluster, providers: Payloads
) -> None:
    stage = Stage(node, None)
    users = ann, bob, muted, quiet, blocker, connected = await stage.users("Ann", "Bob", "M", "Q", "B", "C")
    group = await bob.group("Club", ann, muted, quiet, blocker, connected)
    for user in users:
        await (await Client(node, user.id, 1, device="phone").open()).close()
        await user.call("PUT", "/users/me/devices/phone/push", providers.subscription(user.id))
    await muted.call("PATCH", f"/conversations/{group}/settings", {"muted_until": 4_000_000_000_000})
    zone = "Etc/GMT" + f"{time.gmtime().tm_hour - 12:+}"
    await quiet.call(
        "PATCH", "/users/me/settings", {"quiet_hours": {"start": "10:00", "end": "15:00", "time_zone": zone}}
    )
    await blocker.call("PUT", f"/users/me/blocks/{bob.id}")
    async with Client(node, connected.id, 1, device="phone") as client:
        await client.sync_done()
        for user in (bob, muted, quiet, blocker, connected, ann, ann):
            message_id = (await user.send(group, "Hello"))["message_id"]
            await bob.call("PUT", f"/messages/{message_id}/reaction", {"emoji": "👍"})
            if user is ann:
                push = await providers.reaction_to(message_id)
    assert (push["title"], push["body"], push["user_id"]) == ("Club", "Bob: Reacted 👍 to your message", bob.id)
    assert "badge" not in push
    assert len([each for each in providers.reactions if each["conversation_id"] == group]) == 2


@pytest.mark.slow
@pytest.mark.full_browser
async def test_an_encrypted_reaction_is_shown_by_the_page_and_by_push(stage: Stage, providers: Payloads) -> None:
    ann, bob = await stage.users("Ann", "Bob")
    bobs = await bob.open()
    anns = await stage.open("/v1/server")
    await stage.browser.call(
        "Browser.grantPermissions", permissions=["notifications"], origin=stage.origin, browserContextId=anns.context
    )
    subscription = json.dumps(
        {"endpoint": providers.subscription()["endpoint"], "keys": providers.subscription()["keys"]}
    )
    script = f"PushManager.prototype.subscribe = async () => ({{ toJSON: () => ({subscription}) }})"
    await anns.call("Page.addScriptToEvaluateOnNewDocument", source=script)
    await anns.run("localStorage['martlet notify'] = 'on'")
    await anns.go(f"{stage.origin}/?invite={await operator_invite(stage.cluster)}#@{bob.id}")
    await anns.fill("Your name", "Anke")
    await anns.click("Start chatting")
    await anns.shows("will be end-to-end encrypted")
    await anns.say(f"Hello {MARKER}")
    await anns.tick(f"Hello {MARKER}", "delivered")
    await anns.until("the subscription is registered", "localStorage['martlet push']")
    await anns.until("the worker can decrypt", "navigator.serviceWorker.controller?.scriptURL.endsWith('?decrypts')")
    await anns.run("location.hash = ''")

    async def react(emoji: str) -> None:
        await bobs.menu("Hello")
        await bobs.tap(".quick button", emoji)

    async def shows(page: Page, expected: list[list[str]]) -> None:
        async def is_shown() -> bool:
            return await notifications(page, "title", "body") == expected

        await poll(f"the notifications are {expected}", 20, is_shown)

    await shows(anns, [])
    await bobs.chat("Anke")
    await react("👍")
    await shows(anns, [["Bob", "Reacted 👍 to your message"]])
    await anns.run(f"location.hash = '@{bob.id}'")
    await shows(anns, [])
    message_id = await anns.until("the message", "articles().at(-1)?.dataset.id")

    await anns.go(stage.origin + "/v1/server")
    workers: list[Json] = []
    stage.browser.handlers[anns.session] = lambda _, event: workers.extend(event.get("registrations", []))
    await anns.call("ServiceWorker.enable")
    await react("😂")
    push = await providers.reaction_to(message_id)
    assert push["body"] == "Reacted to your message" and "emoji" not in push
    target = {"origin": stage.origin, "registrationId": workers[0]["registrationId"]}
    await anns.call("ServiceWorker.deliverPushMessage", **target, data=json.dumps(push))
    await shows(anns, [["Bob", "Reacted 😂 to your message"]])
    forged = push | {"user_id": ann.id, "emoji": "Forged", "body": "Forged"}
    await anns.call("ServiceWorker.deliverPushMessage", **target, data=json.dumps(forged))
    await shows(anns, [["Bob", "Reacted to your message"]])
