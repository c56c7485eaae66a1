"""Users who send all the time, one pair on each node: prints when each send began and how long it took.

    witness.py DIRECTORY BASE_PORT NODES

Started by `attacks.Witness`. Lines are `BEGAN MILLISECONDS NODE OUTCOME`, the first on the clock that all
processes share.
"""

import asyncio
import sys
import time

from websockets.exceptions import WebSocketException

from checks import Failed
from client import Client
from cluster import Cluster

PAUSE = 0.1
PATIENCE = 10


async def send(cluster, node):
    client, name = None, f"witness{node}"
    while True:
        began, outcome = time.monotonic(), "sent"
        try:
            if client is None or client.is_closed:
                client = await Client(cluster, name, node).open(seconds=PATIENCE)
                began = time.monotonic()
            await client.sent(f"witness{1 + node % cluster.count}", "still here", seconds=PATIENCE)
            # Nobody reads them here.
            client.frames.clear()
        except (OSError, Failed, TimeoutError, EOFError, WebSocketException) as error:
            client, outcome = None, f"node {node}: {error!r}"
        print(began, 1000 * (time.monotonic() - began), node, outcome, flush=True)
        await asyncio.sleep(PAUSE)


async def main():
    cluster = Cluster(int(sys.argv[3]), directory=sys.argv[1])
    cluster.base_port = int(sys.argv[2])
    for node in cluster.numbers:
        async with Client(cluster, f"witness{node}", node):
            pass
    await asyncio.gather(*(send(cluster, node) for node in cluster.numbers))


asyncio.run(main())
