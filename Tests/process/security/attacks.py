"""What the attacks of `Tests/process/run hostile` share: the list of them, and how their damage is measured.

An attack is an async function in a file `hostile_*.py`; `hostile` finds it there by itself:

    @attack("H2", "bytes after a refused upgrade are not kept")
    async def bytes_after_a_refused_upgrade(scene):
        await scene.apart(flood, scene.cluster.client_port(1))

While it runs, other users send on every node. Afterwards every node must be the same process and ready, its memory
near that of before, and every send of the others acknowledged. On each node, their median latency may grow
eightfold, or up to the attack's `latency_ms`. With `--no-timing`, it may reach ten times `latency_ms`.
"""

import asyncio
import contextlib
import dataclasses
import multiprocessing
import os
import pathlib
import subprocess
import sys
import tempfile
import time

from checks import Failed, check, check_slowdown, figures, goal, poll, quantile, say

ATTACKS = []


@dataclasses.dataclass
class Attack:
    rule: str
    says: str
    run: object
    # A cluster of its own: for attacks that kill nodes, take their disks or need other limits (`environment`).
    alone: bool = False
    nodes: int = 3
    environment: dict = dataclasses.field(default_factory=dict)
    # False where nodes die: the attack itself checks what is left of them.
    measured: bool = True
    # Stores the data that the attack needs, before memory is measured.
    prepare: object = None
    # What a node's memory may grow by, and the goal for the sends of the others (95th percentile).
    memory_mb: int = 60
    latency_ms: int = 50

    @property
    def name(self):
        return self.run.__name__


def attack(rule, says, **more):
    """Adds a test of one rule (H1 to H12). Its name is that of the function; `more` are fields of `Attack`."""

    def add(function):
        ATTACKS.append(Attack(rule, says, function, **more))
        return function

    return add


class Scene:
    """What an attack is given."""

    def __init__(self, cluster, seconds, is_timed=True):
        self.cluster = cluster
        # False on a machine with other work, where durations are not checked.
        self.is_timed = is_timed
        # How long attacks that could go on for ever do so.
        self.seconds = seconds

    async def apart(self, function, *arguments, seconds=120):
        """Runs a plain function in a process of its own, which leaves the processor to the nodes when they need it.

        Returns what it returns. It is ended after `seconds`, so that nothing outlives the test.
        """
        context = multiprocessing.get_context("spawn")
        receiver, sender = context.Pipe(duplex=False)
        process = context.Process(target=_apart, args=(sender, function, arguments), daemon=True)
        process.start()
        sender.close()
        try:
            if not await asyncio.to_thread(receiver.poll, seconds):
                raise Failed(f"{function.__name__}: not within {seconds} s")
            succeeded, result = receiver.recv()
        except EOFError:
            raise Failed(f"{function.__name__}: its process ended with {process.exitcode}") from None
        finally:
            process.kill()
            process.join()
        if not succeeded:
            raise Failed(f"{function.__name__}: {result}")
        return result


def _apart(sender, function, arguments):
    os.nice(10)
    try:
        sender.send((True, function(*arguments)))
    except Exception as error:
        sender.send((False, f"{type(error).__name__}: {error}"))


def memory_mb(pid):
    """Resident memory of a process."""
    for line in pathlib.Path(f"/proc/{pid}/status").read_text().splitlines():
        if line.startswith("VmRSS:"):
            return int(line.split()[1]) / 1024
    raise Failed(f"process {pid} is gone")


