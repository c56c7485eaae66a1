"""The current build continues from the file and encrypted backup in a release's bucket (see released_bucket.py)."""

import json
import pathlib
import subprocess

import pytest

from backup import succeed
from released_backup import keep_backup_claims
from released_data import PARTITIONS
from stored_files import assert_served, config_of, prepare_restore

FIXTURES = pathlib.Path(__file__).parent / "fixtures"


@pytest.mark.packages("xz-utils")
@pytest.mark.parametrize("release", ["d93cadf7", "49e3da27", "cc091b3c"])
async def test_the_file_is_served_and_restored(release, bucket, start_cluster, tmp_path):
    subprocess.run(["tar", "-xf", FIXTURES / f"{release}-bucket.tar.xz", "-C", tmp_path, "--no-same-owner"], check=True)
    keep_backup_claims(tmp_path / "node1")
    facts = json.loads((tmp_path / "expected.json").read_text())
    bucket.key_file.write_text(facts["backup_key"])
    for key, content in facts["objects"].items():
        bucket.put(key, bytes.fromhex(content))
    media, data, message = facts["file"]
    shared = [(media, bytes.fromhex(data), message)]
    cluster = await start_cluster(partitions=PARTITIONS, directory=tmp_path, config=bucket.config)
    await assert_served(cluster, shared)

    await succeed("backup", *bucket.backup(), "--config", config_of(cluster))
    released, _ = (await succeed("backup", "list", *bucket.backup(), "--json"))["generations"]
    assert (await cluster.admin(1, "/media"))["bucket"] in ("owner", "waiting")
    await cluster.tool("down")
    assert bucket.keys(media)
    for key in bucket.keys(media):
        bucket.server.client.delete_object(Bucket=bucket.name, Key=key)
    await prepare_restore(cluster, 1, *bucket.backup(), "--at", released["time"])
    await cluster.up()
    await assert_served(cluster, shared)
