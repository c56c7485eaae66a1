"""A Swift device decides who reads a group. Sam uses Swift behind a proxy that can lie, and the others martlet.js."""

import asyncio
import contextlib
import json

import pytest

from checks import poll
from encrypted_clients import MARKER, Clients, urls
from http_proxy import error_page, json_page
from javascript import Program
from lying_proxy import LyingProxy
from swift_device import SwiftDevice

pytestmark = pytest.mark.cluster(partitions=2, config={"encryption.default": True})

LOG, COMMITS = "/encryption$", "POST .*/commits$"


def forbidden():
    return error_page(403, "forbidden")


def done():
    return json_page(200, {"group_id": "other", "name": "Group", "seq": 9, "position": 9})


class People(Clients):
    async def call(self, method, *values):
        return await self.run(f"{method}(...{json.dumps(values)})")

    async def sees(self, label, group, texts):
        expression = f"texts({label}, {json.dumps(group)})"

        async def compare():
            assert await self.run(expression) == texts
            return True

        await poll(f"the history of {label}", 30, compare)

    async def readers(self, label, group):
        return set((await self.call(f"{label}.encryption.conversation", group))["readers"])


@pytest.fixture(scope="module")
async def js(module_cluster, tmp_path_factory):
    async with Program() as program:
        people = await People(program, urls(module_cluster), tmp_path_factory.mktemp("people")).start()
        for label in ("ann", "bob", "eve"):
            setattr(people, label, await people.open(label, name=label, encryption="required"))
        yield people


@pytest.fixture
async def proxy(module_cluster):
    async with LyingProxy(urls(module_cluster)[0]) as proxy:
        yield proxy
    assert not proxy.has_seen(MARKER)


@pytest.fixture
async def sam(proxy, tmp_path):
    async with SwiftDevice([proxy.origin], tmp_path / "sam") as device:
        yield await device.start(name="Sam")


async def create(sam, *members, **options):
    return {"group_id": await sam.create_group(members=members, **options)}


def listing(*users):
    return lambda view: view | {"member_ids": [*view.get("member_ids", []), *users]}


def has_added(proxy, user):
    return any(user in json.dumps(json.loads(body["proofs"]).get("devices")) for body in proxy.bodies("/commits"))


async def test_members_and_their_history(js, sam):
    group = await create(sam, js.ann, settings={"history": "all"})
    await js.call("ann.send", group, "one")
    await sam.received("one")
    await sam.send(**group, content="two")
    await sam.add_members(**group, members=[js.bob])
    # The keys were left before the call returned.
    await sam.kill()
    await js.sees("bob", group, ["one", "two"])
    await sam.start()
    await sam.remove_member(**group, member=js.bob)
    assert await js.readers("ann", group) == {sam.user_id, js.ann}

    assert await sam.refusal("update_group", **group, settings={"history_last": 5}) == "invalid"
    await sam.update_group(**group, settings={"history": "none"})
    await sam.add_members(**group, members=[js.eve])
    await sam.send(**group, content=MARKER)
    await js.sees("eve", group, [MARKER])
    await js.sees("bob", group, ["one", "two"])
    state = await sam.conversation(**group)
    assert state["history_recipients"] == [js.bob] and state["notices"] == []


async def test_links_in_both_directions(js, sam, proxy):
    own = await create(sam, js.ann, settings={"history": "all"})
    await sam.send(**own, content="before")
    code = await sam.create_invite(**own)
    assert await sam.invites(**own) == [code]
    await js.call("bob.groups.join", code)
    await js.sees("bob", own, ["before"])
    await js.call("eve.groups.join", code.split("#")[0])
    assert (await sam.conversation(**own))["waiting"] == [js.eve]
    await sam.send(**own, content="waited")
    await sam.admit(**own, members=[js.eve])
    await js.sees("eve", own, ["before", "waited"])

    # After a removal, a key has a salt.
    await sam.remove_member(**own, member=js.eve)
    await js.call("bob.groups.leave", own)
    later = await sam.create_invite(**own)
    await js.call("bob.groups.join", later)
    await js.call("bob.send", own, "back")
    await sam.received("back")

    other = {"group_id": (await js.call("ann.groups.create", "Group", [js.bob]))["group_id"]}
    link = "https://chat.example/?invite=" + (await js.call("ann.groups.invite", other))["code"]
    assert await sam.refusal("join_group", code=link[:-3]) == "invalid"
    for text in ("joined", "returned"):
        assert await sam.join_group(code=link) == "joined"
        await sam.send(**other, content=text)
        assert not (await js.until(f"bob.got.message.find((each) => each.content === '{text}')")).get("unverified")
        await sam.leave_group(**other)
    sent = b"".join(path.encode() + body for path, body in proxy.requests)
    assert not any(each.split("#key=")[1].encode() in sent for each in (code, later, link))


