"""OpenID Connect: in Chromium against Glewlwyd, and against a mock provider for everything that can go wrong."""

import asyncio
import contextlib
import itertools
import json
import pathlib
import time
from urllib.parse import parse_qsl, urlencode, urlsplit

import jwt
import pytest

import glewlwyd
from account_steps import open_account_settings, operator, shows
from administration import Operator, sign_up
from api_steps import create_group
from authenticator import Authenticator
from checks import poll
from client import Client
from cluster import ExtraNode, martlet, node_file
from encrypted_clients import Clients, urls
from javascript import Program
from mock_provider import CLIENT_ID, CLIENT_SECRET, MockProvider, Person, request
from page_users import Page
from signing_keys import SigningKey
from window import Window

PUBLIC_URL = "https://chat.example/team"


def log(cluster):
    return "".join(path.read_text() for path in pathlib.Path(cluster.directory).glob("node*/output.txt"))


class Site:
    """A cluster and its mock provider."""

    def __init__(self, cluster, provider):
        self.cluster, self.provider = cluster, provider

    async def begin(self, person, node=1, browser=None):
        """Returns the provider's response as the page receives it, and the flow's cookie."""
        started = await request(self.cluster.client_port(node), "GET", "/v1/oidc/start")
        query = urlencode(self.provider.authorize(started.headers["location"], person, browser))
        back = await request(self.cluster.client_port(node), "GET", "/v1/oidc/callback?" + query)
        response = dict(parse_qsl(back.headers["location"].removeprefix("../../#oidc&")))
        return response, started.headers["set-cookie"].split(";")[0]

    async def finish(self, response, cookie, node=1, token=None):
        headers = {"cookie": "other=1; " + cookie} | ({"authorization": "Bearer " + token} if token else {})
        path = "/v1/oidc/link" if token else "/v1/oidc/sessions"
        return await request(self.cluster.client_port(node), "POST", path, response, headers)

    async def attempt(self, person, token=None):
        return await self.finish(*await self.begin(person), token=token)

    async def sign_in(self, person):
        answer = await self.attempt(person)
        assert answer.status == 201, answer
        return answer.json

    async def me(self, session, node=1):
        return await self.cluster.rest(node, "GET", "/v1/users/me", token=session["token"])

    async def signed_out(self, *sessions):
        """Waits for every running node, because each reuses its last check of a token for half a second."""

        async def probe():
            statuses = set()
            for session, node in itertools.product(sessions, self.cluster.numbers):
                with contextlib.suppress(ConnectionRefusedError):
                    statuses.add((await self.me(session, node)).status)
            assert statuses == {401}, statuses
            return True

        await poll("the devices are signed out", 60, probe)


async def renewed(person, times):
    goal = person.renewals + times

    async def probe():
        return person.renewals >= goal

    await poll("the node renews the sign-in", 60, probe)


@pytest.fixture(scope="module")
async def site(start_module_cluster, tmp_path_factory):
    provider = MockProvider(tmp_path_factory.mktemp("provider"))
    config = {"accounts.oidc.required_group": "chat", "accounts.oidc.renew_ms": 1000}
    yield Site(
        await start_module_cluster(config=provider.config | config | {"advertise.client_url": PUBLIC_URL}), provider
    )
    provider.stop()


async def test_the_request_to_the_provider(site):
    forged = {"host": "evil.example", "x-forwarded-host": "evil.example", "x-forwarded-proto": "http"}
    abandoned = {"cookie": "; ".join(f"martlet_oidc_{number}=x" for number in range(6))}
    started = await request(site.cluster.client_port(1), "GET", "/v1/oidc/start", headers=forged | abandoned)
    query = dict(parse_qsl(urlsplit(started.headers["location"]).query))
    assert query["redirect_uri"] == PUBLIC_URL + "/v1/oidc/callback"
    assert (query["scope"], query["response_type"]) == ("openid profile", "code")
    again, wrong = [
        await request(site.cluster.client_port(1), "GET", "/v1/oidc/start?prompt=" + each) for each in ("login", "none")
    ]
    assert "prompt" not in query and again.headers["location"].endswith("&prompt=login")
    assert wrong.json["error"]["field"] == "prompt"
    *removed, cookie = started.headers.get_all("set-cookie")
    assert removed == ["martlet_oidc_0=; Max-Age=0", "martlet_oidc_1=; Max-Age=0"]
    assert cookie.endswith("HttpOnly; SameSite=Lax; Secure") and query["nonce"] not in cookie
    assert (await site.cluster.rest(1, "GET", "/v1/server")).json["oidc"] == {"url": PUBLIC_URL + "/v1/oidc/start"}


