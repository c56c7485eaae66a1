"""The process of an SDK's driver: Tests/SwiftDeviceKit or clients/conformance.mjs."""

import asyncio
import contextlib
import itertools
import json
import subprocess

from checks import Failed


class Refused(Failed):
    """`kind` is the `ClientError.Code` of the Swift SDK."""

    def __init__(self, op, code, message, kind=None):
        super().__init__(f"{op} failed with {code}: {message}")
        self.code, self.message, self.kind = code, message, kind


class DriverProcess:
    """Writes lines of `{id, op, ...}`, and reads lines of `{id, value}`, `{id, error}` or `{update}`.

    Each command may take `patience` seconds. `tokens` is the app's backend, and returns None while that is down.
    """

    def __init__(self, patience, tokens=None):
        self.patience, self.tokens = patience, tokens
        self.process = None
        self.updates = []
        self._numbers = itertools.count(1)
        self._responses = {}

    async def launch(self, *command):
        pipe = subprocess.PIPE
        self.updates = []
        self.process = await asyncio.create_subprocess_exec(*command, stdin=pipe, stdout=pipe, limit=2**26)
        self._reading = asyncio.create_task(self._read())

    async def kill(self):
        if self.process:
            with contextlib.suppress(ProcessLookupError):
                self.process.kill()
            await self.process.wait()
            await self._reading

    async def call(self, op, **fields):
        number = self._write(op, **fields)
        response = self._responses[number] = asyncio.Queue()
        try:
            record = await asyncio.wait_for(response.get(), self.patience)
        except TimeoutError:
            raise Failed(f"no response to {op} within {self.patience} s") from None
        finally:
            del self._responses[number]
        if "error" in record:
            raise Refused(op, **record["error"])
        return record.get("value")

    def _write(self, op, **fields):
        number = next(self._numbers)
        self.process.stdin.write(json.dumps({"id": number, "op": op, **fields}).encode() + b"\n")
        return number

    async def _read(self):
        async for line in self.process.stdout:
            record = json.loads(line)
            if record.get("update") == {"type": "token"}:
                self._write("token", token=self.tokens())
            elif "update" in record:
                self.updates.append(record["update"])
            elif record["id"] in self._responses:
                self._responses[record["id"]].put_nowait(record)
        for response in self._responses.values():
            response.put_nowait({"error": {"code": "ended", "message": "the program has ended"}})
