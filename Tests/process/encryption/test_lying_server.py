"""The SDK against a server that lies. The harness is in Tests/lying-server, and docs/testing.md describes it."""

import shutil
import tomllib

import pytest

from encrypted_clients import urls
from lying_server import ENVIRONMENT, HARNESS, SOURCES, describe, run, summary

pytestmark = pytest.mark.cluster(partitions=4, environment=ENVIRONMENT)

SEEDS = list(range(1, 21))
# Lies that once broke a property.
REGRESSIONS = [line for line in (HARNESS / "regressions.txt").read_text().splitlines() if not line.startswith("#")]
BUGS = tomllib.loads((HARNESS / "planted-bugs.toml").read_text()).get("bug", [])


@pytest.fixture
def url(module_cluster):
    return urls(module_cluster)[0]


def require_success(results):
    print(summary(results))
    if failures := [describe(result) for result in results if result["failures"]]:
        pytest.fail("\n".join(failures), pytrace=False)


async def test_scenarios(url):
    require_success(await run(url, scenarios=["all"]))


async def test_regressions(url):
    results = await run(url, lies=REGRESSIONS)
    require_success(results)
    assert [result["lie"] for result in results if not result["told"]] == [], "the script no longer meets these fields"


@pytest.mark.timeout(900)
async def test_seeds(url):
    honest, *lies = results = await run(url, seeds=SEEDS)
    print("Never met:", *honest["unmet"], sep="\n  ")
    require_success(results)
    assert sum(result["told"] > 0 for result in lies) > 0.8 * len(SEEDS), "too many lies found nothing to change"


@pytest.mark.slow
@pytest.mark.timeout(7200)
async def test_every_field(url):
    require_success(await run(url, sweeps=[1]))


@pytest.mark.parametrize("bug", BUGS, ids=lambda bug: f"{bug['rule']}-{bug['file']}")
async def test_a_planted_bug_is_caught(url, tmp_path, bug):
    planted = shutil.copytree(SOURCES, tmp_path / "Web")
    text = (planted / bug["file"]).read_text()
    count = text.count(bug["old"])
    assert count == 1, f"{bug['file']} has changed; update the bug in planted-bugs.toml"
    (planted / bug["file"]).write_text(text.replace(bug["old"], bug["new"]))
    work = {name + "s": [bug[name]] for name in ("scenario", "lie", "seed") if name in bug}
    assert len(work) == 1, "a bug needs one of scenario, lie and seed"

    # A run that always fails would catch every bug. `test_scenarios` already runs the scenarios without one.
    if "scenario" not in bug:
        require_success(await run(url, **work))
    result = (await run(url, sources=planted, **work))[-1]
    assert not result.get("honest"), "the bug breaks even an honest run:\n" + describe(result)
    assert "there is no such scenario" not in describe(result)
    assert result["failures"], "the bug was not caught"
    print(describe(result))
