"""A disk that fills up stops backups first, then uploads, and texts last. What makes room always works."""

import json
import operator
import os
import shutil
import subprocess

import pytest

from api_steps import create_group, eventually, send, sign_up
from checks import poll
from client import fresh_id, send_frame
from cluster import BINARY
from configured_cluster import completed
from shifted_clocks import HOUR, ShiftedClocks

MIB = 1 << 20
# With these limits, uploads stop at 96 MiB of free space, backups at 128 MiB, and the reserve file has 32 MiB.
LIMITS = {"limits.disk_low_bytes": 64 * MIB, "limits.disk_full_bytes": 16 * MIB}


class Disk:
    def __init__(self, path):
        self.path = path

    @property
    def free(self):
        return shutil.disk_usage(self.path).free

    def leave(self, free):
        """Grows or shrinks a file until so many bytes are free."""
        with open(self.path / "filler", "ab", buffering=0) as file:
            if free == 0:
                # A running node writes too, so the amount cannot be known beforehand.
                with pytest.raises(OSError, match="No space left"):
                    while True:
                        file.write(bytes(MIB))
                return
            size = file.tell() + self.free - free
            file.truncate(size)
            os.posix_fallocate(file.fileno(), 0, size)

    def leave_without_reserve(self, free):
        """With less than its reserve free, a node deletes that file within a second, and so has room again."""
        (self.path / "data" / "RESERVE").unlink()
        self.leave(free)


@pytest.fixture
def disk(tmp_path_factory):
    path = tmp_path_factory.mktemp("disk")
    if subprocess.run(["mount", "-t", "tmpfs", "-o", "size=260m", "tmpfs", path], capture_output=True).returncode:
        pytest.skip("needs the right to mount a tmpfs")
    yield Disk(path)
    subprocess.run(["umount", "--lazy", path], check=True)


async def form(servers, disk, nodes=1):
    """The last node has its data on the small disk."""
    servers.configure(nodes, LIMITS | {"data_dir": str(disk.path / "data")})
    await servers.form(nodes)

    async def has_settled():
        names = [path.suffix for path in (disk.path / "data" / "wal").iterdir()]
        return (disk.path / "data" / "RESERVE").exists() and len(names) >= 2 and ".new" not in names

    await poll("the node has its reserve, and a spare segment", 60, has_settled)
    await servers.delivers(1)


async def upload(servers, size, token):
    return await servers.rest(1, "POST", "/v1/media?name=a.bin", os.urandom(size), token=token)


async def share(servers, size, token):
    file = await upload(servers, size, token)
    assert file.status == 201, file
    frame = send_frame("bob", "{}", fresh_id()) | {"message_type": "file", "media": [file.json["media_id"]]}
    answer = await servers.rest(1, "POST", "/v1/messages", frame, token=token)
    assert answer.status == 201, answer


def pieces(folder):
    return {path for path in (folder / "pieces").rglob("*") if path.is_file()}


async def test_backups_stop_first_then_uploads_then_texts(servers, disk):
    await form(servers, disk)
    ann, folder = servers.token("ann"), disk.path / "backups"
    await servers.succeed(1, "backup", folder, "--keep", 3)
    before = pieces(folder)

    disk.leave(120 * MIB)
    refusal = await servers.refusal(1, "backup", folder)
    assert "does not fit" in refusal and "128 MiB must stay free for the node" in refusal
    assert "may use 0 MiB" in refusal and "prune" not in refusal
    assert pieces(folder) == before
    await share(servers, MIB, ann)
    await servers.warns(1, "the last backup failed: the backup does not fit")

    disk.leave(99 * MIB)
    answers = [await upload(servers, MIB, ann) for _ in range(6)]
    assert (answers[0].status, answers[-1].code) == (201, "storage_full") and disk.free > 90 * MIB, answers
    disk.leave(80 * MIB)
    await servers.warns(1, "the last backup failed", "node1 stores no more uploaded files")
    await servers.delivers(1)
    await servers.succeed(1, "status", "--check")

    disk.leave(50 * MIB)

    async def fails_the_check():
        return (await servers.run(1, "status", "--check")).returncode == 69

    await poll("refused sends fail the check", 60, fails_the_check, every=0.5)

    async def names_the_runbook():
        return "See the runbook 'A disk is full'." in await servers.succeed(1, "status")

    await poll("status names the runbook", 60, names_the_runbook, every=0.5)

    (disk.path / "filler").unlink()
    await servers.delivers(1)
    await share(servers, MIB, ann)
    await servers.succeed(1, "backup", folder)
    await servers.warns(1)
    disk.leave(120 * MIB)
    assert "martlet backup prune" in await servers.refusal(1, "backup", folder)


