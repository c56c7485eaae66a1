"""The current build opens the data directories that released builds wrote (see released_data.py) and reads it all back.

Tests that change data come last in the file. Each runs for the flushed copy and for the copy that is only in the log.
"""

import hashlib
import json
import pathlib
import subprocess
import urllib.parse

import pytest

from administration import Operator
from authenticator import Authenticator
from backup import succeed
from checks import poll
from client import Client, fresh_id, send_frame
from providers import Providers
from released_data import COPIES, FLOOR, LARGE_INBOX, PARTITIONS, ZONE, call, edits, push_settings, restart, transfer
from stored_files import config_of

FIXTURES = pathlib.Path(__file__).parent / "fixtures"
FEATURE_LEVELS = {"c03699b": 4, "b561689": 5, "caa1f614": 6, "d93cadf7": 7, "49e3da27": 8, "cc091b3c": 9}
pytestmark = pytest.mark.packages("xz-utils")


@pytest.fixture(scope="module", params=FEATURE_LEVELS)
def release(request):
    return request.param


@pytest.fixture(scope="module")
async def providers(release, tmp_path_factory):
    """One for each release, because their notifications have the same IDs."""
    providers = Providers(str(tmp_path_factory.mktemp("providers")))
    await providers.start()
    yield providers
    providers.stop()


@pytest.fixture(scope="module")
async def upgraded(release, start_module_cluster, providers, tmp_path_factory):
    directory = tmp_path_factory.mktemp("released")
    subprocess.run(["tar", "-xf", FIXTURES / f"{release}.tar.xz", "-C", directory, "--no-same-owner"], check=True)
    environment = push_settings(providers)
    cluster = await start_module_cluster(partitions=PARTITIONS, directory=directory, environment=environment)
    yield cluster
    await cluster.tool("kill", "1")


@pytest.fixture(scope="module")
def copies(upgraded):
    return json.loads((pathlib.Path(upgraded.directory) / "expected.json").read_text())


@pytest.fixture(params=COPIES)
def facts(request, copies):
    return copies[request.param]


def differences(old, new, path=""):
    """Lists where a response departs from the released build's. Added fields are allowed."""
    if isinstance(old, dict) and isinstance(new, dict):
        return [d for key in old for d in differences(old[key], new.get(key), f"{path}.{key}")]
    if isinstance(old, list) and isinstance(new, list) and len(old) == len(new):
        return [d for n, pair in enumerate(zip(old, new, strict=True)) for d in differences(*pair, f"{path}[{n}]")]
    return [] if old == new else [f"{path}: was {old!r}, is {new!r}"]


async def changed_responses(cluster, facts):
    found = []
    for recorded in facts["responses"]:
        body = await call(cluster, recorded["user"], "GET", recorded["path"])
        found += differences(recorded["body"], body, f"{recorded['user']} {recorded['path']} ")
    return found


async def test_the_feature_level_rises_to_the_floor(upgraded):
    assert (await upgraded.admin(1, "/cluster"))["feature_level"] == FLOOR


async def test_operators_see_old_users_and_invites(upgraded, facts):
    admin = Operator(upgraded)
    invites = await poll("the node has announced its release", 30, lambda: admin.all("/invites", "invites"))
    codes = [invite["code"] for invite in invites]
    assert facts["group"]["invite"] in codes and facts["group"]["revoked_invite"] not in codes
    assert facts["bob"] in [user["user_id"] for user in await admin.all("/users", "users")]
    await admin.ok("POST", "/invites")


async def test_every_recorded_response_is_unchanged(upgraded, facts):
    assert len(facts["responses"]) > 40
    assert await changed_responses(upgraded, facts) == []


def test_files_keep_their_bytes_and_type(upgraded, facts):
    assert facts["files"]
    for file in facts["files"]:
        status, content_type, data = transfer(upgraded, facts["bob"], "GET", f"/v1/media/{file['id']}")
        assert (status, content_type, hashlib.sha256(data).hexdigest()) == (200, file["type"], file["sha256"])


