"""What a backend gives its users and groups."""

import asyncio

import pytest


@pytest.fixture
def call(shared_cluster, unique):
    backend = shared_cluster.token(unique("shop"), scope="server")

    async def call(method, path, body=None, user=None):
        token = shared_cluster.token(user) if user else backend
        return await shared_cluster.rest(1, method, "/v1" + path, body, token=token)

    return call


async def test_a_new_user_keeps_its_name(call, unique):
    ida, tom = f"/users/{unique('ida')}", f"/users/{unique('tom')}"
    assert (await call("PUT", ida, {"name": "Ida Moss"})).status == 200
    for body in (None, {}, {"name": None}, {"name": ""}):
        assert (await call("PUT", ida, body)).status == 200
    assert (await call("GET", ida)).json["name"] == "Ida Moss"
    for body in ({"name": "x" * 65}, {"name": 7}, b"null", b'{"name":"Tom"'):
        assert (await call("PUT", tom, body)).status == 400
    assert (await call("GET", tom)).status == 404


async def test_a_key_creates_one_group_however_often_it_is_sent(call, unique):
    eve, shop = unique("eve"), unique("shop")
    await call("PUT", f"/users/{eve}")
    body = {"external_id": "order-42", "name": "Order", "member_ids": [eve, unique("nobody")], "extras": {"total": 17}}
    answers = await asyncio.gather(*(call("POST", "/groups", body) for _ in range(8)))
    assert sorted(answer.status for answer in answers) == [200] * 7 + [201]
    [group] = {answer.json["group_id"] for answer in answers}
    found = await call("POST", "/groups", {"external_id": "order-42", "name": "Other", "sender_id": eve})
    assert (found.json["group_id"], found.json["name"]) == (group, "Order")
    assert [member["user_id"] for member in found.json["members"]] == [eve, shop]
    assert (await call("POST", "/groups", body | {"external_id": "Order-42"})).status == 201

    shown = (await call("GET", f"/groups/{group}", user=eve)).json
    assert (shown["external_id"], shown["extras"], shown["seq"]) == ("order-42", {"total": 17}, 1)
    assert (await call("PATCH", f"/groups/{group}", {"extras": {"total": 0}}, user=eve)).status == 403
    assert (await call("PATCH", f"/groups/{group}", {"extras": {"paid": True}, "name": "Paid"})).status == 200
    shown = (await call("GET", f"/groups/{group}")).json
    assert (shown["name"], shown["extras"]) == ("Paid", {"paid": True})


async def test_nothing_is_dropped_with_success(call, unique):
    for more, user, status in [
        ({"group_id": "order-43"}, None, 400),
        ({"external_id": ""}, None, 400),
        ({"external_id": "x" * 257}, None, 400),
        ({"extras": "text"}, None, 400),
        ({"extras": {"text": "x" * 16_384}}, None, 400),
        ({"external_id": "order-43"}, unique("eve"), 403),
    ]:
        assert (await call("POST", "/groups", {"name": "Order"} | more, user)).status == status, more
