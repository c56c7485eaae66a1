"""The procedures and accidents of an operator's life. To add one, write a function and give it a row in `STEPS`.

A step starts with a healthy cluster, and ends with all members started. It calls `life.check()` wherever a fault or a
difference lasts. All its choices come from `life.random`.
"""

import asyncio
import secrets
import shutil
import signal
from collections.abc import Callable
from typing import NamedTuple

import data_steps
from checks import Failed, poll
from operated_cluster import DAY, LOCAL_SETTINGS, PARTITIONS, PATIENCE
from status_oracle import with_stale_seeds

MEMBERS_MIN, MEMBERS_MAX = 3, 5
# The exit code of a process that must not run again.
EXCLUDED = 77


async def require_exclusion(server):
    if (code := await server.exit_code()) != EXCLUDED:
        raise Failed(f"{server} must not run again, but it exited with {code} instead of {EXCLUDED}")


def require_words(text, *words):
    if not all(word in text for word in words):
        raise Failed(f"expected {words} in {text!r}")


async def shut_down(life, *servers):
    """A clean shutdown or a crash, of all at once."""
    how = life.random.choice([signal.SIGTERM, signal.SIGKILL])
    life.note(f"{how.name} to {list(servers)}")
    await asyncio.gather(*(server.stop(how) for server in servers))


async def reboot(life, *servers):
    await shut_down(life, *servers)
    for server in servers:
        server.start()


async def restart_with(life, server, settings):
    life.note(f"{server} gets {settings}")
    await server.stop()
    server.settings |= settings
    server.start()


async def await_member(life, server, node_id, **fields):
    """Waits until `server` shows a member with these fields."""

    async def probe():
        member = await life.cluster.admin(server.number, f"/cluster/members/{node_id}")
        if not fields.items() <= member.items():
            raise Failed(repr(member))
        return True

    await poll(f"{server} shows {node_id} with {fields}", PATIENCE, probe)


# Joining


async def join_by_seeds(life):
    seeds = life.some_members()
    server = life.cluster.server_like(seeds[0])
    server.settings["seeds"] = [seed.peer for seed in seeds]
    life.note(f"{server} joins with the seeds {seeds}")
    await life.cluster.admit(server)


async def join_by_token(life):
    inviter, server = life.any_member(), life.cluster.empty_server()
    life.note(f"{inviter} invites {server}")
    token = (await inviter.command("join-token")).partition("martlet join ")[2].split()[0]
    await server.command("join", token, "--data-dir", server.data, "--base-port", server.port, "--name", server)
    server.read_config()
    server.settings |= LOCAL_SETTINGS
    await life.cluster.admit(server)


async def correct_seeds(life):
    for server in with_stale_seeds(life.cluster):
        await restart_with(life, server, {"seeds": [other.peer for other in life.cluster.others(server)]})
        await life.check_status()


# Leaving


async def finish_removal(life, server):
    """Nobody stops the process. The end of the life checks that it has exited."""
    await await_member(life, life.cluster.others(server)[0], server.node_id, state="left")
    life.cluster.members.remove(server)
    life.cluster.removed.append(server)


async def decommission(life):
    server = life.any_member()
    asked = life.any_member()
    life.note(f"{asked} decommissions {server}")
    require_words(await asked.command("decommission", server.name), server.name, "survives")
    await finish_removal(life, server)


def only_seed(life):
    """Makes the oldest member the only seed in the files of the others, as in a cluster that grew from one server."""
    seed = life.cluster.members[0]
    for server in life.cluster.others(seed):
        server.settings["seeds"] = [seed.peer]
    life.note(f"{seed} is the only seed")
    return seed


async def retire_seed(life):
    seed = only_seed(life)
    await seed.command("leave")
    await finish_removal(life, seed)
    await life.check_status()
    life.cluster.removed.remove(seed)
    seed.process.kill()
    await seed.exit_code()
    await reboot(life, *life.cluster.members)


