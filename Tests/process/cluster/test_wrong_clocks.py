"""Age erases only what is really that old (rule Y7). TimeProofTests and WrongClockTests have the details."""

import asyncio
import os
import re
import time

import pytest

from administration import Operator
from api_steps import eventually, new_users
from checks import poll
from encrypted_clients import Clients, urls
from javascript import Program
from media import Files
from mock_provider import MockProvider, Person
from real_providers import Authelia
from shifted_clocks import DAY, HOUR, YEAR, ShiftedClocks
from test_single_sign_on import Site, renewed

AHEAD = "ahead of the time that has provably passed"
BEHIND = "behind a time that it has already reached"
RETENTION = 5 * DAY
# Seconds for which a node runs to show that it does nothing. It looks for old data every second or two.
WATCH = 3


@pytest.fixture
def clocks(servers):
    servers.common |= {"cluster.partitions": 1, "limits.retention_ms": RETENTION * 1_000}
    return ShiftedClocks(servers)


async def texts(user, chat, node=1, query=""):
    page = await user.ok("GET", f"/conversations/{chat}/messages?order=asc{query}", node=node)
    return [message["content"] for message in page["messages"] if not message.get("deleted")]


async def shows(user, chat, expected, node=1, query=""):
    await eventually(f"node {node} shows {expected}", lambda: texts(user, chat, node, query), expected)


async def witnessed_timers(servers, user):
    """Sends messages that disappear after ten minutes, twenty minutes and a day, to a group without retention.

    Returns a function that tells the last of them that is erased. Reads hide them sooner, but only erasure sends
    an update.
    """
    group = (await user.ok("POST", "/groups", {"name": "Timers", "member_ids": []}))["group_id"]
    await Operator(servers).ok("PATCH", "/groups/{}", group, body={"retention_ms": 0})
    minutes = {}
    async with user.connect(1, "witness") as witness:
        for each in (10, 20, 24 * 60):
            sent = await witness.sent(group, "timer", group=True, expires_in_ms=each * 60_000)
            minutes[sent["message_id"]] = each

    async def last_erased():
        frames = (await user.ok("GET", "/poll?device=witness&wait_ms=0"))["events"]
        return max((minutes.get(frame["message_id"], 0) for frame in frames if frame["type"] == "update"), default=0)

    return last_erased


async def erased(servers):
    """How many messages the running processes have erased, by reason. A change of leader can leave some uncounted."""
    counts = {}
    for number in servers.numbers:
        metrics = (await servers.http(servers.admin_port(number), "GET", "/metrics")).text
        for reason, count in re.findall(r'^martlet_messages_erased_total\{reason="(\w+)"\} ([1-9]\d*)', metrics, re.M):
            counts[reason] = counts.get(reason, 0) + int(count)
    return counts


async def clock_warnings(servers, text, count, node=1):
    async def found():
        warnings = (await servers.view(node))["warnings"]
        return [text in warning["summary"] for warning in warnings if warning["kind"] == "clock"]

    await eventually(f"{count} clock warnings", found, [True] * count)


async def precious_chat(servers):
    """Returns its first user and its ID. One message in it disappears after ten minutes, and one after twenty."""
    ann, bob = await new_users(servers, "ann", "bob")
    for minutes in (10, 20):
        await ann.send(bob, "brief", expires_in_ms=minutes * 60_000)
    await ann.send(bob, "fleeting", expires_in_ms=DAY * 1_000)
    return ann, bob, (await ann.send(bob, "precious"))["conversation_id"]


async def erases_only_the_next_brief_message(servers, clocks):
    """Its time really passes. Once it is gone, the leader has looked at all messages under the present clock."""
    clocks.skip(11 * 60)
    await eventually("only what is really due is erased", lambda: erased(servers), {"disappearing": 1})


