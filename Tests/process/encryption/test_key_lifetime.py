"""Keys outlast a session, archive records can be deleted, and a new group is encrypted as its creator decided."""

import asyncio
import json
import os
import signal

import pytest
from websockets.asyncio.client import connect

from account_steps import operator
from api_steps import new_account
from checks import poll

pytestmark = pytest.mark.cluster(config={"encryption.default": True, "limits.devices_max": 2})

COMMIT = {"generation": 1, "epoch": 0, "commit": "AQ"}


class Device:
    """A signed-in device of a built-in account."""

    def __init__(self, cluster, session):
        self.cluster, self.session = cluster, session
        self.user, self.id = session["user_id"], session["device_id"]

    async def request(self, method, path, body=None):
        return await self.cluster.rest(1, method, "/v1" + path, body, token=self.session["token"])

    async def call(self, method, path, body=None):
        response = await self.request(method, path, body)
        assert response.status < 300, response
        return response.json

    async def link(self):
        """Signs in another device of the same user."""
        link = (await self.cluster.rest(1, "POST", "/v1/links", {})).json
        await self.call("POST", f"/links/{link['code']}/approve")
        return Device(self.cluster, (await self.cluster.rest(1, "GET", f"/v1/links/{link['link_id']}")).json)

    async def publish(self, key="AQ"):
        body = {"signature_key": key, "certificate": "Ag", "last_resort": "Aw", "lasting": True}
        return await self.call("PUT", f"/users/me/devices/{self.id}/key-packages", body)

    async def keys_of(self, user):
        return (await self.call("POST", "/encryption/devices", {"user_ids": [user]}))["users"][0]["devices"]

    async def reuse_refresh_token(self):
        token = self.session["refresh_token"]
        for _ in range(3):
            token = (await self.call("POST", "/sessions/refresh", {"refresh_token": token}))["refresh_token"]
        first = {"refresh_token": self.session["refresh_token"]}
        assert (await self.request("POST", "/sessions/refresh", first)).status == 401

    async def connect(self, query=""):
        url = f"ws://127.0.0.1:{self.cluster.client_port(1)}/v1/ws?access_token={self.session['token']}{query}"
        socket = await connect(url)
        await types_until(socket, "sync_done")
        return socket


async def types_until(socket, last):
    types = []
    async with asyncio.timeout(10):
        while last not in types:
            types.append(json.loads(await socket.recv())["type"])
    return types


async def closing(socket):
    await asyncio.wait_for(socket.wait_closed(), 10)
    return socket.close_code, socket.close_reason


async def new_device(cluster):
    return Device(cluster, await new_account(cluster, device_name="Phone"))


@pytest.fixture
async def ann(module_cluster):
    return await new_device(module_cluster)


@pytest.fixture(scope="module")
async def bob(module_cluster):
    return await new_device(module_cluster)


async def test_a_user_without_a_session_still_gets_encrypted_messages(ann, bob):
    assert (await ann.publish())["devices"][0]["lasting"] is True
    socket = await ann.connect()
    message = {"recipient_type": "user", "recipient_id": ann.user}
    plain = message | {"client_message_id": "1", "message_type": "text", "content": "hello"}
    path = f"/conversations/{(await bob.call('POST', '/messages', plain))['conversation_id']}/encryption"
    await ann.reuse_refresh_token()
    assert await closing(socket) == (4003, "session_ended")

    listed = {"device_id": ann.id, "signature_key": "AQ", "certificate": "Ag", "signed_out": True}
    assert await bob.keys_of(ann.user) == [listed]
    claim = {"devices": [{"user_id": ann.user, "device_id": ann.id}]}
    assert (await bob.call("POST", "/encryption/key-packages", claim))["key_packages"][0]["key_package"] == "Aw"
    await bob.call("POST", path + "/commits", COMMIT)
    member_epoch = (await bob.call("GET", path))["member_epoch"]
    content = json.dumps({"generation": 1, "epoch": 1, "member_epoch": member_epoch, "message": "AQ", "body": "AQ"})
    message |= {"client_message_id": "2", "message_type": "encrypted", "content": content}
    await bob.call("POST", "/messages", message | {"recipient_devices": [ann.id]})

    await operator(ann.cluster, "DELETE", f"/users/{ann.user}/devices/{ann.id}")
    assert await bob.keys_of(ann.user) == []


