"""Benchmark: how much of the data a backup reads after 1% of new messages and five deletions.

    Tests/process/run backup_reads [--messages 50000 500000]

The messages have 100 characters and random client IDs. The new ones are spread over all 256 conversations.
"""

import argparse
import asyncio
import json
import pathlib
import random
import re
import secrets
import uuid

from backup import succeed
from checks import Failed, equal, figures, goal, main
from cluster import Cluster
from stored_files import config_of

PEOPLE = 16


async def write(cluster, count):
    """Returns the sender and ID of each message."""

    async def writer(sender):
        # Plain sockets: an HTTP library would take more CPU than the node.
        responses, requests = await asyncio.open_connection("127.0.0.1", cluster.client_port(1))
        head = "POST /v1/messages HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Type: application/json\r\n"
        head += f"Authorization: Bearer {cluster.token(sender, scope='server', exp=2**32)}\r\n"
        for number in range(count // PEOPLE):
            message = {"client_message_id": str(uuid.uuid4()), "recipient_id": f"reader{number % PEOPLE}"}
            message |= {"recipient_type": "user", "message_type": "text", "content": secrets.token_urlsafe(75)}
            body = json.dumps(message)
            requests.write(f"{head}Content-Length: {len(body)}\r\n\r\n{body}".encode())
            length = re.search(rb"(?i)content-length: (\d+)", await responses.readuntil(b"\r\n\r\n"))[1]
            response = json.loads(await responses.readexactly(int(length)))
            if "message_id" not in response:
                raise Failed(f"a send was refused: {response}")
            sent.append((sender, response["message_id"]))
        requests.close()

    sent = []
    await asyncio.gather(*(writer(f"writer{number}") for number in range(PEOPLE)))
    return sent


async def measure(count):
    async with Cluster(count=1, environment={"MARTLET_PARTITIONS": "64"}).running() as cluster:
        for number in range(PEOPLE):
            await cluster.rest(1, "GET", "/v1/users/me", user=f"reader{number}")
        folder = pathlib.Path(cluster.directory, "backup")
        copy = ("backup", folder, "--config", config_of(cluster), "--json")
        old = await write(cluster, count)
        first = await succeed(*copy)
        await write(cluster, count // 100)
        for sender, message in random.Random(1).sample(old, 5):
            response = await cluster.rest(1, "DELETE", f"/v1/messages/{message}?for=everyone", user=sender)
            equal(response.status // 100, 2, "an old message is deleted")
        second = await succeed(*copy)
        await succeed("backup", "verify", folder)
        share = round(second["read_bytes"] / second["bytes"], 3)
        figures("backup_reads", messages=count, share=share, first=first, second=second)
        return share


async def test():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--messages", type=int, nargs="+", default=[50_000, 500_000])
    shares = [await measure(count) for count in parser.parse_args().messages]
    goal(max(shares) <= 0.25, f"a run reads at most a quarter of the data: {shares}")
    goal(shares[-1] <= shares[0], "the share does not grow with the history")


if __name__ == "__main__":
    main(test, 3600)
