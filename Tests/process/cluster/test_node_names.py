"""Members can always be told apart."""

import pathlib

from checks import poll
from cluster import ExtraNode, node_file


async def test_default_names_are_unique_and_an_ambiguous_name_is_refused(cluster):
    nodes = []
    try:
        for number, name in ((2, None), (3, None), (4, "node1")):
            file = node_file(cluster, pathlib.Path(cluster.directory) / f"extra{number}", number, seeds=(1,), name=name)
            if name is None:
                file.write_text(file.read_text().replace(f"node:\n  name: node{number}\n", ""))
            nodes.append(ExtraNode(file))

        async def joined():
            members = (await cluster.admin(1, "/cluster"))["members"]
            return len(members) == 4 and [member["name"] for member in members]

        names = await poll("all nodes have joined", 60, joined)
        assert names.count("node1") == 2 and len(set(names)) == 3

        answer = await cluster.http(cluster.admin_port(1), "POST", "/cluster/members/node1/decommission")
        assert answer.status == 409 and "several members" in answer.text
        assert "leaving" not in [member["state"] for member in (await cluster.admin(1, "/cluster"))["members"]]
    finally:
        for node in nodes:
            node.kill()