async def test_a_group_link_does_not_bypass_the_provider(site, start_cluster):
    node = await start_cluster(partitions=2, config=site.provider.config | {"accounts.sign_up": "invite"})
    ann = await sign_up(Operator(node), "Ann")
    group = await create_group(node, ann["token"], "Staff", [])
    code = (await node.rest(1, "POST", f"/v1/groups/{group}/invites", token=ann["token"])).json["code"]
    refused = await node.rest(1, "POST", "/v1/accounts", {"request_id": "r", "name": "Eve", "invite": code})
    assert (refused.status, refused.code) == (403, "sign_up_closed")


async def test_only_issuer_and_subject_identify_a_person(site):
    ann = Person("auth0|Ann/" + "x" * 200, email="ann@example.org")
    flows = [await site.begin(ann) for _ in range(3)]
    sessions = [answer.json for answer in await asyncio.gather(*(site.finish(*flow) for flow in flows))]
    assert len({each["user_id"] for each in sessions}) == 1 and len({each["device_id"] for each in sessions}) == 3
    first = sessions[0]
    for other in (Person(email="ann@example.org"), Person(ann.sub.lower())):
        assert (await site.sign_in(other))["user_id"] != first["user_id"]

    await site.cluster.rest(1, "PATCH", "/v1/users/me", {"name": "Annie"}, token=first["token"])
    assert (await site.me(await site.sign_in(ann))).json["name"] == "Annie"
    ann.claims |= {"name": "Ann Park", "email": "park@example.org"}
    profile = (await site.me(await site.sign_in(ann))).json
    assert (profile["user_id"], profile["name"]) == (first["user_id"], "Ann Park")
    renames = await Operator(site.cluster).all(f"/audit?query={first['user_id']}", "entries")
    assert (renames[0]["source"], renames[0]["detail"]) == ("identity provider", '"Annie" to "Ann Park"')

    assert (await site.cluster.rest(1, "DELETE", "/v1/users/me", token=first["token"])).status == 200
    again = await site.sign_in(ann)
    assert first["user_id"] != again["user_id"] == (await site.sign_in(ann))["user_id"]


async def test_names_and_groups_come_from_the_token_and_from_userinfo(site):
    for person, name in [
        (Person(name=None, groups=None, userinfo={"name": "Zoë", "groups": ["a", "chat"]}), "Zoë"),
        (Person(name=7, groups="chat", given_name="明", userinfo={"family_name": "李"}), "明 李"),
        (Person(name=" ", preferred_username="kim", userinfo={"sub": "other", "name": "Mallory"}), "kim"),
        (Person(name="<b>A\nB" + "é" * 99), "<b>A B" + "é" * 58),
    ]:
        assert (await site.me(await site.sign_in(person))).json["name"] == name
    for person in (
        Person(groups=None),
        Person(groups=["chatter"]),
        Person(groups=[], userinfo={"sub": "other", "groups": ["chat"]}),
    ):
        assert (await site.attempt(person)).code == "forbidden"


async def test_an_invalid_id_token_is_refused_and_the_log_says_why(site):
    for person, cause in [
        (Person(iss=site.provider.issuer.removesuffix("/")), "'iss' differs"),
        (Person(aud="another"), "'aud' does not contain"),
        (Person(aud=[CLIENT_ID, "another"], azp="another"), "'azp' does not name"),
        (Person(exp=int(time.time()) - 600), "'exp' is missing or in the past"),
        (Person(nonce="replayed"), "'nonce' is not"),
        (Person("x" * 256), "'sub' is missing"),
        (Person(sign=SigningKey(site.provider.key.kid, "ES256").token), "signature does not match"),
        (Person(sign=lambda **claims: jwt.encode(claims, None, "none")), "must be signed with"),
        (Person(sign=lambda **claims: jwt.encode(claims, CLIENT_SECRET * 3, "HS256")), "must be signed with"),
    ]:
        assert (await site.attempt(person)).code == "wrong_credentials", cause
        await site.cluster.logged(cause)
    assert CLIENT_SECRET not in log(site.cluster)


