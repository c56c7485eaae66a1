"""Replacing the token secret and the account key."""

import base64
import datetime
import json
import secrets
import signal
import subprocess
import time
from types import SimpleNamespace

import pytest

from administration import Operator
from api_steps import new_account
from checks import poll
from client import Client
from cluster import ROOT, mint
from configured_cluster import PATIENCE
from encrypted_clients import Clients, urls
from javascript import Program
from join_steps import joins, new_token, refusal
from mock_provider import MockProvider, Person
from rotation_steps import PASSWORD, Credentials, created, reload, rotate, status_of
from shifted_clocks import DAY, YEAR, ShiftedClocks
from test_single_sign_on import Site, renewed


@pytest.fixture
def servers(servers):
    servers.common["accounts.sign_up"] = "open"
    return servers


async def former_keys(servers, expected):
    async def probe():
        return [key["generation"] for key in (await Operator(servers).ok("GET", "/account-key"))["former"]] == expected

    await poll(f"the former keys are {expected}", PATIENCE, probe)


async def test_the_token_secret_is_a_list_that_is_reloaded(servers):
    await servers.form(1)
    old, new = servers.secret.decode(), secrets.token_hex(32)

    def token(secret):
        return mint(secret.encode(), {"sub": "ann", "exp": int(time.time()) + 3600})

    old_token = token(old)
    async with Client(servers, "ann", 1, token=old_token) as early:
        servers.file("auth.secret", f"{new}\n{old}\n")
        await reload(servers, 1)
        # Earlier releases took all lines for one secret.
        for each in (old_token, token(new), token(f"{new}\n{old}")):
            assert await status_of(servers, each) == 200
        minted = (await servers.succeed(1, "token", "ann")).strip()
        async with Client(servers, "ann", 1, device="laptop", token=minted) as late:
            servers.file("auth.secret", "short")
            servers.processes[1].process.send_signal(signal.SIGHUP)
            await servers.logs(1, "cannot reload")
            await early.sent("ann", "an invalid file changes nothing")

            servers.file("auth.secret", "base64:" + base64.b64encode(new.encode()).decode())
            await reload(servers, 1)
            assert await early.closed() == 4002
            assert await status_of(servers, old_token) == 401
            await late.sent("ann", "signed with the first line")


async def test_a_gentle_rotation_survives_a_wrong_clock_and_a_restore(servers, tmp_path, monkeypatch):
    await servers.form(1)
    first = await Credentials.issue(servers, await new_account(servers, "Ann"), "First")
    people = {"people": [{"name": "Cy", "email": "cy@example.org"}]}
    imported = await Operator(servers).ok("POST", "/users", body=people)
    await servers.succeed(1, "backup", tmp_path / "backup", "--keep", 2)
    earlier = json.loads((tmp_path / "backup" / "manifest.json").read_text())["time"]

    async with Client(servers, "ann", 1, first.session["device_id"], token=first.session["token"]) as socket:
        assert "would stop working on 20" in await servers.succeed(1, "rotate-account-key", "--dry-run")
        said = await servers.succeed(1, "rotate-account-key")
        await socket.sent(first.session["user_id"], "still connected")
    end = datetime.datetime.fromisoformat(said.split("stops working on ")[1].split(".")[0])
    assert abs(end.timestamp() - time.time() - 90 * DAY) < 600, said
    assert first.bot["user_id"] in said and "First in Alerts" in said
    assert await first.accepted(servers) == {True}
    again = await Operator(servers).ok("POST", "/users", body=people)
    assert [again["people"][0][field] for field in ("user_id", "url")] == [
        imported["people"][0][field] for field in ("user_id", "url")
    ]
    refresh = {"refresh_token": first.session["refresh_token"]}
    second = await Credentials.issue(servers, await created(servers, "/v1/sessions/refresh", refresh), "Second")

    library, sources = tmp_path / "clock.so", ["security/wrong_clock.c", "operator_life/timed_waits.c"]
    subprocess.run(
        ["cc", "-shared", "-fPIC", "-o", library, *sources, "-ldl"], cwd=ROOT / "Tests/process", check=True
    )
    (tmp_path / "wrong_clock").write_text(str(365 * DAY))
    with monkeypatch.context() as shifted:
        shifted.chdir(tmp_path)
        shifted.setenv("LD_PRELOAD", str(library))
        await servers.restart(1)
    # The node looks for expired keys in the same step as it warns.
    await servers.logs(1, "a former account key stops working")
    await former_keys(servers, [0])
    await servers.restart(1)
    assert await second.accepted(servers) == {True}

    await servers.succeed(1, "backup", tmp_path / "backup")
    await servers.destroy(1)
    await servers.succeed(1, "restore", tmp_path / "backup", "--at", earlier)
    await servers.start(1)
    await former_keys(servers, [0])
    for token in (first.session["token"], second.session["token"]):
        assert await status_of(servers, token) == 200


