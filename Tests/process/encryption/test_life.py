"""Random lives through the SDK on three nodes. The harness is in Tests/life, and docs/testing.md describes it."""

import pytest

from life import ENVIRONMENT, HARNESS, describe, run, summary

pytestmark = pytest.mark.cluster(nodes=3, environment=ENVIRONMENT)

# Stories that once failed.
REGRESSIONS = [line for line in (HARNESS / "regressions.txt").read_text().splitlines() if not line.startswith("#")]


async def require_success(cluster, **work):
    results = await run(cluster, trace=True, **work)
    print(summary(results))
    if failures := [describe(result) for result in results if "failure" in result]:
        pytest.fail("\n".join(failures), pytrace=False)


@pytest.mark.timeout(900)
async def test_seeds(cluster):
    await require_success(cluster, seeds=list(range(1, 13)), stories=REGRESSIONS, shrink=120)


@pytest.mark.slow
@pytest.mark.timeout(3600)
async def test_many_seeds(cluster):
    await require_success(cluster, seeds=list(range(1, 201)))