async def test_a_response_works_once_and_only_in_the_browser_that_began(site):
    (response, cookie), (other, other_cookie) = await site.begin(Person()), await site.begin(Person())
    name, value = cookie.split("=")
    for wrong in ("", other_cookie, f"{name}={value[::-1]}", f"{name}={other_cookie.split('=')[1]}"):
        assert (await site.finish(response, wrong)).status == 410
    # PKCE stops a code that belongs to another flow.
    assert (await site.finish(response | {"code": other["code"]}, cookie)).status == 401
    assert (await site.finish({"state": response["state"], "error": "access_denied"}, cookie)).status == 401
    assert (await site.finish({"state": response["state"]}, cookie)).json["error"]["field"] == "code"
    assert (await site.finish(response, cookie)).status == 201
    assert (await site.finish(response, cookie)).status == 401


async def test_new_keys_and_another_way_to_send_the_secret(site):
    await site.sign_in(Person())
    site.provider.key, site.provider.secret_method = SigningKey("second", "ES256"), "post"
    await site.sign_in(Person())
    before, unknown = site.provider.key_fetches, SigningKey("unknown", "ES256")
    started = time.monotonic()
    for _ in range(8):
        assert (await site.attempt(Person(sign=unknown.token))).status == 401
    assert site.provider.key_fetches - before <= 3 + (time.monotonic() - started) / 5


async def add_passkey(cluster, session):
    """Returns a function that signs in with the new passkey at a node."""
    passkey = Authenticator()

    async def challenge(node):
        return (await cluster.rest(node, "POST", "/v1/sessions/challenge")).json["challenge"]

    async def sign_in(node=1):
        assertion = passkey.get(await challenge(node), session["user_id"])
        return await cluster.rest(node, "POST", "/v1/sessions/passkey", assertion)

    await cluster.rest(1, "POST", "/v1/users/me/passkeys", passkey.create(await challenge(1)), token=session["token"])
    return sign_in


async def test_only_a_rejected_token_signs_out_and_it_ends_every_way_in(site, unique):
    leaver, credentials = Person(), {"user_id": unique("leaver"), "password": "correct horse"}
    sign_up = credentials | {"request_id": unique("r"), "name": "L"}
    local = (await site.cluster.rest(1, "POST", "/v1/accounts", sign_up)).json
    assert (await site.attempt(leaver, token=local["token"])).status == 204
    stayers = [Person() for _ in range(4)]
    sessions = [await site.sign_in(each) for each in stayers]
    assert (await site.attempt(leaver, token=sessions[0]["token"])).code == "user_exists"
    assert (await site.attempt(Person(), token=site.cluster.token("backend"))).code == "forbidden"
    session = await site.sign_in(leaver)
    assert session["user_id"] == local["user_id"]
    assert (await site.cluster.rest(1, "POST", "/v1/sessions", credentials)).status == 201
    use_passkey = await add_passkey(site.cluster, session)

    mismatch = {"error": "invalid_grant", "error_description": "Unmatching clients"}
    refusals = [(500, None), (400, mismatch), (400, {"error": "invalid_request"})]
    for person, refusal in zip(stayers, refusals, strict=False):
        person.refusal = refusal
    async with Client(site.cluster, "leaver", 1, session["device_id"], token=session["token"]) as client:
        leaver.refusal = (400, {"error": "invalid_grant"})
        assert await client.closed(60) == 4003
    await site.signed_out(local)
    assert (await site.cluster.rest(1, "POST", "/v1/sessions", credentials)).code == "forbidden"
    assert (await use_passkey()).code == "forbidden"
    assert (await site.cluster.rest(1, "POST", "/v1/sessions/refresh", session)).status == 401
    admin, path = Operator(site.cluster), f"/users/{local['user_id']}"
    assert (await admin.ok("GET", path))["single_sign_on"] == "lapsed"
    assert (await admin.call("POST", path + "/reset")).json["error"]["field"] == "force"
    await admin.ok("POST", path + "/reset", body={"force": True})
    await asyncio.gather(*(renewed(each, 2) for each in stayers))
    assert [(await site.me(each)).status for each in sessions] == [200] * 4
    await site.cluster.logged("compare accounts.oidc with the client's settings")

    for person in (leaver, *stayers):
        person.refusal = None
    assert (await site.sign_in(leaver))["user_id"] == local["user_id"]
    assert (await site.cluster.rest(1, "POST", "/v1/sessions", credentials)).status == 201
    assert (await use_passkey()).status == 201
    assert site.provider.reused_tokens == 0


