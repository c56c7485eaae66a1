"""Identical nodes form exactly one cluster without `martlet init`, with the settings of the container files."""

import asyncio
import os
import re
import secrets
import shutil
import subprocess

import kubernetes_validate
import pytest
import yaml

from checks import poll
from cluster import BINARY, ROOT, Cluster, free_base_port


class Nodes:
    """Node N listens on the loopback address 127.0.0.N, so that all can use the same ports, as containers do."""

    def __init__(self, directory):
        self.directory = directory
        self.port = free_base_port() + 10
        self.processes = {}
        self.http = Cluster(0, directory).http
        for name in ("gossip.key", "auth.secret", "admin.token"):
            (directory / name).write_text(secrets.token_hex(32))

    def start(self, number, arguments, environment):
        def local(text):
            text = re.sub(r"martlet-(\d)\.martlet-peers", lambda match: f"127.0.0.{int(match[1]) + 1}", text)
            text = re.sub(r"node(\d):", r"127.0.0.\1:", text).replace("0.0.0.0:", f"127.0.0.{number}:")
            text = re.sub(r":841(\d)", lambda match: f":{self.port + int(match[1])}", text)
            text = text.replace("/var/lib/martlet", f"{self.directory}/{number}")
            return re.sub("/etc/martlet|/run/secrets", str(self.directory), text)

        environment = {key: local(value) for key, value in environment.items()}
        environment.setdefault("MARTLET_CLUSTER_PARTITIONS", "4")
        with open(self.directory / f"{number}.txt", "wb") as output:
            self.processes[number] = subprocess.Popen(
                [BINARY, *arguments], env=os.environ | environment, stdout=output, stderr=output
            )

    def kill(self, number, lose_disk=False):
        process = self.processes.pop(number)
        process.kill()
        process.wait()
        if lose_disk:
            shutil.rmtree(self.directory / str(number))

    def log(self, number):
        return (self.directory / f"{number}.txt").read_text()

    async def get(self, number, path):
        token = (self.directory / "admin.token").read_text()
        return await self.http(self.port + 2, "GET", path, token=token, host=f"127.0.0.{number}")

    async def says(self, number, text):
        async def probe():
            return text in (await self.get(number, "/readyz")).text

        await poll(f"node {number} says '{text}'", 60, probe)

    async def cluster_id(self, *numbers):
        async def ready():
            return all([(await self.get(number, "/readyz")).status == 200 for number in numbers])

        await poll(f"nodes {numbers} are ready", 90, ready)
        (identifier,) = {(await self.get(number, "/cluster")).json["cluster_id"] for number in numbers}
        return identifier


@pytest.fixture
def nodes(tmp_path):
    nodes = Nodes(tmp_path)
    yield nodes
    for number in list(nodes.processes):
        nodes.kill(number)
        print(nodes.log(number))


def kubernetes_objects():
    objects = yaml.safe_load_all((ROOT / "cluster-configs" / "kubernetes.yml").read_text())
    return list(objects)


def pod(number):
    container = kubernetes_objects()[-1]["spec"]["template"]["spec"]["containers"][0]
    name = f"martlet-{number - 1}"
    environment = {item["name"]: item.get("value", "") for item in container["env"]} | {"MARTLET_NODE_NAME": name}
    return container["args"], {key: value.replace("$(MARTLET_NODE_NAME)", name) for key, value in environment.items()}


def service(number):
    described = yaml.safe_load((ROOT / "cluster-configs" / "compose.yml").read_text())["services"][f"node{number}"]
    return described["command"], described["environment"]


def test_the_kubernetes_objects_match_the_schema():
    objects = kubernetes_objects()
    assert [each["kind"] for each in objects] == ["Service", "Service", "PodDisruptionBudget", "StatefulSet"]
    for each in objects:
        kubernetes_validate.validate(each, "1.35", strict=True)


def test_the_kubernetes_gateway_leads_only_to_the_client_port_over_tls():
    text = (ROOT / "cluster-configs" / "kubernetes-ingress.yml").read_text()
    specs = {(each["kind"], each["metadata"]["name"]): each["spec"] for each in yaml.safe_load_all(text)}
    gateway = specs["Gateway", "martlet"]
    references = [{"kind": "GatewayClass", "name": gateway["gatewayClassName"]},
                  gateway["infrastructure"]["parametersRef"],
                  *(target for spec in specs.values() for target in spec.get("targetRefs", []))]
    assert {(each["kind"], each["name"]) for each in references} <= specs.keys()

    listeners = {("martlet", each["name"]): each for each in gateway["listeners"]}
    [(listener, rule, backend)] = [
        (listeners[parent["name"], parent["sectionName"]], rule, backend)
        for (kind, _), route in specs.items() if kind == "HTTPRoute"
        for parent in route["parentRefs"] for rule in route["rules"] for backend in rule.get("backendRefs", [])]
    environment = pod(1)[1]
    assert f"{listener['protocol'].lower()}://{listener['hostname']}" == environment["MARTLET_ADVERTISE_CLIENT_URL"]
    [service] = [each for each in kubernetes_objects()[:2] if each["metadata"]["name"] == backend["name"]]
    assert [each["port"] for each in service["spec"]["ports"]] == [backend["port"]]
    assert environment["MARTLET_LISTEN_CLIENT"].endswith(f":{backend['port']}")
    assert rule["timeouts"] == {"request": "0s"}


async def test_pods_form_one_cluster_and_never_a_second(nodes):
    nodes.start(3, *pod(3))
    await nodes.says(3, "1 of 3 found; no response from 127.0.0.1")

    async def logs_the_wait():
        return "waiting for nodes" in nodes.log(3)

    await poll("node 3 logs that it waits", 60, logs_the_wait)
    assert (await nodes.get(3, "/healthz")).status == 200
    nodes.start(1, *pod(1))
    await nodes.says(3, "2 of 3 found")
    for number in (4, 2):
        nodes.start(number, *pod(number))
    first = await nodes.cluster_id(1, 2, 3, 4)
    assert sum("formed a new cluster" in nodes.log(number) for number in (1, 2, 3, 4)) == 1

    # All seeds lose their disks. The only member left is not a seed.
    for number in (1, 2, 3):
        nodes.kill(number, lose_disk=True)
    for number in (1, 2, 3):
        nodes.start(number, *pod(number))
    for number in (1, 2, 3):
        await nodes.says(number, "already has a cluster")
    assert (await nodes.get(4, "/cluster")).json["cluster_id"] == first


@pytest.mark.slow
async def test_compose_services_form_a_cluster_that_an_emptied_node_joins(nodes):
    for number in (1, 2):
        nodes.start(number, *service(number))
    arguments, environment = service(3)
    nodes.start(3, arguments, environment | {"MARTLET_CLUSTER_PARTITIONS": "8"})
    await nodes.says(1, "cluster.partitions is 4 here, but 8 at 127.0.0.3")
    await nodes.says(3, "cluster.partitions is 8 here, but 4 at 127.0.0.1")
    nodes.kill(3)
    nodes.start(3, *service(3))
    first = await nodes.cluster_id(1, 2, 3)

    async def may_lose_a_node():
        views = await asyncio.gather(*(nodes.get(number, "/cluster") for number in (1, 2, 3)))
        return all(view.json["survives"]["nodes"] == 1 for view in views)

    await poll("all three nodes vote", 60, may_lose_a_node)
    nodes.kill(1, lose_disk=True)
    nodes.start(1, *service(1))
    assert await nodes.cluster_id(1, 2, 3) == first
