"""A cluster with unequal zones survives the loss of its largest one."""

import pathlib

from checks import poll


async def test_a_cluster_repairs_its_placement_and_survives_the_loss_of_a_zone(start_cluster):
    cluster = await start_cluster(nodes=4, partitions=16)
    await cluster.tool("down")
    for number, zone in enumerate("aabc", 1):
        file = pathlib.Path(cluster.directory) / f"node{number}" / "node.yaml"
        file.write_text(file.read_text().replace("node:\n", f"node:\n  zone: {zone}\n", 1))
    await cluster.up()

    async def repaired():
        view = await cluster.admin(3, "/cluster")
        # Zone a seems expendable too early while only one of its nodes has announced its zone.
        replicas = [member["replicas"] for member in view["members"] if member["number"] in (3, 4)]
        is_spread = replicas == [16, 16] and not view["moves"]
        return is_spread and view["survives"]["zones"] == {"a": True, "b": True, "c": True}

    await poll("every zone may fail", 120, repaired)
    assert "Survives the loss of any one zone." in await cluster.tool("status")
    metrics = await cluster.http(cluster.admin_port(3), "GET", "/metrics")
    assert 'martlet_survives_zone_loss{zone="a"} 1' in metrics.text

    await cluster.kill(1, 2)

    async def all_sent():
        for number in range(40):
            await cluster.rest(3, "GET", "/v1/users/me", user=f"user{number}")
            body = {
                "client_message_id": "m",
                "recipient_id": f"user{number}",
                "recipient_type": "user",
                "message_type": "text",
                "content": "hello",
            }
            if (await cluster.rest(4, "POST", "/v1/messages", body, user="ann")).status not in (200, 201):
                return False
        return True

    await poll("all conversations accept sends", 90, all_sent)

    async def reported():
        # Only the leader of the metadata group serves this read, and either survivor may be elected.
        for number in (3, 4):
            answer = await cluster.http(cluster.admin_port(number), "GET", "/cluster?consistency=committed")
            if answer.status == 200:
                return answer.json["survives"]["nodes"] == 0 and answer.json["unavailable"] == 0
        return False

    await poll("the metadata group has a leader, and no further node may fail", 60, reported)
