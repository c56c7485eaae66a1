"""Busy servers, hanging connections and versioning, through the doctor's requests. BucketTests has the budgets."""

import asyncio
import json
import pathlib
import re
from typing import Any

import pytest

from backup import run
from buckets import Bucket
from stored_files import config_of

BUSY = b"HTTP/1.1 503 Service Unavailable\r\ncontent-length: 0\r\n\r\n"
HALF = b"HTTP/1.1 200 OK\r\netag: x\r\ncontent-length: 9\r\n\r\nhalf"


@pytest.fixture(scope="module")
async def config(start_module_cluster: Any) -> pathlib.Path:
    return pathlib.Path(config_of(await start_module_cluster(partitions=1)))


async def doctor(config: pathlib.Path, settings: dict[str, str]) -> dict[str, Any]:
    section = {"s3": {key.removeprefix("media.s3."): value for key, value in settings.items()}}
    copy = config.with_name("with-bucket.yaml")
    copy.write_text(f"{config.read_text()}\nmedia: {json.dumps(section)}\n")
    checks = json.loads((await run("doctor", "--config", copy, "--json")).stdout)["checks"]
    return {each["check"]: each for each in checks}


@pytest.mark.parametrize(
    "faults",
    [[BUSY] * 4, pytest.param([b""], marks=pytest.mark.slow), pytest.param([HALF], marks=pytest.mark.slow)],
    ids=["busy", "silent", "half"],
)
async def test_a_retry_leaves_a_bad_connection(bucket: Bucket, config: pathlib.Path, faults: list[bytes]) -> None:
    waiting = list(faults)

    async def serve(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        if not waiting:
            return await bucket._serve(reader, writer)
        response = waiting.pop()
        while data := await reader.read(65_536):
            if re.match(rb"(PUT|GET|DELETE) ", data):
                writer.write(response)
        writer.close()

    async with await asyncio.start_server(serve, "127.0.0.1", 0) as proxy:
        endpoint = f"http://127.0.0.1:{proxy.sockets[0].getsockname()[1]}"
        finding = (await doctor(config, bucket.config | {"media.s3.endpoint": endpoint}))["bucket"]
    assert finding["status"] == "ok" and not waiting, finding


async def test_the_doctor_names_versioning(bucket: Bucket, config: pathlib.Path) -> None:
    assert (await doctor(config, bucket.config))["versioning"]["status"] == "ok"
    for status in ("Enabled", "Suspended"):
        bucket.server.client.put_bucket_versioning(Bucket=bucket.name, VersioningConfiguration={"Status": status})
        finding = (await doctor(config, bucket.config))["versioning"]
        assert finding["status"] == "warning" and "keeps" in finding["detail"]