@pytest.mark.guarantee("G14", "G15")
async def test_all_clocks_years_ahead_hide_but_erase_nothing(servers, clocks):
    await servers.form(3)
    ann, bob, chat = await precious_chat(servers)
    last_erased = await witnessed_timers(servers, ann)
    files = Files(servers)

    async def upload(is_sent):
        media = (await files.create(1, ann.id, os.urandom(100)))["media_id"]
        return media, is_sent and await ann.send(bob, "{}", message_type="file", media=[media])

    async def download(media, user):
        return (await files.asked(1, "GET", f"/v1/media/{media}", user.id))[0]

    (shared, _), (unused, _) = await upload(True), await upload(False)
    group = (await ann.ok("POST", "/groups", {"name": "Choir", "member_ids": []}))["group_id"]
    invite = (await ann.ok("POST", f"/groups/{group}/invites", {"expires_in_ms": DAY * 1_000}))["code"]

    async def assert_hidden(then_erased):
        await clock_warnings(servers, AHEAD, 3)
        for number in servers.numbers:
            await shows(bob, chat, [], number)
            await shows(bob, chat, [], number, "&stale_ok=1")
        assert await download(shared, bob) == 404
        assert await bob.listed("last_message_preview", "unread_count") == [("", 0)]
        assert (await bob.call("POST", f"/invites/{invite}/join")).status in (404, 410)
        # The leader often changes at this jump, because each node first sees only its own clock move.
        clocks.skip(11 * 60)
        await eventually("only what is really due is erased", last_erased, then_erased)

    clocks.set_error(10 * YEAR)
    await assert_hidden(then_erased=10)
    await servers.kill(1, 2, 3)
    await servers.start(1, 2, 3)
    await assert_hidden(then_erased=20)

    # A new invite removes expired ones, and the round that releases a deleted message's file removes unused uploads.
    await ann.ok("POST", f"/groups/{group}/invites")
    deleted, message = await upload(True)
    await ann.ok("DELETE", f"/messages/{message['message_id']}?for=everyone")
    await eventually("the deleted message's file is released", lambda: download(deleted, ann), 404)

    clocks.set_error(0)
    await clock_warnings(servers, AHEAD, 0)
    for number in servers.numbers:
        await shows(bob, chat, ["fleeting", "precious", "{}"], number, "&stale_ok=1")
    assert await download(shared, bob) == 200
    await ann.send(bob, "{}", message_type="file", media=[unused])
    assert await download(unused, bob) == 200
    await bob.ok("POST", f"/invites/{invite}/join")


@pytest.mark.guarantee("G15")
async def test_after_downtime_no_path_shows_what_has_expired_meanwhile(servers, clocks):
    await servers.form(1)
    ann, bob = await new_users(servers, "ann", "bob")
    group = (await ann.ok("POST", "/groups", {"name": "Brief", "member_ids": [bob.id]}))["group_id"]
    await Operator(servers).ok("PATCH", "/groups/{}", group, body={"retention_ms": HOUR * 1_000})
    await ann.send(bob, "lasting")
    timed, old = await ann.send(bob, "fleeting", expires_in_ms=HOUR * 1_000), await ann.send(group, "fleeting")
    chats = [timed["conversation_id"], group]
    await eventually("both are previewed", lambda: bob.listed("last_message_preview"), [("fleeting",)] * 2)
    for chat, sent in zip(chats, (timed, old), strict=True):
        await bob.ok("PATCH", f"/conversations/{chat}/settings", {"pinned": True})
        await bob.ok("PUT", f"/messages/{sent['message_id']}/reaction", {"emoji": "👍"})
    await servers.kill(1)
    clocks.set_error(9 * HOUR)
    await servers.start(1)
    await clock_warnings(servers, AHEAD, 1)

    async with bob.connect() as phone:
        assert "lasting" in str(phone.frames) and "fleeting" not in str(phone.frames)
    paths = ["/conversations", "/poll?device=tablet&wait_ms=0", f"/search?from={ann.id}"]
    paths += [f"/conversations/{chat}{rest}" for chat in chats for rest in ("", "/messages", "/messages?stale_ok=1")]
    for path in paths:
        assert not re.search("fleeting|👍", str(await bob.ok("GET", path))), path
    assert await bob.refused("PUT", f"/messages/{timed['message_id']}/reaction", {"emoji": "🎉"}) == (410, "gone")
    assert await ann.refused("GET", f"/messages/{old['message_id']}/info") == (404, "not_found")
    assert await erased(servers) == {}


async def test_the_first_message_after_a_suspend_has_the_new_date(servers, clocks):
    await servers.form(1)
    ann, bob = await new_users(servers, "ann", "bob")
    for _ in range(5):
        clocks.skip(2 * RETENTION)
        sent = await ann.send(bob, "awake")
        assert sent["timestamp"] / 1_000 == pytest.approx(clocks.true_time, abs=60)


async def test_an_encrypted_disappearing_message_is_readable_afterwards(servers, clocks, tmp_path):
    servers.common |= {"accounts.sign_up": "open", "encryption.default": None}
    await servers.form(1)
    await precious_chat(servers)
    async with Program() as program:
        js = await Clients(program, urls(servers), tmp_path).start()
        members = [await js.open(label, name=label) for label in ("ann", "online", "away")]
        for label in ("ann", "online", "away"):
            await js.until(f"{label}.encryption.status().then((status) => status === 'ready')")
        await js.run(f"ann.groups.create('G', {members[1:]}, {{ encrypted: true }}).then((g) => globalThis.group = g)")
        await js.run("away.close()")
        await js.run(f"ann.send(group.group_id, 'fleeting', {{ expires_in_ms: {DAY * 1_000} }})")
        await js.received("online", "fleeting")

        clocks.set_error(10 * YEAR)
        await clock_warnings(servers, AHEAD, 1)
        await erases_only_the_next_brief_message(servers, clocks)
        await js.run("online.close()")
        await js.open("online")
        assert await js.run("texts(online, { group_id: group.group_id })") == []
        await js.run("online.close()")

        clocks.set_error(0)
        await clock_warnings(servers, AHEAD, 0)
        for label in ("online", "away"):
            await js.open(label)
            read = f"texts({label}, {{ group_id: group.group_id }})"
            await eventually(f"{label} reads it", lambda read=read: js.run(read), ["fleeting"])


