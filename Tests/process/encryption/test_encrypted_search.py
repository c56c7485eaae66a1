"""The index with which a device searches encrypted chats."""

import json

import pytest

from administration import Operator
from checks import poll
from encrypted_clients import MARKER, files_with
from javascript import ROOT

CASES = json.loads((ROOT / "Tests/web/search-cases.json").read_text())
FOUND = """void (globalThis.found = (chat, query, options) =>
  chat.search(query, options).then((hits) => hits.partial ? "partial" : hits.map(shown)))"""
CONFIG = {"limits.send_rate_per_second": 10_000, "limits.send_burst": 10_000, "limits.frame_rate_per_second": 50_000}

pytestmark = [pytest.mark.cluster(config=CONFIG), pytest.mark.js(script=FOUND, shared=True)]


@pytest.fixture
async def js(js):
    """Ann and Bob have signed up."""
    await js.sign_up("ann", "bob")
    return js


async def finds(js, label, query, expected):
    """Waits, because a change takes a moment to reach the device and the list of conversations."""

    async def probe():
        assert await js.run(f"found({label}, {json.dumps(query)})") == expected
        return True

    await poll(f"{label} finds {expected}", 30, probe)


async def stores(tmp_path, label, text, expected=True):
    async def probe():
        return any(f"{label}.keys-" in path for path in files_with(text, tmp_path)) == expected

    await poll(f"{label}'s index has {text}: {expected}", 30, probe)


@pytest.mark.parametrize("is_encrypted", [False, True])
async def test_the_server_and_the_device_find_the_same(js, is_encrypted):
    if is_encrypted:
        await js.run("ann.encrypt(bob.me)")
    seqs = []
    for message in CASES["messages"]:
        arguments = json.dumps([message["content"], {"message_type": message.get("message_type", "text")}])
        seqs.append(await js.run(f"ann.send(bob.me, ...{arguments}).then(({{ seq }}) => seq)"))
    for case in CASES["searches"]:
        options = f"{{ conversation: ann.me, has: {json.dumps(case.get('has'))} ?? undefined }}"
        hits = await js.run(f"bob.search({json.dumps(case['query'])}, {options}).then((all) => all.map((m) => m.seq))")
        assert hits == [seqs[place] for place in case["finds"]], case


@pytest.mark.parametrize("is_encrypted", [False, pytest.param(True, marks=pytest.mark.slow)])
async def test_text_is_found_as_people_remember_it(js, is_encrypted):
    if is_encrypted:
        await js.run("ann.encrypt(bob.me)")
    for kind in CASES["kinds"]:
        arguments = json.dumps([kind["content"], {"message_type": kind.get("message_type", "text")}])
        await js.run(f"ann.send(bob.me, ...{arguments}).then((sent) => globalThis.last = sent)")
        searches = [[query, {}] for query in kind.get("finds", []) + kind.get("misses", [])] + [["", {"has": "link"}]]
        hits = await js.run(
            f"""(async () => {{
              const all = [];
              for (const [query, filters] of {json.dumps(searches)}) {{
                const [hit] = await bob.search(query, {{ conversation: ann.me, limit: 1, ...filters }});
                if (hit?.seq === last.seq) all.push(query);
              }}
              return all;
            }})()"""
        )
        assert hits == kind.get("finds", []) + [""] * kind.get("link", False), kind


async def test_a_new_device_indexes_everything_and_keeps_it_and_its_words(js, tmp_path):
    await js.run("ann.send(bob.me, 'note plain').then(() => ann.encrypt(bob.me))")
    await js.run("Promise.all(Array.from({ length: 130 }, (_, n) => ann.send(bob.me, `note n${n}x`)))", 90)
    await js.received("bob", "note n129x")
    await stores(tmp_path, "bob", "note n0x", False)
    await js.link("second", "bob")
    await js.run("second.close()")
    await js.open("second", search_index=True)
    await stores(tmp_path, "second", "note plain")

    await js.run("second.close()")
    await js.open("second")
    await js.run("void (globalThis.asked = [], fetch = (url, more) => (asked.push(url), realFetch(url, more)))")
    assert await js.run("found(second, 'N0X')") == ["note n0x"]
    assert await js.run("second.search('plain').then(([hit]) => hit.before_encryption)")
    pages = """(async () => {
      const all = [];
      for (let cursor, page; cursor !== null; cursor = page.next_cursor) {
        all.push(...page = await second.search('note', { cursor, limit: 70 }));
      }
      return all.map(shown);
    })()"""
    assert await js.run(pages) == [f"note n{n}x" for n in reversed(range(130))] + ["note plain"]
    assert [url for url in await js.run("asked") if "/search" in url or "/messages" in url] == []


