"""S3 servers: moto, and SeaweedFS, which checks signatures. `bucket` is a fixture; `SERVERS` selects each in turn."""

import asyncio
import contextlib
import json
import pathlib
import re
import secrets
import shutil
import subprocess
import sys

import pytest

from checks import poll
from cluster import free_ports
from tool_cache import cached

SERVERS = pytest.mark.parametrize("server", ["moto", pytest.param("seaweedfs", marks=pytest.mark.slow)], indirect=True)
KEYS = {"first": "first/secret+key", "second": "second/secret+key"}
OWNER_OF_FILES = re.compile(r"[0-9a-f-]{32,36}/owner")
FULL = b"<Error><Code>QuotaExceeded</Code><Message>The quota is exceeded.</Message></Error>"
FULL_RESPONSE = b"HTTP/1.1 403 Forbidden\r\nconnection: close\r\ncontent-length: %d\r\n\r\n%s" % (len(FULL), FULL)


class Server:
    def __init__(self, kind, directory):
        self.kind, self.directory = kind, directory
        self.port, *self.other_ports = free_ports(8)

    def command(self):
        if self.kind == "moto":
            return [sys.executable, "-m", "moto.server", "--host", "127.0.0.1", "--port", str(self.port)]
        if not shutil.which("micromamba"):
            pytest.skip("SeaweedFS is installed with micromamba, which is not on the PATH")

        def install(folder):
            subprocess.run(["micromamba", "create", "-qy", "-p", folder, "-c", "conda-forge", "seaweedfs"], check=True)

        credentials = [{"accessKey": key, "secretKey": secret} for key, secret in KEYS.items()]
        identities = self.directory / "identities.json"
        identities.write_text(
            json.dumps({"identities": [{"name": "test", "credentials": credentials, "actions": ["Admin"]}]})
        )
        ports = ["s3.port.grpc"] + [
            f"{part}.port{more}" for part in ("master", "volume", "filer") for more in ("", ".grpc")
        ]
        return [
            cached("seaweedfs", make=install) / "bin" / "weed",
            "server",
            *(f"-dir={self.directory}", "-ip=127.0.0.1", "-ip.bind=127.0.0.1", "-master.telemetry=false"),
            *("-volume.max=200", "-master.volumeSizeLimitMB=256", "-volume.preStopSeconds=0"),
            *(
                "-s3",
                f"-s3.port={self.port}",
                "-s3.port.iceberg=0",
                f"-s3.config={identities}",
                "-s3.domainName=s3.test",
            ),
            *(f"-{name}={port}" for name, port in zip(ports, self.other_ports, strict=True)),
        ]

    async def start(self):
        import boto3
        from botocore.config import Config

        command = await asyncio.to_thread(self.command)
        with open(self.directory / "output.txt", "ab") as log:
            self.process = subprocess.Popen(
                command, stdin=subprocess.DEVNULL, stdout=log, stderr=log, cwd=self.directory
            )
        self.client = boto3.client(
            "s3",
            "us-east-1",
            endpoint_url=f"http://127.0.0.1:{self.port}",
            aws_access_key_id="first",
            aws_secret_access_key=KEYS["first"],
            config=Config(retries={"total_max_attempts": 1}, request_checksum_calculation="when_required"),
        )

        def probe():
            with contextlib.suppress(self.client.exceptions.ClientError):
                self.client.create_bucket(Bucket="probe")
            return self.client.put_object(Bucket="probe", Key="probe", Body=b"probe" * 1000)

        await poll(f"{self.kind} stores objects", 120, lambda: asyncio.to_thread(probe), every=0.3)

    async def stop(self):
        self.process.terminate()
        await asyncio.to_thread(self.process.wait)


