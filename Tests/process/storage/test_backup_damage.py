"""Damage to a backup costs only what is damaged, and every command reports it."""

import hashlib
import json
import random
import shutil
import types

import pytest

from api_steps import create_group, send
from backup import run, succeed
from backup_files import listings, needed, piece
from cluster import ExtraNode, node_file
from encrypted_clients import Clients, urls
from javascript import Program
from stored_files import assert_served, config_of, prepare_restore, share


async def texts(cluster, number, group):
    """A deleted message has the text None."""
    response = await cluster.rest(number, "GET", f"/v1/conversations/{group}/messages?limit=100", user="ann")
    assert response.status in (200, 404), response
    return {each["seq"]: each.get("content") or None for each in response.json.get("messages", [])}


@pytest.fixture(scope="module")
async def original(start_module_cluster, tmp_path_factory):
    """Three generations: a whole read, a layer of history, and log entries."""
    cluster, folder = await start_module_cluster(partitions=2), tmp_path_factory.mktemp("backup")
    ann, groups, files = cluster.token("ann"), [], []
    for night in range(3):
        if night < 2:
            groups += [await create_group(cluster, ann, "Club", []) for _ in range(4)]
            files.append(await share(cluster, 5_000))
        for group in groups:
            await send(cluster, ann, group, f"night {night}")
        await succeed("backup", folder, "--config", config_of(cluster), "--keep", "3")
    chats = {group: await texts(cluster, 1, group) for group in groups}
    return types.SimpleNamespace(cluster=cluster, folder=folder, files=files, chats=chats)


