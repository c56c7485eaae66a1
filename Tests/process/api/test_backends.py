"""What a backend gives its users and groups."""

import asyncio

import pytest

pytestmark = pytest.mark.cluster()


@pytest.fixture
def call(module_cluster):
    backend = module_cluster.token("shop", scope="server")

    async def call(method, path, body=None, user=None):
        token = module_cluster.token(user) if user else backend
        return await module_cluster.rest(1, method, "/v1" + path, body, token=token)

    return call


async def test_a_new_user_keeps_its_name(call):
    assert (await call("PUT", "/users/ida", {"name": "Ida Moss"})).status == 200
    for body in (None, {}, b"null", {"name": None}, {"name": ""}):
        assert (await call("PUT", "/users/ida", body)).status == 200
    assert (await call("GET", "/users/ida")).json["name"] == "Ida Moss"
    for body in ({"name": "x" * 65}, {"name": 7}, b'{"name":"Tom"'):
        assert (await call("PUT", "/users/tom", body)).status == 400
    assert (await call("GET", "/users/tom")).status == 404


async def test_a_key_creates_one_group_however_often_it_is_sent(call):
    await call("PUT", "/users/eve")
    body = {"external_id": "order-42", "name": "Order", "member_ids": ["eve", "nobody"], "extras": {"total": 17}}
    answers = await asyncio.gather(*(call("POST", "/groups", body) for _ in range(8)))
    assert sorted(answer.status for answer in answers) == [200] * 7 + [201]
    [group] = {answer.json["group_id"] for answer in answers}
    found = await call("POST", "/groups", {"external_id": "order-42", "name": "Other", "sender_id": "eve"})
    assert (found.json["group_id"], found.json["name"]) == (group, "Order")
    assert [member["user_id"] for member in found.json["members"]] == ["eve", "shop"]
    assert (await call("POST", "/groups", body | {"external_id": "Order-42"})).status == 201

    shown = (await call("GET", f"/groups/{group}", user="eve")).json
    assert (shown["external_id"], shown["extras"], shown["seq"]) == ("order-42", {"total": 17}, 1)
    assert (await call("PATCH", f"/groups/{group}", {"extras": {"total": 0}}, user="eve")).status == 403
    assert (await call("PATCH", f"/groups/{group}", {"extras": {"paid": True}, "name": "Paid"})).status == 200
    shown = (await call("GET", f"/groups/{group}")).json
    assert (shown["name"], shown["extras"]) == ("Paid", {"paid": True})


async def test_nothing_is_dropped_with_success(call):
    for more, user, status in [
        ({"group_id": "order-43"}, None, 400),
        ({"external_id": ""}, None, 400),
        ({"external_id": "x" * 257}, None, 400),
        ({"extras": "text"}, None, 400),
        ({"extras": {"text": "x" * 16_384}}, None, 400),
        ({"external_id": "order-43"}, "eve", 403),
    ]:
        assert (await call("POST", "/groups", {"name": "Order"} | more, user)).status == status, more
