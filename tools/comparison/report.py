"""Keeps and summarizes the measurements of tools/compare.

report.py add LOG WORKLOAD SYSTEM [RATE]   appends the JSON lines of a load generator from standard input
report.py share LOG PERCENT                prints that share of RabbitMQ's latest highest rate with one in flight
report.py summary LOG                      prints the medians, what each system stores, and the ratios as JSON
"""

import json
import statistics
import sys
import textwrap
from collections import Counter
from dataclasses import asdict, dataclass
from pathlib import Path

WORKLOADS = {
    "queue": "200 senders, with one message in flight each for `most`; Martlet until delivery, RabbitMQ until confirm",
    "queue_percent": "the same senders at a share of RabbitMQ's highest rate",
    "queue_eight": "the same senders with eight messages in flight each",
    "chat": "50 pairs with at most one message in flight each, until delivery",
    "isolated": "one message every five seconds in each conversation, with a `delivered` receipt",
    "isolated_read": "one message every five seconds in each conversation, with `delivered` and `read` receipts",
}

STORED = {
    "martlet": "Three nodes. The message is synced to disk on at least two, and survives the loss of any one. "
    "The recipient's receipt and both chat lists are written afterwards, during the measurement.",
    "other": "The build given with --against, set up like martlet.",
    "martlet1": "One node. The message is synced to its disk, and survives a power failure but not the loss of that "
    "disk. Receipts, chat lists and search are as with three nodes.",
    "rabbitmq": "Three nodes, one quorum queue. At the confirm, the message is synced to disk on at least two, and "
    "survives the loss of any one. Nothing consumes it.",
    "ejabberd": "One node, one PostgreSQL server. The sender's and the recipient's archive each have a row, from two "
    "commits that are synced to disk. They survive a power failure but not the loss of that disk. If archiving "
    "fails, ejabberd still delivers the message. No receipt is sent.",
    "synapse": "One process, one PostgreSQL server. The room's event is committed and synced to disk, and survives "
    "a power failure but not the loss of that disk. If storing fails, the send fails. No receipt is sent, "
    "and only the recipient polls.",
}


@dataclass(frozen=True)
class Row:
    workload: str
    system: str
    load: int  # Messages offered per second, or 0 for as many as the system takes. In queue_percent, a percentage.
    rate: float
    p50: float
    p99: float
    overloaded: bool
    # Per message, for all nodes together. Only `martlet bench` reports them.
    cpu_us: float | None = None
    entries: float | None = None

    def __str__(self) -> str:
        mark = {"queue_percent": "%", "queue_eight": " x8"}.get(self.workload, "")
        name = f"{self.system} {self.load or 'most'}{mark}"
        latency = "cannot keep up" if self.overloaded else f"p50 {self.p50:7.2f} ms   p99 {self.p99:7.2f} ms"
        cpu = f"   CPU {self.cpu_us:5.0f} µs" if self.cpu_us else ""
        entries = f"   {self.entries:5.2f} entries" if self.entries else ""
        return f"{name:<16} {self.rate:6.0f}/s   {latency}{cpu}{entries}"


def add(log: Path, workload: str, system: str, load: str | None = None) -> None:
    for line in sys.stdin:
        if not line.startswith("{"):
            continue
        found = json.loads(line)
        latency = found.get("send_to_deliver_ms") or {"p50": found["p50_ms"], "p99": found["p99_ms"]}
        rate = found.get("delivered_per_second") or found["per_second"]
        offered = int(load or found["rate"])
        cost = found.get("cpu_us_per_message"), found.get("entries_per_message")
        overloaded = found.get("overloaded", False)
        row = Row(workload, system, offered, rate, latency["p50"], latency["p99"], overloaded, *cost)
        with log.open("a") as file:
            print(json.dumps(asdict(row)), file=file)
        print(row, flush=True)


