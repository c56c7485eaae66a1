"""What real identity providers do differently, and signing in from a native app."""

import asyncio
import pathlib
import time
from urllib.parse import parse_qsl, urlencode, urlsplit

import pytest

import real_providers as providers
from administration import Operator
from client import Client
from mock_provider import MockProvider, Person, request
from test_single_sign_on import Site, add_passkey, log, renewed

MANUAL = (pathlib.Path(__file__).parents[3] / "docs" / "single-sign-on.md").read_text()
APP, CLAIMED = "org.example.chat:/signed-in", "https://app.example/signed-in"
OFFLINE = "profile offline_access"


def settings(provider, **keys):
    keys = {"required_group": "chat", "renew_ms": 1000} | keys
    return provider.config | {"accounts.oidc." + key: value for key, value in keys.items()}


@pytest.fixture
async def start(start_cluster, tmp_path):
    """Starts a stand-in and a cluster that uses it."""
    started = []

    async def start(kind, nodes=1, **keys):
        started.append(kind(tmp_path))
        return Site(await start_cluster(nodes, partitions=2, config=settings(started[-1], **keys)), started[-1])

    yield start
    for provider in started:
        provider.stop()


@pytest.fixture(scope="module")
async def keycloak(start_module_cluster, tmp_path_factory):
    provider = providers.Keycloak(tmp_path_factory.mktemp("provider"))
    config = settings(provider, app_redirect_uris=f"{APP},{CLAIMED}")
    yield Site(await start_module_cluster(partitions=2, config=config), provider)
    provider.stop()


async def statuses(site, *sessions):
    return [(await site.me(each)).status for each in sessions]


async def state(site, session):
    return (await Operator(site.cluster).ok("GET", "/users/{}", session["user_id"]))["single_sign_on"]


def note(provider):
    return next(line for line in MANUAL.splitlines() if line.startswith(f"| {provider} |"))


async def test_google_issues_a_refresh_token_at_every_sign_in(start):
    site = await start(providers.Google, scopes=OFFLINE + " email", groups_claim="hd", required_group="example.org")
    assert (await site.attempt(Person())).code == "forbidden"
    person = Person(hd="example.org")
    first, second = await site.sign_in(person), await site.sign_in(person)
    person.grants[1].is_revoked = True
    await site.signed_out(second)
    assert await statuses(site, first) == [200] and "issued no refresh token" not in log(site.cluster)


async def test_dex_signs_out_for_a_revoked_token_but_not_for_a_replaced_one(start):
    site = await start(providers.Dex, scopes=OFFLINE)
    site.provider.is_directory_down = True
    person, leaver = Person(), Person()
    sessions = [await site.sign_in(each) for each in (person, person, leaver, leaver)]
    leaver.grants[-1].is_revoked = True
    await site.signed_out(*sessions[2:])
    await renewed(person, 1)
    assert await statuses(site, *sessions) == [200, 200, 401, 401]
    assert await state(site, sessions[3]) == "lapsed"


async def test_zitadel_sends_roles_as_keys(start):
    site = await start(providers.Zitadel, scopes=OFFLINE, groups_claim=providers.Zitadel.ROLES)
    for roles in (["other"], []):
        assert (await site.attempt(Person(groups=roles))).code == "forbidden"
    people = demoted, revoked, unchecked = Person(), Person(), Person(groups=["admin", "chat"])
    sessions = [await site.sign_in(each) for each in people]
    demoted.claims["groups"], revoked.grants[0].is_revoked, unchecked.userinfo_status = [], True, 503
    await site.signed_out(*sessions[:2])
    assert await statuses(site, sessions[2]) == [200]


async def test_keycloak_sends_paths_and_the_log_shows_them(keycloak):
    await keycloak.sign_in(Person(groups=["other", "chat"]))
    for groups in (["guests/chat", "chat/alumni"], []):
        assert (await keycloak.attempt(Person(groups=groups))).code == "forbidden"
    text = await keycloak.cluster.logged("there is no claim 'groups'")
    assert "/guests/chat" in text and "/chat/alumni" in text