async def test_the_index_follows_changes_and_leaves_with_the_keys(js, tmp_path):
    await js.run("ann.encrypt(bob.me)")
    for name in ["edited", "deleted", "hidden", "kept"]:
        await js.run(f"ann.send(bob.me, 'note {name}{MARKER}').then((sent) => globalThis.{name} = sent)")
    for label in ["ann", "bob"]:
        await finds(js, label, "note", [f"note {name}{MARKER}" for name in ["kept", "hidden", "deleted", "edited"]])

    await js.run("bob.remove(hidden, 'me').then(() => bob.close())")
    await js.run("ann.edit(edited, 'note new').then(() => ann.remove(deleted)).then(() => ann.react(kept, '👍'))")
    await js.open("bob")
    await finds(js, "bob", "note", [f"note kept{MARKER}", "note new"])
    await finds(js, "ann", "note", [f"note kept{MARKER}", f"note hidden{MARKER}", "note new"])
    await js.until("bob.search('kept').then(([hit]) => hit.reactions?.[0]?.emoji === '👍')")
    for name in ["edited", "deleted", "hidden"]:
        await stores(tmp_path, "bob", name + MARKER, False)

    await js.run("bob.clear(ann.me).then(() => ann.send(bob.me, 'note later'))")
    await finds(js, "bob", "note", ["note later"])
    await stores(tmp_path, "bob", "kept" + MARKER, False)
    await js.run("ann.signOut()")
    assert list(tmp_path.glob("ann.keys-*")) == []


async def test_a_disappearing_message_leaves_although_the_server_says_nothing(js, tmp_path):
    await js.run(f"ann.encrypt(bob.me).then(() => ann.send(bob.me, 'note {MARKER}', {{ expires_in_ms: 600_000 }}))")
    await finds(js, "bob", "note", [f"note {MARKER}"])
    await js.run("bob.close()")
    await stores(tmp_path, "bob", MARKER)
    await js.run("void (globalThis.realNow = Date.now, Date.now = () => realNow() + 601_000)")
    try:
        await js.open("bob")
        await stores(tmp_path, "bob", MARKER, False)
        await finds(js, "bob", "note", [])
    finally:
        await js.run("void (Date.now = realNow)")


async def test_what_retention_has_removed_is_not_found(js):
    await js.run("ann.encrypt(bob.me).then(() => ann.send(bob.me, 'note old')).then((sent) => globalThis.old = sent)")
    await js.run("ann.send(bob.me, 'note new')")
    await finds(js, "bob", "note", ["note new", "note old"])
    await js.run(r"intercept(/\/messages\?/, (page) => ({ ...page, gone_up_to_seq: old.seq }))")
    assert await js.run("found(bob, 'note', { conversation: ann.me })") == ["note new"]


async def test_a_search_of_all_chats_learns_of_a_groups_retention(js, module_cluster, tmp_path):
    group = await js.run("ann.groups.create('Brief', [bob.user_id]).then((group) => globalThis.brief = group.group_id)")
    await js.run("ann.encrypt(brief).then(() => ann.send(brief, 'note fleeting'))")
    await js.received("bob", "note fleeting")
    assert await js.run("found(bob, 'note', { conversation: brief })") == ["note fleeting"]
    await Operator(module_cluster).ok("PATCH", "/groups/{}", group, body={"retention_ms": 1_000})

    async def is_deleted():
        page = await js.run("ann.request('GET', `/v1/conversations/${brief}/messages`)")
        return page.get("gone_up_to_seq") == page["newest_seq"]

    await poll("retention has deleted the message", 30, is_deleted)
    await finds(js, "bob", "note", [])
    await stores(tmp_path, "bob", "note fleeting", False)
