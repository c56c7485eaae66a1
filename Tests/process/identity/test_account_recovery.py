"""An account cannot be lost: usernames, forgotten passwords and reset links, by the API and in the web chat."""

import asyncio
import secrets

import pytest

from account_steps import open_account_settings, operator, shows
from api_steps import found_people, new_account
from client import Client
from window import Window

PASSWORD = "correct horse"


def rename(cluster, session, username, **more):
    return cluster.rest(1, "PATCH", "/v1/users/me", {"username": username} | more, token=session["token"])


def sign_in(cluster, username, password=PASSWORD):
    return cluster.rest(1, "POST", "/v1/sessions", {"username": username, "password": password}, seconds=60)


@pytest.fixture(scope="module")
async def node(start_module_cluster):
    """Not the shared node, because sign-in attempts are limited per address."""
    return await start_module_cluster()


async def test_a_username_signs_in_is_found_and_is_freed(node):
    ben, other = await new_account(node, password=PASSWORD), await new_account(node)
    assert (await rename(node, ben, "Ben.Müller")).json["username"] == "Ben.Müller"
    for typed in ("@BEN.MULLER ", ben["user_id"]):
        assert (await sign_in(node, typed)).json["user_id"] == ben["user_id"]
    found = await found_people(node, "@ben.mu", ["Ann"], token=other["token"])
    assert [(each["user_id"], each["username"]) for each in found] == [(ben["user_id"], "Ben.Müller")]
    for username, status in (("ben.muller", 409), ("a b", 400), (7, 400)):
        refused = await rename(node, other, username, name="Changed")
        assert (refused.status, refused.json["error"]["field"]) == (status, "username")
    assert (await node.rest(1, "GET", "/v1/users/me", token=other["token"])).json["name"] == "Ann"

    assert (await rename(node, ben, "李明")).status == 200
    assert (await sign_in(node, "ben.muller")).code == "wrong_credentials"
    assert (await sign_in(node, "李明")).status == 201
    assert (await rename(node, other, "ben.muller")).status == 200
    await node.rest(1, "DELETE", "/v1/users/me", token=ben["token"])
    assert (await rename(node, other, "李明")).status == 200
    assert "username" not in (await rename(node, other, None)).json


async def test_usernames_and_user_ids_never_shadow_each_other(node):
    kim = await new_account(node, user_id="Kim")
    other = await new_account(node)
    await node.rest(1, "GET", "/v1/users/me", user="Backend")
    for username in ("kim", "KÏM", "backend", kim["user_id"]):
        assert (await rename(node, other, username)).code == "user_exists", username
    assert (await rename(node, kim, "kim")).status == 200
    assert (await rename(node, {"token": node.token("Backend")}, "free")).code == "forbidden"
    assert (await rename(node, other, "lee")).status == 200
    for user_id in ("lee", "LEE"):
        body = {"request_id": secrets.token_hex(), "name": "Lee", "user_id": user_id}
        assert (await node.rest(1, "POST", "/v1/accounts", body)).code == "user_exists"
    await node.rest(1, "DELETE", "/v1/users/me", token=other["token"])
    await new_account(node, user_id="lee")


async def test_one_of_many_gets_a_username(node):
    sessions = [await new_account(node) for _ in range(6)]
    body = {"request_id": secrets.token_hex(), "name": "Sam", "user_id": "sam"}
    answers = await asyncio.gather(
        *(rename(node, each, "Sam") for each in sessions), node.rest(1, "POST", "/v1/accounts", body)
    )
    assert sorted(answer.status for answer in answers)[1:] == [409] * 6
    assert any(answer.status < 300 for answer in answers)


async def test_a_device_replaces_a_forgotten_password_and_the_others_are_told(node):
    phone = await new_account(node, password=PASSWORD)
    user = phone["user_id"]
    laptop = (await sign_in(node, user)).json
    async with Client(node, user, 1, laptop["device_id"], token=laptop["token"]) as client:
        for body, status in (({"old": "wrong", "new": "other"}, 401), ({}, 400), ({"new": "a new one"}, 204)):
            assert (await node.rest(1, "PUT", "/v1/users/me/password", body, token=phone["token"])).status == status
        frame = await client.wait("the notice", lambda frame: frame["type"] == "password_changed", 60)
    state = (await node.rest(1, "GET", "/v1/users/me/account", token=laptop["token"])).json
    assert state["password_changed"] == {"timestamp": frame["timestamp"], "device_id": phone["device_id"]}
    assert [(await sign_in(node, user, each)).status for each in (PASSWORD, "a new one")] == [401, 201]