async def test_keycloak_without_offline_access_is_explained(keycloak):
    person = Person()
    session = await keycloak.sign_in(person)
    keycloak.provider.end_session(person.grants[0])
    await keycloak.signed_out(session)
    await keycloak.cluster.logged("Session not active")
    line = "add offline_access to accounts.oidc.scopes"
    assert (await keycloak.cluster.logged(line)).count(line) == 1
    assert "offline_access" in note("Keycloak") and "outage of 30 minutes" in note("Keycloak")


async def test_retry_after_is_honoured_and_the_log_hides_a_token_that_an_error_repeats(start):
    site, person = await start(providers.Standard, scopes=OFFLINE), Person()
    person.refusal = (503, None)
    session = await site.sign_in(person)
    token = person.grants[0].refresh_token
    person.refusal = (429, {"error": "busy", "error_description": f"Cannot read {token}"}, ("retry-after", "2"))
    await renewed(person, 1)
    limited_at = time.monotonic()
    await site.sign_in(Person())
    await renewed(person, 1)
    assert time.monotonic() - limited_at > 3, "people get as long again before the next renewal"
    person.refusal = (401, {"error": "invalid_token", "error_description": f"Invalid refresh token: {token}"})
    await site.signed_out(session)
    text = await site.cluster.logged("Invalid refresh token: (hidden)")
    assert token not in text and "Cannot read (hidden)" in text


async def test_the_end_of_one_browsers_session_signs_out_only_its_device(keycloak):
    site, person = keycloak, Person()
    phone = await site.sign_in(person)
    same_browser = (await site.finish(*await site.begin(person, browser=person.grants[0].browser))).json
    laptop = await site.sign_in(person)
    use_passkey = await add_passkey(site.cluster, phone)
    tablet = (await use_passkey()).json
    async with Client(site.cluster, "laptop", 1, laptop["device_id"], token=laptop["token"]) as client:
        site.provider.end_session(person.grants[2])
        assert await client.closed(60) == 4003
    await site.signed_out(laptop)
    assert await statuses(site, phone, same_browser, tablet, laptop) == [200, 200, 200, 401]
    assert await state(site, phone) != "lapsed" and (await use_passkey()).status == 201

    person.is_disabled = True
    await site.signed_out(phone, same_browser, tablet)
    assert (await use_passkey()).code == "forbidden"
    assert site.provider.reused_tokens == 0


async def test_leaving_the_group_ends_every_way_in_at_the_next_renewal(keycloak):
    site, moved, groupless, stays = keycloak, Person(), Person(), Person()
    sessions = [await site.sign_in(each) for each in (moved, moved, groupless, stays)]
    use_passkey = await add_passkey(site.cluster, sessions[0])
    moved.claims["groups"], groupless.claims["groups"] = ["alumni"], []
    await site.signed_out(*sessions[:3])
    assert await statuses(site, sessions[3]) == [200] and (await use_passkey()).code == "forbidden"
    await site.cluster.logged("has left accounts.oidc.required_group")
    moved.claims["groups"] = ["chat"]
    assert (await site.sign_in(moved))["user_id"] == sessions[0]["user_id"]


async def test_userinfo_outweighs_an_id_token_that_repeats_the_sign_in(start):
    site, person = await start(providers.Standard, scopes=OFFLINE), Person(userinfo={"groups": ["chat"]})
    session = await site.sign_in(person)
    person.userinfo = {"groups": ["alumni"]}
    await site.signed_out(session)
    await site.cluster.logged("at the userinfo endpoint")


async def test_authelia_keeps_renewing_so_a_leaver_must_be_suspended(start):
    site, person = await start(providers.Authelia, scopes=OFFLINE), Person()
    session = await site.sign_in(person)
    person.is_disabled = True
    await renewed(person, 1)
    assert await statuses(site, session) == [200] and "suspend leavers" in note("Authelia")
    await Operator(site.cluster).ok("POST", "/users/{}/suspend", session["user_id"])
    assert (await site.cluster.rest(1, "POST", "/v1/sessions/refresh", session)).code == "suspended"