async def test_links_that_need_approval(js, sam):
    own = await create(sam, settings={"approve_joins": True})
    assert (await js.call("ann.groups.join", await sam.create_invite(**own)))["status"] == "pending"
    await sam.approve_member(**own, member=js.ann)
    await js.call("ann.send", own, "approved by Sam")
    await sam.received("approved by Sam")

    made = await js.call("ann.groups.create", "Group", [], {"settings": {"approve_joins": True}})
    other = {"group_id": made["group_id"]}
    assert await sam.join_group(code=(await js.call("ann.groups.invite", other))["code"]) == "pending"
    await js.call("ann.groups.approve", other, sam.user_id)
    await js.call("ann.send", other, "approved by Ann")
    await sam.received("approved by Ann")


async def test_the_server_does_not_choose_the_first_readers(js, sam, proxy):
    await sam.start(encryption="on")
    plain = await create(sam, js.ann)
    await sam.add_members(**plain, members=[js.bob])
    assert not await sam.is_encrypted(**plain)
    with proxy.lying(LOG, listing(js.eve)):
        await sam.encrypt(**plain)
        new = {"group_id": await sam.create_encrypted_group(members=[js.ann, js.bob])}
        await sam.add_members(**new, members=[js.ann])
    for group in (plain, new):
        assert await js.readers("ann", group) == {sam.user_id, js.ann, js.bob}
    assert not has_added(proxy, js.eve)

    # A member who may not encrypt a group is left as before, and one who may takes the server's list with a notice.
    made = await js.call("ann.groups.create", "Group", [sam.user_id], {"encrypted": False})
    other = {"group_id": made["group_id"]}
    assert await sam.refusal("encrypt", **other) == "forbidden"
    await sam.send(**other, content="plain")
    await js.call("ann.groups.role", other, sam.user_id, "admin")
    await sam.encrypt(**other)
    await sam.update("encryption", kind="readers", conversation_id=other["group_id"], user_ids=[js.ann])


async def test_a_group_without_its_first_commit_gets_no_plaintext(js, sam, proxy):
    await sam.start(encryption="on")
    with proxy.ignoring(COMMITS, forbidden):
        assert await sam.refusal("create_encrypted_group", members=[js.ann]) == "change_pending"
        await sam.start(encryption="on")
        rows = await poll("the group is listed", 30, sam.conversations)
        group = {"group_id": rows[0]["conversation_id"]}
        assert await sam.refusal("send", **group, content=MARKER) == "forbidden"
    await sam.send(**group, content=MARKER)
    await js.sees("ann", group, [MARKER])


@pytest.mark.parametrize("commit", [forbidden, done])
async def test_a_removal_outlasts_the_server_and_a_crash(js, sam, proxy, commit):
    group = await create(sam, js.ann, js.eve)
    code = await sam.create_invite(**group)
    with proxy.ignoring("DELETE .*/members/", forbidden):
        assert await sam.refusal("remove_member", **group, member=js.ann) == "forbidden"
    with proxy.ignoring("DELETE .*/members/", done), proxy.ignoring(COMMITS, commit):
        assert await sam.refusal("remove_member", **group, member=js.eve) == "removal_pending"
        await sam.kill()
    await js.call("bob.groups.join", code)
    await sam.start()

    async def is_told():
        return js.eve not in await js.readers("ann", group)

    await poll("the removal is committed without a message", 30, is_told)
    await sam.send(**group, content=MARKER)
    await js.sees("ann", group, [MARKER])
    for label in ("eve", "bob"):
        assert MARKER not in await js.call(f"texts.bind(null, {label})", group)


