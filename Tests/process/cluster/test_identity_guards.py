"""A cluster refuses a second cluster, another key, another cluster's node, and copies of its own nodes."""

import asyncio
import json
import os
import pathlib
import shutil
import signal

import pytest

from api_steps import eventually, killed, new_users
from checks import poll
from cluster import ExtraNode, martlet, node_file, run_node_copy
from processes import open_files

pytestmark = pytest.mark.cluster(nodes=3, partitions=4)

# The node number whose ports an extra process uses.
EXTRA = 9


def home(cluster, number):
    return pathlib.Path(cluster.directory) / f"node{number}"


async def logs(cluster, number, text):
    async def probe():
        return text in (home(cluster, number) / "output.txt").read_text(errors="replace")

    await poll(f"node {number} logs {text!r}", 60, probe)


async def assert_undisturbed(cluster):
    async def members():
        return sorted((m["number"], m["state"], m["gossip"]) for m in (await cluster.admin(1, "/cluster"))["members"])

    await eventually("the three nodes are the only members", members, [(n, "up", "alive") for n in cluster.numbers])
    await cluster.ready(*cluster.numbers)


async def init(configuration):
    return await asyncio.to_thread(martlet, "init", "--config", str(configuration))


def copy_running(cluster, number, destination):
    """Like a disk snapshot of a running machine."""
    pid = cluster.pid(number)
    os.kill(pid, signal.SIGSTOP)
    try:
        shutil.copytree(home(cluster, number), destination)
    finally:
        os.kill(pid, signal.SIGCONT)


def replace_disk(cluster, number, source):
    shutil.rmtree(home(cluster, number))
    shutil.copytree(source, home(cluster, number))
    (home(cluster, number) / "output.txt").write_text("")


async def write_to_many_partitions(cluster):
    ann, *others = await new_users(cluster, *["user"] * 20)
    for user in others:
        await user.send(ann, "hello")


def test_no_child_process_inherits_a_nodes_ports(module_cluster):
    """A program that outlives a crashed node, such as the one that writes its backtrace, must not keep them."""
    pid = module_cluster.pid(1)
    listening = set()
    for table, state in (("tcp", "0A"), ("tcp6", "0A"), ("udp", "07"), ("udp6", "07")):
        lines = pathlib.Path(f"/proc/{pid}/net/{table}").read_text().splitlines()[1:]
        listening |= {f"socket:[{fields[9]}]" for fields in map(str.split, lines) if fields[3] == state}
    descriptors = [number for number, target in open_files(pid).items() if target in listening]
    details = [pathlib.Path(f"/proc/{pid}/fdinfo/{number}").read_text() for number in descriptors]
    assert [int(text.split("flags:")[1].split()[0], 8) & os.O_CLOEXEC for text in details] == [os.O_CLOEXEC] * 4


async def test_a_second_process_cannot_use_a_data_directory(module_cluster):
    code, output = await run_node_copy(module_cluster, home(module_cluster, 2), EXTRA)
    assert code == 1 and "another process uses the data directory" in output, output


async def test_init_does_not_form_a_second_cluster(module_cluster, tmp_path):
    beside = await init(node_file(module_cluster, tmp_path / "data", EXTRA))
    assert beside.returncode == 1 and "already belongs to cluster" in beside.stderr, beside
    assert (await init(home(module_cluster, 1) / "node.yaml")).returncode == 1


async def test_both_sides_say_that_their_keys_differ(module_cluster, tmp_path):
    cluster, reason = module_cluster, "the gossip keys differ"
    (tmp_path / "key").write_text("5a" * 32 + "\n")
    node = ExtraNode(node_file(cluster, tmp_path / "data", EXTRA, key=tmp_path / "key"))

    async def explains():
        answer = await cluster.http(cluster.admin_port(EXTRA), "GET", "/readyz")
        return answer.status == 503 and reason in answer.text and reason in node.output

    try:
        await poll("the new node's log and /readyz have the reason", 60, explains)
        await logs(cluster, 1, reason)
    finally:
        node.kill()
    await assert_undisturbed(cluster)


async def test_a_node_of_another_cluster_with_the_same_key_exits(module_cluster, tmp_path):
    cluster, reason = module_cluster, "the other side belongs to another cluster"
    assert (await init(node_file(cluster, tmp_path / "data", EXTRA, seeds=()))).returncode == 0
    code, output = await run_node_copy(cluster, tmp_path / "data", EXTRA)
    assert code == 1 and reason in output, output

    async def is_logged():
        return any(reason in (home(cluster, number) / "output.txt").read_text() for number in cluster.numbers)

    await poll("a seed logs the reason", 60, is_logged)
    await assert_undisturbed(cluster)


@pytest.mark.parametrize("boot_epoch", ["higher", "the same"])
async def test_a_copy_of_a_running_node_is_fenced_off(module_cluster, tmp_path, boot_epoch):
    cluster = module_cluster
    copy_running(cluster, 3, tmp_path / "copy")
    if boot_epoch == "the same":
        await cluster.kill(3)
        await cluster.start(3)
    await assert_undisturbed(cluster)
    code, output = await run_node_copy(cluster, tmp_path / "copy", EXTRA)
    assert code == 77 and "fenced off" in output, output
    await assert_undisturbed(cluster)


