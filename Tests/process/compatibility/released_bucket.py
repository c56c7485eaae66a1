"""Writes a data directory and its bucket for test_released_bucket.py. Run it with a released program:

    MARTLET_BINARY=RELEASED/martlet Tests/process/run released_bucket OUTPUT.tar.xz

The bucket holds an uploaded file, an encrypted backup, and the claim of the cluster that owns the files.
"""

import argparse
import json
import os
import pathlib
import tarfile
import tempfile

from backup import succeed
from buckets import Bucket, Server
from checks import main, poll
from cluster import Cluster
from conftest import variables
from released_data import PARTITIONS, portable
from stored_files import config_of, share


def all_keys(bucket):
    return [each["Key"] for each in bucket.server.client.list_objects_v2(Bucket=bucket.name)["Contents"]]


async def fill(bucket: Bucket, output: pathlib.Path) -> None:
    os.environ.update(bucket.variables)
    async with Cluster(1, environment=variables(bucket.config | {"partitions": PARTITIONS})).running() as cluster:
        media, data, message = await share(cluster, 1_000)
        await succeed("backup", *bucket.backup(), "--config", config_of(cluster), "--keep", "3")

        async def is_claimed():
            return set(all_keys(bucket)) - set(bucket.keys())

        await poll("the cluster has claimed the bucket", 60, is_claimed)
        await cluster.tool("stop", "1")
        facts = {
            "file": [media, data.hex(), message],
            "backup_key": bucket.key_file.read_text(),
            "objects": {key: bucket.get(key).hex() for key in all_keys(bucket)},
        }
        home = pathlib.Path(cluster.directory)
        (home / "expected.json").write_text(json.dumps(facts, indent=1))
        with tarfile.open(output, "w:xz") as archive:
            for name in ("expected.json", "auth.secret", "gossip.key", "node1"):
                archive.add(home / name, name, filter=portable)


async def write(output: pathlib.Path, scratch: pathlib.Path) -> None:
    server = Server("moto", scratch)
    await server.start()
    try:
        bucket = Bucket(server, scratch)
        await bucket.open()
        await fill(bucket, output)
        bucket.close()
    finally:
        await server.stop()


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("output", type=pathlib.Path)
    destination = parser.parse_args().output.resolve()
    with tempfile.TemporaryDirectory() as temporary:
        main(lambda: write(destination, pathlib.Path(temporary)), 300)