async def damage_and_restore(original, tmp_path, victims, chance, *options):
    """Checks what each command reports, and that everything is back except the listed losses, which it returns."""
    cluster, folder = original.cluster, shutil.copytree(original.folder, tmp_path / "backup")
    roots = ["manifest.json", *(f"generations/{path.name}" for path in (folder / "generations").iterdir())]
    uses = {root: needed(folder, root) for root in roots}
    for victim in victims:
        data = bytearray((folder / victim).read_bytes())
        data[chance.randrange(len(data))] ^= 1 << chance.randrange(8)
        how = chance.choice(["flipped", "cut", "lost"])
        print(how, victim)
        (folder / victim).write_bytes(data[: len(data) // 2] if how == "cut" else data)
        if how == "lost":
            (folder / victim).unlink()
            # An earlier generation without its manifest looks like an expired one.
            if victim in roots[1:]:
                del uses[victim]
    hurt = {root for root, files in uses.items() if files & set(victims)}
    assert (await run("backup", "check", folder)).returncode == (65 if hurt else 0)
    assert (await run("backup", "verify", folder)).returncode == (65 if roots[0] in hurt else 0)
    if (folder / roots[0]).exists() and not all((folder / name).exists() for name in uses[roots[0]]):
        listed = await run("backup", "list", folder, "--json")
        assert listed.returncode == 65 or json.loads(listed.stdout)["generations"][-1]["missing_files"]

    file = node_file(cluster, tmp_path / "data", 5, seeds=(5,))
    restore = ("restore", folder, "--config", file, "--json", *options)
    if roots[0] in hurt:
        refused = await run(*restore)
        assert refused.returncode == 65 and "--skip-damaged" in refused.stderr
    lost = (await succeed(*restore, "--skip-damaged"))["lost"]
    print(lost)
    assert roots[0] in hurt or not lost
    node = ExtraNode(file)
    try:
        await cluster.ready(5)
        await assert_restored(original, {(each["kind"], each.get("id")): each for each in lost}, victims)
    finally:
        node.kill()
    return lost


def partition_of(identifier):
    """Of two. The IDs of messages and files begin with the hash that places them."""
    return str(int(identifier[0], 16) // 8)


def unlisted(folder, victims):
    """The partitions that have lost both copies of their listing, so that a restore cannot name their uploads."""
    names = [each["hashes"][0] for each in json.loads((folder / "manifest.json").read_text())["partitions"]]
    return {str(number) for number, name in enumerate(names) if {piece(name), f"spares/{name}"} <= set(victims)}


async def assert_restored(original, lost, victims):
    cluster = original.cluster
    shortened = {number for number in "01" if {("partition", number), ("generation", None)} & lost.keys()}
    for group, expected in original.chats.items():
        found = await texts(cluster, 5, group)
        holes = [seq for seq, text in found.items() if text is None]
        assert len(holes) == lost.get(("messages", group), {"count": 0})["count"]
        assert found == {seq: None if seq in holes else expected[seq] for seq in range(1, len(found) + 1)}
        if len(found) < len(expected):
            assert partition_of((await cluster.history(1, group, "ann"))[0]["message_id"]) in shortened
        if found:
            body = {"recipient_id": group, "recipient_type": "group", "client_message_id": "after"}
            body |= {"message_type": "text", "content": "after"}
            assert (await cluster.rest(5, "POST", "/v1/messages", body, user="ann")).json["seq"] == len(found) + 1
    for file in original.files:
        touched = partition_of(file[2]) in shortened or ("history", partition_of(file[2])) in lost
        touched |= partition_of(file[0]) in shortened & unlisted(original.folder, victims)
        if ("upload", file[0]) not in lost and not touched:
            await assert_served(cluster, [file], nodes=[5])


@pytest.mark.parametrize("seed", [*range(6), *(pytest.param(seed, marks=pytest.mark.slow) for seed in range(6, 60))])
async def test_any_few_files(original, tmp_path, seed):
    chance = random.Random(seed)
    files = sorted(str(path.relative_to(original.folder)) for path in original.folder.rglob("*") if path.is_file())
    options = ("--partitions", "4") if seed % 2 else ()
    await damage_and_restore(original, tmp_path, chance.sample(files, 1 + seed % 3), chance, *options)


async def test_an_upload_and_all_manifests_cost_only_the_upload(original, tmp_path):
    media, data, _ = original.files[0]
    root = json.loads((original.folder / "manifest.json").read_text())
    names = [hashlib.sha256(data).hexdigest(), root["settings"]["hash"]]
    names += [each["hashes"][0] for each in root["partitions"]]
    victims = ["manifest.json", *map(piece, names)]
    lost = await damage_and_restore(original, tmp_path, victims, random.Random(0), "--take-over")
    assert lost == [{"kind": "upload", "id": media}]
    assert json.loads((tmp_path / "backup" / "manifest.json").read_text()) == root


async def test_a_partition_from_an_earlier_generation_lists_its_later_uploads(original, tmp_path):
    media = original.files[1][0]
    first = needed(original.folder, "generations/000001.json")
    later = needed(original.folder, "generations/000002.json") | needed(original.folder, "manifest.json")
    rows = [name for name in sorted(later - first) if (original.folder / name).read_bytes().startswith(b"MRP1\1")]
    lost = await damage_and_restore(original, tmp_path, rows, random.Random(0))
    assert {"kind": "upload", "id": media} in lost and all("since" in each for each in lost if each["id"] != media)


async def test_history_that_all_generations_share_costs_only_its_messages(original, tmp_path):
    first = listings(original.folder, "generations/000001.json")
    # IDs are random, so all chats can be in the same partition.
    histories = [listing["history"] for listing in first if "history" in listing]
    victims = [piece(each["hash"]) for history in histories for each in history["pieces"]]
    lost = await damage_and_restore(original, tmp_path, victims, random.Random(0), "--partitions", "4")
    assert {each["kind"] for each in lost} == {"history", "messages"}
    counts = {each["id"]: each.get("count") for each in lost}
    assert [counts.get(group) for group in original.chats] == [2] * 4 + [None] * 4


async def test_an_encrypted_chat_continues_without_its_history(start_cluster, tmp_path):
    cluster, folder = await start_cluster(partitions=1), tmp_path / "backup"
    async with Program() as program:
        js = await Clients(program, urls(cluster), tmp_path).start()
        await js.sign_up("ann", "bob")
        await js.run("ann.groups.create('Club', [bob.user_id]).then((made) => globalThis.club = made.group_id)")
        await js.run("ann.encrypt(club).then(() => ann.send(club, 'before'))")
        await js.received("bob", "before")
        await succeed("backup", folder, "--config", config_of(cluster))
        await cluster.tool("down")
        for each in listings(folder)[0]["history"]["pieces"]:
            (folder / piece(each["hash"])).unlink()
        assert (await prepare_restore(cluster, 1, folder, "--skip-damaged"))["lost"]
        await cluster.up()
        await js.run("bob.send(club, 'after')", 120)
        await js.received("ann", "after")
        await js.sign_in("second", await js.run("ann.user_id"))
        await js.run("ann.encryption.recoveryCode().then((code) => second.encryption.restore(code))", 60)
        await js.run("second.send(club, 'from a new device')", 60)
        await js.received("bob", "from a new device")
        history = await js.run("second.history(club)")
        assert [each["content"] for each in history if not each.get("deleted")] == ["from a new device", "after"]