@pytest.mark.slow
async def test_a_provider_that_is_down_or_rejects_the_client_signs_nobody_out(site):
    person = Person()
    session, flow = await site.sign_in(person), await site.begin(Person())
    site.provider.is_down = True
    assert (await site.finish(*flow)).code == "unavailable"
    assert (await site.cluster.rest(1, "POST", "/v1/sessions/refresh", session)).status == 200
    # Glewlwyd responds like this both to a wrong client secret and to a revoked token.
    site.provider.accepts_client, person.refusal = False, (400, None)
    site.provider.is_down = False
    await renewed(person, 2)
    assert (await site.me(session)).status == 200
    site.provider.accepts_client = True
    await site.signed_out(session)


async def test_a_suspended_user_cannot_sign_in(site):
    person = Person()
    user = (await site.sign_in(person))["user_id"]
    await operator(site.cluster, "POST", f"/users/{user}/suspend", {"reason": "left"})
    assert (await site.attempt(person)).code == "suspended"
    await operator(site.cluster, "POST", f"/users/{user}/unsuspend")
    assert (await site.sign_in(person))["user_id"] == user


@pytest.mark.slow
async def test_another_node_finishes_and_renews_and_sessions_end(start_cluster, tmp_path):
    provider = MockProvider(tmp_path)
    config = {"accounts.oidc.renew_ms": 1000, "accounts.oidc.session_max_ms": 30_000, "accounts.sign_up": "off"}
    site = Site(await start_cluster(3, config=provider.config | config), provider)
    person, unrenewable = Person(), Person()
    unrenewable.has_refresh_token = False
    flow = await site.begin(person, node=3)
    await site.cluster.kill(3)
    finished = await site.finish(*flow, node=2)
    assert finished.status == 201, finished
    session = await site.sign_in(unrenewable)
    await renewed(person, 3)
    await site.cluster.logged("issued no refresh token")
    await site.signed_out(finished.json)
    await site.signed_out(session)
    assert provider.reused_tokens == 0
    provider.stop()


@pytest.mark.slow
async def test_every_way_to_sign_in_survives_a_restore(start_cluster, tmp_path):
    provider, person = MockProvider(tmp_path), Person()
    cluster = await start_cluster(config=provider.config)
    site = Site(cluster, provider)
    session = await site.sign_in(person)
    await cluster.rest(1, "PATCH", "/v1/users/me", {"username": "Zoë"}, token=session["token"])
    await cluster.rest(1, "PUT", "/v1/users/me/password", {"new": "correct horse"}, token=session["token"])
    code = (await operator(cluster, "POST", f"/users/{session['user_id']}/reset"))["url"].split("#reset=")[1]
    use_passkey = await add_passkey(cluster, session)
    async with Program() as program:
        js = await Clients(program, urls(cluster), tmp_path).start()
        await js.open("phone", username="zoe", password="correct horse")
        recovery_code = await js.run("phone.encryption.recoveryCode()")
    oidc = {key.removeprefix("accounts.oidc."): str(value) for key, value in provider.config.items()}
    file = node_file(cluster, tmp_path / "data", 2, seeds=(2,), more=f"accounts: {json.dumps({'oidc': oidc})}\n")
    for command in (
        ("backup", tmp_path / "backup", "--admin", f"127.0.0.1:{cluster.admin_port(1)}"),
        ("restore", tmp_path / "backup", "--config", file),
    ):
        result = await asyncio.to_thread(martlet, *map(str, command))
        assert result.returncode == 0, result.stderr
    await cluster.kill(1)
    restored = ExtraNode(file)
    try:
        await cluster.ready(2)
        answers = [
            await cluster.rest(2, "POST", "/v1/sessions", {"username": "zoe", "password": "correct horse"}),
            await cluster.rest(2, "POST", "/v1/sessions/reset", {"code": code}),
            await site.finish(*await site.begin(person, node=2), node=2),
            await use_passkey(node=2),
        ]
        assert [answer.json.get("user_id") for answer in answers] == [session["user_id"]] * 4, answers
        async with Program() as program:
            url = f"http://127.0.0.1:{cluster.client_port(2)}"
            assert await program.connect(url=url, recovery_code=recovery_code) == session["user_id"]
    finally:
        restored.kill()
        provider.stop()


async def shows_glewlwyd(window):
    await window.until("Glewlwyd's form is shown", "!!document.querySelector('#password')", 60)