async def test_what_was_renewed_outlives_the_old_key(servers, tmp_path, monkeypatch):
    clocks = ShiftedClocks(servers)
    monkeypatch.setattr("mock_provider.time", SimpleNamespace(time=lambda: clocks.true_time))
    provider = MockProvider(tmp_path)
    servers.common |= {key: str(value) for key, value in provider.config.items()} | {"accounts.oidc.renew_ms": 1000}
    try:
        await servers.form(1)
        site, person = Site(servers, provider), Person()
        session = await site.sign_in(person)
        old = await Credentials.issue(servers, session, "Old")
        [bot_device] = (await Operator(servers).ok("GET", "/users/{}", old.bot["user_id"]))["devices"]
        flow = await site.begin(Person())
        async with (
            Client(servers, "ann", 1, session["device_id"], token=session["token"]) as socket,
            Client(servers, "bot", 1, bot_device["device_id"], token=old.bot["token"]) as bot,
        ):
            # Shorter than an access token's life, so that only the key's end can refuse one.
            await rotate(servers, 480_000)
            assert (await site.finish(*flow)).status == 201
            renewal = await created(servers, "/v1/sessions/refresh", {"refresh_token": session["refresh_token"]})
            new = await Credentials.issue(servers, renewal, "New")
            clocks.skip(240)
            assert await socket.closed(PATIENCE) == 4002
            await servers.logs(1, f"the bot {old.bot['user_id']} and the hook 'Old in Alerts' still need it")
            # The first may have begun before the rotation, and the third shows that the second was stored.
            await renewed(person, 3)
            assert not bot.is_closed and await status_of(servers, session["token"]) == 200
            clocks.skip(240)
            await former_keys(servers, [])
            assert await bot.closed(PATIENCE) == 4002
        assert await old.accepted(servers) == {False}
        assert await new.accepted(servers) == {True}
        await renewed(person, 2)
        assert "earlier accounts.oidc.issuer" not in servers.log(1)

        await servers.succeed(1, "rotate-account-key", "--sign-out")
        assert await new.accepted(servers) == {False}
        assert (await site.sign_in(person))["user_id"] == session["user_id"]
        await renewed(person, 1)
    finally:
        provider.stop()


async def test_signing_everybody_out_warns_of_lockouts_and_keeps_encrypted_history(servers, tmp_path):
    await servers.form(1)
    async with Program() as program:
        js = await Clients(program, urls(servers), tmp_path).start()
        ann = await js.open("ann", name="Ann", password=PASSWORD, encryption="required")
        bob = await js.open("bob", name="Bob", encryption="required")
        await js.run(f"ann.send({json.dumps({'user_id': bob})}, 'before')")
        await js.received("bob", "before")

        refused = await servers.run(1, "rotate-account-key", "--sign-out")
        assert refused.returncode == 1 and "--allow-lockout" in refused.stderr, refused
        assert bob in refused.stdout and ann not in refused.stdout, refused
        assert (await Operator(servers).ok("GET", "/account-key"))["generation"] == 0

        await servers.succeed(1, "rotate-account-key", "--sign-out", "--allow-lockout")
        await js.until("ann.state === 'signed_out' && bob.state === 'signed_out'")
        await js.run("Promise.all([ann.close(), bob.close()]).then(() => 0)")
        await js.open("ann", user_id=ann, password=PASSWORD, encryption="required")
        await js.run(f"ann.send({json.dumps({'user_id': bob})}, 'while away')")
        link = (await Operator(servers).ok("POST", "/users/{}/reset", bob))["url"]
        await js.open("bob", reset=link.split("#reset=")[1], encryption="required")
        for label, other in (("ann", bob), ("bob", ann)):
            history = f"texts({label}, {json.dumps({'user_id': other})})"
            await js.until(f"{history}.then((all) => all.join() === 'before,while away')")