async def test_a_refused_copy_stays_refused_while_the_original_reboots(module_cluster, tmp_path):
    cluster, copy = module_cluster, tmp_path / "copy"
    copy_running(cluster, 3, copy)
    assert (await run_node_copy(cluster, copy, EXTRA))[0] == 77
    async with killed(cluster, 3):
        code, output = await run_node_copy(cluster, copy, EXTRA)
        assert code == 77 and "fenced off" in output and "FENCED" in output, output
    await assert_undisturbed(cluster)

    rebuilt = await asyncio.to_thread(martlet, "rebuild", "--config", str(node_file(cluster, copy, EXTRA)))
    assert rebuilt.returncode == 0 and not (copy / "FENCED").exists(), rebuilt


async def test_a_copy_that_starts_unheard_does_not_displace_the_original(module_cluster, tmp_path):
    """With another key, no member responds to the copy, so it starts without having been checked."""
    cluster, key = module_cluster, tmp_path / "key"

    async def boot_epochs():
        views = [await cluster.admin(number, "/cluster") for number in cluster.numbers]
        return {member["boot_epoch"] for view in views for member in view["members"] if member["number"] == 3}

    async def listens():
        return "listening for clients" in copy.output

    await assert_undisturbed(cluster)
    original = {json.loads((home(cluster, 3) / "IDENTITY").read_text())["boot_epoch"]}
    await eventually("all know the original's boot epoch", boot_epochs, original)
    copy_running(cluster, 3, tmp_path / "copy")
    key.write_text("5a" * 32 + "\n")
    copy = ExtraNode(node_file(cluster, tmp_path / "copy", EXTRA, key=key))
    try:
        await poll("the copy has started", 60, listens)
        shutil.copyfile(pathlib.Path(cluster.directory) / "gossip.key", key)
        copy.process.send_signal(signal.SIGHUP)
        assert await copy.ended(60) == 77 and "fenced off" in copy.output, copy.output
    finally:
        copy.kill()
    assert await boot_epochs() == original
    await assert_undisturbed(cluster)


async def test_a_node_that_lost_acknowledged_writes_exits_at_every_start(module_cluster, tmp_path):
    """The copy's boot epoch is that of an ordinary restart. Node 3 of the module's cluster stays down."""
    cluster, reason = module_cluster, "rolled back to an older state"
    copy_running(cluster, 3, tmp_path / "image")
    await assert_undisturbed(cluster)
    await write_to_many_partitions(cluster)
    await cluster.kill(3)
    replace_disk(cluster, 3, tmp_path / "image")
    await cluster.tool("start", "3", may_fail=True)
    await logs(cluster, 3, reason)
    await cluster.tool("kill", "3", may_fail=True)
    output = await cluster.tool("start", "3", may_fail=True)
    assert "exit code 65" in output and reason in output, output


async def test_the_original_is_fenced_off_if_its_copy_starts_first(cluster, tmp_path):
    await cluster.kill(3)
    shutil.copytree(home(cluster, 3), tmp_path / "copy")
    copy = ExtraNode(node_file(cluster, tmp_path / "copy", EXTRA))
    try:
        await cluster.ready(EXTRA)
        await cluster.tool("start", "3", may_fail=True)
        await logs(cluster, 3, "fenced off")
        await cluster.tool("kill", "3", may_fail=True)
        output = await cluster.tool("start", "3", may_fail=True)
        assert "exit code 77" in output and "fenced off" in output, output
        assert copy.process.poll() is None
    finally:
        copy.kill()


async def test_an_older_disk_is_fenced_off_although_all_nodes_have_restarted(cluster, tmp_path):
    await write_to_many_partitions(cluster)
    await cluster.tool("stop", "3")
    shutil.copytree(home(cluster, 3), tmp_path / "past")
    await cluster.start(3)
    await cluster.ready(*cluster.numbers)
    await write_to_many_partitions(cluster)
    await cluster.kill(*cluster.numbers)
    shutil.copytree(home(cluster, 3), tmp_path / "present")
    replace_disk(cluster, 3, tmp_path / "past")
    # Each start on its own raises its boot epoch, until that is above the one that the others know.
    for _ in range(3):
        await cluster.start(3)
        await cluster.kill(3)
    await cluster.start(1, 2)
    await cluster.ready(1, 2)

    async def third_member(node):
        return next(member for member in (await cluster.admin(node, "/cluster"))["members"] if member["number"] == 3)

    known = (await third_member(1))["boot_epoch"]
    await cluster.tool("start", "3", may_fail=True)
    await logs(cluster, 3, "fenced off")
    refusals = [refusal for node in (1, 2) if (refusal := (await third_member(node)).get("fenced"))]
    current = json.loads((home(cluster, 3) / "IDENTITY").read_text())["boot_epoch"]
    assert refusals and all(each["boot_epoch"] <= known < current and each["reason"] for each in refusals)

    await cluster.tool("kill", "3", may_fail=True)
    replace_disk(cluster, 3, tmp_path / "present")
    await cluster.start(3)
    await assert_undisturbed(cluster)
