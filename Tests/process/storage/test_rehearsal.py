"""`martlet restore --rehearsal` creates a cluster that contacts nobody, and says that it is a copy."""

import base64

import pytest

from backup import run, succeed
from checks import poll
from mock_provider import MockProvider, Person
from moving import total
from page_users import Page, Stage
from providers import Providers
from stored_files import config_of, eventually, prepare_restore
from test_bots import create, receiver, write  # noqa: F401
from test_single_sign_on import Site


@pytest.fixture
async def providers(tmp_path_factory):
    push, identity = Providers(tmp_path_factory.mktemp("push")), MockProvider(tmp_path_factory.mktemp("identity"))
    await push.start()
    yield push, identity
    push.stop()
    identity.stop()


async def assert_pages_say_so(cluster, browser):
    stage = Stage(cluster, browser)
    try:
        [cat] = await stage.users("Cat")
        pages = {"welcome": await stage.open("/"), "chat": await cat.open(), "admin": await stage.open("/admin")}
        pages["console"] = await Page.open(browser, f"http://127.0.0.1:{cluster.admin_port(2)}/")
        stage.pages.append(pages["console"])
        for name, page in pages.items():
            await page.until("the notice is shown", "document.body.innerText.includes('is a test copy')")
            await page.photograph_sizes(f"rehearsal-{name}")
    finally:
        await stage.close()


@pytest.mark.parametrize("options", [(), pytest.param(("--partitions", "8"), marks=pytest.mark.slow)])
async def test_a_rehearsal_contacts_nobody(start_cluster, providers, receiver, browser, tmp_path, options):  # noqa: F811
    push, identity = providers
    config = identity.config | {
        "accounts.oidc.renew_ms": 1000,
        "events.url": receiver.url,
        "events.secret_file": push.write("events.secret", "whsec_" + base64.b64encode(bytes(range(32))).decode()),
        "push.ca_file": f"{push.directory}/ca.pem",
        "push.grace_ms": 0,
        "push.webhook.secret_file": push.write("webhook.secret", push.webhook_secret),
        "push.webhook.hosts": "localhost",
    }
    cluster = await start_cluster(partitions=4, config=config)
    bot = await create(cluster, "Helpdesk", "--url", receiver.url)
    await cluster.rest(1, "GET", "/v1/poll?device=phone&wait_ms=0", user="bob")
    hook = {"provider": "webhook", "url": f"https://localhost:{push.port}/hook"}
    assert (await cluster.rest(1, "PUT", "/v1/users/me/devices/phone/push", hook, user="bob")).status < 300
    person = Person(name="Sam")
    session = await Site(cluster, identity).sign_in(person)

    async def talk(text):
        for to in ("bob", bot["user_id"]):
            await write(cluster, cluster.token("ann"), to, f"{text}-{to}")

    await talk("production")
    await eventually("production notifies", lambda: push.shown["webhook"] and len(receiver.events) >= 2)
    assert "rehearsal" not in (await cluster.rest(1, "GET", "/v1/server")).json
    receiver.status = 503
    await talk("pending")
    await succeed("backup", tmp_path, "--config", config_of(cluster))
    await cluster.tool("down")
    await prepare_restore(cluster, 2, tmp_path, "--rehearsal", *options)
    receiver.status, receiver.events, push.shown["webhook"] = 204, {}, {}
    # A renewal would now sign this person out.
    person.refusal = (400, {"error": "invalid_grant"})

    await cluster.start(1, 2)
    await cluster.ready(1, 2)
    await talk("rehearsal")
    await cluster.kill(1, 2)
    await cluster.start(1, 2)
    await cluster.ready(1, 2)
    await talk("restarted")
    for number in cluster.numbers:
        assert "REHEARSAL" in await succeed("status", "--config", config_of(cluster, number))
    assert "rehearsal" in (await run("push", "test", "bob", "--config", config_of(cluster, 2))).stderr
    [listed] = (await succeed("bot", "list", "--json", "--config", config_of(cluster)))["bots"]
    assert listed["delivery"] == "off"
    await assert_pages_say_so(cluster, browser)

    async def is_drained():
        return await total(cluster, [1, 2], "events_lag_seconds") == 0

    await poll("the events are dropped", 30, is_drained)
    assert (receiver.events, push.shown["webhook"]) == ({}, {})
    assert (await cluster.rest(1, "GET", "/v1/users/me", token=session["token"])).status == 200
