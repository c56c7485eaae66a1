"""An encrypted group that takes several commits to set up. The benchmark has the full size."""

import asyncio
import base64
import os

import pytest

from checks import poll
from encrypted_clients import Clients, browser_clients, urls
from javascript import Program
from large_group import LargeGroup, publish_crowd

PEOPLE, DEVICES = 100, 10

COUNT_READS = """(() => {
  const counts = globalThis.counts = { pins: 0, lookups: 0 }, { get } = IDBObjectStore.prototype;
  IDBObjectStore.prototype.get = function (key) {
    counts.pins += /^(pin|former keys|record verification) /.test(key);
    return get.call(this, key);
  };
  intercept(/encryption.devices|archive.lookup/, () => void counts.lookups++);
})()"""


async def write_early(js):
    """Zed's ID is the last, so he writes before his devices have been added."""
    group = await js.until("zed.conversations().then(([row]) => row?.encrypted && row.conversation_id)", 120)
    await js.run(f"zed.send('{group}', 'early').then(() => zed.close())", 120)


@pytest.mark.slow
async def test_a_group_of_over_1000_devices_works(cluster, tmp_path):
    crowd = await publish_crowd(cluster, PEOPLE, DEVICES)
    async with Program() as program:
        js = await Clients(program, urls(cluster), tmp_path).start()
        group = LargeGroup(js)
        await group.sign_up()
        await js.open("zed", token=cluster.token("zed"))
        await asyncio.gather(group.create([*crowd, "zed"]), write_early(js))
        assert await js.run("ann.request('GET', `/v1/conversations/${g}/encryption`).then((it) => it.generation)") == 1
        assert await group.devices() == PEOPLE * (DEVICES + 1) + 3 * 3 + 2
        await group.remove(crowd[0])
        await group.send("ann", "hello", "bob")
        await group.read_as_standby(["early", "hello"])


async def test_conflicting_key_packages_exclude_only_their_devices(cluster, tmp_path):
    crowd = await publish_crowd(cluster, 3, 3, conflicts=True)
    async with Program() as program:
        group = LargeGroup(await Clients(program, urls(cluster), tmp_path).start())
        await group.sign_up()
        await group.create(crowd)
        assert await group.devices() == 3 * 2 + 3 * 3, "one device and the standby of each, and all of the others"
        await group.send("ann", "hello", "bob")


async def test_adding_a_device_takes_no_read_or_request_per_member(cluster, browser):
    crowd = await publish_crowd(cluster, 64, 0)
    js = await browser_clients(browser, cluster)
    group = LargeGroup(js)
    await group.sign_up()
    await group.create(crowd)
    await js.run(COUNT_READS)
    await group.add_device()
    counts = await js.run("counts")
    assert counts["pins"] < len(crowd) and counts["lookups"] < len(crowd) / 2, counts


async def test_only_a_commit_may_exceed_the_frame_limit(cluster):
    async def call(method, path, body=None):
        return await cluster.rest(1, method, path, body, user="dan")

    def filler(count):
        return base64.urlsafe_b64encode(os.urandom(count)).decode().rstrip("=")

    group = (await call("POST", "/v1/groups", {"name": "G", "member_ids": []})).json["group_id"]
    path = f"/v1/conversations/{group}/encryption"
    tree = filler(1_500_000)
    body = {"generation": 1, "epoch": 0, "commit": filler(700_000), "welcome": tree, "group_info": tree}
    refused = await call("POST", path + "/commits", body | {"proofs": "x" * 100_000})
    assert (refused.status, refused.json["error"]["max"]) == (413, 5_000_000)
    assert (await call("POST", "/v1/users/me/archive", {"records": [], "more": tree})).status == 413

    async def is_stored():
        return (await call("POST", path + "/commits", body)).status == 200

    # It needs the user's whole rate limit.
    await poll("the commit is stored", 15, is_stored)
    for part in ["/welcome?position=1", "/group-info"]:

        async def message(part=part):
            return (await call("GET", path + part)).json.get("message")

        assert await poll(part, 15, message) == tree