async def test_neither_a_strict_member_nor_a_wrong_clock_ends_a_single_sign_on(servers, clocks, tmp_path):
    provider, person = MockProvider(tmp_path), Person()
    try:
        # The provider's clock stays right, so the node would take its ID tokens for expired.
        provider.renews_id_token = False
        servers.common |= {key: str(value) for key, value in provider.config.items()}
        servers.common |= {"accounts.oidc.renew_ms": 1_000, "accounts.oidc.session_max_ms": 1_000}
        await servers.form(1)
        # As a gateway, it never leads the partition.
        servers.configure(2, {"accounts.oidc.session_max_ms": HOUR * 1_000, "node.weight": 0})
        await servers.start(2)
        await servers.warns(1, "accounts.oidc.session_max_ms differs")
        site = Site(servers, provider)
        session = await site.sign_in(person)
        await renewed(person, 2)
        assert (await site.me(session)).status == 200

        clocks.set_error(10 * YEAR)
        await clock_warnings(servers, f"3650 days {AHEAD}", 2)
        await asyncio.sleep(WATCH)
        clocks.set_error(12 * HOUR)
        await clock_warnings(servers, f"12 hours {AHEAD}", 2)
        await renewed(person, 1)
        clocks.set_error(0)
        await clock_warnings(servers, AHEAD, 0)

        async def status():
            return (await site.me(session)).status

        await eventually("the session continues", status, 200)
    finally:
        provider.stop()


async def test_tokens_that_expired_during_downtime_do_not_use_up_authelias_limit(servers, clocks, tmp_path):
    provider = Authelia(tmp_path)
    try:
        servers.common |= {key: str(value) for key, value in provider.config.items()}
        servers.common |= {"accounts.oidc.scopes": ["offline_access"], "cluster.partitions": 32}
        await servers.form(1)
        site, people = Site(servers, provider), [Person(exp=int(time.time()) + DAY) for _ in range(20)]
        sessions = [await site.sign_in(each) for each in people]
        await servers.kill(1)
        clocks.skip(40 * 60)
        await servers.start(1)
        # These tokens will be due, but still good.
        recent = [Person(exp=int(time.time()) + DAY) for _ in range(20)]
        for person in recent:
            await site.sign_in(person)
        await servers.kill(1)
        for person in people:
            person.grants[0].is_revoked = True
        clocks.skip(65 * 60)
        await servers.start(1)

        async def lapsed():
            users = await Operator(servers).all("/users", "users")
            return sum(user["single_sign_on"] == "lapsed" for user in users)

        async def continued():
            return sum(person.renewals for person in recent)

        await eventually("every expired session has ended", lapsed, 20)
        assert sum(person.renewals for person in people) == 12
        await eventually("the good tokens are renewed", continued, 20)
        assert (await site.sign_in(people[-1]))["user_id"] == sessions[-1]["user_id"]
    finally:
        provider.stop()


async def test_after_a_boot_in_1970_and_a_steady_hour_only_old_messages_go(servers, clocks):
    await servers.form(1)
    ann, bob = await new_users(servers, "ann", "bob")
    before = await ann.send(bob, "before")
    chat = before["conversation_id"]
    await servers.kill(1)
    clocks.set_error(DAY - int(time.time()))
    await servers.start(1)
    await clock_warnings(servers, BEHIND, 1)
    await ann.send(bob, "in 1970")
    dates = [message["timestamp"] / 1_000 for message in await ann.history(chat)]
    assert len(dates) == 2 and dates[0] < dates[1] < clocks.true_time + 60

    # The corrected clock shows that the server was off for longer than it keeps messages.
    clocks.set_error(2 * RETENTION)
    await clock_warnings(servers, AHEAD, 1)
    await shows(bob, chat, ["in 1970"])
    assert await erased(servers) == {}
    await clocks.skip_steady_hour(1)
    await eventually("the old message is erased", lambda: erased(servers), {"retention": 1})
    await servers.logs(1, "erased messages by age")
    await clock_warnings(servers, AHEAD, 0)
    assert await texts(bob, chat) == ["in 1970"]


