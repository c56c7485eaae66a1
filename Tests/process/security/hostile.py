"""Attacks on three real nodes, one or more for each rule H1 to H12: no stranger, user, disk or clock may harm them.

    Tests/process/run hostile [ATTACK or RULE ...] [--seconds 5] [--no-timing] [--list]

The attacks are in the files `hostile_*.py`; `attacks.py` says how to add one and what is measured. `--seconds` is how
long those that could go on for ever do so. `MARTLET_BINARY` attacks another build.
"""

import argparse
import contextlib
import importlib
import os
import pathlib

from attacks import ATTACKS, run
from checks import Failed, main, say
from cluster import Cluster

for module in sorted(pathlib.Path(__file__).parent.glob("hostile_*.py")):
    importlib.import_module(module.stem)

parser = argparse.ArgumentParser()
parser.add_argument("attacks", nargs="*", help="names of attacks or rules; without any: all")
parser.add_argument("--seconds", type=float, default=5)
parser.add_argument("--no-timing", action="store_true", help="do not check how soon a failing node exits, and allow slower sends; for a machine with other work")
parser.add_argument("--list", action="store_true")


@contextlib.asynccontextmanager
async def a_cluster(attack=None):
    """`environment` is the nodes' own: what they are started with has it."""
    changes = attack.environment if attack else {}
    kept = {key: os.environ.get(key) for key in changes}
    os.environ.update(changes)
    try:
        async with Cluster(attack.nodes if attack else 3).running() as cluster:
            yield cluster
    finally:
        for key, value in kept.items():
            if value is None:
                os.environ.pop(key, None)
            else:
                os.environ[key] = value


async def test():
    chosen = [a for a in ATTACKS if not options.attacks or a.name in options.attacks or a.rule in options.attacks]
    if unknown := set(options.attacks) - {a.name for a in ATTACKS} - {a.rule for a in ATTACKS}:
        raise Failed(f"no such attack or rule: {', '.join(sorted(unknown))} (see --list)")
    failures = []

    async def attempt(attack, cluster):
        try:
            await run(attack, cluster, options.seconds, not options.no_timing)
        except Failed as failure:
            say(f"FAILED: {attack.rule} {attack.name}: {failure}")
            failures.append(attack.name)

    together = [a for a in chosen if not a.alone]
    if together:
        async with a_cluster() as cluster:
            for attack in together:
                await attempt(attack, cluster)
    for attack in chosen:
        if attack.alone:
            async with a_cluster(attack) as cluster:
                await attempt(attack, cluster)
    if failures:
        raise Failed(f"{len(failures)} of {len(chosen)}: {', '.join(failures)}")


if __name__ == "__main__":
    options = parser.parse_args()
    if options.list:
        for each in sorted(ATTACKS, key=lambda a: (int(a.rule[1:]), a.name)):
            print(f"{each.rule:4} {each.name:45} {each.says}")
    else:
        main(test, 600 + 60 * options.seconds)
