"""The shipped Prometheus configuration, alerts and Grafana dashboard, against three real nodes under load.

    Tests/process/run monitoring

Every query of every panel must return data, and so must the quantity that each alert compares. Then a node dies, and the
alert for that fires. Grafana is not needed; Prometheus is unpacked from Debian's package into .build/prometheus.
"""

import asyncio
import contextlib
import json
import pathlib
import re
import subprocess
import urllib.parse

from checks import Failed, check, equal, main, poll
from cluster import BINARY, ROOT, Cluster

EXAMPLES = ROOT / "cluster-configs"
PROMETHEUS = ROOT / ".build" / "prometheus"
COMPARISON = re.compile(r"\s(?:<|>|==|!=|<=|>=)\s[\d.e+]+(?=$| or )")


def installed():
    """Not by apt-get install, which would start a service."""
    program = PROMETHEUS / "usr" / "bin" / "prometheus"
    if not program.exists():
        PROMETHEUS.mkdir(parents=True, exist_ok=True)
        subprocess.run(["apt-get", "download", "-qq", "prometheus"], cwd=PROMETHEUS, check=True, stderr=subprocess.DEVNULL)
        subprocess.run(["dpkg-deb", "-x", next(PROMETHEUS.glob("*.deb")), PROMETHEUS], check=True)
    return program


def panels():
    dashboard = json.loads((EXAMPLES / "grafana-dashboard.json").read_text())
    return [(f"panel '{panel['title']}'", target["expr"]) for panel in dashboard["panels"] for target in panel["targets"]]


class Prometheus:
    """Runs with the shipped files; only addresses and times are the test's."""

    def __init__(self, cluster):
        self.cluster = cluster
        self.port = cluster.base_port + 95
        self.home = PROMETHEUS / f"run-{self.port}"

    @contextlib.asynccontextmanager
    async def running(self):
        program = installed()
        self.home.mkdir()
        text = (EXAMPLES / "prometheus.yml").read_text()
        for number in self.cluster.numbers:
            text = text.replace(f"127.0.0.1:84{number}2", f"127.0.0.1:{self.cluster.admin_port(number)}")
        (self.home / "prometheus.yml").write_text(re.sub(r"interval: \d+s", "interval: 1s", text))
        rules = (EXAMPLES / "prometheus-rules.yml").read_text()
        (self.home / "prometheus-rules.yml").write_text(re.sub(r"for: \w+", "for: 2s", rules))
        with open(self.home / "output.txt", "wb") as output:
            process = subprocess.Popen(
                [program, f"--config.file={self.home}/prometheus.yml", f"--storage.tsdb.path={self.home}/data",
                 f"--web.listen-address=127.0.0.1:{self.port}"], stdin=subprocess.DEVNULL, stdout=output, stderr=output)
        try:
            await poll("Prometheus is ready", 30, lambda: self.answers("/-/ready"))
            yield self
        finally:
            process.kill()
            process.wait()
            subprocess.run(["rm", "-rf", self.home], check=True)

    async def answers(self, path):
        return (await self.cluster.http(self.port, "GET", path)).status == 200

    async def get(self, path):
        answer = await self.cluster.http(self.port, "GET", path)
        if answer.status != 200:
            raise Failed(f"{path}: {answer!r}")
        return answer.json["data"]

    async def query(self, expression):
        """The values that are numbers: a quantile of nothing is none."""
        rows = (await self.get("/api/v1/query?query=" + urllib.parse.quote(expression)))["result"]
        return [row["value"][1] for row in rows if row["value"][1] != "NaN"]

    async def alerts(self):
        """The rules with their states."""
        groups = (await self.get("/api/v1/rules"))["groups"]
        return {rule["name"]: rule for group in groups for rule in group["rules"]}


async def refused(cluster):
    """What the panel of refusals shows: a message that is too long, again and again."""
    message = {"recipient_id": "ben", "recipient_type": "user", "message_type": "text", "content": "x" * 70_000}
    for number in range(1_000):
        for node in cluster.numbers:
            with contextlib.suppress(OSError):
                await cluster.rest(node, "POST", "/v1/messages", {**message, "client_message_id": str(number)}, user="ann")
        await asyncio.sleep(0.5)


async def test():
    async with Cluster().running() as cluster:
        await cluster.tool("down")
        for number in cluster.numbers:
            file = pathlib.Path(cluster.directory) / f"node{number}" / "node.yaml"
            file.write_text(file.read_text().replace("node:\n", f"node:\n  zone: zone{number}\n", 1))
        await cluster.up()
        endpoints = ",".join(f"127.0.0.1:{cluster.client_port(n)}" for n in cluster.numbers)
        load = subprocess.Popen(
            [BINARY, "bench", "direct", "--endpoints", endpoints, "--secret-file", f"{cluster.directory}/auth.secret",
             "--rate", "100", "--pairs", "20", "--warmup", "0", "--seconds", "120"],
            stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        refusals = asyncio.create_task(refused(cluster))
        try:
            async with Prometheus(cluster).running() as prometheus:
                alerts = await prometheus.alerts()
                check(len(alerts) > 5, "the alerts are loaded", alerts)
                quantities = [(f"alert {name}", COMPARISON.sub("", rule["query"])) for name, rule in alerts.items()]
                asked = panels() + quantities
                for what, expression in asked:
                    await poll(f"{what} has data: {expression}", 40, lambda: prometheus.query(expression))
                check(True, f"all {len(asked)} queries of panels and alerts return data")

                states = {name: rule["state"] for name, rule in (await prometheus.alerts()).items()}
                equal([name for name, state in states.items() if state == "firing" and "Disk" not in name], [],
                      "no alert fires while all is well")
                await cluster.kill(3)

                async def fires(name):
                    return (await prometheus.alerts())[name]["state"] == "firing"
                for name in ("MartletNodeDown", "MartletNoSpareNode", "MartletZoneLossNotSurvived", "MartletLinkDown"):
                    await poll(f"a dead node raises {name}", 30, lambda name=name: fires(name))
                check(True, "a dead node raises the alarm")
        finally:
            refusals.cancel()
            load.kill()
            load.wait()


if __name__ == "__main__":
    main(test, 300)
