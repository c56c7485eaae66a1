"""Times encrypted video calls between Chromium and Firefox, on three nodes. Use an optimized build on an idle machine.

    Tests/process/run call_speed [--calls N]

The two take turns calling. Every call must ring within 1 s, and both must hear and see each other within 3 s of the
answer. Then a member is removed from a group's call, and must hear nothing after 2 s.
"""

import argparse
import asyncio
import json
import pathlib
import subprocess
import tempfile
import time

from call_support import FIREFOX_PACKAGES, Cast, calling_chromium, calling_firefox, create_group, talk
from checks import figures, goal, main, quantile, say
from cluster import ROOT, Cluster

parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
parser.add_argument("--calls", type=int, default=20)
options = parser.parse_args()

LIMITS = {"ring": 1, "media": 3, "removal": 2}


async def seconds_for(*steps):
    start = time.monotonic()
    await asyncio.gather(*steps)
    return round(time.monotonic() - start, 2)


async def one_call(caller, callee):
    ring = await seconds_for(caller.dial(callee, video=True), callee.until("globalThis.call?.ringing"))
    plays = caller.plays([callee], [callee]), callee.plays([caller], [caller])
    media = await seconds_for(callee.run("void call.accept({ video: true })"), *plays)
    await caller.run("call.hangUp()")
    await callee.until("call.state === 'ended'")
    say(f"rang after {ring} s, media after {media} s")
    return ring, media


async def removal(ann, bob):
    group = await create_group(ann, [bob], encrypted=True)
    await talk(group, [ann, bob])
    # The removed member's client does not help.
    await bob.run("void (lie = (frame) => frame.type === 'pong' && frame)")
    return await seconds_for(ann.run(f"chat.groups.remove({json.dumps(group)}, {json.dumps(bob.id)})"), bob.plays([]))


async def test():
    subprocess.run([ROOT / "tools" / "install-packages", "chromium", *FIREFOX_PACKAGES], check=True)
    cluster = Cluster(3, environment={"MARTLET_PARTITIONS": "8", "MARTLET_ENCRYPTION_DEFAULT": "on"})
    with tempfile.TemporaryDirectory(prefix="martlet-calls-", ignore_cleanup_errors=True) as name:
        folder = pathlib.Path(name)
        async with cluster.running(), calling_chromium(folder / "other") as chromium, calling_firefox(folder) as page:
            cast = Cast(cluster, chromium)
            pair = [await cast.add(), await cast.add(page, node=2)]
            calls = [await one_call(pair[number % 2], pair[1 - number % 2]) for number in range(options.calls)]
            times = dict(zip(LIMITS, [*zip(*calls, strict=True), [await removal(*pair)]], strict=True))
    for name, values in times.items():
        figures("call_speed", measure=name, count=len(values), median=quantile(values, 0.5), max=max(values))
    for name, values in times.items():
        goal(max(values) <= LIMITS[name], f"{name} within {LIMITS[name]} s", values)


if __name__ == "__main__":
    main(test, 900)