def read(log: Path) -> list[Row]:
    return [Row(**json.loads(line)) for line in log.read_text().splitlines()]


def share(rows: list[Row], percent: int) -> int:
    highest = [row.rate for row in rows if (row.workload, row.system, row.load) == ("queue", "rabbitmq", 0)]
    # To a load generator, 0 would mean the highest rate.
    return max(1, round(highest[-1] * percent / 100))


def median_if_known(values: list[float | None]) -> float | None:
    known = [value for value in values if value is not None]
    return statistics.median(known) if known else None


def medians(rows: list[Row]) -> list[Row]:
    """Returns a row for each system and load. It is overloaded unless the system kept up in most rounds."""
    result = []
    for system in dict.fromkeys(row.system for row in rows):
        own = [row for row in rows if row.system == system]
        rounds = max(Counter(row.load for row in own).values())
        for load in sorted({row.load for row in own}, key=lambda load: load or sys.maxsize):
            same = [row for row in own if row.load == load]
            # A round in which the system fell behind, at this load or a lower one, counts as the slowest.
            kept_up = [row for row in same if not row.overloaded]
            behind = [float("inf")] * (rounds - len(kept_up))
            p50 = statistics.median([row.p50 for row in kept_up] + behind)
            p99 = statistics.median([row.p99 for row in kept_up] + behind)
            rate = statistics.median(row.rate for row in same)
            cost = median_if_known([row.cpu_us for row in same]), median_if_known([row.entries for row in same])
            result.append(Row(same[0].workload, system, load, rate, p50, p99, p50 == float("inf"), *cost))
    return result


def ratio(ours: float, theirs: float) -> float:
    return round(ours / theirs, 2 if ours > theirs / 10 else 4)


def ratios(rows: list[Row]) -> dict[str, float]:
    """Divides the figures of three Martlet nodes by those of each other system."""
    martlet = {row.load: row for row in rows if row.system == "martlet" and not row.overloaded}
    result = {}
    for row in rows:
        if row.system == "martlet" or row.overloaded or row.load not in martlet:
            continue
        ours = martlet[row.load]
        prefix = {"rabbitmq": "", "other": f"other_{row.workload}_"}.get(row.system, f"{row.system}_")
        suffix = row.workload.removeprefix("queue") if row.system == "rabbitmq" else ""
        if ours.cpu_us and row.cpu_us:
            result[f"{prefix}cpu_at_{row.load or 'most'}"] = ratio(ours.cpu_us, row.cpu_us)
        if ours.entries and row.entries:
            result[f"{prefix}entries"] = ratio(ours.entries, row.entries)
        if row.load:
            result[f"{prefix}p50_at_{row.load}{suffix}"] = ratio(ours.p50, row.p50)
            result[f"{prefix}p99_at_{row.load}{suffix}"] = ratio(ours.p99, row.p99)
        else:
            result[f"{prefix}rate{suffix}"] = ratio(ours.rate, row.rate)
    return result


def summary(log: Path) -> None:
    rows = read(log)
    all_ratios: dict[str, float] = {}
    for workload in dict.fromkeys(row.workload for row in rows):
        middle = medians([row for row in rows if row.workload == workload])
        print(f"\nmedians: {WORKLOADS[workload]}", *middle, sep="\n")
        all_ratios |= ratios(middle)
    print("\nwhat is stored when a message is delivered")
    for system in dict.fromkeys(row.system for row in rows):
        print(textwrap.fill(STORED[system], 110, initial_indent=f"{system:<10}", subsequent_indent=" " * 10))
    print(f"\n{json.dumps(all_ratios)}")


if __name__ == "__main__":
    match sys.argv[1:]:
        case ["add", log, workload, system, *load]:
            add(Path(log), workload, system, *load)
        case ["share", log, percent]:
            print(share(read(Path(log)), int(percent)))
        case ["summary", log]:
            summary(Path(log))
        case _:
            sys.exit(__doc__)