@pytest.mark.parametrize(("query", "name"), [
    ("Łucja", "Łucja"), ("elodie", "Élodie"), ("ольга", "Ольга"), ("brenn", "Ottla Brenning"),
    # c03699b did not find these.
    ("lucja", "Łucja"), ("soren", "Søren"), ("duc", "Đức"), ("امينة", "أمينة"), ("森川花子", "森川\u3000花子"),
    ("小雨", "林小雨"), ("marit", "🌸Marit"),
])
async def test_people_search_finds_old_names(upgraded, facts, query, name):
    async def found():
        page = await call(upgraded, facts["bob"], "GET", f"/v1/users?query={urllib.parse.quote(query)}")
        return facts["names"][name] in [user["user_id"] for user in page["users"]]

    await poll(f"{query} finds {name}", 20, found)


async def test_reactions_with_and_without_a_variation_selector_are_one(upgraded, facts):
    history = await upgraded.history(1, facts["reacted"]["conversation_id"], facts["bob"])
    reactions = [(r["emoji"].rstrip("\ufe0f"), sorted(r["user_ids"])) for r in history[0]["reactions"]]
    assert reactions == [("👍", [facts["bob"], facts["cem"]])]


async def test_the_search_index_is_replaced(upgraded):
    home = pathlib.Path(upgraded.directory) / "node1"

    async def is_replaced():
        content = b"".join(path.read_bytes() for path in (home / "search").iterdir())
        return b"fts5" not in content and b"CREATE TABLE segments" in content and b"typo" not in content

    await poll("the files have only the new, empty index", 60, is_replaced)
    assert "rebuilding the search index" not in (home / "output.txt").read_text()


async def test_old_messages_are_found_by_the_current_rules(upgraded, facts):
    for query, expected in {"ty-po": ["typo"], "typ#": [], "コンニチハ": ["こんにちは 🎉"]}.items():
        page = await call(upgraded, facts["bob"], "GET", f"/v1/search?query={urllib.parse.quote(query)}")
        assert [message["content"] for message in page["messages"]] == expected

    async def is_indexed() -> bool:
        return any(b"typo" in path.read_bytes() for path in pathlib.Path(upgraded.directory, "node1/search").iterdir())

    await poll("the search has filled the index", 60, is_indexed)


async def test_data_survives_a_crash_and_a_restart_of_the_current_build(upgraded, copies):
    await upgraded.kill(1)
    await upgraded.start(1)
    await upgraded.ready(1)
    await restart(upgraded)
    for facts in copies.values():
        assert await changed_responses(upgraded, facts) == []


async def test_passwords_sign_in_to_their_own_accounts(upgraded, facts):
    assert len(facts["passwords"]) == 2
    for user, password in facts["passwords"].items():
        session = await call(upgraded, None, "POST", "/v1/sessions", {"user_id": user, "password": password})
        assert session["user_id"] == user
        devices = await call(upgraded, None, "GET", "/v1/users/me/devices", token=session["token"])
        assert "Телефон" in [device.get("name") for device in devices["devices"]]


async def test_refresh_tokens_work_unless_signed_out(upgraded, facts):
    async def refresh(session):
        return await upgraded.rest(1, "POST", "/v1/sessions/refresh", {"refresh_token": session["refresh_token"]})

    assert (await refresh(facts["ended_session"])).status == 401
    token = (await refresh(facts["session"])).json["token"]
    assert (await call(upgraded, None, "GET", "/v1/users/me", token=token))["name"] == "Νίκος"


async def test_an_old_cursor_resumes(upgraded, facts):
    async with Client(upgraded, facts["bob"], 1, cursor=facts["cursor"]) as bob:
        await bob.message("こんにちは 🎉", seconds=30)
        await bob.message("after two members left", seconds=30)


async def test_a_retried_send_is_still_a_duplicate_and_the_chat_continues(upgraded, facts):
    first = facts["first"]["response"]
    count = len(await upgraded.history(1, first["conversation_id"], facts["ann"]))
    again = await call(upgraded, facts["ann"], "POST", "/v1/messages", facts["first"]["request"])
    assert again["message_id"] == first["message_id"]
    sent = await call(upgraded, facts["ann"], "POST", "/v1/messages", send_frame(facts["bob"], "new", fresh_id()))
    assert (sent["conversation_id"], sent["seq"]) == (first["conversation_id"], count + 1)


