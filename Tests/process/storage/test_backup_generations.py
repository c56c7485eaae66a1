"""A backup directory keeps generations, forgets erased text, and restores any of them."""

import datetime
import json
import os
import pathlib
import re
import shutil
import subprocess

import pytest

from administration import Operator
from api_steps import create_group, send
from backup import pieces, run, succeed
from backup_files import holds
from checks import poll
from cluster import BINARY, ROOT, ExtraNode, node_file

FIXTURES = ROOT / "Tests" / "process" / "compatibility" / "fixtures"
UNITS = ROOT / "cluster-configs" / "systemd"


def configuration(cluster, number=1):
    return f"{cluster.directory}/node{number}/node.yaml"


async def back_up(cluster, folder, *more):
    return await succeed("backup", folder, "--config", configuration(cluster), "--json", *more)


async def times(folder):
    return [each["time"] for each in (await succeed("backup", "list", folder, "--json"))["generations"]]


async def texts(cluster, number, group):
    return [m.get("content") for m in await cluster.history(number, group, "ann") if m["message_type"] == "text"]


@pytest.fixture
async def restore(tmp_path):
    """Restores onto a new server, node 5, whose configuration has the package's `cluster.name`."""
    nodes = []

    async def restore(cluster, folder, *more):
        while nodes:
            nodes.pop().kill()
        shutil.rmtree(tmp_path / "data", ignore_errors=True)
        file = node_file(cluster, tmp_path / "data", 5, seeds=(5,))
        file.write_text(file.read_text().replace("name: local", "name: martlet"))
        await succeed("restore", folder, "--config", file, *more)
        nodes.append(ExtraNode(file))
        await cluster.ready(5)
        return file

    yield restore
    for node in nodes:
        node.kill()


@pytest.fixture(scope="module")
async def original(start_module_cluster, tmp_path_factory):
    """Four runs that keep three generations, each after one more message."""
    cluster = await start_module_cluster(partitions=4)
    folder = tmp_path_factory.mktemp("backup") / "missing" / "parents"
    token = cluster.token("ann")
    group = await create_group(cluster, token, "Club", [])
    assert (await cluster.rest(1, "POST", "/v1/media", os.urandom(200_000), token=token)).status == 201
    runs = []
    for text in "abcd":
        await send(cluster, token, group, text)
        runs.append((await back_up(cluster, folder, "--keep", "3"))["time"])
    return cluster, folder, group, runs


@pytest.fixture
def copy(original, tmp_path):
    return shutil.copytree(original[1], tmp_path / "backup")


async def test_generations_share_their_pieces_and_expire(original, copy):
    cluster, _, _, runs = original
    listed = await succeed("backup", "list", copy, "--json")
    assert [each["time"] for each in listed["generations"]] == runs[1:]
    assert all(each["bytes"] > 200_000 for each in listed["generations"])
    assert listed["bytes"] == sum(path.stat().st_size for path in pieces(copy)) < 220_000
    assert (await cluster.admin(1, "/node"))["backup_age_s"] in range(120)
    assert runs[3] in await succeed("backup", "list", copy)
    assert (await succeed("backup", "check", copy, "--json"))["generations"] == 3

    # A run by hand, without --keep, must not throw the history away.
    latest = (await back_up(cluster, copy))["time"]
    assert await times(copy) == [*runs[2:], latest]
    latest = (await back_up(cluster, copy, "--keep", "1"))["time"]
    assert await times(copy) == [latest]


async def test_a_restored_generation_keeps_its_name_and_its_directory(original, copy, restore):
    cluster, _, group, runs = original
    file = await restore(cluster, copy, "--at", runs[1], "--take-over")
    assert await texts(cluster, 5, group) == ["a", "b"]
    assert (await cluster.rest(5, "GET", "/v1/server")).json["name"] == "local"

    async def warned():
        return "cluster.name is 'martlet' on this node" in pathlib.Path(f"{file}.txt").read_text()

    await poll("the node says that its cluster.name has no effect", 30, warned)
    latest = (await succeed("backup", copy, "--config", file, "--json"))["time"]
    assert await times(copy) == [*runs[2:], latest]
    refused = await run("backup", original[1], "--config", file)
    assert refused.returncode == 1 and "use a different directory" in refused.stderr
    await restore(cluster, copy)
    assert await texts(cluster, 5, group) == ["a", "b"]
    await restore(cluster, copy, "--at", runs[3])
    assert await texts(cluster, 5, group) == ["a", "b", "c", "d"]


