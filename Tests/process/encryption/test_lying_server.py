"""The SDK against a server that lies. The harness is in Tests/lying-server, and docs/testing.md describes it."""

import shutil
import tomllib

import pytest

from encrypted_clients import urls
from lying_server import ENVIRONMENT, HARNESS, SOURCES, describe, run, summary
from reducers import Recording
from seeds import fresh_seeds

pytestmark = pytest.mark.cluster(partitions=4, environment=ENVIRONMENT)

SEEDS = list(range(1, 11))
# Lies and stories that once broke a promise.
REGRESSIONS = [line for line in (HARNESS / "regressions.txt").read_text().splitlines() if not line.startswith("#")]
STORIES = [line for line in REGRESSIONS if line.split()[0] in ("people", "server", "member", "thief")]
LIES = [line for line in REGRESSIONS if line not in STORIES]
BUGS = tomllib.loads((HARNESS / "planted-bugs.toml").read_text()).get("bug", [])


@pytest.fixture
def url(module_cluster):
    return urls(module_cluster)[0]


def require_success(results):
    print(summary(results))
    if failures := [describe(result) for result in results if result["failures"]]:
        pytest.fail("\n".join(failures), pytrace=False)


async def run_with_both_reducers(url, **work):
    with Recording() as recording:
        require_success(await run(url, recording=recording, **work))
        await recording.compare()


@pytest.mark.timeout(1800)
async def test_scenarios(url):
    await run_with_both_reducers(url, scenarios=["all"])


@pytest.mark.timeout(900)
async def test_regressions(url):
    results = await run(url, honest=True, lies=LIES)
    require_success(results)
    assert [each["lie"] for each in results[1:] if not each["told"]] == [], "the script no longer meets these fields"


@pytest.mark.timeout(900)
async def test_adversaries(url):
    await run_with_both_reducers(url, seeds=SEEDS, stories=STORIES)


@pytest.mark.slow
@pytest.mark.timeout(3600)
@pytest.mark.parametrize("batch", range(10))
async def test_adversaries_with_many_seeds(url, batch):
    await run_with_both_reducers(url, seeds=fresh_seeds(50))


@pytest.mark.slow
@pytest.mark.timeout(7200)
async def test_every_field(url):
    require_success(await run(url, sweeps=fresh_seeds(1)))


@pytest.mark.parametrize("bug", BUGS, ids=lambda bug: f"{bug['rule']}-{bug['file']}")
async def test_a_planted_bug_is_caught(url, tmp_path, bug):
    planted = shutil.copytree(SOURCES, tmp_path / "Web")
    text = (planted / bug["file"]).read_text()
    count = text.count(bug["old"])
    assert count == 1, f"{bug['file']} has changed; update the bug in planted-bugs.toml"
    (planted / bug["file"]).write_text(text.replace(bug["old"], bug["new"]))
    kinds = {"scenario": "scenarios", "lie": "lies", "story": "stories"}
    work = {plural: [bug[name]] for name, plural in kinds.items() if name in bug}
    assert len(work) == 1, "a bug needs one of scenario, lie and story"

    # A run that always fails would catch every bug. `test_scenarios` already runs the scenarios without one.
    if "scenario" not in bug:
        require_success(await run(url, **work))
    result = (await run(url, sources=planted, **work))[-1]
    assert "script" not in [failure["property"] for failure in result["failures"]], describe(result)
    assert "there is no such scenario" not in describe(result)
    assert result["failures"], "the bug was not caught"
    print(describe(result))