async def cancel_decommission(life):
    server, asked, other = life.random.sample(life.cluster.members, 3)
    life.note(f"{asked} decommissions {server}, and {other} cancels that")
    # Small partitions move quickly, so this does not wait for two commands to start.
    path = f"/cluster/members/{server.name}/decommission"
    for node, method in [(asked, "POST"), (other, "DELETE")]:
        answer = await life.cluster.http(life.cluster.admin_port(node.number), method, path, seconds=PATIENCE)
        if method == "DELETE" and "has already left" in answer.text:
            life.note("too late, so another server takes its place")
            await finish_removal(life, server)
            return await join_by_seeds(life)
        if answer.status != 202:
            raise Failed(f"{method} {path} on {node}: {answer}")


async def decommission_beside_dead_node(life):
    dead, server, asked = life.random.sample(life.cluster.members, 3)
    await shut_down(life, dead)
    await life.check_status()
    life.note(f"{asked} must refuse to decommission {server}")
    result = await asked.run("decommission", server.name, "--config", asked.config)
    if result.returncode == 0 or not any(reason in result.stderr for reason in ["quorum", "majority"]):
        raise Failed(f"a removal that cannot finish must be refused for that reason: {result}")
    await life.check()
    dead.start()


async def replace_disk(life):
    cluster, server = life.cluster, life.any_member()
    asked, lost = life.random.choice(cluster.others(server)), server.node_id
    life.note(f"{server} loses its disk, and {asked} replaces it")
    await server.stop(signal.SIGKILL)
    shutil.rmtree(server.data)
    await life.check()
    server.settings["seeds"] = [other.peer for other in cluster.others(server)]
    await cluster.admit(server)
    await await_member(life, asked, server.node_id, state="up", gossip="alive")
    await asked.command("replace", lost)
    # With fewer members than the replication factor, its replicas have nowhere to go.
    if cluster.replication_factor <= len(cluster.members):
        await await_member(life, asked, lost, replicas=0)
    await asked.command("decommission", lost)


# Reboots and failures


async def reboot_some(life):
    await reboot(life, *life.some_members())


async def reboot_all(life):
    await reboot(life, *life.cluster.members)


async def reboot_without_seed(life):
    seed = only_seed(life)
    await seed.stop(signal.SIGKILL)
    await reboot(life, *life.cluster.others(seed))
    await life.check()
    seed.start()


