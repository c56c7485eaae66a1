"""Finding the person who has left, and what their suspension stops."""

import pytest

from administration import Operator, sign_up
from api_steps import eventually
from checks import poll
from client import Client, fresh_id, send_frame
from cluster import martlet
from mock_provider import MockProvider, Person
from page_users import Page
from test_console import Console
from test_single_sign_on import Site


@pytest.fixture(scope="module")
async def site(start_module_cluster, tmp_path_factory):
    """Three nodes, of which one is killed."""
    provider = MockProvider(tmp_path_factory.mktemp("provider"))
    config = provider.config | {"accounts.oidc.renew_ms": 1000}
    cluster = await start_module_cluster(nodes=3, partitions=4, config=config)
    await cluster.kill(3)
    await Operator(cluster).all("/users", "users")
    yield Site(cluster, provider)
    provider.stop()


async def found(operator, query):
    users = await operator.all("/users?query=" + query.replace("+", "%2B"), "users", limit=1)
    return sorted(user["user_id"] for user in users)


async def test_two_people_of_one_name_are_told_apart(site, browser):
    cluster, operator = site.cluster, Operator(site.cluster)
    stays = Person(name="Sam Park", preferred_username="spark", email="Sam.Park@example.org")
    leaves = Person(name="Sam Park", preferred_username="spark2", userinfo={"email": "spark2+hr@example.org"})
    first, second = await site.sign_in(stays), await site.sign_in(leaves)
    both = sorted([first["user_id"], second["user_id"]])
    assert await found(operator, "spark") == await found(operator, "sam") == both
    assert await found(operator, "sam.park@EXAMPLE.org") == [first["user_id"]]
    assert await found(operator, "spark2+hr@") == [second["user_id"]]

    async def directory(query):
        answer = await cluster.rest(2, "GET", "/v1/users?query=" + query, token=first["token"])
        return sorted(user["user_id"] for user in answer.json["users"])

    await eventually("both are found", lambda: directory("sam"), both)
    assert await directory("spark") == []

    # Single sign-on secures an administrator's account for as long as the provider confirms it.
    await operator.ok("POST", "/users/{}/admin", second["user_id"])
    assert (await cluster.rest(2, "GET", "/admin/users", token=second["token"])).status == 200
    leaves.refusal = (400, {"error": "invalid_grant"})
    await site.signed_out(second)
    assert (await cluster.rest(2, "GET", "/admin/users", token=second["token"])).status == 401
    listed = martlet("user", "list", "spark2", "--admin", f"http://127.0.0.1:{cluster.admin_port(2)}").stdout
    assert "lapsed" in listed and "spark2+hr@example.org" in listed

    page = await Page.open(browser, f"http://127.0.0.1:{cluster.admin_port(1)}/#token={operator.cookie}")
    console = Console(page)
    await console.clicks("People")
    await console.shows("Sign-on lapsed")
    await console.shows("Sam.Park@example.org")
    await console.picture("leaver")
    await page.fill("Search by name, username or ID", "spark2+hr@example.org")
    await console.shows("Sam.Park@example.org", False)
    await console.clicks("Sam Park", "Suspend", "Suspend")
    await console.shows("Suspended on")
    assert await directory("sam") == [first["user_id"]] and await directory(second["user_id"]) == []
    await operator.ok("POST", "/users/{}/unsuspend", second["user_id"])
    assert await directory("sam") == both

    stays.claims["email"] = "new@example.org"
    await site.sign_in(stays)
    assert await found(operator, "sam.park@example.org") == []
    assert await found(operator, "new@") == [first["user_id"]]
    await operator.ok("DELETE", "/users/{}", first["user_id"])
    assert await found(operator, "new@") == []


async def test_a_suspended_person_keeps_their_id(site):
    operator = Operator(site.cluster)
    await sign_up(operator, "Kim", user_id="KimLee")
    await operator.ok("POST", "/users/KimLee/suspend")
    invite = await operator.ok("POST", "/invites")
    body = {"request_id": "r", "name": "Kim", "user_id": "kimlee", "invite": invite["code"]}
    assert (await site.cluster.rest(1, "POST", "/v1/accounts", body)).code == "user_exists"


async def test_suspension_reaches_a_backends_socket(site):
    cluster, operator = site.cluster, Operator(site.cluster)
    senders = [f"sender{number}" for number in range(6)]
    for user in senders:
        await cluster.rest(1, "GET", "/v1/users/me", user=user)
    group = (await cluster.rest(1, "POST", "/v1/groups", {"name": "G", "member_ids": senders}, user="owner")).json
    async with Client(cluster, "backend", 2, token=cluster.token("backend", scope="server")) as backend:
        # Each sender is checked on another partition, and the messages still keep their order.
        for number in range(60):
            frame = send_frame(group["group_id"], str(number), fresh_id(), True, sender_id=senders[number % 6])
            await backend.write(frame | {"ref": f"r{number}"})
        sent = [await backend.wait("sent", lambda f, n=n: f.get("ref") == f"r{n}", 60) for n in range(60)]
        assert [each["seq"] for each in sent] == sorted(each["seq"] for each in sent)

        async def is_refused():
            return (await backend.send("owner", "hello", sender_id="sender0")).get("code") == "suspended"

        await operator.ok("POST", "/users/sender0/suspend")
        await poll("the socket cannot send for the suspended user", 5, is_refused)
        await backend.sent("owner", "hello", sender_id="sender1")
        await operator.ok("POST", "/users/sender0/unsuspend")
        await backend.sent("owner", "hello", sender_id="sender0")
