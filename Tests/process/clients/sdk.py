"""martlet.js in Node and Deno against three real nodes.

    Tests/process/run sdk             everything
    Tests/process/run sdk --types     only the types: needs no nodes

Each message exactly once and in order through the death of nodes and of the program itself, receipts, refusals, accounts and
their tokens; and its types. What a browser adds is in `webchat`.
"""

import asyncio
import json
import pathlib
import shutil
import subprocess
import sys
import tempfile

from checks import check, equal, main, poll, say
from cluster import Cluster
from javascript import Program, bundle, deno


async def types():
    """The module and what its users write against it have the types that it says."""
    module = bundle()
    with tempfile.TemporaryDirectory() as directory:
        folder = pathlib.Path(directory)
        settings = {"compilerOptions": {
            "checkJs": True, "noImplicitAny": False, "lib": ["dom", "dom.iterable", "esnext", "deno.ns"]}}
        (folder / "deno.json").write_text(json.dumps(settings))
        head = f'import {{ connect }} from "{module.as_uri()}";\nconst chat = await connect({{ name: "Ann" }});\n'
        (folder / "good.ts").write_text(
            head + 'chat.on("message", (m) => { const name: string = m.sender.name; console.log(name, m.text, m.seq + 1); });\n'
            'const sent = await chat.send("bob", "hello", { mentions: ["bob"] });\nconsole.log(sent.seq + 1);\n'
            'for (const row of await chat.conversations()) console.log(row.title.length);\n')
        (folder / "bad.ts").write_text(head + 'chat.on("mesage", () => {});\n')

        def checked(*files):
            command = deno("check", "--quiet", "--config", str(folder / "deno.json"), *map(str, files))
            return subprocess.run(command, capture_output=True, text=True, env={"NO_COLOR": "1", "HOME": directory})
        found = await asyncio.to_thread(checked, module, folder / "good.ts")
        check(found.returncode == 0, "the types are right", found.stderr[-3000:])
        found = await asyncio.to_thread(checked, folder / "bad.ts")
        check("mesage" in found.stderr and found.returncode != 0, "and a wrong name of an event is noticed", found.stderr)


def url(cluster, number):
    return f"http://127.0.0.1:{cluster.client_port(number)}"


async def texts(cluster, conversation, user):
    return [m["content"] for m in await cluster.history(1, conversation, user)]


async def connected_node(cluster, program):
    """The number of the node that a program's socket is open to."""
    port = await program.run("Number(new URL(chat.node).port)")
    return next(n for n in cluster.numbers if cluster.client_port(n) == port)


async def deaths(cluster, runtime):
    """A program writes all the time; its own node is killed under it, twice."""
    ann, bob = f"ann-{runtime}", f"bob-{runtime}"
    async with Program(runtime) as writer, Program(runtime) as reader:
        await reader.connect(url=[url(cluster, n) for n in (2, 3, 1)], token=cluster.token(bob))
        await writer.connect(url=[url(cluster, n) for n in (1, 2, 3)], token=cluster.token(ann))
        await writer.run(
            "(globalThis.work = (async () => { const sent = []; for (let n = 1; n <= 150; n++) {"
            f" sent.push(chat.send('{bob}', 'number ' + n)); await new Promise((done) => setTimeout(done, 60)); }}"
            " return Promise.all(sent); })(), 0)")
        for _ in range(2):
            victim = await connected_node(cluster, writer)
            await cluster.kill(victim)
            say(f"     node {victim}, to which it was connected, is dead")

            async def moved():
                return await writer.run("chat.state") == "online" and await connected_node(cluster, writer) != victim
            await poll("the program is connected to another node", 10, moved)
            await cluster.start(victim)
            await cluster.ready(victim)
        seqs = await writer.run("work.then((all) => all.map((m) => m.seq))", 60)
        equal(seqs, list(range(1, 151)), f"{runtime}: every `send` was done, and none overtook another")
        conversation = await writer.run("work.then((all) => all[0].conversation_id)")
        expected = [f"number {n}" for n in range(1, 151)]
        equal(await texts(cluster, conversation, ann), expected, "each message is stored once")

        async def all_there():
            return len(await reader.seen("message")) >= 150
        await poll("the reader has them all", 20, all_there)
        equal([m["text"] for m in await reader.seen("message")], expected, "and its listener was given each once, in order")
        await reader.run("chat.read(seen.findLast((it) => it.event === 'message'))")

        async def is_read():
            return any(r["all"] and r["status"] == "read" and r["seq"] == 150 for r in await writer.seen("receipt"))
        await poll("the writer is told that all was read", 10, is_read)
        page = await writer.run(f"chat.history('{bob}', {{ limit: 3 }}).then((page) => page.map((m) => m.status))")
        equal(page, ["read"] * 3, "and history has the ticks")