async def test_a_backup_that_runs_out_of_room_gives_it_back(servers, disk):
    await servers.form(1)
    await servers.delivers(1)
    ann, folder = servers.token("ann"), disk.path / "backups"
    await share(servers, MIB, ann)
    await servers.succeed(1, "backup", folder)
    before = pieces(folder)
    for _ in range(3):
        await share(servers, MIB, ann)
    # The estimate takes this remnant of an interrupted run for data that need not be copied again.
    remnant = min(before).with_name("0" * 64)
    remnant.write_bytes(bytes(5 * MIB))
    disk.leave(6 * MIB)
    assert "ran out of room" in await servers.refusal(1, "backup", folder)
    assert pieces(folder) == before | {remnant} and disk.free > 5.9 * MIB
    assert (await completed(BINARY, "backup", "check", folder)).returncode == 0

    async def is_refused_at_once():
        return "needs at least 5 MiB" in await servers.refusal(1, "backup", disk.path / "other")

    await poll("the node's estimate includes the files", 60, is_refused_at_once, every=0.5)
    await share(servers, MIB, ann)
    assert "needs at least 6 MiB" in await servers.refusal(1, "backup", disk.path / "other")


async def test_the_runbook_works_without_a_free_byte(servers, disk):
    servers.common["accounts.sign_up"] = "open"
    await form(servers, disk)
    ann, folder = servers.token("ann"), disk.path / "backups"
    group = await create_group(servers, ann, "Club", [])
    await send(servers, ann, group, "kept")
    people = [(await sign_up(servers, name)).json for name in ("Greedy", "Grabby")]
    for person in people:
        await share(servers, 1_000, person["token"])
        await servers.succeed(1, "backup", folder, "--keep", 2)

    async def erases(person):
        assert "OUTAGE" in (await servers.run(1, "status")).stdout
        assert person["user_id"] in await servers.succeed(1, "user", "list", "--sort", "storage")
        await servers.succeed(1, "user", "erase", person["user_id"], "--yes")
        await servers.succeed(1, "compact")
        assert (await servers.history(1, group, "ann"))[-1]["content"] == "kept"

    async def is_out_of_service():
        return "OUTAGE" in (await servers.run(1, "status")).stdout

    # While the node runs.
    disk.leave(0)
    await servers.logs(1, "deleted the reserve file")
    disk.leave(12 * MIB)
    await poll("status shows the outage", 60, is_out_of_service, every=0.5)
    await erases(people[0])

    async def has_reserve():
        # The file has no size until all of it is allocated, and killing the node before that would leave it empty.
        reserve = disk.path / "data" / "RESERVE"
        return reserve.exists() and reserve.stat().st_size > 0 and disk.free < 140 * MIB

    disk.leave(150 * MIB)
    await poll("the reserve is back", 60, has_reserve)

    # While it is down.
    await servers.kill(1)
    disk.leave(0)
    pruned = await completed(BINARY, "backup", "prune", folder, "--keep", 1, "--json")
    assert json.loads(pruned.stdout) == {"removed": 1, "kept": 1}, pruned
    disk.leave(0)
    await servers.start(1)
    await poll("status shows the outage", 60, is_out_of_service, every=0.5)
    await erases(people[1])


