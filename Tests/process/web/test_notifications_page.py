"""The web chat's notifications, from the switch in its settings through a node's push to what the browser shows."""

import json

import pytest

from checks import poll
from notifications import notifications
from page_steps import sign_up
from page_users import Stage
from providers import point
from push import configure
from web_push import Payloads, push_channel

pytestmark = pytest.mark.full_browser

# The browser's side of the push service. After it has dropped a subscription, it hands out the next one.
PUSH_SERVICE = """
const subscriptions = %s;
PushManager.prototype.getSubscription = async () => localStorage['test subscription'] && {
  toJSON: () => subscriptions[localStorage['test subscription']],
  unsubscribe: async () => localStorage.removeItem('test subscription'),
};
PushManager.prototype.subscribe = function ({ applicationServerKey }) {
  window.serverKey = [...new Uint8Array(applicationServerKey)];
  localStorage['test subscription'] ??= localStorage['test dropped'] ?? 0;
  return this.getSubscription();
};
window.registered = [];
const realFetch = fetch;
window.fetch = async (url, options) => {
  const response = await realFetch(url, options);
  if (String(url).endsWith('/push') && response.ok) registered.push(JSON.parse(options.body).endpoint);
  return response;
};
// As on Android.
window.Notification = new Proxy(Notification, { construct() { throw new TypeError('Illegal constructor'); } });
"""


@pytest.fixture
async def providers(cluster, tmp_path):
    providers = Payloads(str(tmp_path))
    await providers.start()
    await configure(cluster, providers)
    yield providers
    providers.stop()
    assert providers.faults == []


@pytest.fixture
async def stage(cluster, providers, browser):
    stage = Stage(cluster, browser)
    yield stage
    await stage.close()


async def shows(page, *expected):
    """Each notification is its title, its body and whether it makes a sound."""

    async def probe():
        assert sorted(await notifications(page, "title", "body", "renotify")) == [list(each) for each in expected]
        return True

    await poll(f"the notifications are {expected}", 20, probe)


async def subscribe_twice(stage, providers):
    """Returns the page of a user whose browser has dropped its first subscription."""
    second = providers.subscription()
    first = second | {"endpoint": second["endpoint"] + "-dropped"}
    page = await stage.open("/v1/server")
    profile = {"origin": stage.origin, "browserContextId": page.context}
    await stage.browser.call("Browser.grantPermissions", permissions=["notifications"], **profile)
    await page.call("Page.addScriptToEvaluateOnNewDocument", source=PUSH_SERVICE % json.dumps([first, second]))
    await page.go(stage.origin + "/")
    await sign_up(page, "Cleo")
    await page.click("Settings")
    await page.tap("summary", "Notifications")
    await page.shows("Also when this page is closed")
    await page.switch("Notify me of new messages")
    assert await page.until("the page subscribes", "registered[0]") == first["endpoint"]
    assert bytes(await page.run("serverKey")) == point(providers.vapid_key.public_key())
    await page.until("the worker is replaced", "navigator.serviceWorker.controller?.scriptURL.endsWith('?decrypts')")

    await page.run("localStorage.removeItem('test subscription'), localStorage['test dropped'] = 1")
    await page.go(stage.origin + "/?again")
    await page.until("it subscribes again", f"registered.includes({json.dumps(second['endpoint'])})")
    return page


async def test_notifications(stage, providers):
    page = await subscribe_twice(stage, providers)
    [dan] = await stage.users("Dan")
    cleo = await page.run("localStorage['martlet user']")
    await shows(page)
    for text in ("One", "Two"):
        await dan.send(cleo, text, recipient_type="user")
        await shows(page, ("Dan", text, True))
    await page.chat("Dan")
    await shows(page)

    push = await push_channel(page)
    message = {"type": "message", "conversation_id": "c", "message_id": "m", "seq": 5, "title": "Eve", "body": "Pushed"}
    await push(json.dumps(message))
    await shows(page, ("Eve", "Pushed", True))  # although the page has focus
    await push(json.dumps(message | {"type": "clear", "seq": 4}))
    await push(json.dumps(message))
    await shows(page, ("Eve", "Pushed", False))  # an older clear leaves it, and a repeat makes no sound

    async def pushed():
        return [each for each in providers.payloads if each.get("body") == "Are you there?"]

    await page.go(stage.origin + "/v1/server")
    await dan.send(cleo, "Are you there?", recipient_type="user")
    [payload, *_] = await poll("the node pushes to the closed page", 30, pushed)
    await push(json.dumps(payload))
    await shows(page, ("Dan", "Are you there?", True), ("Eve", "Pushed", False))
    for each in (payload, message):
        await push(json.dumps(each | {"type": "clear"}))
    await shows(page)

    # On a busy machine, Chromium can lose a notification that appears just after another was closed.
    async def has_default_text():
        if await notifications(page, "body", "renotify") == [["New message", True]]:
            return True
        await push("not JSON")

    await poll("a push without JSON shows the default text", 30, has_default_text, every=0.5)