async def test_authentik_needs_a_signing_key(start):
    site, person = await start(providers.Authentik), Person()
    assert (await site.attempt(person)).code == "wrong_credentials"
    await site.cluster.logged("select a signing key")
    assert "HS256" in note("Authentik")
    assert "prompt" not in person.grants[0].request


async def test_a_native_app_receives_the_response_at_a_registered_address(keycloak):
    port = keycloak.cluster.client_port(1)

    async def begin(uri):
        return await request(port, "GET", "/v1/oidc/start?" + urlencode({"redirect_uri": uri}))

    async def callback(response):
        return (await request(port, "GET", "/v1/oidc/callback?" + urlencode(response))).headers["location"]

    for uri in (APP + "/", APP.upper(), "org.example.other:/signed-in", CLAIMED + "?a", ""):
        assert (await begin(uri)).json["error"]["field"] == "redirect_uri"
    for uri in (APP, CLAIMED):
        started, other, person = await begin(uri), await begin(uri), Person()
        cookie, other_cookie = (each.headers["set-cookie"].split(";")[0] for each in (started, other))
        sent = keycloak.provider.authorize(started.headers["location"], person)
        location = await callback(sent)
        assert location.startswith(uri + "?") and dict(parse_qsl(urlsplit(location).query)) == sent
        assert await callback({"error": "access_denied", "state": sent["state"]}) == (
            f"{uri}?state={sent['state']}&error=access_denied"
        )
        assert (await callback(sent | {"state": sent["state"] + "x"})).startswith("../../#oidc&")
        # Another app that has received the response lacks the cookie.
        assert [(await keycloak.finish(sent, wrong)).status for wrong in ("", other_cookie)] == [410, 410]
        assert (await keycloak.finish(sent, cookie)).status == 201
        assert person.grants[0].request["redirect_uri"].endswith("/v1/oidc/callback")


@pytest.mark.slow
async def test_a_provider_that_wants_consent_for_offline_access(start):
    site, person = await start(providers.Strict, scopes=OFFLINE, ask_consent=True), Person()
    await site.sign_in(person)
    await renewed(person, 1)


@pytest.mark.slow
async def test_renewals_without_groups_sign_nobody_out(start):
    site = await start(MockProvider)
    silent, listed = Person(), Person(groups=None, userinfo={"groups": ["chat"]})
    sessions = [await site.sign_in(each) for each in (silent, listed)]
    listed.userinfo_status = 401
    await asyncio.gather(renewed(silent, 2), renewed(listed, 2))
    assert await statuses(site, *sessions) == [200, 200]
    line = "did not show a person's groups"
    assert (await site.cluster.logged(line)).count(line) == 1
    await site.cluster.logged("the userinfo endpoint failed")
    listed.userinfo, listed.userinfo_status = {"sub": None, "error": "busy"}, None
    await renewed(listed, 2)
    assert await statuses(site, *sessions) == [200, 200]
    listed.userinfo = {}
    await site.signed_out(sessions[1])


@pytest.mark.slow
async def test_offline_sessions_outlast_a_logout_an_outage_and_a_killed_node(start):
    site, person = await start(providers.Keycloak, nodes=3, scopes=OFFLINE), Person()
    phone, laptop = await site.sign_in(person), await site.sign_in(person)
    site.provider.end_session(person.grants[0])
    await renewed(person, 2)
    person.refusal = (503, {"error": "invalid_grant", "error_description": "database is down"})
    await renewed(person, 4)
    await site.cluster.kill(3)
    person.refusal = None
    await renewed(person, 4)
    assert await statuses(site, phone, laptop) == [200, 200] and "database is down" in log(site.cluster)
    person.grants[1].is_revoked = True
    await site.signed_out(laptop)
    assert await statuses(site, phone) == [200] and site.provider.reused_tokens == 0
