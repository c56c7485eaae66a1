"""Waits for what a cluster says about its faults."""

from collections.abc import Awaitable, Callable
from typing import TypeVar

from checks import poll
from routed_cluster import PATIENCE, Json, Node

Result = TypeVar("Result")


async def soon(assertions: Callable[[], Awaitable[Result]]) -> Result:
    """Repeats a function until its assertions hold."""

    async def probe() -> list[Result]:
        return [await assertions()]

    return (await poll(assertions.__name__.replace("_", " "), PATIENCE, probe, every=0.25))[0]


def set_aside(view: Json) -> dict[str, Json]:
    return {member["name"]: member["set_aside"] for member in view["members"] if "set_aside" in member}


async def reported(witness: Node, kind: str, *involved: Node) -> Json:
    """Returns a fault of this kind that involves these nodes."""

    async def the_fault_is_reported() -> Json:
        view = await witness.view()
        ids = {member["name"]: member["node_id"] for member in view["members"]}
        for fault in view.get("faults", []):
            if fault["kind"] == kind and all(ids[node.name] in [fault["node"], *fault["peers"]] for node in involved):
                return fault
        raise AssertionError(f"{witness} reports no {kind} fault of {involved}, but {view.get('faults')}")

    return await soon(the_fault_is_reported)


async def one_set_aside(witness: Node, *candidates: Node, serves_clients: bool = False) -> Node:
    """Returns the candidate that is the only node set aside, once it leads nothing."""

    async def one_node_is_set_aside() -> Node:
        view = await witness.view()
        for node in candidates:
            if set_aside(view) == {node.name: {"serves_clients": serves_clients}}:
                assert (await node.metrics())["leaders"] == 0, f"{node} still leads"
                assert await node.is_ready() == serves_clients, await node.get("/readyz")
                return node
        raise AssertionError(f"expected one of {candidates}, found {set_aside(view)}; faults: {view.get('faults')}")

    return await soon(one_node_is_set_aside)


async def logged(nodes: list[Node], event: str, kind: str) -> list[str]:
    """Returns the log lines about faults of this kind. The event is `detected` or `cleared`."""

    async def the_fault_is_logged() -> list[str]:
        lines = [line for node in nodes for line in node.log.read_text().splitlines() if f"fault {event}" in line]
        matching = [line for line in lines if f"fault.kind={kind}" in line]
        assert matching, f"no {kind} fault is {event} in {lines}"
        return matching

    return await soon(the_fault_is_logged)