async def test_an_interrupted_sign_out_can_be_repeated(servers):
    await servers.form(1)
    operator, ann = Operator(servers), await new_account(servers, "Ann")
    leaked = await Credentials.issue(servers, ann, "Monitor")
    # The first half of the command's requests.
    await operator.ok("POST", "/account-key", body={"sign_out": True})
    for kind in ("invites", "accounts"):
        await operator.ok("DELETE", f"/account-key/{kind}")
    assert await leaked.accepted(servers) == {False}

    command = ["rotate-account-key", "--sign-out", "--allow-lockout", "--json"]
    affected = json.loads(await servers.succeed(1, *command))["affected"]
    assert affected["accounts"] == {"count": 1, "unused": 0, "named": [{"id": ann["user_id"], "name": "Ann"}]}
    for kind in ("bots", "hooks"):
        assert affected[kind]["count"] == 1
        assert (await operator.ok("GET", f"/account-key/{kind}"))["count"] == 0


async def test_a_wrong_clock_neither_shortens_the_period_nor_spares_an_invite(servers):
    clocks = ShiftedClocks(servers)
    await servers.form(1)
    invite = (await Operator(servers).ok("POST", "/invites", body={"lasts_s": DAY}))["code"]

    clocks.set_error(-YEAR)
    await servers.warns(1, "behind a time that it has already reached")
    assert "the clock is wrong" in await servers.refusal(1, "rotate-account-key")

    clocks.set_error(YEAR)
    await servers.warns(1, "ahead of the time that has provably passed")
    report = json.loads(await servers.succeed(1, "rotate-account-key", "--sign-out", "--json"))
    assert report["affected"]["invites"]["count"] == 1
    clocks.set_error(0)
    await servers.warns(1)
    assert (await servers.rest(1, "GET", f"/v1/invites/{invite}")).status == 404


async def test_restoring_what_preceded_a_sign_out_warns(servers, tmp_path):
    backup = tmp_path / "backup"
    await servers.form(1)
    await servers.succeed(1, "backup", backup, "--keep", 2)
    earlier = json.loads((backup / "manifest.json").read_text())["time"]
    await servers.succeed(1, "rotate-account-key", "--sign-out")
    await servers.succeed(1, "backup", backup)
    await servers.destroy(1)
    restored = await servers.run(1, "restore", backup, "--at", earlier)
    assert restored.returncode == 0 and "rotate-account-key --sign-out" in restored.stderr, restored


async def test_signing_out_cancels_the_welcome_links_on_every_page(servers):
    await servers.form(1)
    people = {"people": [{"name": f"Person {number}", "email": f"p{number}@example.org"} for number in range(150)]}
    before = (await Operator(servers).ok("POST", "/users", body=people))["people"]
    report = json.loads(await servers.succeed(1, "rotate-account-key", "--sign-out", "--json"))
    assert report["affected"]["accounts"] == {"count": 150, "unused": 150, "named": []}
    after = (await Operator(servers).ok("POST", "/users", body=people))["people"]
    assert [person["user_id"] for person in after] == [person["user_id"] for person in before]
    assert not {person["url"] for person in before} & {person["url"] for person in after}
    for person, status in ((before[0], 410), (after[0], 201)):
        code = {"code": person["url"].split("#reset=")[1]}
        assert (await servers.rest(1, "POST", "/v1/sessions/reset", code)).status == status


async def test_only_join_tokens_of_the_new_key_work(servers):
    await servers.form(1)
    joins(servers, 2, new_token(servers)["token"])
    unused = new_token(servers)["token"]
    await servers.succeed(1, "rotate-account-key")
    refusal(servers, 3, unused)
    joins(servers, 3, new_token(servers)["token"])
