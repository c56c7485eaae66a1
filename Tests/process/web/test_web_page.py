"""The web chat in Chromium: under a path prefix, beside another installation, and its notifications."""

import json

import pytest

from checks import poll, say
from notifications import notifications
from prefix_proxy import PrefixProxy
from webchat import find, sign_out_anyway
from window import Window

# What Martlet 0.4.0 downloads, including all that its service worker caches.
SIGN_UP_BYTES_MAX = 369_000
# Chromium reaches a real push service only with Google's keys. This one hands out a new endpoint after `unsubscribe`.
PUSH_SERVICE = """
PushManager.prototype.getSubscription = async () => {
  const endpoint = localStorage.getItem('test endpoint');
  return endpoint && {
    toJSON: () => ({ endpoint, keys: KEYS }), unsubscribe: async () => localStorage.removeItem('test endpoint'),
  };
};
PushManager.prototype.subscribe = function () {
  if (!localStorage.getItem('test endpoint')) {
    localStorage.setItem('test endpoint', 'https://push.example.org/' + Math.random());
  }
  return this.getSubscription();
};
window.registered = [];
const realFetch = fetch;
window.fetch = async (url, options) => {
  if (String(url).endsWith('/v1/server')) return Response.json({ sign_up: 'open', webpush_key: 'AQID' });
  if (!String(url).endsWith('/push')) return realFetch(url, options);
  registered.push(JSON.parse(options.body).endpoint);
  return Response.json({});
};
// As on Android.
window.Notification = new Proxy(Notification, { construct() { throw new TypeError('Illegal constructor'); } });
""".replace("KEYS", "{ p256dh: 'p', auth: 'a' }")


@pytest.fixture(scope="module")
async def node(start_module_cluster):
    return await start_module_cluster()


async def sign_up(browser, url, name, **options):
    window = await Window.open(browser, url, **options)
    await window.fill("Your name", name)
    await window.click("Start chatting")
    await window.until(f"{name} is signed in", "!!find('button', 'New chat')")
    return window


async def test_the_page_under_a_path_prefix(node, browser):
    async with PrefixProxy({"/chat": node.page_port(1)}) as proxy:
        base = proxy.origin + "/chat/"
        ann = await sign_up(browser, base, "Ann")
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

        bob = await sign_up(browser, invite, "Bob")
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
    await ann.call("Page.reload")
    await ann.until("it opens from the cache without the proxy", "!!window.chats && chats().includes('Łódź')")
    await ann.close()


async def test_two_installations_on_one_origin(node, browser):
    async with PrefixProxy({"": node.page_port(1), "/chat": node.page_port(1)}) as proxy:
        inner = await sign_up(browser, proxy.origin + "/chat/", "Inner")
        outer = await sign_up(browser, proxy.origin + "/", "Outer", context=inner.context)
        names = await outer.run("indexedDB.databases().then((all) => all.map(({ name }) => name).sort())")
        names = [name for name in names if " keys " not in name]
        assert names == ["martlet chat", "martlet chat /chat/"], "the root keeps the name of earlier releases"
        await find(inner, "Outer")
        await inner.fill("Message", "A draft")
        await inner.until("the draft is saved", "Object.values(localStorage).includes('A draft')")
        await outer.click("Settings")
        await sign_out_anyway(outer)
        await outer.until("the root is signed out", "!!find('textbox', 'Your name')")
        assert await outer.run("Object.values(localStorage).includes('A draft')")
        await inner.go(proxy.origin + "/chat/")
        await inner.until("the other one is still signed in", "!!find('button', 'New chat')")
        await inner.close()
        await outer.close()


async def test_user_ids_of_identity_providers(node, browser):
    origin = f"http://127.0.0.1:{node.page_port(1)}"
    ann = await Window.open(browser, f"{origin}/#token={node.token('a+b@example.org')}")
    await ann.until("Ann is signed in", "!!find('button', 'New chat')")
    bob = await Window.open(browser, f"{origin}/#token={node.token('auth0|5be0c1d2')}")
    await bob.until("Bob is signed in", "!!find('button', 'New chat')")
    await bob.run("location.hash = '@a+b@example.org'")
    await bob.say("Hello")
    await ann.until("the chat is listed", "openChat('auth0|5be0c1d2')")
    await bob.tick("Hello", "read")
    await ann.close()
    await bob.close()


async def test_notifications(node, browser):
    origin = f"http://127.0.0.1:{node.page_port(1)}"
    cleo = await sign_up(browser, origin + "/", "Cleo")
    await browser.call(
        "Browser.grantPermissions", permissions=["notifications"], origin=origin, browserContextId=cleo.context
    )
    await cleo.call("Page.addScriptToEvaluateOnNewDocument", source=PUSH_SERVICE)

    async def reload():
        await cleo.run("window.isOld = true")
        await cleo.call("Page.reload")
        await cleo.until("the page has reloaded", "!window.isOld && !!window.registered")

    await reload()
    await cleo.click("Settings")
    await cleo.until("the section opens", """(e => e && (e.click(), true))(
      [...document.querySelectorAll('summary')].find((e) => e.innerText.includes('Notifications')))""")
    await cleo.until("the server's key is known", "document.body.innerText.includes('Also when this page is closed')")
    await cleo.run("document.querySelector('[role=switch]').click()")
    first = await cleo.until("the page subscribes", "registered[0]")
    await cleo.run("localStorage.removeItem('test endpoint')")
    await reload()
    assert await cleo.until("it subscribes again after the browser dropped the subscription", "registered[0]") != first

    async def shows(*expected):
        async def probe():
            return await notifications(cleo, "body", "renotify") == [list(each) for each in expected]

        await poll(f"the notifications are {expected}", 20, probe)

    await shows()
    dan = await sign_up(browser, origin + "/", "Dan")
    await find(dan, "Cleo")
    for text in ("One", "Two"):
        await dan.say(text)
        await shows((text, True))
    await cleo.click("Back")
    await cleo.until("Cleo reads them", "openChat('Dan')")
    await shows()

    registrations = []

    def collect(method, parameters):
        if method == "ServiceWorker.workerRegistrationUpdated":
            registrations.extend(parameters["registrations"])

    async def registration():
        return registrations

    browser.handlers[cleo.session] = collect
    await cleo.call("ServiceWorker.enable")
    worker = (await poll("the worker is known", 20, registration))[0]["registrationId"]

    async def push(data):
        await cleo.call("ServiceWorker.deliverPushMessage", origin=origin, registrationId=worker, data=data)

    message = {"type": "message", "conversation_id": "c", "message_id": "m", "seq": 5, "body": "Pushed"}
    await push(json.dumps(message))
    await shows(("Pushed", True))  # although the page has focus
    await push(json.dumps(message | {"type": "clear", "seq": 4}))
    await push(json.dumps(message))
    await shows(("Pushed", False))  # an older clear leaves it, and a repeat makes no sound
    await push(json.dumps(message | {"type": "clear"}))
    await shows()

    # On a busy machine, Chromium can lose a notification that appears just after another was closed.
    async def has_default_text():
        if await notifications(cleo, "body", "renotify") == [["New message", True]]:
            return True
        await push("not JSON")

    await poll("a push without JSON shows the default text", 30, has_default_text, every=0.5)
    await cleo.close()
    await dan.close()
