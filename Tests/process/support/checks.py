"""What every process test shares: steps that are printed, deadlines, and one way to fail."""

import asyncio
import json
import os
import sys
import time
import traceback

STARTED = time.monotonic()
# Far above the goals, which allow a factor of two, but low enough that a tenfold regression fails.
SLOWDOWN_MAX = 8


class Failed(Exception):
    """A rule of the contract does not hold, or something did not happen in time."""


def say(text):
    print(f"[{time.monotonic() - STARTED:6.1f} s] {text}", flush=True)


def check(holds, what, context=None):
    """Prints the rule when it holds, and fails with the context when it does not."""
    if not holds:
        raise Failed(f"{what}" + ("" if context is None else f"\n  found: {context!r}"))
    say(f"ok   {what}")


def equal(found, expected, what):
    if found != expected:
        raise Failed(f"{what}\n  expected: {expected!r}\n  found:    {found!r}")
    say(f"ok   {what}")


def goal(is_met, what, measured=None):
    """Reports a speed goal. A miss does not fail the test, because speed depends on the machine and its load."""
    if is_met:
        say(f"goal met: {what}")
        return
    miss = what if measured is None else f"{what}; measured: {measured!r}"
    say(f"goal MISSED: {miss}")
    # For the summary of tools/test. Workers and scripts inherit both variables, and each appends whole lines.
    if path := os.environ.get("MARTLET_TEST_MISSED_GOALS"):
        test = os.environ.get("PYTEST_CURRENT_TEST", sys.argv[0]).removesuffix(" (call)")
        with open(path, "a") as file:
            file.write(" ".join(f"{test}: {miss}".split()) + "\n")


def check_slowdown(what: str, ms: float, usual_ms: float, floor_ms: float = 0) -> None:
    """A hard limit on a latency, relative to the same run's baseline. Pass a statistic that one stall cannot decide."""
    limit = max(floor_ms, SLOWDOWN_MAX * usual_ms)
    check(ms <= limit, f"{what}: {ms:.1f} ms, usually {usual_ms:.1f} ms; the hard limit is {limit:.1f} ms")


def figures(test, **values):
    """What was measured, for programs: one JSON line."""
    print(json.dumps({"test": test, **values}), flush=True)


def quantile(values, fraction):
    """The value below which this part of all lies; nothing when there are none."""
    ordered = sorted(values)
    return ordered[min(len(ordered) - 1, int(len(ordered) * fraction))] if ordered else None


async def poll(what, seconds, probe, every=0.1):
    """Waits until `probe` (async) returns something true; its last answer or error is the context of a failure."""
    deadline = time.monotonic() + seconds
    last = None
    while True:
        try:
            last = await probe()
            if last:
                return last
        except Exception as error:
            last = error
        if time.monotonic() >= deadline:
            raise Failed(f"{what}: not within {seconds} s\n  last: {last!r}")
        await asyncio.sleep(every)


def main(test, seconds):
    """Runs the async `test`; exit code 0, or 1 with the reason."""

    async def guarded():
        async with asyncio.timeout(seconds):
            await test()

    try:
        asyncio.run(guarded())
    except Failed as failure:
        say(f"FAILED: {failure}")
        sys.exit(1)
    except TimeoutError:
        traceback.print_exc()
        say(f"FAILED: the whole test took longer than {seconds} s")
        sys.exit(1)
    except Exception:
        traceback.print_exc()
        say("FAILED: unexpected error")
        sys.exit(1)
    say("passed")
