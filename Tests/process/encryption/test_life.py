"""Random lives through the SDK on three nodes. The harness is in Tests/life, and docs/testing.md describes it."""

import collections

import pytest

from life import ENVIRONMENT, HARNESS, describe, exemption_uses, leniency, run, summary
from reducers import Recording
from seeds import fresh_seeds

pytestmark = pytest.mark.cluster(nodes=3, environment=ENVIRONMENT)

# Seed 4 has a recovery and seed 16 a restore. With the other two, they meet the most kinds of event.
SEEDS = [4, 5, 10, 16]
# Stories that once failed.
REGRESSIONS = [line for line in (HARNESS / "regressions.txt").read_text().splitlines() if line[:1].isdigit()]
# Each kind of accident on a Swift device, because one seed has only some.
SWIFT_ACCIDENTS = """1 firstSignInSwift dan; 2 create dan1 ann,bob all open; 3 send dan1 g2; 4 copyStore dan1;
    5 setDate dan1 +2d; 6 remove dan1 g2 bob; 7 failWrites dan1 1 3; 8 send dan1 g2; 9 revertStore dan1; 10 start dan1;
    11 edit dan1 m8; 12 goOffline dan1; 13 add ann0 g2 cat; 14 send cat0 g2; 15 failCatchUp dan1 2 4;
    16 meetProxy dan1 404; 17 send ann0 g2; 18 leaveProxy dan1; 19 expire dan1; 20 signInAgain dan1; 21 send dan1 g2;
    22 wipe dan1 keys; 23 start dan1; 24 enterCode dan1; 25 send dan1 g2 | doubtShared 2"""
SWIFT_AND_ITS_DEVICES = """1 firstSignInSwift dan; 2 create ann0 bob,dan all open; 3 send dan1 g2; 4 link dan1;
    5 link dan1; 6 revoke dan1 dan4; 7 send ann0 g2; 8 signInSwift dan; 9 newKeys dan8; 10 send dan8 g2;
    11 enterCode dan1; 12 revoke dan1 dan8; 13 send bob0 g2"""
# The Swift device sees m4 only after its edit.
SWIFT_AND_AN_EDIT = """1 firstSignInSwift dan; 2 create ann0 dan,eve all open; 3 quit dan1; 4 send eve0 g2;
    5 read ann0 g2; 6 edit eve0 m4; 7 react ann0 m4 up; 8 start dan1; 9 react dan1 m4 heart; 10 star dan1 m4;
    11 recover dan"""
# Each account consents once, also for its later devices.
PLAINTEXT = """1 sendPlaintext ann0 ann+dan; 2 firstSignIn dan; 3 send dan2 ann+dan; 4 edit ann0 m1; 5 link dan2;
    6 send dan5 ann+dan; 7 react ann0 m6 up; 8 recoverSwift ann; 9 send ann8 ann+dan"""

# The limits for random lives. The first is the share of each kind of check that the model may excuse (leniency.js),
# which does not depend on timing. Each is above the largest share in 20,000 random batches of 24 lives.
EXCUSED_SHARES_MAX = {"message": 0.4, "annotation": 0.7, "doubt": 0.9, "verification": 0.95, "tick": 0.05}
# The second is how often they may use one exemption, for each message that a device lists at the end.
USE_RATES_MAX = collections.defaultdict(lambda: 0.15, reset=0.35)


def check_rates(results):
    kinds = leniency(results)
    for kind, counts in kinds.items():
        assert counts["excused"] <= EXCUSED_SHARES_MAX[kind] * counts["checks"], f"too many {kind} checks are excused"
    for name, uses in exemption_uses(results).items():
        assert uses <= USE_RATES_MAX[name] * kinds["message"]["checks"], f"the exemption {name} is used too often"


async def require_success(cluster, **work):
    with Recording() as recording:
        results = await run(cluster, recording, trace=True, **work)
        print(summary(results))
        if failures := [describe(result) for result in results if "failure" in result]:
            pytest.fail("\n".join(failures), pytrace=False)
        await recording.compare()
    check_rates([result for result in results if "seed" in result])


@pytest.mark.timeout(900)
async def test_seeds(cluster):
    stories = [*REGRESSIONS, SWIFT_ACCIDENTS, SWIFT_AND_ITS_DEVICES, SWIFT_AND_AN_EDIT, PLAINTEXT]
    counted = [story if "|" in story else story + " |" for story in stories]
    await require_success(cluster, seeds=SEEDS, swift_seeds=[1], stories=counted, shrink=120)


@pytest.mark.slow
@pytest.mark.timeout(3600)
@pytest.mark.parametrize("batch", range(4))
async def test_many_seeds(cluster, batch):
    await require_success(cluster, seeds=fresh_seeds(50))


@pytest.mark.slow
@pytest.mark.timeout(3600)
async def test_many_seeds_with_swift(cluster):
    await require_success(cluster, swift_seeds=fresh_seeds(24))
