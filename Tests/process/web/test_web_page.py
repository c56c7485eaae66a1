"""The web chat under a path prefix, beside another installation, and beside another user."""

import json

import pytest

from checks import say
from page_steps import sign_up
from page_users import Page, Stage
from prefix_proxy import PrefixProxy

# Includes all that the service worker caches.
SIGN_UP_BYTES_MAX = 412_000


@pytest.fixture(scope="module")
async def node(start_module_cluster):
    return await start_module_cluster()


async def new_user(browser, url, name, **options):
    page = await Page.open(browser, url, **options)
    await sign_up(page, name)
    return page


async def start_chat(page, name):
    await page.click("New chat")
    await page.fill("Search", name)
    await page.chat(name)


async def sign_out(page):
    """For the only device of an account without a password."""
    for button in ("Settings", "Sign out", "Sign out anyway", "Sign out"):
        await page.click(button)
    await page.until("the first screen is back", "!!find('textbox', 'Your name')")


async def test_the_page_under_a_path_prefix(node, browser):
    async with PrefixProxy({"/chat": node.page_port(1)}) as proxy:
        base = proxy.origin + "/chat/"
        ann = await new_user(browser, base, "Ann")
        await ann.until("the service worker has the code", "caches.match('martlet-mls.js').then(Boolean)")
        files = {path: size for path, size in proxy.downloaded.items() if not path.startswith("/v1/")}
        say(f"signing up downloads {sum(files.values()) / 1000:.1f} KB in {len(files)} files")
        assert 0 < sum(files.values()) <= SIGN_UP_BYTES_MAX, files
        await ann.click("New chat")
        await ann.click("New group")
        await ann.fill("Group name", "Łódź")
        await ann.click("Create group")
        await ann.until("the group opens", "!!find('textbox', 'Message')")
        await ann.run("document.querySelector('.about-talk').click()")
        await ann.click("Invite link")
        invite = await ann.until("there is a link", "find('textbox', 'Invite link')?.value")
        assert invite.startswith(base + "?invite=")

        bob = await new_user(browser, invite, "Bob")
        await bob.say("Hello")
        await ann.until("the message arrives", "bubbles().some(([text]) => text === 'Hello')")
        assert (await bob.run("location.href")).startswith(base + "#")
        await bob.fill("Search", "lodz")
        await bob.until("the list is filtered as the server would", "chats().includes('Łódź')")

        assert await ann.run("navigator.serviceWorker.ready.then(({ scope }) => scope)") == base
        manifest = json.loads((await ann.call("Page.getAppManifest"))["data"])
        assert manifest["start_url"] == manifest["scope"] == "./"
        assert await ann.run("import('./martlet.js').then((sdk) => sdk.server()).then((it) => it.sign_up)") == "open"
        assert await ann.run("problems") == await bob.run("problems") == []
        # The only request outside the prefix is martlet.js looking for the API when it is given no URL.
        assert set(proxy.unrouted) <= {"/v1/server", "/favicon.ico"}
        await bob.close()
    await ann.reload()
    await ann.until("it opens from the cache without the proxy", "!!window.chats && chats().includes('Łódź')")
    await ann.close()


async def test_two_installations_on_one_origin(node, browser):
    async with PrefixProxy({"": node.page_port(1), "/chat": node.page_port(1)}) as proxy:
        inner = await new_user(browser, proxy.origin + "/chat/", "Inner")
        outer = await new_user(browser, proxy.origin + "/", "Outer", context=inner.context)
        names = await outer.run("indexedDB.databases().then((all) => all.map(({ name }) => name).sort())")
        names = [name for name in names if " keys " not in name]
        assert names == ["martlet chat", "martlet chat /chat/"], "the root keeps the name of earlier releases"
        await start_chat(inner, "Outer")
        await inner.fill("Message", "A draft")
        await inner.until("the draft is saved", "Object.values(localStorage).includes('A draft')")
        await sign_out(outer)
        assert await outer.run("Object.values(localStorage).includes('A draft')")
        await inner.go(proxy.origin + "/chat/")
        await inner.until("the other one is still signed in", "!!find('button', 'New chat')")
        await inner.close()
        await outer.close()


async def test_a_second_user_in_one_tab_and_signing_out(node, browser):
    origin = Stage(node, browser).origin
    cleo = await new_user(browser, origin + "/", "Cleo")
    dan = await new_user(browser, origin + "/?new", "Dan", context=cleo.context)
    await start_chat(cleo, "Dan")
    await cleo.say("Hello Dan")
    await dan.chat("Cleo")
    await cleo.tick("Hello Dan", "read")
    await cleo.fill("Message", "A secret draft")
    await cleo.until("the draft is saved", "Object.values(localStorage).includes('A secret draft')")

    await sign_out(cleo)
    # The page saves its view when it is left, so this also shows a write that comes after signing out.
    await cleo.go(origin + "/v1/server")
    assert await cleo.run("Object.keys(localStorage)") == []
    await cleo.go(origin + "/")
    await cleo.until("she is still signed out", "!!find('textbox', 'Your name')")
    await dan.say("Still here")
    await dan.tick("Still here", "sent")
    assert await cleo.run("problems") == await dan.run("problems") == []
    await cleo.close()
    await dan.close()


async def test_user_ids_of_identity_providers(node, browser):
    ann, bob, origin = "a+b@example.org", "auth0|5be0c1d2", Stage(node, browser).origin
    assert (await node.rest(1, "PATCH", "/v1/users/me", {"about": "Here"}, user=ann)).status == 200
    page = await Page.open(browser, f"{origin}/#token={node.token(bob)}")
    await page.until("Bob is signed in", "!!find('button', 'New chat')")
    await page.run(f"location.hash = '@{ann}'")
    await page.say("Hello")
    await page.tick("Hello", "sent")
    await page.go(f"{origin}/?again#token={node.token(ann)}")
    await page.chat(bob)
    await page.shows("Hello", "article.theirs")
    await page.close()