async def test_the_owner_sees_and_removes_a_signed_out_device(ann):
    await ann.publish()
    laptop = await ann.link()
    await ann.reuse_refresh_token()
    devices = await laptop.call("GET", "/users/me/devices")
    assert [device["device_id"] for device in devices["devices"]] == [laptop.id]
    assert devices["signed_out_devices"] == [{"device_id": ann.id, "name": "Phone"}]
    await laptop.call("DELETE", f"/users/me/devices/{ann.id}")
    assert "signed_out_devices" not in await laptop.call("GET", "/users/me/devices")

    socket = await laptop.connect()
    await laptop.call("DELETE", "/sessions/current")
    assert await closing(socket) == (4003, "revoked")


async def test_a_device_over_the_limit_continues_under_a_new_id(ann, bob):
    await ann.publish()
    socket = await ann.connect()
    laptop = await (await ann.link()).link()
    assert ann.id in [device["device_id"] for device in (await ann.publish())["devices"]], "the only unlocked one stays"
    await laptop.publish("BA")
    again = await laptop.link()
    assert await closing(socket) == (4003, "session_ended")
    assert (await bob.keys_of(ann.user))[-1]["device_id"] == ann.id
    assert ann.id not in [device["device_id"] for device in (await again.publish())["devices"]]


async def test_only_connections_that_ask_hear_of_new_devices_and_keys(ann):
    async with await ann.connect("&device_events=1") as asking:
        laptop = await ann.link()
        await types_until(asking, "devices_changed")
        async with await laptop.connect() as other:
            await laptop.publish()
            await types_until(asking, "devices_changed")
            await other.send('{"type":"ping"}')
            assert "devices_changed" not in await types_until(other, "pong")


async def test_a_note_is_announced_although_the_recipients_node_was_cut_off(start_cluster):
    cluster = await start_cluster(3, config={"encryption.default": True})
    ann, bob = await new_device(cluster), await new_device(cluster)
    message = {"recipient_type": "user", "recipient_id": ann.user, "client_message_id": "1", "message_type": "text"}
    chat = (await bob.call("POST", "/messages", message | {"content": "hello"}))["conversation_id"]
    await bob.call("POST", f"/conversations/{chat}/encryption/commits", COMMIT)

    async def is_missed():
        members = (await cluster.admin(2, "/cluster"))["members"]
        return any(member["number"] == 1 and member["gossip"] == "dead" for member in members)

    async def is_left():
        path, note = f"/v1/conversations/{chat}/encryption/notes", {"id": "AA", "user_ids": [ann.user], "data": "AA"}
        return (await cluster.rest(2, "POST", path, note, token=bob.session["token"])).json["user_ids"]

    async with await ann.connect("&device_events=1") as socket:
        paused = cluster.pid(1)
        os.kill(paused, signal.SIGSTOP)
        try:
            await poll("the paused node is missed", 30, is_missed)
            await poll("the note is stored", 30, is_left)
        finally:
            os.kill(paused, signal.SIGCONT)
        await types_until(socket, "key_note")


async def test_archive_records_can_be_deleted(ann):
    records = [{"id": "AQ", "data": "AQ"}, {"id": "Ag", "data": "Ag"}]
    await ann.call("POST", "/users/me/archive", {"records": records})
    for ids, status in ((["AQ"], 204), (["AQ"], 204), ([], 204), (["Ag"] * 201, 400), (["!"], 400)):
        assert (await ann.request("POST", "/users/me/archive/delete", {"ids": ids})).status == status
    assert (await ann.call("POST", "/users/me/archive/lookup", {"ids": ["AQ", "Ag"]}))["records"] == records[1:]


async def test_any_member_encrypts_a_new_group_unless_its_creator_declined(ann, bob):
    for fields, is_new in (({}, True), ({"encrypted": True}, True), ({"encrypted": False}, False)):
        group = await ann.call("POST", "/groups", {"name": "Club", "member_ids": [bob.user]} | fields)
        path = f"/conversations/{group['group_id']}/encryption"
        assert (await bob.call("GET", path))["new"] is is_new
        assert (await bob.request("POST", path + "/commits", COMMIT)).status == (200 if is_new else 403)
    await ann.call("POST", path + "/commits", COMMIT)


async def test_without_the_default_only_admins_encrypt_a_group(shared_cluster):
    owner, member = await new_device(shared_cluster), await new_device(shared_cluster)
    group = await owner.call("POST", "/groups", {"name": "Club", "member_ids": [member.user]})
    response = await member.request("POST", f"/conversations/{group['group_id']}/encryption/commits", COMMIT)
    assert response.status == 403