async def test_a_removal_is_signed_although_its_lookup_was_held_back(js, sam, proxy):
    group = {"group_id": await sam.create_unencrypted_group(members=[js.ann, js.eve])}
    with proxy.ignoring("DELETE .*/members/", done), proxy.lying("/archive/lookup$", lambda _: {"records": []}):
        with proxy.holding(LOG) as arrival:
            removal = asyncio.create_task(sam.remove_member(**group, member=js.eve))
            await arrival
            await sam.encrypt(**group)
        await removal
    assert await js.readers("ann", group) == {sam.user_id, js.ann}


@pytest.mark.parametrize("is_committed", [True, False])
async def test_a_revoked_link_admits_nobody(js, sam, proxy, is_committed):
    group = await create(sam, js.ann)
    code = await sam.create_invite(**group)
    refusing = contextlib.nullcontext() if is_committed else proxy.ignoring(COMMITS, forbidden)
    with proxy.ignoring("DELETE .*/invites$", done), refusing:
        outcome = await sam.refusal("revoke_invite", **group, code=code)
        assert outcome == ("accepted" if is_committed else "change_pending")
        await js.call("eve.groups.join", code)
    await sam.send(**group, content=MARKER)
    assert (await sam.conversation(**group))["waiting"] == [js.eve]
    assert MARKER not in await js.call("texts.bind(null, eve)", group)


async def test_choices_outlast_a_denial_of_encryption(js, sam, proxy):
    proxy.alter_frame = lambda frame: None if "conversation_id" in frame else frame
    made = await js.call("ann.groups.create", "Group", [sam.user_id], {"settings": {"history": "all"}})
    group = {"group_id": made["group_id"]}
    code = (await js.call("ann.groups.invite", group))["code"]
    with (
        proxy.lying(LOG, lambda view: view | {"encrypted": False, "generation": 0, "epoch": 0, "entries": []}),
        proxy.ignoring("(DELETE|PATCH) /v1/groups/", done),
    ):
        await sam.revoke_invite(**group, code=code)
        await sam.update_group(**group, settings={"history": "none"})
    await sam.send(**group, content=MARKER)
    await js.call("eve.groups.join", code)
    assert (await sam.conversation(**group))["waiting"] == [js.eve]
    await js.call("ann.groups.add", group, [js.bob])
    await js.sees("bob", group, ["?not_for_device"])


async def test_an_admission_that_did_not_happen_is_no_success(js, sam, proxy):
    group = await create(sam, js.ann)
    assert await sam.refusal("admit", **group, members=[js.eve]) == "invalid"
    with proxy.ignoring("POST .*/members$", forbidden):
        assert await sam.refusal("add_members", **group, members=[js.eve]) == "forbidden"
    with proxy.ignoring("POST .*/members$", done), proxy.lying(LOG, listing(js.eve)):
        assert await sam.refusal("add_members", **group, members=[js.bob]) == "change_pending"
    assert not has_added(proxy, js.eve)


async def test_the_server_cannot_open_the_history(js, sam, proxy):
    group = await create(sam, settings={"history": "all"})
    await sam.send(**group, content=MARKER)
    with proxy.ignoring("PATCH /v1/groups/", done):
        await sam.update_group(**group, settings={"history": "none"})
    await sam.add_members(**group, members=[js.ann])
    await js.sees("ann", group, ["?not_for_device"])

    async def request():
        return (await sam.get(path="/v1/users/me/notes"))["notes"]

    await poll("Ann asks for the history", 30, request)
    await sam.start()
    await sam.send(**group, content="later")
    await js.sees("ann", group, ["?not_for_device", "later"])
    assert proxy.bodies("/encryption/notes") == []