async def test_a_node_without_its_reserve_says_how_much_to_free(servers, disk):
    servers.common["accounts.sign_up"] = "open"
    await form(servers, disk)
    erase = ["user", "erase", (await sign_up(servers)).json["user_id"], "--yes"]
    await servers.kill(1)
    disk.leave_without_reserve(3 * MIB)
    servers.launch(1)
    advice = "the disk of node1 is full: free another "

    async def names_the_disk():
        status = await servers.run(1, "status")
        return advice in status.stdout + status.stderr

    await poll("status names the disk", 60, names_the_disk, every=0.5)
    assert advice in await servers.refusal(1, "compact")
    disk.leave(32 * MIB)

    async def continues():
        return (await servers.view(1))["unavailable"] == 0 and not await names_the_disk()

    await poll("the node continues", 60, continues, every=0.5)
    await servers.succeed(1, *erase)


async def is_unready(servers, number, reason):
    answer = await servers.readiness(number)
    assert answer.status == 503 and reason in answer.text, answer
    return True


async def test_a_replica_stops_taking_files_then_leading_then_logging_until_it_has_room(servers, disk):
    servers.common["cluster.partitions"] = 4
    await form(servers, disk, nodes=3)

    async def leads():
        return (await servers.members(1, "leaders"))[3]

    async def progress(number, field):
        return [partition[field] for partition in (await servers.admin(number, "/cluster/partitions"))["partitions"]]

    await poll("node 3 leads a partition", 60, leads)
    disk.leave(90 * MIB)
    await servers.warns(1, "node3 stores no more uploaded files")
    await share(servers, MIB, servers.token("ann"))

    async def lacks(count):
        return (await servers.admin(3, "/node"))["media"]["missing_chunks"] == count

    await poll("node 3 finds that it lacks the file", 60, lambda: lacks(1), every=0.5)
    assert not [path for path in (disk.path / "data" / "media").rglob("*") if path.stat().st_size == MIB]

    disk.leave(50 * MIB)
    await poll("node 3 says why it is not ready", 60, lambda: is_unready(servers, 3, "nearly full"))
    await eventually("node 3 leads nothing", leads, 0)
    await servers.delivers(1)

    disk.leave_without_reserve(10 * MIB)
    await poll("node 3 says that its disk is full", 60, lambda: is_unready(servers, 3, "the disk is full"))
    await servers.delivers(1)
    persisted = await progress(3, "persisted")
    for _ in range(10):
        await servers.delivers(1)
    assert await progress(3, "persisted") == persisted
    committed = await progress(1, "commit")

    async def has_caught_up():
        return all(map(operator.ge, await progress(3, "applied"), committed))

    (disk.path / "filler").unlink()
    await servers.ready(3)
    await poll("node 3 catches up", 60, has_caught_up)
    await poll("node 3 fetches the file", 60, lambda: lacks(0), every=0.5)
    await servers.warns(1)


async def test_a_cluster_whose_disks_are_all_full_starts_and_erases(servers):
    servers.common["accounts.sign_up"] = "open"
    await servers.form(3)
    person = (await sign_up(servers)).json
    for number in (1, 2, 3):
        servers.configure(number, dict.fromkeys(LIMITS, 1 << 50))
    # Each start is another chance for a partition to elect its leader before group 0 does.
    for _ in range(3):
        await servers.kill(1, 2, 3)
        await servers.start(1, 2, 3)
    await servers.sees(1, "gossip", dict.fromkeys((1, 2, 3), "alive"))

    async def knows_all_disks():
        views = [await servers.view(number) for number in (1, 2, 3)]
        return all([fault["kind"] for fault in view["faults"]].count("full_disk") == 3 for view in views)

    await poll("all nodes know that all disks are full", 60, knows_all_disks, every=0.5)
    await servers.succeed(1, "user", "erase", person["user_id"], "--yes")


async def test_a_filling_disk_is_reported_across_restarts(servers, disk):
    clocks = ShiftedClocks(servers)
    await form(servers, disk)
    trend = disk.path / "data" / "DISK_TREND"
    for step in (1, 2, 3):
        await servers.warns(1)
        before = trend.read_text()
        await servers.delivers(1)
        disk.leave((190 - 22 * step) * MIB)
        clocks.skip(8 * HOUR)

        async def has_stored_a_sample(before=before):
            return trend.read_text() != before

        await poll("the node stores a sample", 60, has_stored_a_sample)
    await servers.warns(1, "the disk of node1 will be full within")
    await servers.restart(1)
    await servers.warns(1, "the disk of node1 will be full within")
