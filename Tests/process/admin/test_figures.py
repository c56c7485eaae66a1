"""What nodes report about copies, disk space, backups and restores is true."""

import os
import pathlib
import re
import subprocess

import pytest

from backup import succeed
from checks import poll
from cluster import ExtraNode, node_file


async def metric(cluster, number, name):
    text = (await cluster.http(cluster.admin_port(number), "GET", "/metrics")).text
    found = re.search(rf"^martlet_{name} (\d+)$", text, re.MULTILINE)
    return found and int(found[1])


async def test_the_size_on_disk_is_what_du_says(module_cluster):
    cluster = module_cluster
    assert (await cluster.rest(1, "POST", "/v1/media", os.urandom(8_000_000), user="ann")).status == 201

    async def agree():
        du = int(subprocess.check_output(["du", "-sB1", f"{cluster.directory}/node1"]).split()[0])
        figures = (await cluster.admin(1, "/node")).get("disk_bytes"), await metric(cluster, 1, "disk_used_bytes")
        return all(figure and abs(figure - du) < 500_000 for figure in figures)

    await poll("the node agrees with du", 30, agree)


async def test_a_single_server_lacks_no_copies_until_a_second_one_fails(module_cluster):
    """The last user of the module's cluster, because it adds a node."""
    cluster = module_cluster
    status = await succeed("status", "--admin", f"http://127.0.0.1:{cluster.admin_port(1)}")
    assert "1 replica each; 0 under-replicated" in status
    assert await metric(cluster, 1, "partitions_below_replication_factor") == 0

    async def shows(under_replicated):
        view = await cluster.admin(1, "/cluster")
        return (view["replicas_wanted"], view["under_replicated"], view["moves"]) == (2, under_replicated, [])

    async def warned():
        return "cluster.partitions is 64 on this node, which has no effect" in second.output

    second = ExtraNode(node_file(cluster, pathlib.Path(cluster.directory, "second"), 2, seeds=(1,)))
    try:
        await poll("both nodes have all partitions", 60, lambda: shows(0))
        await poll("the second node says that its partition count is ignored", 30, warned)
    finally:
        second.kill()
    await poll("all partitions lack a copy", 60, lambda: shows(8))


@pytest.mark.slow
async def test_the_nodes_report_a_backup_and_its_restore(start_cluster, tmp_path):
    cluster, folder = await start_cluster(nodes=3, partitions=32), tmp_path / "backup"
    assert await metric(cluster, 1, "backup_age_seconds") is None
    await cluster.kill(3)
    await succeed("backup", folder, "--config", f"{cluster.directory}/node1/node.yaml")
    await cluster.kill(2)
    await cluster.start(2)
    await cluster.ready(2)
    for number in (1, 2):
        assert await metric(cluster, number, "backup_age_seconds") in range(120)
        assert (await cluster.admin(number, "/node"))["backup_age_s"] in range(120)
    await cluster.kill(1, 2)

    async def says(text):
        return text in (await cluster.http(cluster.admin_port(5), "GET", "/readyz")).text

    files = [node_file(cluster, tmp_path / str(number), number, seeds=(5,)) for number in (5, 6)]
    await succeed("restore", folder, "--config", files[0], "--expect-nodes", "2")
    nodes = [ExtraNode(files[0])]
    try:
        await poll("the first node waits", 60, lambda: says("waiting for nodes to copy the restored data to: 1 of 2"))
        nodes.append(ExtraNode(files[1]))
        await poll("it copies", 60, lambda: says("copying the restored data to the other nodes"), every=0.01)
        await cluster.ready(5, 6)
    finally:
        for node in nodes:
            node.kill()
