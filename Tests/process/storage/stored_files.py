"""Helpers for the tests of object storage and restores."""

import json
import os
import pathlib
import re
import shutil

from backup import run, succeed
from checks import poll
from media import Files, send

MEBIBYTE = 1 << 20


def config_of(cluster, number=1):
    return f"{cluster.directory}/node{number}/node.yaml"


async def share(cluster, size, sender="ann", recipient="bob"):
    """Uploads random bytes and sends them. Returns the file's ID, the bytes and the message's ID."""
    data = os.urandom(size)
    await cluster.rest(1, "GET", "/v1/users/me", user=recipient)
    media = (await Files(cluster).create(1, sender, data))["media_id"]
    answer = await send(cluster, sender, recipient, [media])
    assert answer.status == 201, answer
    return media, data, answer.json["message_id"]


async def assert_served(cluster, shared, user="bob", nodes=None):
    for number in nodes or cluster.numbers:
        for media, data, _ in shared:
            status, _, body = await Files(cluster).asked(number, "GET", f"/v1/media/{media}", user)
            assert (status, body == data) == (200, True), (number, media, body[:200])


async def doctor_checks(config):
    checks = json.loads((await run("doctor", "--config", config, "--json")).stdout)["checks"]
    return {check["check"]: check for check in checks}


async def eventually(what, condition, seconds=60):
    async def probe():
        return condition()

    await poll(what, seconds, probe, every=0.25)


async def prepare_restore(cluster, nodes, *arguments):
    """Replaces the stopped cluster by empty nodes at the same addresses, and runs `martlet restore` on the first."""
    root = pathlib.Path(cluster.directory)
    first = (root / "node1" / "node.yaml").read_text()
    for home in root.glob("node[0-9]*"):
        shutil.rmtree(home)
    cluster.count = nodes
    for number in cluster.numbers:
        text = first.replace("node1", f"node{number}")
        for offset, kind in enumerate(("client", "peer", "admin")):
            text = re.sub(f"{kind}: 127.0.0.1:\\d+", f"{kind}: 127.0.0.1:{cluster.client_port(number) + offset}", text)
        (root / f"node{number}").mkdir(mode=0o700)
        (root / f"node{number}" / "node.yaml").write_text(text)
    settings = {name: value for name, value in cluster.environment.items() if name.startswith("MARTLET_MEDIA")}
    before = os.environ.copy()
    os.environ.update(settings)
    try:
        return await succeed(
            "restore", *arguments, "--config", config_of(cluster), "--expect-nodes", str(nodes), "--json"
        )
    finally:
        os.environ.clear()
        os.environ.update(before)
