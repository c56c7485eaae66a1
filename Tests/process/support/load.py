"""Texts at a steady rate, from a process of their own, with the latencies of every second."""

import collections
import contextlib
import json
import pathlib
import signal
import subprocess
import time

from checks import Failed, poll
from cluster import BINARY


class Texts:
    """`martlet bench direct` beside whatever a test does; `p99_ms` tells how it went between two moments."""

    def __init__(self, cluster, rate=500, pairs=50):
        self.cluster, self.rate, self.pairs = cluster, rate, pairs
        self.prefix = f"t{time.time_ns():x}"
        home = pathlib.Path(cluster.directory)
        self.timeline, self.output, self.progress = (
            home / f"{self.prefix}.{ending}" for ending in ("jsonl", "json", "txt"))

    @contextlib.asynccontextmanager
    async def running(self):
        """They flow when the block begins; the timeline is there when it has ended."""
        endpoints = ",".join(f"127.0.0.1:{self.cluster.client_port(n)}" for n in self.cluster.numbers)
        with open(self.output, "wb") as output, open(self.progress, "wb") as errors:
            process = subprocess.Popen(
                [BINARY, "bench", "direct", "--json", "--pairs", str(self.pairs), "--rate", str(self.rate), "--warmup", "3",
                 "--seconds", "7200", "--prefix", self.prefix, "--endpoints", endpoints, "--timeline", str(self.timeline),
                 "--secret-file", f"{self.cluster.directory}/auth.secret"],
                stdin=subprocess.DEVNULL, stdout=output, stderr=errors)
        try:
            async def flows():
                if process.poll() is not None:
                    raise Failed(f"the bench has ended: {self.progress.read_text()[-500:]}")
                return "delivered" in self.progress.read_text()
            await poll("texts are delivered", 60, flows)
            yield self
            process.send_signal(signal.SIGINT)
            process.wait(60)
        finally:
            process.kill()
            process.wait()

    @property
    def report(self):
        """Call when they have stopped."""
        return json.loads(self.output.read_text().strip().splitlines()[-1])

    def p99_ms(self, since, until, of="sent"):
        """Of what was meant to be sent between two moments, in seconds since 1970."""
        counts = collections.Counter()
        for line in self.timeline.read_text().splitlines():
            second = json.loads(line)
            if since <= second["at"] / 1000 and second["at"] / 1000 + 1 <= until:
                for microseconds, count in second[of]:
                    counts[microseconds] += count
        rank = sum(counts.values()) * 0.99
        for microseconds in sorted(counts):
            rank -= counts[microseconds]
            if rank <= 0:
                return round(microseconds / 1000, 2)
        raise Failed(f"no text was sent between {since} and {until}")