class Bucket:
    """A new bucket, behind a proxy that can be `down`, `stalled` or `full`."""

    def __init__(self, server, directory):
        self.server, self.directory = server, directory
        self.name = "bucket-" + secrets.token_hex(4)
        [self.port] = free_ports(1)
        self.credentials, self.key_file = directory / "credentials", directory / "backup.key"
        self.key_file.write_text(secrets.token_hex(32) + "\n")
        self.use_key("first")
        self.state, self.scheme = "up", "http"
        self.requests = bytearray()
        # A coroutine function that gets the start of each request, and may return a response.
        self.intercept = None
        self._writers = set()
        server.client.create_bucket(Bucket=self.name)

    def use_key(self, key, secret=None):
        self.credentials.write_text(
            f"[default]\naws_access_key_id = {key}\naws_secret_access_key = {secret or KEYS[key]}\n"
        )

    @property
    def endpoint(self):
        return f"{self.scheme}://127.0.0.1:{self.port}"

    @property
    def config(self):
        values = {
            "endpoint": self.endpoint,
            "bucket": self.name,
            "region": "us-east-1",
            "credentials_file": self.credentials,
        }
        return {f"media.s3.{key}": str(value) for key, value in values.items()}

    @property
    def variables(self):
        return {"AWS_ENDPOINT_URL": self.endpoint, "AWS_ACCESS_KEY_ID": "first", "AWS_SECRET_ACCESS_KEY": KEYS["first"]}

    def backup(self, prefix="nightly"):
        """The arguments that name a backup."""
        return f"s3://{self.name}/{prefix}", "--key-file", str(self.key_file)

    def keys(self, containing=""):
        """Leaves out the object that names the owner of a cluster's files."""
        pages = self.server.client.get_paginator("list_objects_v2").paginate(Bucket=self.name)
        keys = [each["Key"] for page in pages for each in page.get("Contents", [])]
        return [key for key in keys if containing in key and not OWNER_OF_FILES.fullmatch(key)]

    def get(self, key):
        return self.server.client.get_object(Bucket=self.name, Key=key)["Body"].read()

    def put(self, key, data):
        self.server.client.put_object(Bucket=self.name, Key=key, Body=data)

    async def open(self, tls=None):
        self.scheme = "https" if tls else "http"
        self._listener = await asyncio.start_server(self._serve, "127.0.0.1", self.port, ssl=tls)

    def close(self):
        self._listener.close()
        self.become("up")

    def become(self, state):
        self.state = state
        for writer in list(self._writers):
            writer.transport.abort()

    @contextlib.asynccontextmanager
    async def stopped(self):
        """moto keeps its objects in memory, so only its proxy stops."""
        self.close()
        if self.server.kind != "moto":
            await self.server.stop()
        yield
        if self.server.kind != "moto":
            await self.server.start()
        await self.open()

    async def _serve(self, reader, writer):
        async def copy(source, target, log=None):
            with contextlib.suppress(OSError):
                while data := await source.read(1 << 18):
                    if log is not None and data.startswith((b"GET ", b"PUT ", b"DELETE ")):
                        log += data.partition(b"\r\n\r\n")[0] + b"\n"
                        if self.intercept and (response := await self.intercept(data)):
                            writer.write(response)
                            await source.read()
                            break
                    target.write(data)
                    await target.drain()
            target.close()

        self._writers.add(writer)
        with contextlib.suppress(OSError, asyncio.IncompleteReadError):
            if self.state == "up":
                answers, requests = await asyncio.open_connection("127.0.0.1", self.server.port)
                await asyncio.gather(copy(reader, requests, self.requests), copy(answers, writer))
            else:
                await reader.readuntil(b"\r\n\r\n")
                if self.state == "full":
                    writer.write(FULL_RESPONSE)
                await reader.read()
        writer.close()
        self._writers.discard(writer)


@pytest.fixture(scope="session")
async def bucket_servers(tmp_path_factory):
    started = {}

    async def get(kind):
        if kind not in started:
            server = Server(kind, pathlib.Path(tmp_path_factory.mktemp(kind)))
            await server.start()
            started[kind] = server
        return started[kind]

    yield get
    for server in started.values():
        await server.stop()


@pytest.fixture
async def server(request, bucket_servers):
    return await bucket_servers(getattr(request, "param", "moto"))


@pytest.fixture
async def bucket(server, tmp_path_factory, monkeypatch):
    """Also sets the AWS_* variables, for the commands that the test runs."""
    bucket = Bucket(server, tmp_path_factory.mktemp("bucket"))
    await bucket.open()
    for name, value in bucket.variables.items():
        monkeypatch.setenv(name, value)
    yield bucket
    bucket.close()