async def lose_majority(life):
    cluster = life.cluster
    partition = life.random.randrange(PARTITIONS)
    voters = (await cluster.admin(cluster.numbers[0], f"/cluster/partitions/{partition}"))["voters"]
    holders = [server for server in cluster.members if server.node_id in voters]
    lost = life.random.sample(holders, (len(holders) + 1) // 2)
    await shut_down(life, *lost)
    await life.check_outage(partition)
    for server in lost:
        server.start()


async def clone_server(life):
    original = life.any_member()
    clone = life.cluster.server_like(original)
    clone.settings["seeds"] = [server.peer for server in life.cluster.members]
    life.note(f"{clone} is a clone of {original}")
    original.process.send_signal(signal.SIGSTOP)
    shutil.copytree(original.data, clone.data)
    original.process.send_signal(signal.SIGCONT)
    await life.check_status()
    clone.start()
    await require_exclusion(clone)
    await shut_down(life, original)
    clone.start()
    await require_exclusion(clone)
    original.start()


# Settings


async def set_replicas(life, factor):
    asked = life.any_member()
    life.note(f"{asked} sets {factor} replicas")
    require_words(await asked.command("replicas", factor), "survives")
    life.cluster.replication_factor = factor


async def change_replicas(life):
    """Down and then up, or the reverse. The cluster may keep an unusual factor for the next steps."""
    factors = set(range(1, len(life.cluster.members) + 1))
    first = life.random.choice(sorted(factors - {life.cluster.replication_factor}))
    was_raised = first > life.cluster.replication_factor
    await set_replicas(life, first)
    await life.check()
    await set_replicas(life, life.random.choice([n for n in sorted(factors - {first}) if (n < first) == was_raised]))


async def await_retention(life, server, partition):
    """Only a leader deletes, and not at once. A group with its own period shows when `server` has begun to."""
    cluster, group = life.cluster, life.writers.old_group

    async def leads():
        path = f"/cluster/partitions/{partition}"
        await cluster.http(cluster.admin_port(server.number), "POST", f"{path}/transfer?to={server.node_id}")
        return (await cluster.admin(server.number, path))["leader"] == server.node_id

    async def is_empty():
        page = (await cluster.rest(server.number, "GET", f"/v1/conversations/{group}/messages", user="cat")).json
        return await leads() and page.get("gone_up_to_seq", 0) == page.get("newest_seq")

    await poll(f"{server} leads partition {partition}", PATIENCE, leads)
    await server.command("group", "retention", group, "1d")
    await poll(f"{server} applies a group's retention", PATIENCE, is_empty)


async def mistype_retention(life):
    """The oldest messages of every partition are at least a week old, and one node is told to keep them for a day."""
    cluster = life.cluster
    place = await cluster.admin(cluster.numbers[0], f"/cluster/locate?group_id={life.writers.old_group}")
    server = next(server for server in life.shuffled_members() if server.node_id in place["replicas"])
    intended = server.settings.get("limits.retention_ms")
    await restart_with(life, server, {"limits.retention_ms": 1000 * DAY})
    await life.check_status()
    await await_retention(life, server, place["partition"])
    await life.check()
    if life.random.random() < 0.5:
        await reboot_all(life)
        await life.check()
    await restart_with(life, server, {"limits.retention_ms": intended})


async def change_setting(life):
    key = "limits.group_members_max"
    value = life.cluster.members[0].settings.get(key, 100) + 1
    for server in life.shuffled_members():
        await restart_with(life, server, {key: value})
        await life.check_status()


async def rename(life):
    server = life.any_member()
    await restart_with(life, server, {"node.name": f"attic{server.number}x{life.random.randrange(1000)}"})


async def change_ports(life):
    server = life.any_member()
    life.note(f"{server} gets new ports")
    await server.stop()
    server.use_ports(life.cluster.unused_port())
    server.start()


async def rotate_gossip_key(life):
    (old,), new = life.cluster.members[0].key_file.read_text().split(), secrets.token_hex(32)
    for keys in [(old, new), (new, old), (new,)]:
        first, *rest = life.shuffled_members()
        await first.reload_keys(*keys)
        await life.check_status()
        for server in rest:
            await server.reload_keys(*keys)


class Step(NamedTuple):
    """The life first adds or removes members, and sets three replicas, if a step needs that."""

    run: Callable
    members_min: int = MEMBERS_MIN
    members_max: int = MEMBERS_MAX
    needs_spare_replica: bool = False


STEPS = {
    step.run.__name__: step
    for step in [
        Step(join_by_seeds, members_max=MEMBERS_MAX - 1),
        Step(join_by_token, members_max=MEMBERS_MAX - 1),
        Step(correct_seeds),
        Step(decommission, members_min=MEMBERS_MIN + 1),
        Step(retire_seed, members_min=MEMBERS_MIN + 1),
        Step(cancel_decommission),
        Step(decommission_beside_dead_node, members_max=3, needs_spare_replica=True),
        Step(replace_disk, needs_spare_replica=True),
        Step(reboot_some),
        Step(reboot_all),
        Step(reboot_without_seed, needs_spare_replica=True),
        Step(lose_majority),
        Step(clone_server),
        Step(change_replicas),
        Step(mistype_retention),
        Step(change_setting),
        Step(rename),
        Step(change_ports),
        Step(rotate_gossip_key),
        Step(data_steps.clocks_run_ahead),
        Step(data_steps.boot_in_the_past),
        Step(data_steps.back_up),
        Step(data_steps.fill_disks),
        Step(data_steps.erase_and_compact),
        Step(data_steps.rotate_token_secret),
        Step(data_steps.rotate_account_key),
    ]
}
