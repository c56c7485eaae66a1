"""The martlet.js of each release shares encrypted groups with the current one, which also opens its stores.

Each fixtures/COMMIT-sdk.tar.xz is from that commit's `tools/bundle-pages --folder`. Never replace one; add another.
"""

import json
import pathlib
import shutil
import tarfile

import pytest

from client import send_frame
from encrypted_clients import Clients, browser_clients, urls
from javascript import Program, bundle

FIXTURES = pathlib.Path(__file__).parent / "fixtures"


@pytest.fixture(scope="module", params=["b561689", "caa1f614", "d93cadf7", "49e3da27", "cc091b3c"])
def released(request, tmp_path_factory):
    folder = tmp_path_factory.mktemp("released")
    with tarfile.open(FIXTURES / f"{request.param}-sdk.tar.xz") as archive:
        archive.extractall(folder, filter="data")
    return folder


@pytest.fixture(params=["node", "chromium"])
async def js(request, released, module_cluster, browser, tmp_path):
    """Clients whose `open` uses the released SDK after `use(released)`, and the current one after `use(current)`."""
    use = "Object.assign(globalThis, { released, current: { connect }, use: (sdk) => void (connect = sdk.connect) })"
    if request.param == "node":
        async with Program() as program:
            await program.run(f"import('{(released / 'martlet.js').as_uri()}').then((released) => void {use})")
            yield await Clients(program, urls(module_cluster), tmp_path).start()
        return
    clients = await browser_clients(browser, module_cluster)
    main, mls = (json.dumps((released / name).read_text()) for name in ["martlet.js", "martlet-mls.js"])
    await clients.run(
        f"""(async () => {{
          const url = (text) => URL.createObjectURL(new Blob([text], {{ type: "text/javascript" }}));
          const released = await import(url({main}.replace('URL("martlet-mls.js"', `URL("${{url({mls})}}#"`)));
          {use};
        }})()"""
    )
    yield clients
    await clients.runtime.close()


async def open_accounts(js, *labels):
    """Signs up without a password, which is slow to hash."""
    for label in labels:
        await js.open(label, name=label)


async def say(js, sender, text, *readers):
    await js.run(f"{sender}.send(g, '{text}')")
    for reader in readers:
        await js.received(reader, text)


async def create_group(js, creator, *members):
    ids = ", ".join(f"{member}.user_id" for member in members)
    await js.run(f"{creator}.groups.create('G', [{ids}]).then((g) => {creator}.encrypt(globalThis.g = g.group_id))")


@pytest.mark.parametrize(("js", "creator"), [("node", "old"), ("chromium", "ann")], indirect=["js"])
async def test_both_versions_share_a_group(js, creator):
    await open_accounts(js, "ann", "bob", "cat")
    await js.run("use(released)")
    await open_accounts(js, "old")
    await create_group(js, creator, "ann" if creator == "old" else "old", "bob")
    await say(js, "old", "one", "ann", "bob")
    await js.run("ann.send(g, 'two').then((sent) => ann.edit(sent, 'edited'))")
    await js.until("old.got.update.some(({ content }) => content === 'edited')")

    await js.run(f"{creator}.groups.add(g, [cat.user_id])")
    await say(js, "bob", "three", "old", "ann", "cat")
    await js.run(f"{creator}.groups.remove(g, bob.user_id)")
    await say(js, "cat", "four", "old", "ann")
    await say(js, "old", "five", "ann", "cat")
    for label in ["old", "ann"]:
        assert await js.run(f"texts({label}, g)") == ["one", "edited", "three", "four", "five"]
        assert await js.run(f"{label}.encryption.conversation(g).then((state) => state.readers.length)") == 3
    assert await js.run("[ann, cat].flatMap(({ got }) => got.message.filter((m) => m.unverified))") == []


async def test_annotations_and_extras_do_not_disturb_the_released_sdk(released, module_cluster, tmp_path):
    async with Program(module=released / "martlet.js") as program:
        js = await Clients(program, urls(module_cluster), tmp_path).start()
        await open_accounts(js, "ann", "old")
        await js.run("ann.groups.create('G', [old.user_id]).then((group) => globalThis.g = group.group_id)")
        body = json.dumps(send_frame(await js.run("g"), "Poll", "p", True, extras={"poll": {"seq": 9}}))
        message = await js.run(f"ann.request('POST', '/v1/messages', {body})")
        await js.received("old", "Poll")
        await js.run(f"ann.request('PUT', '/v1/messages/{message['message_id']}/annotations/vote', {{ value: '1' }})")
        await say(js, "ann", "after", "old")
        assert await js.run("texts(old, g)") == ["Poll", "after"]
        assert await js.run("old.got.update") == []