async def type_password(window, username):
    await shows_glewlwyd(window)
    for field, text in (("username", username), ("password", glewlwyd.PASSWORD)):
        await window.run(f"(e => (e.focus(), e.select()))(document.getElementById('{field}'))")
        await window.type(text)
    await window.press("Enter")


async def sign_in_at_glewlwyd(window, username):
    await type_password(window, username)
    await window.until(
        "Glewlwyd asks for consent",
        "(box => box && (box.checked || box.click(), true))(document.querySelector('input[type=checkbox]'))",
    )
    await window.click("Grant access")
    await window.until("the grant is stored", "find('button', 'Continue')?.disabled === false")
    await window.click("Continue")


@pytest.mark.packages("glewlwyd")
async def test_glewlwyd_in_chromium(start_cluster, browser, tmp_path):
    provider = glewlwyd.Glewlwyd(tmp_path)
    (tmp_path / "secret").write_text(glewlwyd.CLIENT_SECRET + "\n")
    config = {"issuer": provider.issuer, "client_id": "martlet", "client_secret_file": tmp_path / "secret"}
    config |= {"label": "Glewlwyd", "renew_ms": 1000}
    config = {"accounts.oidc." + key: value for key, value in config.items()}
    cluster = await start_cluster(config=config | {"accounts.member_invites": True})
    origin = f"http://127.0.0.1:{cluster.page_port(1)}"

    bob = await Page.open(browser, origin)
    await bob.fill("Your name", "Bob")
    await bob.click("Start chatting")
    await bob.click("New chat")
    await bob.tap(".row.action", "Invite a friend")
    link = await bob.until("there is a link", "document.querySelector('.invite input')?.value")
    await bob.click("Close")
    await bob.click("Back")

    ann = await Window.open(browser, f"{origin}/{link[link.index('?') :]}")
    await ann.click("Sign in with Glewlwyd")
    await shows(ann, "available right now")
    await cluster.logged(f"cannot reach 127.0.0.1:{provider.port}")
    try:
        await provider.start([origin + "/v1/oidc/callback"])
        provider.add_user("ann", "Ann Müller")
        provider.add_user("bob", "Robert")
        await ann.click("Sign in with Glewlwyd")
        # Keycloak's request for another attempt is followed once, and the invite survives it.
        expired = origin + "/v1/oidc/callback?error=temporarily_unavailable&error_description=authentication_expired"
        for _ in range(2):
            await shows_glewlwyd(ann)
            await ann.run(f"document.body.replaceChildren(), location.assign('{expired}')")
        await shows(ann, "took too long")
        line = "authentication_expired"
        assert (await cluster.logged(line, 2)).count(line) == 2
        await ann.click("Sign in with Glewlwyd")
        await shows_glewlwyd(ann)
        assert "prompt" not in await ann.run("location.href")
        await sign_in_at_glewlwyd(ann, "ann")
        await ann.click("Settings", seconds=60)
        await ann.until("the name is the provider's", "find('textbox', 'Name')?.value === 'Ann Müller'")
        assert "code=" not in await ann.run("location.href")

        await bob.shows("I've joined with your invite.", ".preview")
        await open_account_settings(bob)
        await bob.click("Link single sign-on")
        await sign_in_at_glewlwyd(bob, "bob")
        await shows(bob, "is linked to single sign-on")

        # Glewlwyd still has Bob's session, but asks the next person, also in another tab.
        await bob.click("Settings")
        await bob.click("Sign out")
        await bob.until("Bob is signed out", "!!find('button', 'Sign in with Glewlwyd')")
        tab = await Window.open(browser, origin, context=bob.context)
        await tab.click("Sign in with Glewlwyd")
        # Its page draws the form again once it has loaded that session.
        await tab.until(
            "Glewlwyd has loaded", "performance.getEntriesByType('resource').some((e) => e.name.includes('/scheme/'))"
        )
        await type_password(tab, "ann")
        await shows(tab, "Hello Ann Müller")
        await tab.click("Continue")
        await tab.click("Settings", seconds=60)
        await tab.until("she has her own account", "find('textbox', 'Name')?.value === 'Ann Müller'")

        provider.delete_user("ann")
        await ann.until("the leaver is signed out", "!!find('button', 'Sign in with Glewlwyd')", 60)
        line = "has ended a user's session"
        assert (await cluster.logged(line, 2)).count(line) == 2
    finally:
        provider.stop()
