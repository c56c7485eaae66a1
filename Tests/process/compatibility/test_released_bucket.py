"""The current build continues from the file and encrypted backup in a release's bucket (see released_bucket.py)."""

import json
import pathlib
import subprocess
from typing import Any

import pytest

from backup import succeed
from buckets import Bucket
from released_data import PARTITIONS
from stored_files import assert_served, config_of, prepare_restore

FIXTURE = pathlib.Path(__file__).parent / "fixtures" / "d93cadf7-bucket.tar.xz"


@pytest.mark.packages("xz-utils")
async def test_the_file_is_served_and_restored(bucket: Bucket, start_cluster: Any, tmp_path: pathlib.Path) -> None:
    subprocess.run(["tar", "-xf", FIXTURE, "-C", tmp_path, "--no-same-owner"], check=True)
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
    await cluster.tool("down")
    assert bucket.keys(media)
    for key in bucket.keys(media):
        bucket.server.client.delete_object(Bucket=bucket.name, Key=key)
    await prepare_restore(cluster, 1, *bucket.backup(), "--at", released["time"])
    await cluster.up()
    await assert_served(cluster, shared)
