"""martlet.js: extras, annotations, polls and stars, in plaintext and encrypted chats."""

import json

import pytest

from api_steps import eventually
from encrypted_clients import MARKER, files_with

both = pytest.mark.parametrize("is_encrypted", [False, True])

HELPERS = """(Object.assign(globalThis, {
  fetched: async (chat, { conversation_id, message_id }) =>
    (await chat.history({ conversation_id })).find((each) => each.message_id === message_id),
  pollOn: async (chat) => (await fetched(chat, p)).poll,
  follow(chat, message) {
    chat.followed = message;
    // A device that is still catching up gets the message itself, with the annotations that it has by then.
    chat.on('message', (each) => void (each.message_id === message.message_id && (chat.followed = each)));
    chat.on('annotations', (change) => {
      if (change.message_id === message.message_id) chat.followed = chat.withAnnotations(chat.followed, change);
    });
  },
}), 0)"""
QUESTION = {"question": "Where?", "options": ["Sea", "Hills", "Home"]}

pytestmark = pytest.mark.js(script=HELPERS, shared=True)


async def group_with_poll(js, is_encrypted, settings=None, **poll):
    """Ann's group `g` with Bob and Cat, and her poll `p`."""
    users = await js.sign_up("ann", "bob", "cat")
    options = json.dumps({"encrypted": is_encrypted, "settings": settings or {}})
    await js.run(f"ann.groups.create('G', {json.dumps(users[1:])}, {options}).then((g) => globalThis.g = g)")
    await js.run(f"ann.poll(g, {json.dumps(QUESTION | poll)}).then((p) => follow(ann, globalThis.p = p))")
    return users


@both
async def test_voting_in_an_admin_only_group(js, is_encrypted):
    ann, bob, cat = await group_with_poll(js, is_encrypted, {"send": "admins"})
    await js.received("bob", "📊 Where?\n1. Sea\n2. Hills\n3. Home")
    assert await js.run("bob.got.message.at(-1).poll.counts") == [0, 0, 0]
    await js.run("Promise.all([bob.vote(p, [1]), bob.vote(p, [2]), bob.vote(p, [0]), cat.vote(p.message_id, [0])])")
    await js.run("ann.vote(p, [2])")
    await js.until("String(ann.followed.poll.counts) === '2,0,1'")
    poll = await js.run("pollOn(cat)")
    assert (sorted(poll["voters"][0]), poll["voters"][2], poll["own"]) == (sorted([bob, cat]), [ann], [0])
    assert (poll["total"], poll["unreadable"], poll["closed"]) == (3, 0, False)
    assert await js.run("ann.conversation(g).then((row) => row.unread_count)") == 0

    for indexes in ["[0, 1]", "[3]", "[-1]", "[0.5]", "['0']", "0"]:
        assert await js.refusal(f"bob.vote(p, {indexes})") == "invalid_request"
    await js.run("cat.vote(p, [])")
    await js.run("bob.annotate(p, 'vote', 'nonsense')")
    await js.until("String(ann.followed.poll.counts) === '0,0,1' && ann.followed.poll.unreadable === 1")

    assert await js.refusal("bob.closePoll(p)") == "forbidden"
    await js.run("ann.closePoll(p)")
    assert await js.refusal("bob.vote(p, [1])") == "annotation_closed"
    assert (await js.run("pollOn(bob)"))["closed_by"] == ann
    await js.until("ann.followed.poll.closed")

    copy = await js.run("fetched(bob, p).then((message) => bob.forward(message, cat.me))")
    assert (copy["poll"]["question"], copy["poll"]["total"], copy["poll"]["closed"]) == ("Where?", 0, False)


@both
async def test_stars_are_private_follow_the_account_and_go_with_their_message(js, is_encrypted):
    await group_with_poll(js, is_encrypted)
    await js.run("ann.send(g, 'keep').then((m) => globalThis.m = m)")
    await js.link("tablet", "bob")
    await js.run("fetched(tablet, m).then((message) => follow(tablet, message))")
    await js.run("Promise.all([bob.star(m), bob.star(p.message_id)])")
    await js.until("tablet.followed.starred")
    starred = "{}.starred().then((list) => list.map((each) => each.poll?.question ?? each.text))"
    await eventually("the index has the stars", lambda: js.run(starred.format("tablet")), ["keep", "Where?"])
    assert await js.run(starred.format("ann")) == []
    assert await js.run("fetched(ann, m).then((message) => message.annotations ?? [])") == []

    await js.run("tablet.star(m, false)")
    await js.until("!tablet.followed.starred")
    assert await js.run(starred.format("bob")) == ["Where?"]
    await js.run("ann.remove(p)")
    assert await js.run(starred.format("bob")) == []


