"""A cluster of three is backed up under load, twice, and restored into five nodes: everything acknowledged before is there.

    Tests/process/run backup [--rate N] [--seconds S]
    Tests/process/run backup --figures     what a backup takes, and what 500 sends a second notice of it
"""

import argparse
import asyncio
import json
import pathlib
import shutil
import subprocess
import time

from checks import Failed, check, equal, figures, goal, main, poll, quantile, say
from client import Client, Sender, compare, fresh_id
from cluster import BINARY, Cluster, ExtraNode, martlet, node_file
from load import Texts

NEW = (5, 6, 7, 8, 9)


async def ok(cluster, node, method, path, body=None, status=200, **who):
    """Asks again, as clients do, while the answer is that this may help (503, 504)."""
    async def ask():
        answer = await cluster.rest(node, method, path, body, **who)
        if answer.status in (503, 504):
            raise Failed(repr(answer))
        return answer
    answer = await poll(f"{method} {path} on node {node} is answered", 60, ask)
    if answer.status != status:
        raise Failed(f"{method} {path} on node {node}: {answer!r}")
    return answer.json


def options():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--rate", type=int, default=100, help="messages a second during the backups")
    parser.add_argument("--seconds", type=int, default=10, help="of load before the first backup")
    parser.add_argument("--figures", action="store_true", help="measure, and restore nothing")
    parser.add_argument("--bulk", type=int, default=60, help="seconds of messages at full speed before what is measured")
    return parser.parse_args()


async def run(*arguments, seconds=300):
    return await asyncio.to_thread(martlet, *arguments, seconds=seconds)


async def succeed(*arguments, seconds=300):
    result = await run(*arguments, seconds=seconds)
    if result.returncode != 0:
        command = " ".join(map(str, arguments))
        raise Failed(f"martlet {command} exited with {result.returncode}\n{result.stderr[-2000:]}")
    return json.loads(result.stdout) if "--json" in arguments else result.stdout


def empty(home):
    """Deletes everything of a stopped node but its configuration."""
    configuration = (home / "node.yaml").read_text()
    shutil.rmtree(home)
    home.mkdir(mode=0o700)
    (home / "node.yaml").write_text(configuration)


async def restore(cluster, backup):
    """Replaces the stopped cluster by one from the backup, at the same addresses."""
    for number in cluster.numbers:
        empty(pathlib.Path(cluster.directory, f"node{number}"))
    file = f"{cluster.directory}/node1/node.yaml"
    await succeed("restore", backup, "--config", file, "--expect-nodes", str(cluster.count))
    await cluster.up()


async def back_up(cluster, folder):
    await succeed("backup", folder, "--config", f"{cluster.directory}/node1/node.yaml")


def pieces(folder):
    return sorted(p for p in pathlib.Path(folder, "pieces").rglob("*") if p.is_file())