# Twelve million bytes that no two parts have in common, and an upload of them that can be stopped.
UPLOAD = """
globalThis.bytes = new Uint8Array(12_000_000);
for (let at = 0; at < bytes.length; at += 4) new DataView(bytes.buffer).setUint32(at, Math.imul(at + 1, 0x9e3779b1));
globalThis.upload = (until) => {
  const stop = new AbortController(), parts = [];
  const progress = (part) => parts.push(part) && part >= until && stop.abort();
  return chat.upload(new Blob([bytes]), { name: "größe.bin", id: "big", signal: stop.signal, progress })
    .then((file) => ({ ...file, parts }), () => ({ parts }));
};
0"""


async def files(cluster, runtime):
    """An upload is stopped, its node dies, and it goes on where it was; then it is sent, and everybody has it."""
    async with Program(runtime) as writer, Program(runtime) as reader:
        await reader.connect(url=url(cluster, 3), token=cluster.token("reads-files"))
        await writer.connect(url=[url(cluster, n) for n in (1, 2, 3)], token=cluster.token("writes-files"))
        await writer.run(f"(() => {{ {UPLOAD} }})()")
        stopped = await writer.run("upload(0.3)")
        check("media_id" not in stopped and 0.3 <= stopped["parts"][-1] < 0.5, f"{runtime}: an upload stops when it is told to", stopped)
        victim = await connected_node(cluster, writer)
        await cluster.kill(victim)

        async def uploaded():
            """Tried again, as an app would, if the others need more than 20 s to notice the death."""
            done = await writer.run("upload(2)", 60)
            return done if done.get("media_id") else None
        done = await poll("it is uploaded", 90, uploaded)
        check(done["parts"][0] > stopped["parts"][-1], "it goes on where it was, at another node", done)
        await cluster.start(victim)
        await cluster.ready(victim)
        await writer.run(f"chat.send('reads-files', {{ name: 'größe.bin' }}, {{ message_type: 'file', media: [{json.dumps(done['media_id'])}] }})")
        await writer.run("chat.send('reads-files', { name: 'small' }, { message_type: 'file', files: [new Blob(['a small file'])] })")

        async def there():
            return [m["media"] for m in await reader.seen("message") if m.get("media")] if len(await reader.seen("message")) >= 2 else None
        (large,), (small,) = await poll("both messages arrive", 20, there)
        size = await reader.run(f"chat.link({json.dumps(large)}).then(({{ url }}) => fetch(url)).then((r) => r.arrayBuffer()).then((b) => b.byteLength)")
        equal(size, 12_000_000, "the reader has all of the large one")
        text = await reader.run(f"chat.link({json.dumps(small)}).then(({{ url }}) => fetch(url)).then((r) => r.text())")
        equal(text, "a small file", "and the small one, which `send` uploaded by itself")


async def restart(cluster, directory):
    """Two hours offline in short: what a program without a node was given is sent by those that come after it."""
    options = dict(url=url(cluster, 1), token=cluster.token("kim"), store=str(pathlib.Path(directory) / "store.jsonl"))
    await cluster.rest(1, "PUT", "/v1/users/lee", token=cluster.token("lee"))
    write = "(Array.from({ length: %d }, (_, n) => chat.send('lee', 'number ' + (%d + n)).catch(() => {})), 0)"
    async with Program() as program:
        await program.connect(**options)
        await cluster.kill(*cluster.numbers)
        await program.run(write % (100, 1))
        await program.kill()
    async with Program("deno") as program:
        await program.connect(**options)
        equal(await program.run("[chat.state, chat.outgoing().length]"), ["connecting", 100],
              "without any node the next program has the unsent messages")
        await program.run(write % (50, 101))
        await cluster.start(*cluster.numbers)

        async def all_sent():
            return await program.run("chat.outgoing().length") == 0
        await poll("all are sent once the nodes are back", 60, all_sent)
        conversation = await program.run("chat.conversations().then((rows) => rows[0].conversation_id)")
    equal(await texts(cluster, conversation, "kim"), [f"number {n}" for n in range(1, 151)], "each once, in order")


async def refusals(cluster):
    async with Program() as program:
        await program.connect(url=url(cluster, 1), token=cluster.token("ann"))
        equal(await program.refused("chat.send('nobody-there', 'hello')"), "recipient_unknown", "a refusal rejects `send` with the code")
        equal(await program.run("chat.outgoing().map((it) => [it.status, it.error.code])"), [["failed", "recipient_unknown"]],
              "the refused message can be shown")
        await cluster.rest(1, "PUT", "/v1/users/nobody-there", token=cluster.token("nobody-there"))
        await program.run("chat.retry(chat.outgoing()[0].client_message_id)")
        equal(await program.run("chat.outgoing().length"), 0, "and sent again")
        equal(await program.refused("chat.send('nobody-there', '')"), "invalid_request", "an empty text is refused")
        equal(await program.refused("chat.send('nobody-there', 'x'.repeat(65537))"), "message_too_long", "a long one too")
        equal(await program.refused("chat.send('nobody-there', '\\u0001'.repeat(200000))"), "frame_too_large",
              "and what would end the connection")
        await program.run("chat.send('nobody-there', '😀'.repeat(65536))")
        say("ok   65,536 emoji are sent")
        bad = json.dumps(dict(url=url(cluster, 1), token="no"))
        equal(await program.refused(f"connect({bad})"), "unauthenticated", "a bad token rejects `connect`")