async def test_the_released_sdk_works_with_the_current_engine(released, module_cluster, tmp_path):
    """A page from the cache of the release gets this pair when it starts after an upgrade."""
    shutil.copy(bundle().with_name("martlet-mls.js"), tmp_path)
    async with Program(module=pathlib.Path(shutil.copy(released / "martlet.js", tmp_path))) as program:
        js = await Clients(program, urls(module_cluster), tmp_path).start()
        await open_accounts(js, "ann", "bob")
        await create_group(js, "ann", "bob")
        await say(js, "ann", "one", "bob")
        await js.run("ann.send(g, 'two').then((sent) => ann.edit(sent, 'edited'))")
        await js.until("bob.got.update.some(({ content }) => content === 'edited')")
        for label in ["ann", "bob"]:
            assert await js.run(f"texts({label}, g)") == ["one", "edited"]
        assert await js.run("bob.conversations().then(([row]) => row.last_message_preview)") == "edited"
        assert await js.run("bob.search('edited').then((hits) => hits.map(shown))") == ["edited"]
        assert '"content":"edited"' in await js.run("ann.account.export()")


async def test_the_current_version_continues_from_released_stores(js):
    await js.run("use(released)")
    ann, bob, cat, eve = await js.sign_up("ann", "bob", "cat", "eve")
    await create_group(js, "ann", "bob", "cat")
    await say(js, "ann", "one", "bob", "cat")
    await js.run("ann.encrypt(bob.me).then(() => ann.send(bob.me, 'direct'))")
    await js.received("bob", "direct")
    assert await js.run("bob.search('direct').then((hits) => hits.map(shown))") == ["direct"]
    await js.run(f"ann.encryption.safetyNumber('{bob}').then(({{ number }}) => ann.encryption.verify('{bob}', number))")
    await js.run(f"ann.request('POST', `/v1/groups/${{g}}/members`, {{ user_ids: ['{eve}'] }})")
    code = await js.run("ann.encryption.recoveryCode()")
    await js.run("Promise.all([ann.close(), bob.close()])")
    await say(js, "cat", "while closed")

    await js.run("use(current)")
    for label in ["ann", "bob"]:
        await js.open(label)
        assert await js.run(f"texts({label}, g)") == ["one", "while closed"]
    assert await js.run("texts(bob, ann.me)") == ["direct"]
    for query, expected in {"di-rect": ["direct"], "d#": []}.items():
        assert await js.run(f"bob.search('{query}').then((hits) => hits.map(shown))") == expected
    assert await js.run("ann.encryption.recoveryCode()") == code
    assert await js.run(f"ann.encryption.safetyNumber('{bob}').then(({{ verified }}) => verified)")
    await say(js, "bob", "two", "ann", "cat")
    state = await js.run("ann.encryption.conversation(g)")
    assert (sorted(state["readers"]), state["waiting"]) == (sorted([ann, bob, cat]), [eve])

    await js.sign_in("tablet", ann)
    await js.run(f"tablet.encryption.restore('{code}')")
    await say(js, "tablet", "three", "ann", "bob", "cat")
    await js.until("texts(tablet, g).then((all) => all.join() === 'one,while closed,two,three')")
    assert await js.run("tablet.encryption.conversation(g).then(({ waiting }) => waiting)") == [eve]


@pytest.mark.parametrize("js", ["node"], indirect=True)
async def test_the_released_sdk_writes_to_the_standby(js):
    [ann] = await js.sign_up("ann")
    code = await js.run("ann.encryption.recoveryCode()")
    await js.run("use(released)")
    await open_accounts(js, "old")
    await js.run("use(current), ann.signOut()")
    await js.run("old.encrypt(ann.me).then(() => old.send(ann.me, 'waits')).then(() => old.close())")
    await js.sign_in("phone", ann)
    await js.run(f"phone.encryption.restore('{code}')")
    assert await js.run("texts(phone, old.me)") == ["waits"]
