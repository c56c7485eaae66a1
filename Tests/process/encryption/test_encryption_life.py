"""Encrypted chats in the page, through failures, expired sessions and restores. No screen may miss a message."""

import asyncio
from urllib.parse import urlencode

import pytest

from backup import back_up, restore
from checks import Failed, poll
from encrypted_clients import MARKER, files_with
from mock_provider import MockProvider, Person, request
from page_users import PHONE, Stage

ENCRYPTED = {"encryption.default": True}
LOCK = 'header [aria-label="End-to-end encrypted"]'


@pytest.fixture
def provider(tmp_path):
    provider = MockProvider(tmp_path)
    yield provider
    provider.stop()


async def sign_on(stage, provider, person, page):
    """Goes to the provider and back. The browser does not trust the provider's certificate, so the test stands in."""
    started = await request(stage.cluster.client_port(1), "GET", "/v1/oidc/start")
    name, value = started.headers["set-cookie"].split(";")[0].split("=", 1)
    await page.call("Network.setCookie", name=name, value=value, url=stage.origin + "/v1/oidc/")
    query = urlencode(provider.authorize(started.headers["location"], person))
    await page.go(f"{stage.origin}/v1/oidc/callback?{query}")
    await page.has(".side .search")


async def sign_up(stage, name, **options):
    page = await stage.open("/", **options)
    await page.fill("Your name", name)
    await page.press("Enter")
    await page.has(".side .search")
    return page


async def has_keys(page):
    """Waits until others can encrypt for the page's device."""
    await page.click("Settings")
    await page.tap("summary", "End-to-end encryption")
    await page.click("Show recovery code")
    await page.has(".secret")
    await page.click("Back")


async def create_group(page, name, members):
    await page.click("New chat")
    await page.tap("button.row", "New group")
    await page.fill("Group name", name)
    for member in members:
        await page.fill("Search", member)
        await page.tap(".rows li button", member)
    await page.click("Create group")


async def everyone_sees(pages, texts):
    for page in pages:

        async def has_all(page=page):
            shown = await page.run("bubbles().map(([text]) => text)")
            if shown != texts:
                raise Failed([await each.run("document.body.innerText") for each in pages])
            return True

        await poll(f"the chat is {texts}", 60, has_all)
        assert await page.run("document.querySelector('.notice.security button, .doubt, .failed')?.innerText") is None


@pytest.mark.slow
async def test_a_group_chats_through_a_killed_node_an_expired_session_and_a_restore(
    start_cluster, browser, provider, tmp_path
):
    config = ENCRYPTED | provider.config | {"accounts.oidc.renew_ms": 1000}
    stage = Stage(await start_cluster(nodes=3, partitions=4, config=config), browser)
    cluster, person, said = stage.cluster, Person(name="Cleo"), []
    ann, bob, cleo = await sign_up(stage, "Ann"), await sign_up(stage, "Bob", **PHONE), await stage.open("/")
    await sign_on(stage, provider, person, cleo)
    pages = [ann, bob, cleo]
    await asyncio.gather(*map(has_keys, pages))

    async def say(page, text, readers=pages):
        said.append(f"{text} {MARKER}")
        await page.fill("Message", said[-1])
        await page.click("Send")
        await everyone_sees(readers, said)

    await create_group(ann, "Family", ["Bob", "Cleo"])
    for page in [bob, cleo]:
        await page.chat("Family")
    await say(bob, "An ordinary member is first")
    for page in pages:
        await page.has(LOCK)

    await cluster.kill(2)
    await say(cleo, "One node is down")
    await cluster.start(2)
    await cluster.ready(2)

    await cleo.fill("Message", "A draft")
    await cleo.until("the draft is stored", "JSON.stringify(localStorage).includes('A draft')")
    person.refusal = (400, {"error": "invalid_grant"})
    await cleo.shows("Sign in again to continue")
    # A new connection makes the page compare the group with the server's list of devices.
    await ann.go(stage.origin + "/?again")
    await ann.chat("Family")
    await say(ann, "Cleo's session has ended", [ann, bob])
    person.refusal = None
    await sign_on(stage, provider, person, cleo)
    await cleo.chat("Family")
    await everyone_sees([cleo], said)
    assert await cleo.run("find('textbox', 'Message').value") == "A draft"
    await say(cleo, "I am back")

    await back_up(cluster, tmp_path / "backup")
    await has_keys(await sign_up(stage, "Eve"))
    await ann.info()
    await ann.fill("Add people", "Eve")
    await ann.tap(".add-people li button")
    await bob.shows("Ann added Eve")
    await ann.click("Close")
    for page in [ann, bob]:
        await say(page, f"Lost {len(said)}")
    del said[-2:]
    renewals = person.renewals
    await poll("the refresh token is rotated", 30, lambda: asyncio.sleep(0, person.renewals > renewals))
    await cluster.tool("down")
    await restore(cluster, tmp_path / "backup")
    # The backup has a refresh token that the provider has rotated since.
    await cleo.shows("Sign in again to continue")
    await sign_on(stage, provider, person, cleo)
    await cleo.chat("Family")
    await everyone_sees(pages, said)
    for page in pages:
        await say(page, f"After the restore {len(said)}")
        shown = await page.run("document.querySelector('main').innerText")
        assert "Eve" not in shown, shown
    assert files_with(MARKER, cluster.directory, tmp_path / "backup") == []
    await stage.close()


@pytest.mark.parametrize("is_encrypted", [False, True])
async def test_messages_after_a_restore_appear_and_are_not_read_before_that(
    start_cluster, browser, tmp_path, is_encrypted
):
    stage = Stage(await start_cluster(partitions=2, config={"encryption.default": is_encrypted}), browser, lean=True)
    ann, bob, cleo = await stage.users("Ann", "Bob", "Cleo")
    group = await ann.group("Club", bob, cleo)
    pages = anns, bobs, cleos = [await user.open() for user in (ann, bob, cleo)]
    await asyncio.gather(*map(has_keys, pages))
    for page in pages:
        await page.chat("Club")
    await bobs.say("Kept")
    await everyone_sees(pages, ["Kept"])
    await anns.has(LOCK, is_encrypted)
    await back_up(stage.cluster, tmp_path)
    for text in ["Lost 1", "Lost 2"]:
        await anns.say(text)
        await anns.tick(text, "read")

    # Bob's page stays open beside the chat. Cleo's is closed, so her next one has no cursor.
    await bobs.press("Escape")
    await cleos.go(stage.origin + "/v1/server")
    await stage.cluster.tool("down")
    await restore(stage.cluster, tmp_path)
    await everyone_sees([anns], ["Kept"])
    texts = ["New 1", "New 2", "New 3"]
    for text in texts:
        await anns.say(text)
    await bobs.shows("New 3", ".side")
    await cleos.go(f"{stage.origin}/#token={stage.cluster.token(cleo.id)}")
    await cleos.shows("New 3", ".side")
    await anns.tick("New 3", "delivered")
    assert await anns.run("bubbles().slice(1).map(([, tick]) => tick)") == ["delivered"] * 3
    for user in [bob, cleo]:
        assert (await user.call("GET", f"/conversations/{group}"))["unread_count"] == 3
    for page in [bobs, cleos]:
        await page.chat("Club")
    await everyone_sees(pages, ["Kept", *texts])
    await anns.tick("New 3", "read")
    await stage.close()
