"""A command that covers the cluster notices a new member, and survives the loss of one (rule B7)."""

import asyncio
import contextlib
import subprocess

from api_steps import new_users, sign_up
from backup import succeed
from checks import poll
from client import fresh_id, send_frame
from cluster import BINARY
from configured_cluster import PATIENCE
from stored_files import MEBIBYTE, share
from test_compaction import holding, word


def size(folder):
    total = 0
    for path in folder.rglob("*"):
        with contextlib.suppress(FileNotFoundError):
            total += path.stat().st_size if path.is_file() else 0
    return total


async def test_a_backup_outlives_the_node_that_it_began_with(servers, tmp_path):
    servers.common |= {"cluster.partitions": 16, "limits.move_bytes_per_second": MEBIBYTE // 2}
    await servers.form(3)
    for number in range(24):
        await share(servers, MEBIBYTE // 4, sender=f"sender{number}")
    folder = tmp_path / "backup"
    backup = asyncio.create_task(servers.run(1, "backup", folder))

    async def copies_files():
        return size(folder) > MEBIBYTE

    await poll("the backup copies files", PATIENCE, copies_files, every=0.05)
    assert not backup.done(), await backup
    await servers.kill(1)
    result = await backup
    assert result.returncode == 0, result
    assert (await succeed("backup", "verify", folder, "--json"))["incomplete_uploads"] == []
    assert size(folder) > 6 * MEBIBYTE


async def test_compact_covers_a_node_that_joins_meanwhile(servers):
    """The timing decides whether the new node gets the text. `CompactionCoverageTests` has the cases."""
    servers.common["accounts.sign_up"] = "open"
    await servers.form(1)
    person, said = (await sign_up(servers, "Kim")).json, word()
    for friend in await new_users(servers, *(f"friend{number}" for number in range(8))):
        frame = send_frame(friend.id, said, fresh_id())
        assert (await servers.rest(1, "POST", "/v1/messages", frame, token=person["token"])).status < 300
    await servers.succeed(1, "user", "erase", person["user_id"], "--yes")
    servers.launch(2)
    await servers.succeed(1, "compact")
    await servers.ready(2)
    await servers.settled()
    assert [holding(servers, number, said) for number in (1, 2)] == [set(), set()]


async def test_compact_continues_without_the_node_that_led_it(servers):
    await servers.form(3)
    await servers.delivers(1)
    command = await asyncio.create_subprocess_exec(
        BINARY, "compact", "--config", servers.config(1), stdout=subprocess.PIPE, stderr=subprocess.PIPE
    )
    assert (await command.stderr.readline()).startswith(b"node")
    await servers.kill(1)
    output, errors = (text.decode() for text in await command.communicate())
    assert command.returncode == 1 and "may remain on node1." in errors, errors
    assert "node1: NOT COVERED: it does not respond" in output and "compacted 2 of 3 nodes" in output, output