async def test_prekeys_continue_after_the_used_one(upgraded, facts):
    (device,) = (await call(upgraded, facts["cem"], "GET", f"/v1/users/{facts['bob']}/keys"))["devices"]
    assert (device["identity_key"], device["signed_prekey"]["signature"]) == ("aWQ", "c2ln")
    assert device["one_time_prekey"] == {"key_id": 2, "public_key": "a2V52"}


async def test_invites_and_removals_still_apply(upgraded, facts, unique):
    group, newcomer = facts["group"], unique("newcomer")
    await call(upgraded, newcomer, "GET", "/v1/poll?device=phone&wait_ms=0")
    refused = await upgraded.rest(1, "POST", f"/v1/invites/{group['revoked_invite']}/join", user=newcomer)
    assert refused.status in (404, 410)
    await call(upgraded, newcomer, "POST", f"/v1/invites/{group['invite']}/join")
    for user, status in ((newcomer, 201), (facts["cem"], 403)):
        frame = send_frame(group["id"], "hello", fresh_id(), group=True)
        assert (await upgraded.rest(1, "POST", "/v1/messages", frame, user=user)).status == status


async def test_usernames_webhooks_and_moderation_continue(release, upgraded, facts):
    if FEATURE_LEVELS[release] < 5:
        pytest.skip("this release has none of them")
    assert (await call(upgraded, None, "POST", "/v1/sessions", facts["login"]))["token"]
    assert (await upgraded.rest(1, "POST", facts["hook"]["path"], {"text": "Disk free"})).status == 200
    history = await upgraded.history(1, facts["hook"]["group"], facts["bob"])
    assert [message["content"] for message in history if message.get("bot")] == ["Disk full", "Disk free"]
    assert (await upgraded.rest(1, "GET", "/v1/conversations", user=facts["suspended"])).code == "suspended"
    admin = Operator(upgraded)
    assert facts["report"] in [report["report_id"] for report in await admin.all("/reports", "reports")]
    audit = await admin.all("/audit", "entries")
    assert facts["audit"]
    for entry in facts["audit"]:
        assert any(not differences(entry, found) for found in audit), entry


async def test_polls_passkeys_administrators_and_auto_join_continue(release, upgraded, facts):
    if FEATURE_LEVELS[release] < 6:
        pytest.skip("this release has none of them")
    await call(upgraded, facts["cem"], "PUT", f"/v1/messages/{facts['poll']['id']}/annotations/vote", {"value": "[0]"})
    [question] = [each for each in await upgraded.history(1, facts["poll"]["group"], facts["ann"]) if "extras" in each]
    votes = {each["user_id"]: each["value"] for each in question["annotations"]}
    assert votes == {facts["bob"]: "[0]", facts["cem"]: "[0]"}

    passkey = Authenticator(secret=facts["passkey"]["secret"])
    passkey.id, passkey.counter = bytes.fromhex(facts["passkey"]["id"]), 1
    challenge = (await call(upgraded, None, "POST", "/v1/sessions/challenge"))["challenge"]
    assertion = passkey.get(challenge, facts["passkey"]["user_id"])
    administrator = await call(upgraded, None, "POST", "/v1/sessions/passkey", assertion)
    assert (await call(upgraded, None, "GET", "/admin/users", token=administrator["token"]))["users"]

    newcomer = await call(upgraded, None, "POST", "/v1/accounts", {"request_id": fresh_id(), "name": "Newcomer"})
    path = f"/v1/conversations/{facts['auto_join']}"
    await poll("the newcomer is in the group", 30, lambda: call(upgraded, None, "GET", path, token=newcomer["token"]))


async def test_bots_and_imports_continue(release, upgraded, facts):
    if FEATURE_LEVELS[release] < 7:
        pytest.skip("this release has no bots, and does not record whom an import listed")
    frame = send_frame(facts["bob"], "How can I help?", fresh_id())
    sent = await call(upgraded, None, "POST", "/v1/messages", frame, token=facts["bot_token"])
    assert (await upgraded.history(1, sent["conversation_id"], facts["bob"]))[-1]["bot"]
    body = {"people": [{"name": "Somebody Else"}], "sync": True, "dry_run": True}
    plan = await Operator(upgraded).ok("POST", "/users", body=body)
    assert facts["imported"] in [person["name"] for person in plan["sync"]["suspended"]]