async def test_times_as_people_type_them(original, monkeypatch):
    _, folder, _, runs = original
    monkeypatch.setenv("TZ", "XST-5:30")
    third = datetime.datetime.fromisoformat(runs[2])
    local = third.astimezone(datetime.timezone(datetime.timedelta(hours=5.5)))
    west = third.astimezone(datetime.timezone(datetime.timedelta(hours=-8)))
    later = local + datetime.timedelta(minutes=10)
    for text, expected in {
        runs[2].lower(): runs[2],
        (third - datetime.timedelta(milliseconds=1)).isoformat(timespec="milliseconds"): runs[1],
        west.isoformat(timespec="milliseconds"): runs[2],
        f"{west:%Y-%m-%d %H:%M:%S.%f %z}": runs[2],
        f"{third:%Y-%m-%d %H:%M:%S.%f} UTC": runs[2],
        f"{local:%Y-%m-%d %H:%M:%S.%f}": runs[2],
        f" {later:%Y-%m-%d %H:%M} ": runs[3],
        f"{later:%Y-%m-%d}": runs[3],
    }.items():
        assert (await succeed("backup", "check", folder, "--at", text, "--json"))["time"] == expected, text
    for length in (len("2026-03-01T14:30"), len("2026-03-01T14:30:05")):
        typed = runs[1][:length]
        chosen = await succeed("backup", "check", folder, "--at", typed + "Z", "--json")
        assert chosen["time"] == max(each for each in runs if each.startswith(typed)), typed
    early = await run("backup", "check", folder, "--at", runs[0])
    assert early.returncode == 1 and f"the oldest is from {runs[1]}" in early.stderr
    for text in ("", "yesterday", "2026-02-30", "2026-01-01 24:00", "01/02/2026", "2026-01-01T10:00Zx", "9" * 5_000):
        result = await run("backup", "check", folder, "--at", text)
        assert result.returncode == 2 and "--at" in result.stderr, text
    for keep in ("0", "1001", "many"):
        assert (await run("backup", folder, "--keep", keep)).returncode == 2


async def test_damage_to_one_generation_spares_the_others(original, copy):
    cluster, _, _, runs = original
    name = json.loads((copy / "manifest.json").read_text())["changes"][-1]["hash"]
    (copy / "pieces" / name[:2] / name).unlink()
    result = await run("backup", "check", copy)
    assert result.returncode == 65 and runs[3] in result.stderr and runs[2] not in result.stderr
    assert "1 missing" in await succeed("backup", "list", copy)
    (copy / "manifest.json").write_text("{")
    await succeed("backup", "check", copy, "--at", runs[2])
    (copy / "manifest.json").unlink()

    # Nothing is removed while it is unknown what a generation needs.
    damaged = max((copy / "generations").iterdir())
    text = damaged.read_text()
    damaged.write_text(text[:-1])
    result = await run("backup", copy, "--config", configuration(cluster))
    assert result.returncode == 0 and damaged.name in result.stderr
    assert (await run("backup", "list", copy)).returncode == 65
    damaged.write_text(text)
    assert (await succeed("backup", "check", copy, "--json"))["generations"] == 3


@pytest.mark.parametrize(
    ("how", "place"),
    [
        ("message", "rows"),
        ("account", "changes"),
        pytest.param("message", "changes", marks=pytest.mark.slow),
        pytest.param("account", "rows", marks=pytest.mark.slow),
    ],
)
async def test_erased_text_leaves_with_the_last_generation_that_held_it(
    start_cluster, tmp_path, restore, how, place
):
    cluster, folder, secret = await start_cluster(), tmp_path / "backup", "the code of the safe is 4711"
    ann, bob = cluster.token("ann"), cluster.token("bob")
    for user in ("bob", "cat", "dan"):
        assert (await cluster.rest(1, "PATCH", "/v1/users/me", {"name": user}, user=user)).status == 200
    group = await create_group(cluster, ann, "Club", ["bob", "cat", "dan"])

    async def previews(text):
        lists = [(await cluster.rest(1, "GET", "/v1/conversations", user=user)).text for user in ("ann", "cat", "dan")]
        return all(text in each for each in lists)

    if place == "changes":
        await back_up(cluster, folder, "--keep", "2")
    message = await send(cluster, bob, group, secret)
    await poll("the lists show the secret", 30, lambda: previews(secret))
    await back_up(cluster, folder, "--keep", "2")
    # The previews in other partitions are now replaced by a message, which erases nothing.
    await send(cluster, ann, group, "stays")
    await poll("the lists show the next message", 30, lambda: previews("stays"))
    if how == "message":
        answer = await cluster.rest(1, "DELETE", f"/v1/messages/{message}?for=everyone", token=bob)
    else:
        answer = await Operator(cluster).call("DELETE", "/users/bob")
    assert answer.status < 300, answer

    async def erased():
        return secret not in str(await cluster.history(1, group, "ann"))

    await poll("the text is erased", 30, erased)
    await back_up(cluster, folder)
    assert holds(folder, secret)
    await back_up(cluster, folder)
    assert not holds(folder, secret) and holds(folder, "stays")
    await restore(cluster, folder)
    assert "stays" in await texts(cluster, 5, group)


@pytest.mark.packages("xz-utils")
async def test_a_released_backup_is_the_first_generation(start_cluster, tmp_path, restore):
    """The fixture is what b561689 made of a group with the messages "rows" and "changes", and one that was deleted."""
    subprocess.run(["tar", "-xf", FIXTURES / "b561689-backup.tar.xz", "-C", tmp_path, "--no-same-owner"], check=True)
    folder, group = tmp_path / "backup", (tmp_path / "group").read_text()
    cluster = await start_cluster(partitions=4, directory=tmp_path / "cluster")
    [released] = await times(folder)
    await back_up(cluster, folder, "--keep", "2")
    assert (await times(folder))[0] == released and holds(folder, "deleted before the backup")
    await restore(cluster, folder, "--at", released)
    assert {"rows", "changes"} <= set(await texts(cluster, 5, group))
    assert (await cluster.admin(5, "/cluster"))["feature_level"] >= 9
    await back_up(cluster, folder)
    assert not holds(folder, "deleted before the backup")


