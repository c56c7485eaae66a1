"""A run reads only the history that has changed, and ends with the same rows as a whole read."""

import pytest

from api_steps import create_group, send
from backup import run, succeed
from backup_files import history_rows, holds, listings
from stored_files import config_of

pytestmark = pytest.mark.cluster(nodes=3, environment={"MARTLET_PARTITIONS": "4"})


async def test_layers_equal_a_whole_read(module_cluster, tmp_path):
    cluster = module_cluster
    ann, folder = cluster.token("ann"), tmp_path / "nightly"
    groups = [await create_group(cluster, ann, "Club", []) for _ in range(4)]
    sent = {}

    async def back_up(folder):
        await succeed("backup", folder, "--config", config_of(cluster))

    for night in range(4):
        for number, group in enumerate(groups):
            sent[night, number] = await send(cluster, ann, group, f"text {night} {number}")
            await send(cluster, ann, group, "the preview")
        if night:
            deleted = await cluster.rest(1, "DELETE", f"/v1/messages/{sent[night - 1, 0]}?for=everyone", token=ann)
            edited = await cluster.rest(1, "PATCH", f"/v1/messages/{sent[0, night]}", {"content": "new"}, token=ann)
            assert max(deleted.status, edited.status) < 300
        if night == 3:
            # The node loses the end of its journal, and applies its log again.
            await cluster.kill(2)
            await cluster.start(2)
            await cluster.ready(*cluster.numbers)
        await back_up(folder)
        assert holds(folder, f"text {night} 0") and not holds(folder, f"text {night - 1} 0")
        if night == 2:
            histories = [listing["history"] for listing in listings(folder) if "history" in listing]
            assert {each["layer"] for history in histories for each in history["pieces"]} == {0, 1, 2}
        if night >= 2:
            await back_up(tmp_path / f"whole{night}")
            assert history_rows(folder) == history_rows(tmp_path / f"whole{night}") != []
    await succeed("backup", "verify", folder)


async def test_a_resumed_run_drops_erased_text(module_cluster, tmp_path):
    cluster = module_cluster
    ann, copy = cluster.token("ann"), ("backup", tmp_path, "--config", config_of(cluster))
    group = await create_group(cluster, ann, "Club", [])
    await succeed(*copy)
    message = await send(cluster, ann, group, "a secret")
    await succeed(*copy)
    assert (await cluster.rest(1, "DELETE", f"/v1/messages/{message}?for=everyone", token=ann)).status < 300
    (tmp_path / "manifest.json.new").mkdir()
    assert (await run(*copy)).returncode == 1 and holds(tmp_path, "a secret")
    (tmp_path / "manifest.json.new").rmdir()
    await succeed(*copy)
    assert not holds(tmp_path, "a secret")