async def listeners(cluster):
    """A message that nobody listened for is not delivered: whoever listens later gets it."""
    async with Program() as writer, Program() as reader:
        await writer.connect(url=url(cluster, 1), token=cluster.token("una"))
        options = json.dumps(dict(url=url(cluster, 2), token=cluster.token("vic")))
        await reader.run(f"connect({options}).then((made) => (globalThis.late = made, 0))")
        await writer.run("Promise.all(['one', 'two'].map((text) => chat.send('vic', text))).then(() => 0)")
        # A later event over the same connection: the messages have come, and nobody was there.
        await reader.run("(late.on('receipt', (r) => void seen.push({ event: 'receipt', ...r })), late.send('una', 'hi').then(() => 0))")

        async def answered():
            return await reader.seen("receipt")
        await poll("the reader is told of a receipt", 10, answered)
        equal([r["status"] for r in await writer.seen("receipt")], [], "what nobody listened for is not delivered")
        await reader.run("(late.on('message', (m) => void seen.push({ event: 'message', text: m.text })), 0)")

        async def texts():
            return [m["text"] for m in await reader.seen("message")] == ["one", "two"]
        await poll("who listens late is given what came before", 10, texts)

        async def delivered():
            return any(r["status"] == "delivered" and r["seq"] == 2 for r in await writer.seen("receipt"))
        await poll("and only then it counts as delivered", 10, delivered)


def expire(store):
    """The saved session's token is over: the next program has to renew it."""
    lines = [json.loads(line) for line in store.read_text().splitlines()]
    session = [line[1] for line in lines if line[0] == "session"][-1]
    with store.open("a") as file:
        file.write(json.dumps(["session", {**session, "until": 0}]) + "\n")


async def accounts(cluster, directory):
    """People who sign up here: they come back, find each other, add devices, and a thief throws himself out."""
    store, stolen = pathlib.Path(directory) / "zoe.store", pathlib.Path(directory) / "thief.store"
    options = dict(url=url(cluster, 1), name="Zoë Müller", store=str(store))
    async with Program() as program:
        zoe = await program.connect(**options)
    shutil.copy(store, stolen)
    for runtime in ("node", "deno", "node"):
        expire(store)
        async with Program(runtime) as program:
            equal(await program.connect(**options), zoe, "the same person comes back, with a new token")
    async with Program() as program, Program() as other:
        await program.connect(**options)
        await program.run("chat.account.password('correct horse')")
        taken = json.dumps(dict(url=url(cluster, 2), name="Zoë", user_id=zoe))
        equal(await other.refused(f"connect({taken})"), "user_exists", "an id that is taken is refused")
        wrong = dict(url=url(cluster, 2), user_id=zoe, password="battery")
        equal(await other.refused(f"connect({json.dumps(wrong)})"), "wrong_credentials", "a wrong password is refused")
        equal(await other.connect(**wrong | {"password": "correct horse"}), zoe, "the right one signs in on another node")
        await other.run("(chat.close(), 0)")
        await other.run(
            f"(connect({{ url: '{url(cluster, 3)}', link: ({{ code }}) => globalThis.code = code }}).then(listen), 0)")

        async def code():
            return await other.run("globalThis.code")
        await program.run(f"chat.account.approve({json.dumps(await poll('a new device shows a code', 10, code))})")

        async def linked():
            return await other.run("chat.state") == "online"
        await poll("and is let in by the old one", 10, linked)
        async with Program("deno") as bob:
            await bob.connect(url=url(cluster, 3), name="Bob")

            async def found():
                return await bob.run("chat.people('muller').then((all) => all.map((it) => it.user_id))")
            equal(await poll("people are found by a part of their name", 10, found), [zoe], "without its accents")
            await bob.run(f"chat.send('{zoe}', 'hello')")

            async def named():
                return [m["sender"]["name"] for m in await program.seen("message")]
            equal(await poll("a message has its sender's name", 10, named), ["Bob"], "a message has its sender's name")
        expire(stolen)
        async with Program() as thief:
            equal(await thief.refused(f"connect({json.dumps(dict(url=url(cluster, 2), store=str(stolen)))})"), "unauthenticated",
                  "an old refresh token is worth nothing")

        async def signed_out():
            return await program.run("chat.state") == "signed_out"
        await poll("and signs the device out from which it was stolen", 10, signed_out)
        equal(await other.run("chat.state"), "online", "but no other")
    async with Program() as program:
        again = await program.connect(**options)
        check(again != zoe, "whoever was signed out and gives a name begins anew")


async def test():
    await types()
    if "--types" in sys.argv:
        return
    with tempfile.TemporaryDirectory(prefix="martlet-sdk-", ignore_cleanup_errors=True) as directory:
        async with Cluster(3).running() as cluster:
            await cluster.ready(*cluster.numbers)
            await refusals(cluster)
            await listeners(cluster)
            await accounts(cluster, directory)
            await restart(cluster, directory)
            for runtime in ("node", "deno"):
                await files(cluster, runtime)
                await deaths(cluster, runtime)


if __name__ == "__main__":
    main(test, 600)
