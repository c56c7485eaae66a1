"""H9 and H10: a node that has lost a part of its storage does not vote, and one whose disk fails ends at once.

Node 3 stands still while the others acknowledge messages, so that only nodes 1 and 2 have them. Then all are killed and
node 2 loses something: whatever the order in which they start again, nothing that was acknowledged may be missing.
"""

import asyncio
import os
import pathlib
import shutil
import signal
import subprocess
import tempfile
import time

from attacks import attack
from checks import check, poll, say
from client import Client, Sender, verify

LOST = dict(alone=True, measured=False)


def home(cluster, number):
    return pathlib.Path(cluster.directory) / f"node{number}"


def segments(cluster):
    return sorted((home(cluster, 2) / "wal").glob("*.wal"))


def written(path):
    """The bytes of a segment without the zeros that it was prepared with."""
    return len(path.read_bytes().rstrip(b"\0"))


async def begin(cluster):
    people = [f"walker{n}" for n in range(6)]
    for person in people:
        async with Client(cluster, person, 1):
            pass
    senders = [
        Sender(cluster, person, people[(i + 1) % len(people)], node=1 + i % 2, numbers=[1, 2])
        for i, person in enumerate(people)]
    tasks = [asyncio.create_task(sender.run()) for sender in senders]
    await more(senders, 60)
    return senders, tasks


async def more(senders, count):
    goal = sum(len(s.acknowledged) for s in senders) + count

    async def enough():
        return sum(len(s.acknowledged) for s in senders) >= goal
    await poll(f"{count} more messages are acknowledged", 60, enough)


async def end(senders, tasks):
    for sender in senders:
        sender.stop()
    await asyncio.gather(*tasks)


async def loses(scene, damage, order, meanwhile=None):
    """Node 2 refuses to start after `damage`, the others have everything, and a rebuilt node 2 has it, too."""
    cluster = scene.cluster
    senders, tasks = await begin(cluster)
    if meanwhile:
        await meanwhile(cluster)
        await more(senders, 60)
    os.kill(cluster.pid(3), signal.SIGSTOP)
    await more(senders, 60)
    await end(senders, tasks)
    await cluster.kill(1, 2, 3)
    damage(cluster)
    for number in order:
        if number != 2:
            await cluster.start(number)
            continue
        for when in ("ends with exit code 65", "and again at the next start"):
            text = await cluster.tool("start", "2", may_fail=True)
            check("exit code 65" in text, f"node 2 {when}", text[-800:])
    await cluster.ready(1, 3)
    total = await verify(cluster, senders, numbers=[1, 3])
    say(f"ok   the others have all {total} acknowledged messages")
    await cluster.tool("rebuild", "2", seconds=240)
    await verify(cluster, senders)
    say("ok   node 2 joins as a new node and serves them, too")


def remove(name):
    def damage(cluster):
        shutil.rmtree(home(cluster, 2) / name)
    return damage


@attack("H9", "a node without its log does not vote", **LOST)
async def lost_log(scene):
    await loses(scene, remove("wal"), (2, 3, 1))


@attack("H9", "a node without its state does not vote", **LOST)
async def lost_state(scene):
    await loses(scene, remove("state"), (3, 2, 1))


@attack("H9", "a mount that is missing is no new disk, and no damage once it is there", **LOST)
async def missing_mounts(scene):
    cluster = scene.cluster
    senders, tasks = await begin(cluster)
    await end(senders, tasks)
    await cluster.kill(2)
    for name in ("wal", "state"):
        kept = home(cluster, 2) / f"{name}.kept"
        (home(cluster, 2) / name).rename(kept)
        (home(cluster, 2) / name).mkdir()
        text = await cluster.tool("start", "2", may_fail=True)
        check("exit code 65" in text and "mount" in text, f"an empty {name}/ ends node 2 with 65, and it says why", text)
        (home(cluster, 2) / name).rmdir()
        kept.rename(home(cluster, 2) / name)
    await cluster.start(2)
    await cluster.ready(1, 2, 3)
    await verify(cluster, senders)
    say("ok   with its directories back it goes on")


@attack("H9", "a node that has lost its identity is not taken for another", **LOST)
async def lost_identity(scene):
    await loses(scene, lambda cluster: (home(cluster, 2) / "IDENTITY").unlink(), (2, 1, 3))
    members = (await scene.cluster.admin(1, "/cluster"))["members"]
    names = sorted((m["name"], m["gossip"]) for m in members if m["state"] == "up")
    check(names == [(f"node{n}", "alive") for n in (1, 2, 3)], "the old member is the one that was replaced", members)


