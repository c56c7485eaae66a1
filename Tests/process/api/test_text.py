"""Text as people type it: names, account IDs, passwords, half emoji and reactions."""

import asyncio
import json
import uuid
from urllib.parse import quote

import pytest

from api_steps import found_people, sign_up
from client import Client, send_frame
from curl import curl


@pytest.fixture
def node(module_cluster):
    """Not the shared cluster: these tests use most of an address's sign-in attempts, and search all users."""
    return module_cluster


async def sign_in(node, user, password):
    return await node.rest(1, "POST", "/v1/sessions", {"user_id": user, "password": password})


async def search(node, text):
    response = await node.rest(1, "GET", f"/v1/users?query={quote(text)}", user=uuid.uuid4().hex)
    assert response.status == 200, response
    return [person["name"] for person in response.json["users"]]


@pytest.mark.parametrize(
    ("query", "name"),
    [
        ("lucja", "Łucja"),
        ("soren", "Søren"),
        ("duc", "Đức"),
        ("امينة", "أمينة"),
        ("森川花子", "森川\u3000花子"),
        ("小雨", "林小雨"),
        ("marit", "🌸Marit"),
        ("Brenning Ottla", "Ottla Brenning"),
        ("ott bren", "Ottla Brenning"),
        ("nguyen anh", "Nguyễn Thị Ánh"),
    ],
)
async def test_a_name_is_found(node, query, name):
    await node.rest(1, "PATCH", "/v1/users/me", {"name": name}, user=uuid.uuid4().hex)
    await found_people(node, query, [name], user=uuid.uuid4().hex)


async def test_every_word_of_a_query_must_match(node):
    await node.rest(1, "PATCH", "/v1/users/me", {"name": "Ines Vandermolen"}, user=uuid.uuid4().hex)
    await found_people(node, "vandermolen", ["Ines Vandermolen"], user=uuid.uuid4().hex)
    assert await search(node, "vandermolen otto") == []


async def test_an_id_that_urls_cannot_express_is_refused(node):
    assert (await sign_up(node, user_id="..")).status == 400


async def test_exact_matches_come_first(node):
    for name in [f"Al{number} Kimball" for number in range(24)] + ["Zoe Kim", "Kim"]:
        await sign_up(node, name)
    found = await found_people(node, "kim", ["Kim", "Zoe Kim"], user=uuid.uuid4().hex)
    assert [person["name"] for person in found[:2]] == ["Kim", "Zoe Kim"]


async def test_a_password_matches_in_any_normalization_form(node):
    await sign_up(node, user_id="gruen", password="gr\u00fcn")
    session = await sign_in(node, "gruen", "gru\u0308n")
    assert session.status == 201
    change = {"old": "gru\u0308n", "new": "vi\u00ea\u0323t"}
    assert (await node.rest(1, "PUT", "/v1/users/me/password", change, token=session.json["token"])).status == 204
    assert (await sign_in(node, "gruen", "vi\u1ec7t")).status == 201
    assert (await sign_in(node, "gruen", "viet")).status == 401


@pytest.mark.parametrize(("stored", "typed"), [("marta", "Marta"), ("McKay", "mckay"), ("Olek", "OLEK")])
async def test_account_ids_ignore_case(node, stored, typed):
    assert (await sign_up(node, user_id=stored, password="secret")).json["user_id"] == stored
    assert (await sign_in(node, typed + " ", "secret")).json["user_id"] == stored
    assert (await sign_up(node, user_id=typed)).code == "user_exists"


async def test_one_of_several_concurrent_spellings_wins(node):
    responses = await asyncio.gather(*(sign_up(node, user_id=user) for user in ["Ida", "IDA", "iDa", "ida", "idA"]))
    assert sorted(response.status for response in responses) == [201, 409, 409, 409, 409]


async def test_a_backends_ids_stay_case_sensitive(node):
    for user in ["noor", "NOOR"]:
        assert (await node.rest(1, "GET", "/v1/users/me", user=user)).json["user_id"] == user
    assert (await sign_up(node, user_id="Noor")).status == 201
    assert (await sign_up(node, user_id="auth0|123")).status == 400


async def test_half_an_emoji_is_replaced_and_errors_keep_their_ref(node):
    async with Client(node, "ann", 1) as ann, Client(node, "bob", 1) as bob:
        await bob.sync_done()
        await ann.sent("bob", "ok \ud83d")
        await bob.message("ok \ufffd")
        await ann.raw(json.dumps(send_frame("bob", "x", "c1", timestamp=float("nan"), ref="broken")))
        error = await ann.wait("the error", lambda frame: frame.get("ref") == "broken")
        assert (error["type"], error["client_message_id"]) == ("error", "c1")


async def test_variants_of_an_emoji_are_one_reaction(node):
    async with Client(node, "cat", 1) as cat, Client(node, "dan", 1) as dan:
        await dan.sync_done()
        sent = await cat.sent("dan", "hello")
    path = f"/v1/messages/{sent['message_id']}/reaction"

    async def reactions():
        return (await node.history(1, sent["conversation_id"], "cat"))[0]["reactions"]

    for bare, shown in [("👍", "👍"), ("❤", "❤\ufe0f")]:
        await node.rest(1, "PUT", path, {"emoji": bare}, user="cat")
        await node.rest(1, "PUT", path, {"emoji": bare + "\ufe0f"}, user="dan")
        assert await reactions() == [{"emoji": shown, "user_ids": ["cat", "dan"]}]
    await node.rest(1, "DELETE", path, user="cat")
    assert await reactions() == [{"emoji": "❤\ufe0f", "user_ids": ["dan"]}]


@pytest.mark.parametrize(
    ("sent", "served"), [("text/plain", "text/plain; charset=utf-8"), ("text/plain; charset=koi8-r",) * 2]
)
async def test_a_text_file_is_served_with_a_charset(node, sent, served):
    url, token = f"http://127.0.0.1:{node.client_port(1)}/v1/media", node.token("writer")
    file = await curl(url, token=token, headers={"content-type": sent}, data="Grüße".encode())
    response = await curl(f"{url}/{file.json['media_id']}", token=token)
    assert (response.headers["content-type"], response.body) == (served, "Grüße".encode())