async def damages(folder, file):
    """Every kind of damage is found by `check`, and refused by `restore`."""
    copy = f"{folder}-damaged"

    async def refused(what, damage, restore_code=65):
        shutil.rmtree(copy, ignore_errors=True)
        shutil.copytree(folder, copy)
        damage()
        result = await run("backup", "check", copy)
        equal(result.returncode, 65, f"check finds {what}: {result.stderr.strip()}")
        result = await run("restore", copy, "--config", str(file))
        equal(result.returncode, restore_code, f"restore refuses it: {result.stderr.strip()}")
        result = await run("node", "--config", str(file))
        check(result.returncode != 0, "and no node starts from what it left", result.returncode)

    def flip(path, place):
        data = bytearray(path.read_bytes())
        data[place] ^= 1
        path.write_bytes(data)

    await refused("one flipped bit", lambda: flip(pieces(copy)[len(pieces(copy)) // 2], 20))
    await refused("a missing file", lambda: pieces(copy)[0].unlink())
    await refused("a changed manifest", lambda: flip(pathlib.Path(copy, "manifest.json"), 200))
    shutil.rmtree(copy)


async def interrupted(what, arguments, has_begun, is_over, clean):
    """Kills a command in its middle. On a busy machine it may be over before: then it is begun anew."""
    for _ in range(20):
        process = subprocess.Popen(
            [BINARY, *arguments], stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)

        async def begun():
            return process.poll() is not None or has_begun()
        await poll(f"{what} has begun", 60, begun, every=0.005)
        process.kill()
        process.wait()
        if not is_over():
            return
        clean()
    raise Failed(f"{what} is always over before it can be killed")


async def interrupted_restore(folder, file):
    data = pathlib.Path(file).read_text().split("data_dir: ")[1].split("\n")[0]
    shutil.rmtree(data)
    await interrupted(
        "the restore", ["restore", folder, "--config", str(file)], pathlib.Path(data, "state", "CURRENT").exists,
        pathlib.Path(data, "IDENTITY").exists, lambda: shutil.rmtree(data))
    result = await run("node", "--config", str(file))
    check(result.returncode == 1 and "interrupted" in result.stderr, "a node does not start from half a restore",
          result.stderr[-300:])


async def measured(wanted):
    """The first backup, the second, and the 99th percentile of sends beside them."""
    async with Cluster(3).running() as cluster:
        folder, admin = f"{cluster.directory}/backup", f"http://127.0.0.1:{cluster.admin_port(1)}"
        async with Texts(cluster, rate=0).running():
            await asyncio.sleep(wanted.bulk)
        async with Texts(cluster, rate=500).running() as load:
            spans = [time.time()]
            await asyncio.sleep(20)
            spans.append(time.time())
            first = await succeed("backup", folder, "--admin", admin, "--json")
            second = await succeed("backup", folder, "--admin", admin, "--json")
            spans.append(time.time() + 1)
            await asyncio.sleep(2)
        alone, beside = (load.p99_ms(*span) for span in (spans[:2], spans[1:]))
        figures("backup_load", first=first, second=second, p99_ms_alone=alone, p99_ms_beside=beside)
        goal(second["seconds"] < first["seconds"] / 10, "the second backup takes less than a tenth of the time",
             (first, second))
        goal(beside <= 1.5 * alone, f"p99 of sends: {beside} ms beside the backups, {alone} ms without")


async def test():
    wanted = options()
    if wanted.figures:
        return await measured(wanted)
    async with Cluster(3).running() as cluster:
        home = pathlib.Path(cluster.directory)
        folder, admin = str(home / "backup"), f"http://127.0.0.1:{cluster.admin_port(1)}"
        people = [f"saver{n}" for n in range(8)]
        for person in people:
            await (await Client(cluster, person, 1).open()).close()
        await ok(cluster, 1, "PUT", "/v1/users/me/devices/phone/keys",
                 {"identity_key": "aWQ", "one_time_prekeys": [{"key_id": 1, "public_key": "b25l"}],
                  "signed_prekey": {"key_id": 1, "public_key": "c3A", "signature": "c2ln"}}, user="saver0")
        group = await ok(cluster, 2, "POST", "/v1/groups", {"name": "Savers", "member_ids": people[1:]}, 201,
                         user="saver0")
        pause = len(people) / wanted.rate
        senders = [Sender(cluster, p, people[(i + 1) % 8], node=1 + i % 3, pause=pause) for i, p in enumerate(people)]
        senders.append(Sender(cluster, "saver0", group["group_id"], node=2, pause=0.1, group=True))
        tasks = [asyncio.create_task(s.run()) for s in senders]
        reader = await Client(cluster, "saver1", 3, "tablet").open(seconds=60)
        await asyncio.sleep(wanted.seconds)
        receipts = senders[0].conversation
        await reader.acknowledge(receipts, 3, "read")

        # One that dies in the middle, then a whole one, then what is new.
        await interrupted(
            "the first backup", ["backup", folder, "--admin", admin], pathlib.Path(folder, "unfinished").exists,
            pathlib.Path(folder, "manifest.json").exists, lambda: shutil.rmtree(folder))
        equal((await run("backup", "check", folder)).returncode, 65, "an interrupted backup is none")
        first = await succeed("backup", folder, "--admin", admin, "--json")
        whole = await succeed("backup", f"{folder}-2", "--admin", admin, "--json")
        before = [dict(s.acknowledged) for s in senders]
        second = await succeed("backup", folder, "--admin", admin, "--json")
        say(f"ok   {whole['copied_bytes']} bytes in {whole['seconds']} s, then {second['copied_bytes']} in {second['seconds']} s")
        check(second["copied_bytes"] < whole["bytes"] / 2, "a second run copies less", second)
        check(first["partitions"] == 64, "all partitions", first)
        await succeed("backup", "check", folder)
        result = await run("backup", f"{home}/node1", "--admin", admin.replace("http", "https"))
        equal(result.returncode, 69, "a port that does not answer: 69")

        # What comes now is lost, but for a device that saw it.
        known = await senders_stop(senders, tasks)
        cursor_device = await Client(cluster, "saver1", 3, "laptop").open(seconds=60)
        cursor = (await cursor_device.sync_done())["cursor"]
        await cursor_device.close()
        await reader.close()
        await cluster.tool("down")

        files = {n: node_file(cluster, home / f"new{n}", n, seeds=NEW[:1]) for n in NEW}
        await damages(folder, files[5])
        await interrupted_restore(folder, files[5])
        restored = await succeed("restore", folder, "--config", str(files[5]), "--expect-nodes", "5", "--json")
        check(restored["restore_number"] >= 1, "the restore is repeated to its end", restored)
        result = await run("restore", folder, "--config", str(files[5]))
        equal(result.returncode, 1, "a directory that belongs to a cluster is left alone")
        nodes = [ExtraNode(files[n]) for n in NEW]
        try:
            await cluster.ready(*NEW, seconds=120)
            await compare_all(cluster, senders, before, receipts, people)
            await resume(cluster, senders[0], cursor, known)

            async def spread():
                view = await cluster.admin(5, "/cluster")
                return not view["moves"] and not view["under_replicated"] and all(
                    m["replicas"] for m in view["members"])
            await poll("all five nodes hold replicas", 120, spread)
            say("ok   all five nodes hold replicas")
        except BaseException:
            for node in nodes:
                say(node.output[-1500:])
            raise
        finally:
            for node in nodes:
                node.kill()
        figures("backup", first=whole, second=second, slowest=quantile([s.slowest for s in senders], 1))


async def senders_stop(senders, tasks):
    """Some more messages, then the end; all of the first sender."""
    count = len(senders[0].acknowledged)

    async def more():
        return len(senders[0].acknowledged) > count + 3
    await poll("messages after the backup", 30, more)
    for sender in senders:
        sender.stop()
    await asyncio.gather(*tasks)
    return dict(senders[0].acknowledged)


async def history(cluster, number, sender):
    """As `ok`."""
    return await poll(
        f"node {number} serves {sender.conversation}", 60,
        lambda: cluster.history(number, sender.conversation, sender.user))


async def compare_all(cluster, senders, before, receipts, people):
    total = 0
    for sender, acknowledged in zip(senders, before):
        for number in (NEW[0], NEW[3]):
            found = await history(cluster, number, sender)
            sender.acknowledged = acknowledged
            compare(sender, number, [(m["seq"], m["message_id"], m.get("content") or f"event {m['seq']}") for m in found])
        total += len(acknowledged)
        token = cluster.token(sender.user)
        await poll("the chain is verified", 60, lambda: succeed(
            "verify", "--url", f"http://127.0.0.1:{cluster.client_port(NEW[1])}", "--conversation", sender.conversation,
            "--token", token))
    say(f"ok   all {total} messages acknowledged before the last backup are there, once and in their places; the chains hold")
    third = before[0][3][0]
    info = await ok(cluster, NEW[2], "GET", f"/v1/messages/{third}/info", user=people[0])
    equal(info["status"], "read", "receipts stay")
    keys = await ok(cluster, NEW[1], "GET", "/v1/users/saver0/keys", user="saver1")
    equal([(d["identity_key"], "one_time_prekey" in d) for d in keys["devices"]], [("aWQ", False)],
          "the keys of devices stay, one-time keys do not")


async def resume(cluster, sender, cursor, known):
    """A device that has seen what is lost discards it, and gets what comes in its place."""
    conversation = sender.conversation
    head = len(await history(cluster, NEW[0], sender))
    check(head < max(known), f"the device has {max(known)} messages, the cluster {head}")
    async with Client(cluster, sender.recipient, NEW[4], "laptop", cursor=cursor) as laptop:
        await laptop.sync_done()
        frame = await laptop.wait(
            "restored", lambda f: f["type"] == "restored" and f["conversation_id"] == conversation)
        equal(frame["up_to_seq"], head, "it is told what to keep")
        async with Client(cluster, sender.user, NEW[3]) as client:
            text, name = f"after the restore {fresh_id()}", fresh_id()
            sent = await poll("a message is sent", 60, lambda: client.sent(sender.recipient, text, name))
            equal(sent["seq"], head + 1, "the next message takes the place of a lost one")
            check(sent["message_id"] != known.get(head + 1, (None,))[0], "under another id", sent)
            check(int(sent["message_id"][-4:], 16) & 0x3FFF > 0, "which carries the restore number", sent)
            equal((await laptop.message(text))["seq"], head + 1, "and reaches the device")


if __name__ == "__main__":
    main(test, 900)