@pytest.mark.guarantee("G15")
async def test_future_dates_are_corrected_on_one_node(servers, clocks):
    await servers.form(1)
    ann, bob, cat = await new_users(servers, "ann", "bob", "cat")
    quiet, busy = [(await ann.send(other, "before"))["conversation_id"] for other in (bob, cat)]
    clocks.set_error(YEAR)
    await shows(bob, quiet, [])
    await ann.send(cat, "fleeting", expires_in_ms=HOUR * 1_000)
    await ann.send(bob, "meanwhile")
    assert (await ann.history(quiet))[-1]["timestamp"] / 1_000 > clocks.true_time + YEAR - DAY
    await servers.kill(1)
    clocks.set_error(0)
    await servers.start(1)

    async def is_on_top():
        await ann.send(cat, "afterwards")
        return await ann.listed("conversation_id") == [(busy,), (quiet,)]

    await poll("the chat with the newest message is on top", 60, is_on_top, every=0.5)
    assert abs((await ann.history(busy))[-1]["timestamp"] / 1_000 - clocks.true_time) < HOUR
    clocks.skip(2 * HOUR)
    await eventually("the disappearing message goes on time", lambda: erased(servers), {"disappearing": 1})
    assert await texts(bob, quiet) == ["before", "meanwhile"]
    clocks.skip(RETENTION)
    await shows(bob, quiet, [])
    await clock_warnings(servers, AHEAD, 0)


async def test_a_node_that_joins_under_a_wrong_clock_erases_nothing(servers, clocks):
    await servers.form(1)
    _, bob, chat = await precious_chat(servers)
    clocks.set_error(10 * YEAR)
    await servers.start(2)
    await servers.sees(2, "replicas", {2: 1})
    # Only a node that has learned the proven time warns.
    await clock_warnings(servers, AHEAD, 2, node=2)
    await servers.succeed(2, "decommission", "node1")
    await servers.sees(2, "state", {1: "left"})
    await servers.kill(1)
    await erases_only_the_next_brief_message(servers, clocks)
    await shows(bob, chat, [], 2)
    clocks.set_error(0)
    await shows(bob, chat, ["brief", "fleeting", "precious"], 2)


@pytest.mark.parametrize(("at_backup", "at_restore"), [(0, 10), (10, 10), (10, 0)])
async def test_a_restore_erases_nothing_if_a_clock_is_years_ahead(servers, clocks, tmp_path, at_backup, at_restore):
    await servers.form(1)
    ann, bob = await new_users(servers, "ann", "bob")
    chat = (await ann.send(bob, "precious"))["conversation_id"]
    clocks.set_error(at_backup * YEAR)
    await servers.succeed(1, "backup", tmp_path / "backup")
    await servers.destroy(1)
    clocks.set_error(at_restore * YEAR)
    await servers.succeed(1, "restore", tmp_path / "backup")
    await servers.start(1)
    if at_restore:
        await shows(bob, chat, [])
        await asyncio.sleep(WATCH)
    clocks.set_error(0)
    await shows(bob, chat, ["precious"])
    assert await erased(servers) == {}
    await ann.send(bob, "afterwards")
    assert abs((await ann.history(chat))[-1]["timestamp"] / 1_000 - clocks.true_time) < HOUR


async def test_a_damaged_clock_file_erases_nothing_before_the_hour(servers, clocks):
    await servers.form(1)
    _, bob, chat = await precious_chat(servers)
    await servers.kill(1)
    path = servers.data(1) / "CLOCK"
    path.write_bytes(path.read_bytes()[:20])
    clocks.set_error(10 * YEAR)
    await servers.start(1)
    await servers.logs(1, "ignoring the stored time")
    await shows(bob, chat, [])
    await asyncio.sleep(WATCH)
    clocks.set_error(0)
    await shows(bob, chat, ["brief", "brief", "fleeting", "precious"])
    await clocks.skip_steady_hour(1)
    await erases_only_the_next_brief_message(servers, clocks)


async def test_compact_believes_downtime_only_after_the_retention_was_shortened(servers, clocks):
    await servers.form(1)
    _, bob, chat = await precious_chat(servers)
    await servers.kill(1)
    clocks.set_error(10 * DAY)
    await servers.start(1)
    await shows(bob, chat, [])
    assert "not erased until the clock has been steady" in await servers.succeed(1, "compact")
    assert await erased(servers) == {}

    await servers.restart(1, {"limits.retention_ms": DAY * 1_000})
    await clock_warnings(servers, AHEAD, 1)
    await servers.succeed(1, "compact")
    assert sum((await erased(servers)).values()) >= 4
