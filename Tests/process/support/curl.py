"""Runs the real curl and parses its response."""

import asyncio
import dataclasses
import json
import subprocess


@dataclasses.dataclass
class Response:
    status: int
    headers: dict
    body: bytes
    continued: bool  # The server sent "100 Continue" first.

    @property
    def json(self):
        return json.loads(self.body)


async def curl(url, *options, token=None, headers=None, data=None):
    """`data` is sent as it is if it is bytes, else as JSON."""
    command = ["curl", "-q", "-sSig", "--noproxy", "*", "--max-time", "60", "--expect100-timeout", "120", *options]
    headers = dict(headers or {})
    if token:
        headers["Authorization"] = f"Bearer {token}"
    if data is not None:
        command += ["--data-binary", "@-"]
        data = data if isinstance(data, bytes) else json.dumps(data).encode()
    for name, value in headers.items():
        command += ["-H", f"{name}: {value}"]
    result = await asyncio.to_thread(subprocess.run, [*command, url], input=data or b"", capture_output=True)
    assert result.returncode == 0, result.stderr
    rest, continued = result.stdout, False
    while True:
        head, _, rest = rest.partition(b"\r\n\r\n")
        first, *lines = head.decode().split("\r\n")
        if (status := int(first.split()[1])) != 100:
            fields = (line.partition(":") for line in lines)
            return Response(status, {name.lower(): value.strip() for name, _, value in fields}, rest, continued)
        continued = True