@pytest.mark.packages("xz-utils")
@pytest.mark.parametrize("release", ["caa1f614", "d93cadf7"])
async def test_released_generations_restore_and_continue(release, start_cluster, tmp_path, restore):
    """The fixture has two generations. Between them, a message was deleted and "changes" was sent."""
    subprocess.run(["tar", "-xf", FIXTURES / f"{release}-backup.tar.xz", "-C", tmp_path, "--no-same-owner"], check=True)
    folder, group = tmp_path / "backup", (tmp_path / "group").read_text()
    cluster = await start_cluster(partitions=4, directory=tmp_path / "cluster")
    released = await times(folder)
    await send(cluster, cluster.token("ann"), group, "after the upgrade")
    await back_up(cluster, folder)
    assert (await times(folder))[:-1] == released
    assert (await succeed("backup", "check", folder, "--json"))["generations"] == 3
    expected = (["deleted before the backup", "rows"], ["rows", "changes"], ["rows", "changes", "after the upgrade"])
    for time, messages in zip(await times(folder), expected, strict=True):
        await restore(cluster, folder, "--at", time)
        assert [text for text in await texts(cluster, 5, group) if text] == messages


def commands(unit):
    return re.findall(r"^ExecStart=(.*)$", (UNITS / unit).read_text(), re.MULTILINE)


@pytest.mark.packages("restic")
def test_the_copies_of_an_earlier_host_name_expire(tmp_path):
    settings = {"RESTIC_REPOSITORY": "copy", "RESTIC_PASSWORD": "x", "RESTIC_CACHE_DIR": str(tmp_path / "cache")}
    (tmp_path / "file").write_text("text")
    backups = [f"restic backup --tag martlet --host {name} file" for name in ("old", "new")]
    forget = commands("martlet-offsite.service")[-1].replace("--keep-last 3", "--keep-last 1")
    script = "{\n" + "\n".join(["restic init", *backups, forget]) + "\n} >&2; restic snapshots --json"
    kept = subprocess.check_output(["bash", "-ec", script], cwd=tmp_path, env=os.environ | settings)
    assert [each["hostname"] for each in json.loads(kept)] == ["new"]


@pytest.mark.slow
@pytest.mark.packages("restic", "openssl")
async def test_the_units_and_the_manual_make_a_copy_that_restores(start_cluster, tmp_path, restore):
    """Runs the manual's commands and those of the units, with other paths and a local repository."""
    cluster, repository = await start_cluster(), tmp_path / "repository"
    group = await create_group(cluster, cluster.token("ann"), "Club", [])
    await send(cluster, cluster.token("ann"), group, "far away")
    (tmp_path / "etc").mkdir()
    (tmp_path / "etc" / "gossip.key").write_text("a key")

    def shell(script, succeeds=True):
        script = re.sub(r"(?m)^(apt|systemctl|chown|chgrp|sudo|martlet|rm|cp .*/etc/martlet/\.) .*$", "", script)
        script = re.sub(r"sftp:\S+", str(repository), script)
        for old, new in {
            "/usr/bin/martlet": BINARY,
            "/etc/martlet/martlet.yaml": configuration(cluster),
            "/etc/martlet": tmp_path / "etc",
            "/var/backups/martlet": tmp_path / "backup",
            "/root/offsite": tmp_path / "offsite",
        }.items():
            script = script.replace(old, str(new))
        environment = os.environ | {"RESTIC_CACHE_DIR": str(tmp_path / "cache")}
        result = subprocess.run(["bash", "-ec", script], env=environment, capture_output=True, text=True)
        assert (result.returncode == 0) == succeeds, result.stderr

    manual = (ROOT / "docs" / "backup.md").read_text().split("## An encrypted copy off site")[1]
    setup, fetch = re.findall(r"```sh server\n(.*?)```", manual, re.DOTALL)
    offsite = "\n".join(["set -a; . /etc/martlet/restic.env", *commands("martlet-offsite.service")])
    shell(setup)
    for _ in range(2):
        shell("\n".join(commands("martlet-backup.service")))
        shell(offsite)
    kept = await times(tmp_path / "backup")
    assert len(kept) == 2 and holds(tmp_path / "backup", "far away")
    assert not holds(repository, "far away") and not holds(repository, "cluster_id")

    shutil.rmtree(tmp_path / "backup")
    (tmp_path / "backup").mkdir()
    shell(offsite, succeeds=False)
    shell(fetch)
    assert await times(tmp_path / "backup") == kept
    assert next((tmp_path / "offsite").rglob("gossip.key")).read_text() == "a key"
    await restore(cluster, tmp_path / "backup")
    assert await texts(cluster, 5, group) == ["far away"]