async def test_a_newcomer_gets_the_votes_and_the_server_sees_nothing(js, module_cluster):
    await group_with_poll(js, True, {"history": "all"}, question=MARKER, multiple=True)
    await js.run("Promise.all([bob.vote(p, [0, 2]), ann.vote(p, [2])])")
    longest = json.dumps(MARKER.ljust(510, "x"))
    await js.run(f"Promise.all(['n'.repeat(32), 'private.note'].map((kind) => ann.annotate(p, kind, {longest})))")
    assert await js.refusal(f"ann.annotate(p, 'note', {longest} + 'x')") == "invalid_request"
    await js.run("ann.edit(p, 'A new line')")
    await js.sign_up("dan")
    await js.run("ann.groups.add(g, [dan.user_id])")
    await js.until("pollOn(dan).then((poll) => String(poll?.counts) === '1,0,2')")
    assert await js.run("pollOn(dan).then((poll) => poll.shared_by === ann.user_id)")
    await js.run("dan.vote(p, [1])")
    poll = await js.run("pollOn(cat)")
    assert poll["counts"] == [1, 1, 2] and not poll.get("shared_by")
    assert files_with(MARKER, module_cluster.directory) == []


async def test_a_device_from_after_a_new_secret_can_change_a_vote(js):
    await group_with_poll(js, True)
    await js.link("stolen", "bob")
    await js.run("bob.vote(p, [0]).then(() => bob.vote(p, [1]))")
    await js.until("String(ann.followed.poll.counts) === '0,1,0'")
    await js.until("pollOn(stolen).then((poll) => poll.total === 1)")
    await js.run("stolen.account.login().then(({ device_id }) => bob.account.revoke(device_id))")
    await js.link("tablet", "bob")
    await js.until("fetched(tablet, p).then((m) => !m.unverified && m.poll.total === 1)")
    await js.run("tablet.vote(p, [2])")
    assert (await js.run("pollOn(ann)"))["counts"] == [0, 0, 1]


async def test_a_poll_from_before_encryption_takes_encrypted_votes(js):
    await group_with_poll(js, False)
    await js.run("Promise.all([bob.vote(p, [0]), bob.star(p)])")
    await js.run("ann.encrypt(g)")
    await js.run("cat.vote(p, [1])")
    await js.until("ann.followed.poll.counts[1] === 1")
    assert await js.run("fetched(bob, p).then(({ poll, starred }) => [poll.counts, starred])") == [[1, 1, 0], True]


async def test_bad_input_is_refused(js):
    await js.sign_up("ann", "bob")
    polls = [{"question": " "}, {"question": "x" * 301}, {"options": ["a"]}, {"options": ["a", "a "]}]
    polls += [{"options": list("abcdefghijklm")}, {"options": ["a", 1]}, {"multiple": "yes"}]
    calls = [f"poll(bob.me, {json.dumps(QUESTION | each)})" for each in polls] + ["poll(bob.me)"]
    extras = ["[]", "'text'", "{ a: 'x'.repeat(16_380) }", "{ a: [[[[[[[[1]]]]]]]] }"]
    calls += [f"send(bob.me, 'a', {{ extras: {each} }})" for each in extras]
    deepest = "{ poll: { options: [[[[[[1]]]]]] } }"
    await js.run(f"ann.send(bob.me, 'a', {{ extras: {deepest} }}).then((m) => globalThis.m = m)")
    calls += ["vote(m, [0])", "closePoll(m)"]
    calls += [f"annotate(m, {each})" for each in ["'..', 'a'", "'a/b', 'a'", "'a', 1"]]
    for call in calls:
        assert await js.refusal("ann." + call) == "invalid_request", call
    assert await js.run("fetched(bob, m).then(({ poll, text }) => [!poll, text])") == [True, "a"]
