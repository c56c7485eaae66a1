"""A shorter retention period says beforehand how much it deletes."""

import json

from administration import Operator
from api_steps import eventually, new_users
from checks import poll
from cluster import BINARY
from configured_cluster import completed
from shifted_clocks import DAY, ShiftedClocks

ROUTE = "/cluster/retention-forecast"
WEEK_MS = 7 * DAY * 1_000


async def figures(servers, node, query):
    found = await Operator(servers, node).ok("GET", f"{ROUTE}?{query}")
    return found["messages"], found["conversations"], found["uncounted_partitions"]


async def direct_chats(servers, count, length):
    ann, *others = await new_users(servers, *["user"] * (count + 1))
    for other in others:
        for _ in range(length):
            await ann.send(other, "old")
    return ann, others


async def test_an_operator_is_told_before_anything_goes(servers):
    clocks = ShiftedClocks(servers)
    servers.common["cluster.partitions"] = 1
    await servers.form(1)
    ann, (bob, _) = await direct_chats(servers, 2, 3)
    group = (await ann.ok("POST", "/groups", {"name": "Choir", "member_ids": []}))["group_id"]
    await ann.send(group, "old")
    old = len(await ann.history(group))
    kept = (await ann.ok("POST", "/groups", {"name": "Kept", "member_ids": []}))["group_id"]
    await servers.succeed(1, "group", "retention", kept, "forever")
    clocks.skip(10 * DAY)
    await clocks.proven(1)

    async def is_later():
        await ann.send(kept, "what time is it?")
        return (await ann.history(kept))[-1]["timestamp"] / 1_000 > clocks.true_time - DAY

    await poll("the leader dates messages ten days later", 60, is_later, every=0.3)
    assert await figures(servers, 1, f"retention_ms={WEEK_MS}") == (6 + old, 3, 0)
    chat = (await ann.send(bob, "new"))["conversation_id"]
    await ann.send(group, "new")

    async def retention(period, *flags):
        return await servers.run(1, "group", "retention", group, period, *flags)

    assert (await retention("7d", "--dry-run")).stdout == f"would delete {old} messages; nothing was changed\n"
    for period in ("30d", "forever", "default"):
        assert json.loads((await retention(period, "--dry-run", "--json")).stdout)["messages"] == 0
    assert (await Operator(servers).ok("GET", "/groups/{}", group))["retention_ms"] is None
    assert group in await servers.refusal(1, "group", "retention", "Choir", "7d", "--dry-run")
    await retention("forever")

    proposal = servers.config(1).read_text() + f"limits.retention_ms: {WEEK_MS}\n"
    file = servers.file("proposal.yaml", proposal)
    checked = await completed(BINARY, "check-config", file)
    assert (checked.returncode, checked.stdout) == (0, f"{file}: fine\n")
    assert "from forever to 7d" in checked.stderr and "deletes 6 messages in 2 conversations\n" in checked.stderr
    assert len(await ann.history(chat)) == 4

    servers.processes[1].process.terminate()
    await servers.processes[1].ended(60)
    checked = await completed(BINARY, "check-config", file)
    assert (checked.returncode, checked.stdout) == (0, f"{file}: fine\n")
    assert "note: the node is not running, so what limits.retention_ms would delete was not counted" in checked.stderr
    servers.configure(1, {"limits.retention_ms": WEEK_MS})
    await servers.start(1)
    await servers.logs(1, "erased messages by age")
    [notice] = [line for line in servers.log(1).split("erased messages by age")[0].splitlines() if "about to" in line]
    assert {"retention.messages=6", "retention.conversations=2"} <= set(notice.split()), notice
    assert "retention" not in (await completed(BINARY, "check-config", file)).stderr

    changed = await retention("default", "--json")
    assert (changed.stderr, json.loads(changed.stdout)["status"]) == (f"this deletes {old} messages\n", "done")

    async def texts():
        return [message["content"] for message in await ann.history(group)]

    await eventually("the forecast comes true", texts, ["new"])

    admin = Operator(servers)
    for query in ("retention_ms=-1", "retention_ms=soon", f"retention_ms={2**51}"):
        assert (await admin.call("GET", f"{ROUTE}?{query}")).status == 400
    assert (await admin.call("GET", f"{ROUTE}?group_id={chat}")).status == 404
    assert (await servers.http(servers.admin_port(1), "GET", f"{ROUTE}?group_id={group}")).status == 401


async def test_each_partition_is_counted_once_or_reported(servers):
    servers.common["cluster.partitions"] = 4
    await servers.form(2)
    # A gateway has no replicas, so it must ask the others.
    servers.configure(3, {"node.weight": 0})
    await servers.start(3)
    await direct_chats(servers, 6, 2)
    for node in (1, 2, 3):
        await eventually(f"node {node} counts", lambda node=node: figures(servers, node, "retention_ms=1"), (12, 6, 0))

    async def are_equal():
        pages = [(await servers.admin(node, "/cluster/partitions"))["partitions"] for node in (1, 2)]
        return all(one["applied"] == other["applied"] for one, other in zip(*pages, strict=True))

    await poll("both replicas have applied everything", 60, are_equal)
    await servers.kill(1)
    assert await figures(servers, 3, "retention_ms=1") == (12, 6, 0)
    await servers.kill(2)
    file = servers.file("proposal.yaml", servers.config(3).read_text() + f"limits.retention_ms: {WEEK_MS}\n")
    warning = (await completed(BINARY, "check-config", file)).stderr
    assert "an unknown number of messages (4 partitions could not be counted)" in warning
