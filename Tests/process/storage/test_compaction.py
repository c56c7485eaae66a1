"""Erased data leaves every file of a data directory: within a day, or at once with `martlet compact`."""

import contextlib
import json
import os
import secrets
import string

import pytest

from api_steps import create_group, eventually, new_users, sign_up
from checks import poll
from client import fresh_id, send_frame
from released_build import EARLIER_RELEASE, released_program
from test_disk_budget import MIB, disk, form  # noqa: F401
from zstandard_blocks import zstandard_blocks

DAY_MS = 86_400_000


def word():
    """Each of its halves is unique, so LZ4 leaves at least one as it is."""
    return "".join(secrets.choice(string.ascii_lowercase) for _ in range(24))


def holding(servers, number, text):
    """The top-level names in a node's data directory under which a file has half of this word."""
    found = set()
    for path in servers.data(number).rglob("*"):
        with contextlib.suppress(FileNotFoundError, IsADirectoryError):
            content = path.read_bytes()
            parts = [content, *zstandard_blocks(content)] if path.suffix == ".sst" else [content]
            if any(half.encode() in part for part in parts for half in (text[:12], text[12:])):
                found.add(path.relative_to(servers.data(number)).parts[0])
    return found


async def leave(servers, number, *words):
    async def probe():
        assert not (found := {text: where for text in words if (where := holding(servers, number, text))}), found
        return True

    await poll(f"node {number} has lost the words", 60, probe, every=0.5)


async def off_for_a_day(servers, number):
    """Restarts a node as if its last compaction had been a day ago."""
    await servers.kill(number)
    path = servers.data(number) / "COMPACTION"
    record = json.loads(path.read_text())
    path.write_text(json.dumps(record | {"began": record["began"] - DAY_MS}))
    await servers.start(number)


async def texts(user, chat, node=1):
    page = await user.ok("GET", f"/conversations/{chat}/messages?stale_ok=1", node=node)
    return [message["content"] for message in reversed(page["messages"]) if message.get("content")]


async def person_who_says(servers, name, text, recipient):
    person = (await sign_up(servers, name)).json
    frame = send_frame(recipient.id, text, fresh_id())
    answer = await servers.rest(1, "POST", "/v1/messages", frame, token=person["token"])
    assert answer.status < 300, answer
    return person["user_id"], answer.json["conversation_id"]


@pytest.mark.guarantee("G16")
async def test_every_replica_loses_what_was_erased_and_a_missing_one_is_named(servers):
    servers.common["accounts.sign_up"] = "open"
    await servers.form(3)
    ann, bob = await new_users(servers, "ann", "bob")
    kept, deleted, edited, name, said, later = (word() for _ in range(6))
    sent = {text: await ann.send(bob, text) for text in (deleted, edited, later, kept)}
    chat = sent[kept]["conversation_id"]
    person, _ = await person_who_says(servers, name, said, bob)

    async def is_indexed():
        # A search indexes only the chats that have reached the user's list.
        await bob.ok("GET", f"/search?query={deleted}")
        return any("search" in holding(servers, number, deleted) for number in servers.numbers)

    await poll("the chat is indexed", 60, is_indexed, every=0.5)
    # This writes the rows to tables.
    await servers.succeed(1, "compact")
    for number in servers.numbers:
        assert all("state" in holding(servers, number, text) for text in (deleted, edited, name, said))

    await ann.ok("DELETE", f"/messages/{sent[deleted]['message_id']}?for=everyone")
    await ann.ok("PATCH", f"/messages/{sent[edited]['message_id']}", {"content": "corrected"})
    await servers.succeed(1, "user", "erase", person, "--yes")
    report = json.loads(await servers.succeed(2, "compact", "--json"))
    assert [(node["name"], node["state"]) for node in report["nodes"]] == [(f"node{n}", "done") for n in (1, 2, 3)]
    for number in servers.numbers:
        assert {text: holding(servers, number, text) for text in (deleted, edited, name, said)} == {
            text: set() for text in (deleted, edited, name, said)
        }
        assert "state" in holding(servers, number, kept)
        assert await texts(bob, chat, number) == ["corrected", later, kept]

    await servers.kill(3)
    await servers.delivers(1)
    await servers.sees(1, "gossip", {3: "dead"})
    await ann.ok("DELETE", f"/messages/{sent[later]['message_id']}?for=everyone")
    result = await servers.run(1, "compact")
    assert result.returncode == 1 and "may remain on node3." in result.stderr, result
    assert "node3: NOT COVERED: it does not respond" in result.stdout and "compacted 2 of 3 nodes" in result.stdout
    assert [bool(holding(servers, number, later)) for number in (1, 2, 3)] == [False, False, True]

    # The entries that it lacks are gone, so it gets snapshots, and its old rows must leave too.
    await servers.start(3)
    await eventually("it has caught up", lambda: texts(bob, chat, 3), ["corrected", kept])
    await off_for_a_day(servers, 3)
    await leave(servers, 3, later)
    assert await texts(bob, chat, 3) == ["corrected", kept]


