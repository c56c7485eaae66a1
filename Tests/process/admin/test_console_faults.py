"""How the console shows faults, warnings and moves. The page gets a real node's GET /cluster, with fields replaced."""

import json
from typing import Any

from administration import Operator
from chromium import Browser
from cluster import Cluster
from test_console import MARKUP, Console
from window import Window

OVERRIDE = """{
  const real = fetch;
  window.changes = {};
  window.fetch = async (...request) => {
    const response = await real(...request);
    return response.url.endsWith('/cluster') ? Response.json({ ...await response.json(), ...changes }) : response;
  };
}"""
LINKS = "[...document.querySelectorAll('#links tbody tr')].map((row) => [...row.cells].map((cell) => cell.innerText))"


def fault(kind: str, summary: str, node: int, *peers: int) -> dict[str, Any]:
    return {"kind": kind, "summary": summary, "node": str(node), "peers": list(map(str, peers))}


async def test_faults_and_links(shared_cluster: Cluster, browser: Browser) -> None:
    [real] = (await shared_cluster.admin(1, "/cluster"))["members"]
    members = [real | {"node_id": str(n), "number": n, "name": f"node{n}", "zone": f"z{n % 3}"} for n in range(1, 31)]
    members[0]["name"] = MARKUP
    members[2]["set_aside"] = {"serves_clients": False}
    address = f"http://127.0.0.1:{shared_cluster.admin_port(1)}/#token={Operator(shared_cluster).cookie}"
    window = await Window.open(browser, address, width=390)
    console = Console(window)
    await window.run(OVERRIDE)

    async def show(count: int, *faults: dict[str, Any], **more: Any) -> Any:
        await window.run(f"window.changes = {json.dumps({'members': members[:count], 'faults': faults} | more)}")
        for each in faults:
            await console.shows(each["summary"])
        assert await window.run("document.documentElement.scrollWidth <= innerWidth")
        await console.picture(f"faults-{faults[0]['kind']}")
        return await window.run(LINKS)

    faults = fault("dns", "node2 cannot resolve " + MARKUP, 2, 1, 3), fault("tcp", "node2 cannot reach node3", 2, 3)
    links = await show(3, *faults, preferred_zone="z1")
    assert links == [[MARKUP, "", "✓", "✓"], ["node2", "D", "", "×"], ["node3", "✓", "×", ""]]
    for text in ("2 faults", "set aside", "sends clients away", "Leaders prefer zone z1"):
        await console.shows(text)
    await console.shows("healing is off", False)

    assert "✓" not in str(await show(3, fault("cut_off", "node2 reaches no majority", 2), outage=True, unavailable=8))
    await console.shows("This node reaches no quorum")

    links = await show(30, fault("unreachable", "nobody reaches node30", 30), outage=True, healing=False)
    assert links[0] == ["node30", "", *"?" * 29] and [row[1] for row in links[1:]] == ["×"] * 29
    for text in ("Outage", "healing is off"):
        await console.shows(text)

    await window.run("window.changes = { faults: [] }")
    await console.shows("Faults", False)
    await console.shows("Warnings", False)
    await console.shows("peer " + real["peer"])

    async def says(changes: dict[str, Any], health: str, *texts: str) -> None:
        await window.run(f"window.changes = {json.dumps(changes)}")
        await window.until(health, f"document.querySelector('#health').innerText === {json.dumps(health)}")
        for text in texts:
            await console.shows(text)
        assert await window.run("document.documentElement.scrollWidth <= innerWidth")

    warning = {"kind": "seeds", "summary": "the seeds name no member " + "x" * 80, "advice": "Set seeds " + MARKUP}
    await says({"warnings": [warning]}, "Healthy; 1 warning", warning["summary"], warning["advice"])
    outage = {"outage": True, "outage_reason": "no node accepts clients", "advice": "Start what is down"}
    await says(outage | {"warnings": [warning]}, "Outage: no node accepts clients", "Start what is down")
    assert await window.run("document.querySelector('main').innerText.startsWith('Warnings')")
    await console.picture("warnings")
    await says({"outage": True, "unavailable": 8, "forming": "1 of 3 nodes"}, "Not ready: 1 of 3 nodes")
    await says({"members": [real | {"state": "left"}]}, "This node has left the cluster")

    queued = {"partition": 5, "stage": "queued", "from": ["1"], "to": ["2"]}
    moves = {"members": members[:2], "moves": [queued], "replicas_to_move": 40, "moves_wait": "node2 is down"}
    await says(moves, "Moves are waiting; all partitions are available", "40 replicas", "node2 is down", "not started")
    await console.picture("moves")
    assert await window.run("problems") == []
