"""Random lives through the SDK on three nodes. The harness is in Tests/life, and docs/testing.md describes it."""

import collections

import pytest

from life import ENVIRONMENT, HARNESS, describe, exemption_uses, run, summary
from reducers import Recording
from seeds import fresh_seeds

pytestmark = pytest.mark.cluster(nodes=3, environment=ENVIRONMENT)

# Seed 4 has a recovery and seed 8 a restore. With the other two, they meet the most kinds of event.
SEEDS = [1, 4, 8, 10]
# Stories that once failed.
REGRESSIONS = [line for line in (HARNESS / "regressions.txt").read_text().splitlines() if not line.startswith("#")]
# Each kind of accident on a Swift device, because one seed has only some.
SWIFT_ACCIDENTS = """1 firstSignInSwift dan; 2 create dan1 ann,bob all open; 3 send dan1 g2; 4 copyStore dan1;
    5 setDate dan1 +2d; 6 remove dan1 g2 bob; 7 failWrites dan1 1 3; 8 send dan1 g2; 9 revertStore dan1; 10 start dan1;
    11 edit dan1 m8; 12 goOffline dan1; 13 add ann0 g2 cat; 14 send cat0 g2; 15 failCatchUp dan1 2 4;
    16 meetProxy dan1 404; 17 send ann0 g2; 18 leaveProxy dan1; 19 expire dan1; 20 signInAgain dan1; 21 send dan1 g2;
    22 wipe dan1 keys; 23 start dan1; 24 enterCode dan1; 25 send dan1 g2"""
SWIFT_AND_ITS_DEVICES = """1 firstSignInSwift dan; 2 create ann0 bob,dan all open; 3 send dan1 g2; 4 link dan1;
    5 link dan1; 6 revoke dan1 dan4; 7 send ann0 g2; 8 signInSwift dan; 9 newKeys dan8; 10 send dan8 g2;
    11 enterCode dan1; 12 revoke dan1 dan8; 13 send bob0 g2"""
# The Swift device sees m4 only as the released client's edit, which has no fingerprint.
SWIFT_AND_AN_OLD_EDIT = """1 firstSignInSwift dan; 2 create ann0 dan,old all open; 3 quit dan1; 4 send old0 g2;
    5 read ann0 g2; 6 edit old0 m4; 7 react ann0 m4 up; 8 start dan1; 9 react dan1 m4 heart; 10 star dan1 m4;
    11 recover dan"""

# How often CI's lives may use each exemption of exemptions.js: one more than they usually do, because timing varies.
CEILINGS = collections.defaultdict(lambda: 1, unsigned=3, released=8, reset=13, left=3, voteNotReader=2)
CEILINGS |= {"doubtReset": 4, "doubtAway": 4, "doubtShared": 4, "doubtMembership": 2}


async def require_success(cluster, **work):
    with Recording() as recording:
        results = await run(cluster, recording, trace=True, **work)
        print(summary(results))
        if failures := [describe(result) for result in results if "failure" in result]:
            pytest.fail("\n".join(failures), pytrace=False)
        await recording.compare()
    return results


@pytest.mark.timeout(900)
async def test_seeds(cluster):
    stories = [*REGRESSIONS, SWIFT_ACCIDENTS, SWIFT_AND_ITS_DEVICES, SWIFT_AND_AN_OLD_EDIT]
    uses = exemption_uses(await require_success(cluster, seeds=SEEDS, swift_seeds=[1], stories=stories, shrink=120))
    excess = {name: count for name, count in uses.items() if count > CEILINGS[name]}
    assert not excess, f"these lives need the model's exemptions more often than CEILINGS allows: {excess}"


@pytest.mark.slow
@pytest.mark.timeout(3600)
@pytest.mark.parametrize("batch", range(4))
async def test_many_seeds(cluster, batch):
    await require_success(cluster, seeds=fresh_seeds(50))


@pytest.mark.slow
@pytest.mark.timeout(3600)
async def test_many_seeds_with_swift(cluster):
    await require_success(cluster, swift_seeds=fresh_seeds(24))
