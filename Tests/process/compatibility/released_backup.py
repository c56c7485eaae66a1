"""Writes a data directory and its backup for test_released_backup.py. Run it with a released program:

    MARTLET_BINARY=RELEASED/martlet Tests/process/run released_backup OUTPUT.tar.xz

test_backup_generations.py opens the archives from before backups had an owner.
"""

import argparse
import json
import pathlib
import tarfile

from api_steps import create_group, send
from backup import ok, succeed
from checks import main
from cluster import Cluster
from released_data import portable


async def write(output):
    async with Cluster(1, environment={"MARTLET_PARTITIONS": "4"}).running() as cluster:
        home, token = pathlib.Path(cluster.parent), cluster.token("ann")
        command = ("backup", home / "backup", "--config", f"{cluster.directory}/node1/node.yaml", "--keep", "3")
        group = await create_group(cluster, token, "Club", [])
        message = await send(cluster, token, group, "deleted before the backup")
        await send(cluster, token, group, "rows")
        await succeed(*command)
        await ok(cluster, 1, "DELETE", f"/v1/messages/{message}?for=everyone", token=token)
        await send(cluster, token, group, "changes")
        await succeed(*command)
        await cluster.tool("stop", "1")
        (home / "group").write_text(group)
        with tarfile.open(output, "w:xz") as archive:
            for name in ("group", "backup", "cluster/auth.secret", "cluster/gossip.key", "cluster/node1"):
                archive.add(home / name, name, filter=portable)


def keep_backup_claims(home):
    """Makes an unpacked data directory count as the original. A node ignores the claims of a copied one."""
    file = home / "BACKUPS"
    if file.exists():
        file.write_text(json.dumps(json.loads(file.read_text()) | {"directory": home.stat().st_ino}))


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("output", type=pathlib.Path)
    main(lambda: write(parser.parse_args().output.resolve()), 300)