class Witness:
    """Other users who send on every node all the time, in a process of their own."""

    def __init__(self, cluster):
        self.cluster = cluster
        self.output = tempfile.NamedTemporaryFile(prefix="martlet-witness-")
        self.process = None

    def __enter__(self):
        here = pathlib.Path(__file__).parent
        self.process = subprocess.Popen(
            [sys.executable, "-u", str(here / "witness.py"), str(self.cluster.directory),
             str(self.cluster.base_port), str(self.cluster.count)],
            stdin=subprocess.DEVNULL, stdout=self.output)
        return self

    def __exit__(self, *_):
        self.process.kill()
        self.process.wait()
        self.output.close()

    def latencies(self, since, until, node=None):
        """Milliseconds of the sends that began between two moments; one without an answer took as long as it waited."""
        return [
            float(milliseconds) for began, milliseconds, number, _ in self._sends()
            if since <= float(began) < until and node in (None, int(number))]

    def failures(self, since):
        """The errors of the sends that began after a moment."""
        return [outcome for began, _, _, outcome in self._sends() if float(began) >= since and outcome != "sent"]

    def _sends(self):
        return [line.split(" ", 3) for line in pathlib.Path(self.output.name).read_text().split("\n")[:-1]]

    async def quiet(self, seconds):
        """What sends take without an attack."""
        async def sends():
            return len(self.latencies(0, time.monotonic())) >= 3 * self.cluster.count
        await poll("the other users send", 30, sends)
        since = time.monotonic()
        await asyncio.sleep(seconds)
        return self.latencies(since, time.monotonic())


async def run(attack, cluster, seconds, is_timed=True):
    """One attack on a running cluster, measured."""
    say(f"{attack.rule} {attack.name}: {attack.says}")
    scene = Scene(cluster, seconds, is_timed)
    if not attack.measured:
        return await attack.run(scene)
    if attack.prepare:
        await attack.prepare(scene)
    pids = {number: cluster.pid(number) for number in cluster.numbers}
    with Witness(cluster) as witness:
        before = await witness.quiet(2)
        memory = {number: memory_mb(pid) for number, pid in pids.items()}
        peak = dict(memory)
        watch = asyncio.create_task(_watch(pids, peak))
        since = time.monotonic()
        try:
            await attack.run(scene)
        finally:
            watch.cancel()
            with contextlib.suppress(asyncio.CancelledError):
                await watch
        # Some attacks are over before anybody else has sent anything. With five sends, one stall decides no median.
        async def others_sent():
            found = {number: witness.latencies(since, time.monotonic(), number) for number in pids}
            return all(len(each) >= 5 for each in found.values()) and found
        by_node = await poll("the other users send on", 30, others_sent)
        during, lost = witness.latencies(since, time.monotonic()), witness.failures(since)
    await healthy(cluster, pids)
    grown = {n: round(peak[n] - memory[n]) for n in pids}
    usual, slow = quantile(before, 0.95) or 0, quantile(during, 0.95)
    figures(
        "hostile", attack=attack.name, memory_grown_mb=grown, sends=len(during), p95_ms=slow and round(slow, 1),
        usual_p95_ms=round(usual, 1))
    check(max(grown.values()) <= attack.memory_mb, f"no node's memory grew by more than {attack.memory_mb} MB", grown)
    check(not lost, "all sends of the others were acknowledged", lost)
    # A machine that is busy with other things is slow without any attack.
    bar = max(attack.latency_ms, 2 * usual)
    goal(slow is not None and slow <= bar, f"others' sends took less than {bar:.0f} ms", slow)
    # Most attacks aim at one node, whose slow sends would be a minority of all. Other work may start after the baseline.
    check_slowdown(
        "the median send on the slowest node", max(quantile(each, 0.5) for each in by_node.values()),
        quantile(before, 0.5) or 0, floor_ms=attack.latency_ms * (1 if is_timed else 10))


async def _watch(pids, peak):
    """Keeps the highest memory of each node."""
    while True:
        for number, pid in pids.items():
            with contextlib.suppress(OSError, Failed):
                peak[number] = max(peak[number], memory_mb(pid))
        await asyncio.sleep(0.1)


async def healthy(cluster, pids):
    """Every node is the same process as before, and ready."""
    for number, pid in pids.items():
        check(pathlib.Path(f"/proc/{pid}").exists(), f"node {number} still runs")
    await cluster.ready(*pids, seconds=10)
