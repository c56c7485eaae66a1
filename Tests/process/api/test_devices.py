"""A user's devices, and their keys in the key directory."""

import pytest

from api_steps import frame_with, new_users
from client import fresh_id, send_frame

DEVICES = "/users/me/devices"
IDENTITY = {"identity_key": "aWQ", "signed_prekey": {"key_id": 1, "public_key": "c3A", "signature": "c2ln"}}


async def upload_keys(user, device, count=0):
    """Uploads the one-time keys 1 to `count`, and returns how many the directory has."""
    keys = [{"key_id": number, "public_key": f"key{number}"} for number in range(1, count + 1)]
    stock = await user.ok("PUT", f"{DEVICES}/{device}/keys", IDENTITY | {"one_time_prekeys": keys})
    return stock["one_time_prekeys"]


async def test_devices_are_listed_with_their_names_but_not_their_push_tokens(shared_cluster):
    (ann,) = await new_users(shared_cluster, "ann")
    async with ann.connect(), ann.connect(device="laptop"):
        await ann.ok("PATCH", f"{DEVICES}/laptop", {"name": "Work"})
        await ann.ok("PUT", f"{DEVICES}/phone/push", {"provider": "fcm", "token": "fcm:secret", "content": "sender"})
        token = shared_cluster.token(ann.id, device="phone")
        answer = await shared_cluster.rest(1, "GET", "/v1" + DEVICES, token=token)
    phone, laptop = answer.json["devices"]
    assert (phone["device_id"], phone["current"]) == ("phone", True)
    assert (laptop["device_id"], laptop["current"], laptop["name"]) == ("laptop", False, "Work")
    assert (phone["push"]["provider"], phone["push"]["content"]) == ("fcm", "sender")
    assert "fcm:secret" not in answer.text


async def test_revoking_is_idempotent_but_needs_a_known_device(shared_cluster):
    (ann,) = await new_users(shared_cluster, "ann")
    async with ann.connect():
        for _ in range(2):
            await ann.ok("DELETE", f"{DEVICES}/phone")
    assert await ann.refused("DELETE", f"{DEVICES}/nothing") == (404, "not_found")


async def test_a_repeated_upload_does_not_bring_back_a_used_key(shared_cluster):
    ann, bob = await new_users(shared_cluster, "ann", "bob")
    async with ann.connect():
        assert [await upload_keys(ann, "phone", 2) for _ in range(2)] == [2, 2]
        [device] = (await bob.ok("GET", f"/users/{ann.id}/keys"))["devices"]
        assert device["one_time_prekey"]["key_id"] in (1, 2)
        assert await upload_keys(ann, "phone", 2) == 1
        assert await upload_keys(ann, "phone", 5) == 4


async def test_a_send_for_a_stale_list_of_devices_is_refused_unless_it_is_a_retry(shared_cluster):
    ann, bob = await new_users(shared_cluster, "ann", "bob")
    async with ann.connect() as anns, bob.connect(), bob.connect(device="laptop"):
        await upload_keys(bob, "phone")
        await anns.sent(bob.id, "cipher 1", "first", recipient_devices=["phone"])
        await upload_keys(bob, "laptop")
        refused = await anns.send(bob.id, "cipher 2", recipient_devices=["phone", "old"])
        assert (refused["status"], refused["code"]) == (409, "stale_devices")
        assert (refused["missing"], refused["extra"]) == (["laptop"], ["old"])
        retry = await anns.sent(bob.id, "cipher 1", "first", recipient_devices=["phone"])
        assert (retry["duplicate"], retry["seq"]) == (True, 1)
        assert (await ann.send(bob, "cipher 2", recipient_devices=["laptop", "phone"]))["seq"] == 2


@pytest.mark.guarantee("G5")
async def test_pipelined_sends_keep_their_order_with_and_without_a_list_of_devices(shared_cluster):
    ann, bob = await new_users(shared_cluster, "ann", "bob")
    async with ann.connect() as anns, bob.connect():
        await upload_keys(bob, "phone")
        for number in range(12):
            devices = {} if number % 3 else {"recipient_devices": ["phone"]}
            await anns.write(send_frame(bob.id, "cipher", fresh_id(), ref=str(number), **devices))
        assert [(await frame_with(anns, ref=str(number))).get("seq") for number in range(12)] == list(range(1, 13))
