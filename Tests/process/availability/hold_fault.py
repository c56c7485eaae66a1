"""Holds a lightly loaded cluster with one fault, so that you can see what an operator would see. Needs root.

    Tests/process/run hold_fault FAULT [--nodes 3] [--seconds 600]

It prints the commands to run in another terminal. `random` picks a fault and a node, and names them only at the end.
"""

import argparse
import asyncio
import contextlib
import random
import shlex
import signal
import subprocess

import privileges
from cluster import ROOT
from partial_faults import FAULTS, SITES
from routed_cluster import PACKAGES, PROGRAM, routed_cluster
from steady_traffic import steady_traffic

# These leave nothing for an operator to find.
HARMLESS = {"healthy", "one_pause", "slow_dns", "three_sites"}


async def hold(name: str, count: int, seconds: float) -> None:
    ended, loop = asyncio.Event(), asyncio.get_running_loop()
    for number in (signal.SIGINT, signal.SIGTERM):
        loop.add_signal_handler(number, ended.set)
    zones = SITES if name == "three_sites" else ""
    async with routed_cluster(count, 64, zones) as cluster, steady_traffic(cluster):
        first, *_, sick = cluster.nodes
        if name == "random":
            name, sick = random.choice(sorted(FAULTS.keys() - HARMLESS)), random.choice(cluster.nodes)
        async with FAULTS[name](cluster, sick):
            print(f"The fault has begun, and lasts for {seconds:g} s or until Ctrl-C. Try:")
            for node in cluster.nodes:
                print(" ", shlex.join(node.admin_command("status")))
            print(" ", shlex.join(first.on_host(PROGRAM, "doctor", "--config", str(first.config))))
            print(f"  tail {cluster.folder}/node*/output.txt")
            with contextlib.suppress(TimeoutError):
                await asyncio.wait_for(ended.wait(), seconds)
    print(f"The fault was {name}, applied to {sick}: {FAULTS[name].__doc__}.")


if __name__ == "__main__":
    parser = argparse.ArgumentParser(
        description=__doc__,
        epilog="faults:\n" + "\n".join(f"  {name:14}{fault.__doc__}" for name, fault in FAULTS.items()),
        formatter_class=argparse.RawDescriptionHelpFormatter,
    )
    parser.add_argument("fault", choices=[*FAULTS, "random"], metavar="FAULT")
    parser.add_argument("--nodes", type=int, choices=[3, 4, 5], default=3)
    parser.add_argument("--seconds", type=float, default=600)
    options = parser.parse_args()
    if reason := privileges.missing("netns"):
        parser.error(reason)
    subprocess.run([ROOT / "tools" / "install-packages", *PACKAGES], check=True)
    asyncio.run(hold(options.fault, options.nodes, options.seconds))