async def test_the_leader_policy_stays(release, upgraded):
    view = await upgraded.admin(1, "/cluster")
    expected = (False, ZONE) if FEATURE_LEVELS[release] >= 8 else (True, None)
    assert (view["healing"], view.get("preferred_zone")) == expected


async def test_directory_ids_reported_pictures_archives_and_confirmations_stay(release, upgraded, facts):
    if FEATURE_LEVELS[release] < 8:
        pytest.skip("this release has none of them")
    admin = Operator(upgraded)
    row = {"name": "Jon Smit", "email": f"moved-{facts['ann']}@example.org", "directory_id": facts["directory"]["id"]}
    [person] = (await admin.ok("POST", "/users", body={"people": [row]}))["people"]
    assert person["user_id"] == facts["directory"]["user_id"]
    assert any(not differences(facts["picture_report"], report) for report in await admin.all("/reports", "reports"))
    archive = await call(upgraded, facts["bob"], "POST", "/v1/users/me/archive/lookup", {"ids": ["a2V5"]})
    assert archive["records"] == [{"id": "a2V5", "data": "bmV3"}]
    for device, repeated in {"confirmed": [], "unconfirmed": ["after the edit"]}.items():
        async with Client(upgraded, facts["confirmer"], 1, device) as client:
            assert edits(client) == repeated


async def test_the_badge_continues_from_the_stored_total(release, upgraded, facts, providers):
    if FEATURE_LEVELS[release] < 8:
        pytest.skip("this release stores no total")
    before = set(providers.shown["apns"])
    await call(upgraded, facts["ann"], "POST", "/v1/messages", send_frame(facts["badged"], "fourth", fresh_id()))

    async def badges():
        return [badge for name, (_, badge) in providers.shown["apns"].items() if name not in before]

    assert await poll("APNs is notified", 60, badges) == [4]


async def test_the_rotated_account_key_and_the_replication_factor_stay(release, upgraded, copies):
    if FEATURE_LEVELS[release] < 9:
        pytest.skip("this release can change neither")
    assert (await Operator(upgraded).ok("GET", "/account-key"))["generation"] == 1
    body = {"refresh_token": copies[COPIES[0]]["session_of_the_first_key"]["refresh_token"]}
    assert (await upgraded.rest(1, "POST", "/v1/sessions/refresh", body)).status == 401
    assert (await upgraded.admin(1, "/cluster"))["replication_factor"] == 1


async def test_a_device_learns_of_its_removal_and_a_large_inbox_catches_up(release, upgraded, facts):
    if FEATURE_LEVELS[release] < 9:
        pytest.skip("this release records no removals, and has one kind of inbox")
    body = {"refresh_token": facts["removed_session"]["refresh_token"]}
    assert (await upgraded.rest(1, "POST", "/v1/sessions/refresh", body)).json["error"]["reason"] == "revoked"
    async with Client(upgraded, facts["popular"], 1, "phone") as client:
        for n in range(LARGE_INBOX):
            await client.message(f"Fan mail {n}")


async def test_push_registrations_still_deliver(upgraded, facts, providers):
    before = {name: len(providers.shown[name]) for name in ("apns", "fcm")}
    await call(upgraded, facts["ann"], "POST", "/v1/messages", send_frame(facts["notified"], "ping", fresh_id()))

    async def delivered():
        return all(len(providers.shown[name]) > count for name, count in before.items())

    await poll("APNs and FCM are notified", 60, delivered)


async def test_old_push_tokens_move_to_another_user(upgraded, copies):
    async def register(token):
        body = {"provider": "fcm", "token": token}
        return await call(upgraded, "next", "PUT", "/v1/users/me/devices/phone/push", body)

    async def has_moved():
        devices = (await call(upgraded, facts["notified"], "GET", "/v1/users/me/devices"))["devices"]
        return [device["device_id"] for device in devices if "push" in device] == ["apns"]

    await (await Client(upgraded, "next", 1, "phone").open()).close()
    for facts in copies.values():
        await register(facts.get("push_token", "fcm-token"))
        await poll("the released registration is removed", 30, has_moved)


async def test_old_rows_count_as_complete(upgraded, tmp_path):
    await succeed("backup", tmp_path / "backup", "--config", config_of(upgraded))
    await succeed("backup", "verify", tmp_path / "backup")