@attack("H9", "a node that has lost everything joins as a new one", **LOST)
async def lost_everything(scene):
    cluster = scene.cluster
    senders, tasks = await begin(cluster)
    os.kill(cluster.pid(3), signal.SIGSTOP)
    await more(senders, 60)
    await end(senders, tasks)
    await cluster.kill(1, 2, 3)
    for path in home(cluster, 2).iterdir():
        if path.is_dir():
            shutil.rmtree(path)
        elif path.name != "node.yaml":
            path.unlink()
    await cluster.start(2, 3)
    await cluster.start(1)
    await cluster.ready(1, 2, 3)
    total = await verify(cluster, senders)
    say(f"ok   all nodes serve all {total} acknowledged messages")


@attack("H9", "a log without its first segment is not taken for a new one", **LOST)
async def first_segment_gone(scene):
    async def second(cluster):
        async def probe():
            return len(segments(cluster)) > 1
        await poll("node 2 has prepared a second segment", 60, probe)

    await loses(scene, lambda cluster: segments(cluster)[0].unlink(), (2, 3, 1), meanwhile=second)


@attack("H9", "a log that was cut is not taken for a torn one", **LOST)
async def cut_log(scene):
    def cut(cluster):
        last = [path for path in segments(cluster) if written(path) > 64][-1]
        os.truncate(last, written(last) * 6 // 10)
    await loses(scene, cut, (3, 2, 1))


@attack("H9", "a log that was set back is not taken for the present one", **LOST)
async def log_set_back(scene):
    with tempfile.TemporaryDirectory() as past:
        async def copy(cluster):
            pid = cluster.pid(2)
            os.kill(pid, signal.SIGSTOP)
            for path in segments(cluster):
                shutil.copy2(path, past)
            os.kill(pid, signal.SIGCONT)

        def set_back(cluster):
            for path in segments(cluster):
                path.unlink()
            for path in pathlib.Path(past).iterdir():
                shutil.copy2(path, home(cluster, 2) / "wal")
        await loses(scene, set_back, (2, 3, 1), meanwhile=copy)


# Every sync fails while a file is there.
DEAD_DISK = """
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <stdlib.h>
#include <unistd.h>
static int fails(void) {
    const char *trigger = getenv("DEAD_DISK");
    if (!trigger || access(trigger, F_OK) != 0) return 0;
    errno = EIO;
    return 1;
}
int fdatasync(int fd) { return fails() ? -1 : ((int (*)(int))dlsym(RTLD_NEXT, "fdatasync"))(fd); }
int fsync(int fd) { return fails() ? -1 : ((int (*)(int))dlsym(RTLD_NEXT, "fsync"))(fd); }
"""


@attack("H10", "a node whose disk fails ends within a second", **LOST)
async def dead_disk(scene):
    cluster = scene.cluster
    extra = pathlib.Path(cluster.directory)
    (extra / "dead.c").write_text(DEAD_DISK)
    compiler = shutil.which("clang") or shutil.which("cc")
    subprocess.run([compiler, "-shared", "-fPIC", "-o", extra / "dead.so", extra / "dead.c", "-ldl"], check=True)
    senders, tasks = await begin(cluster)
    await cluster.kill(2)
    changes = {"LD_PRELOAD": str(extra / "dead.so"), "DEAD_DISK": str(extra / "dead")}
    os.environ.update(changes)
    try:
        await cluster.start(2)
    finally:
        for name in changes:
            del os.environ[name]
    await cluster.ready(1, 2, 3)
    await more(senders, 60)
    pid = cluster.pid(2)
    (extra / "dead").touch()
    since = time.monotonic()

    async def gone():
        try:
            return pathlib.Path(f"/proc/{pid}/stat").read_text().rsplit(")", 1)[1].split()[0] in "ZX"
        except FileNotFoundError:
            return True
    await poll("node 2 ends", 30, gone, every=0.01)
    took = time.monotonic() - since
    text = (home(cluster, 2) / "output.txt").read_text(errors="replace")
    if scene.is_timed:
        check(took < 1.5, "it ends within a second of the first failure", f"{took:.2f} s, {text[-800:]}")
    check("fatal: " in text and "Backtrace" not in text and "Crash" not in text, "with its reason and no backtrace", text[-800:])
    (extra / "dead").unlink()
    await cluster.start(2)
    await cluster.ready(1, 2, 3)
    await more(senders, 60)
    await end(senders, tasks)
    await verify(cluster, senders)
    say("ok   it comes back, and nothing is missing")