async def test_suspension_closes_every_way_in_and_cancels_the_earlier_reset_link(node):
    session = await new_account(node, password=PASSWORD)
    user = session["user_id"]
    await rename(node, session, "leaver")
    earlier = (await operator(node, "POST", f"/users/{user}/reset"))["url"].split("#reset=")[1]
    await operator(node, "POST", f"/users/{user}/suspend", {"reason": "left"})
    assert (await node.rest(1, "POST", "/v1/sessions/reset", {"code": earlier})).status == 410
    code = (await operator(node, "POST", f"/users/{user}/reset"))["url"].split("#reset=")[1]

    def reset(code=code, **more):
        return node.rest(1, "POST", "/v1/sessions/reset", {"code": code} | more)

    assert (await sign_in(node, "leaver")).code == (await reset()).code == "suspended"
    assert (await sign_in(node, "leaver", "wrong")).code == "wrong_credentials"
    assert (await rename(node, await new_account(node), "leaver")).code == "user_exists"
    await operator(node, "POST", f"/users/{user}/unsuspend")

    assert (await reset(code[:20])).json["error"]["field"] == "code"
    assert (await reset("A" * 32 + code[32:])).status == (await reset("A" * 32 + "bm9ib2R5")).status == 410
    first, retry = await reset(request_id="a"), await reset(request_id="a")
    assert first.json["user_id"] == user and first.json["device_id"] == retry.json["device_id"]
    assert (await reset(request_id="b")).status == (await reset()).status == 410


async def test_the_page_secures_and_recovers_an_account(node, browser):
    origin = f"http://127.0.0.1:{node.page_port(1)}/"
    phone = await Window.open(browser, origin, width=390, height=780, phone=True, lean=True)
    await phone.run("navigator.storage.persist = async () => window.isPersistent = true")
    await phone.fill("Your name", "Zoë Müller")
    await phone.click("Start chatting")
    await phone.until("the offer is shown", "!!find('button', 'Secure your account') && window.isPersistent")

    await phone.click("Settings")
    await phone.click("Sign out")
    await shows(phone, "This is your only device")
    await phone.fill("Username", "zoë")
    await phone.fill("New password", "abc")
    await phone.click("Save and sign out")
    await shows(phone, "at least 8 characters")
    await phone.fill("New password", PASSWORD)
    await phone.click("Save and sign out")
    await phone.click("I have an account")
    await phone.click("Use a password")
    await phone.fill("Username", "Zoe")
    await phone.fill("Password", PASSWORD)
    await phone.click("Sign in")
    await phone.until("she is back", "!!find('button', 'New chat') && !!localStorage.getItem('martlet password seen')")

    user = (await sign_in(node, "zoe")).json["user_id"]
    url = (await operator(node, "POST", f"/users/{user}/reset"))["url"]
    laptop = await Window.open(browser, url)
    await shows(laptop, "Choose a new password")
    assert "reset" not in await laptop.run("location.href")
    await laptop.fill("New password", "another password")
    await laptop.click("Save")
    await shows(phone, "password was changed on another device")
    await laptop.until("the dialog closes", "!document.querySelector('dialog[open]')")
    assert (await sign_in(node, "zoe", "another password")).status == 201

    await open_account_settings(laptop)
    await laptop.fill("New password", "a third password")
    await laptop.click("Save")
    await laptop.until("it is saved", "document.querySelector('.login-form').innerText.includes('Saved.')")
    await laptop.fill("New password", "abc")
    await laptop.click("Save")
    await shows(laptop, "at least 8 characters")
    assert not await laptop.run("document.body.innerText.includes('Saved.')")
    await laptop.click("Sign out")
    await laptop.until("a secured account signs out at once", "!!find('textbox', 'Your name')")
    await laptop.go(url)
    await shows(laptop, "already been used")
    assert await phone.run("problems") == await laptop.run("problems") == []
