"""Benchmark: the peer frames of one people search and of one list of stars, in clusters of different sizes.

    Tests/process/run search_frames [--nodes 3 30] [--partitions 256]

Each request finds three results among 200 people. It counts all frames but heartbeats and the like, on all nodes.
MARTLET_BINARY selects the program.
"""

import argparse
import asyncio

from api_steps import create_group, send
from checks import check, figures, goal, main, poll
from cluster import Cluster
from moving import metric

REQUESTS = 100


async def frames(cluster):
    counts = await asyncio.gather(*(metric(cluster, number, "peer_frames_sent_total") for number in cluster.numbers))
    return sum(each["raft"] + each["other"] for each in counts)


async def cost(cluster, path, field):
    """Frames for each request, asked of each node in turn."""
    token = cluster.token("reader", scope="server")
    for number in cluster.numbers:
        await cluster.rest(number, "GET", path, token=token)
    before = await frames(cluster)
    for number in range(REQUESTS):
        answer = await cluster.rest(1 + number % cluster.count, "GET", path, token=token)
        if len(answer.json[field]) != 3:
            check(False, "each request has three results", answer)
    return round((await frames(cluster) - before) / REQUESTS, 1)


async def measure(nodes, partitions):
    environment = {"MARTLET_PARTITIONS": str(partitions), "MARTLET_READY_SECONDS": "600"}
    async with Cluster(nodes, environment=environment).running() as cluster:
        for number in range(200):
            name = {"name": f"{'Wren' if number < 3 else 'Person'} {number}"}

            async def rename(number=number, name=name):
                return (await cluster.rest(1, "PATCH", "/v1/users/me", name, user=f"user{number}")).status == 200

            await poll("a person is named", 60, rename)
        token = cluster.token("reader")
        for _ in range(3):
            group = await create_group(cluster, token, "Club", [])
            await send(cluster, token, group, "a star")
            message = (await cluster.history(1, group, "reader"))[-1]["message_id"]
            await cluster.rest(
                1, "PUT", f"/v1/messages/{message}/annotations/private.star", {"value": "1"}, token=token
            )
        # Lets the index be built, and deferred bookkeeping be written.
        await asyncio.sleep(35)
        return {
            "people_search": await cost(cluster, "/v1/users?query=wren", "users"),
            "stars": await cost(cluster, "/v1/users/me/annotations/private.star", "messages"),
        }


async def test():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--nodes", type=int, nargs=2, default=[3, 30])
    parser.add_argument("--partitions", type=int, default=256)
    options = parser.parse_args()
    small, large = [await measure(nodes, options.partitions) for nodes in options.nodes]
    figures("search_frames", nodes=options.nodes, small=small, large=large)
    for request in small:
        goal(
            large[request] <= 2 * small[request], f"{request}: the frames do not grow with the cluster", (small, large)
        )


main(test, 3600)
