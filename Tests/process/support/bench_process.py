"""A run of `martlet bench` that a test follows second by second."""

import asyncio
import contextlib
import json
import re
import signal
from collections.abc import AsyncIterator
from typing import Any

from checks import Failed
from cluster import BINARY, Cluster


class BenchProcess:
    def __init__(self, process: asyncio.subprocess.Process) -> None:
        self.process = process

    async def reach(self, second: int) -> None:
        """Returns when messages have been sent for so many seconds, including the warm-up."""
        assert self.process.stderr
        line = b""
        async for line in self.process.stderr:
            if (found := re.match(rb"\[(\d+) s\]", line)) and int(found[1]) >= second:
                return
        raise Failed(f"the benchmark ended before second {second}: {line!r}")

    async def stop(self) -> dict[str, Any]:
        """Ends the measurement, and returns the report."""
        self.process.send_signal(signal.SIGINT)
        output, errors = await self.process.communicate()
        if not output:
            raise Failed(f"the benchmark failed: {errors[-500:]!r}")
        report: dict[str, Any] = json.loads(output)
        return report


@contextlib.asynccontextmanager
async def bench(cluster: Cluster, *arguments: object) -> AsyncIterator[BenchProcess]:
    endpoints = ",".join(f"127.0.0.1:{cluster.client_port(number)}" for number in cluster.numbers)
    process = await asyncio.create_subprocess_exec(
        *(BINARY, "bench", *map(str, arguments), "--json", "--endpoints", endpoints),
        *("--secret-file", f"{cluster.directory}/auth.secret"),
        stdin=asyncio.subprocess.DEVNULL,
        stdout=asyncio.subprocess.PIPE,
        stderr=asyncio.subprocess.PIPE,
    )
    try:
        yield BenchProcess(process)
    finally:
        with contextlib.suppress(ProcessLookupError):
            process.kill()
        await process.wait()