@pytest.mark.slow
@pytest.mark.timeout(3 * 3600)
async def test_a_quiet_server_loses_what_an_earlier_release_erased(servers):
    servers.common["accounts.sign_up"] = "open"
    servers.programs[1] = os.environ.get("MARTLET_OLD_BINARY") or str(released_program(EARLIER_RELEASE))
    await servers.form(1)
    (bob,) = await new_users(servers, "bob")
    kept, name, said = word(), word(), word()
    _, kept_chat = await person_who_says(servers, "Kim", kept, bob)
    person, chat = await person_who_says(servers, name, said, bob)
    await stop(servers)
    await servers.start(1)
    await servers.succeed(1, "user", "erase", person, "--yes")
    await eventually("the text is erased", lambda: texts(bob, chat), [])
    await stop(servers)
    assert holding(servers, 1, said) == holding(servers, 1, name) == {"state", "wal"}

    del servers.programs[1]
    await servers.start(1)

    async def has_record():
        return (servers.data(1) / "COMPACTION").exists()

    await poll("the node has stored its schedule", 60, has_record)
    await off_for_a_day(servers, 1)
    await leave(servers, 1, said, name)
    assert await texts(bob, kept_chat) == [kept]


async def stop(servers):
    """Unlike a kill, this writes the state to tables."""
    servers.processes[1].process.terminate()
    assert await servers.processes[1].ended() == 0


async def test_compact_frees_the_space_of_expired_messages(servers):
    # Only an insecure cluster accepts a retention of less than a day.
    servers.configure(1, {"insecure": True, "limits.send_burst": 1_000, "limits.frame_burst": 1_000})
    await servers.form(1)
    (ann,) = await new_users(servers, "ann")
    group = await create_group(servers, ann.token, "Records", [])
    for _ in range(100):
        await ann.send(group, secrets.token_urlsafe(30_000))
    await servers.succeed(1, "compact")

    def table_bytes():
        return sum(path.stat().st_size for path in (servers.data(1) / "state").glob("*.sst"))

    assert table_bytes() > 3_000_000
    await servers.restart(1, {"limits.retention_ms": 1_000})
    await eventually("the messages are hidden", lambda: texts(ann, group), [])
    report = json.loads(await servers.succeed(1, "compact", "--json"))
    assert table_bytes() < 100_000 and report["freed_bytes"] > 2_900_000, report
    answer = await servers.http(servers.admin_port(1), "GET", "/cluster/compactions/unknown")
    assert (answer.status, answer.code) == (404, "not_found")


async def test_a_compaction_that_does_not_fit_says_so_and_warns(servers, disk):  # noqa: F811
    servers.common |= {"limits.send_burst": 1_000, "limits.frame_burst": 1_000}
    await form(servers, disk)
    (ann,) = await new_users(servers, "ann")
    group = await create_group(servers, ann.token, "Records", [])
    sent = [await ann.send(group, secrets.token_urlsafe(45_000)) for _ in range(100)]
    await servers.succeed(1, "compact")
    await ann.ok("DELETE", f"/messages/{sent[0]['message_id']}?for=everyone")

    async def has_settled():
        return [path.suffix for path in (disk.path / "data" / "wal").iterdir()] == [".wal", ".wal"]

    await poll("the log has its spare segment", 60, has_settled)
    # A copy of the table, of more than 4 MiB, would take the disk below limits.disk_full_bytes.
    disk.leave_without_reserve(19 * MIB)
    result = await servers.run(1, "compact")
    assert result.returncode == 1 and "NOT COVERED: rewriting the tables needs" in result.stdout, result

    async def warnings():
        return [each["summary"] for each in (await servers.view(1))["warnings"] if each["kind"] == "compaction"]

    async def warns():
        return any("node1 cannot remove erased data" in summary for summary in await warnings())

    await poll("the node warns", 60, warns)
    disk.leave(150 * MIB)
    await servers.succeed(1, "compact")
    await eventually("the warning has ended", warnings, [])
    assert len(await texts(ann, group)) > 0
