"""The web chat's notifications, from the switch in its settings through a node's push to what the browser shows."""

import json

import pytest

from checks import poll
from notifications import notifications
from page_steps import sign_up
from page_users import Page
from providers import point
from push import configure
from web_push import Payloads, push_channel

pytestmark = [pytest.mark.full_browser, pytest.mark.stage(on="pushing_cluster")]

# The browser's side of the push service. Each subscription has a new number, and the second one's endpoint is real.
PUSH_SERVICE = """
const real = %s;
PushManager.prototype.getSubscription = async () => {
  const { number, key } = JSON.parse(localStorage['test subscription'] ?? '{}');
  return number && {
    options: { applicationServerKey: new Uint8Array(key).buffer },
    toJSON: () => ({ ...real, endpoint: real.endpoint + (number === 2 ? '' : '-' + number) }),
    unsubscribe: async () => localStorage.removeItem('test subscription'),
  } || null;
};
PushManager.prototype.subscribe = async function ({ applicationServerKey }) {
  if (localStorage['test refuses']) throw new DOMException('', 'AbortError');
  const key = window.serverKey = [...new Uint8Array(applicationServerKey)];
  const next = () => localStorage['test count'] = +(localStorage['test count'] ?? 0) + 1;
  localStorage['test subscription'] ??= JSON.stringify({ number: next(), key });
  return this.getSubscription();
};
window.registered = [];
const realFetch = fetch;
window.fetch = async (url, options) => {
  const response = await realFetch(url, options);
  if (options?.method === 'PUT' && String(url).endsWith('/push') && response.ok) {
    registered.push(JSON.parse(options.body).endpoint);
    window.lastPush = { url, headers: options.headers };
  }
  return response;
};
// As on Android.
window.Notification = new Proxy(Notification, { construct() { throw new TypeError('Illegal constructor'); } });
"""
HIDE = "void Object.defineProperty(document, 'hidden', { value: true })"
RETURN = "document.dispatchEvent(new Event('visibilitychange'))"
RECORD_REPORTS = """{
  const post = ServiceWorker.prototype.postMessage;
  window.reports = [];
  ServiceWorker.prototype.postMessage = function (data) {
    if (data.type === 'message') reports.push(data.body);
    post.call(this, data);
  };
}"""


@pytest.fixture
async def providers(cluster, tmp_path):
    providers = Payloads(str(tmp_path))
    await providers.start()
    await configure(cluster, providers)
    yield providers
    providers.stop()
    assert providers.faults == []


@pytest.fixture
def pushing_cluster(cluster, providers):
    return cluster


async def shows(page, *expected):
    """Each notification is its title, its body and whether it makes a sound."""

    async def probe():
        assert sorted(await notifications(page, "title", "body", "renotify")) == [list(each) for each in expected]
        return True

    await poll(f"the notifications are {expected}", 20, probe)


async def subscribe_twice(stage, providers):
    """Returns the page of a user whose browser has dropped its first subscription."""
    subscription = providers.subscription()
    page = await stage.open("/v1/server")
    profile = {"origin": stage.origin, "browserContextId": page.context}
    await stage.browser.call("Browser.grantPermissions", permissions=["notifications"], **profile)
    await page.call("Page.addScriptToEvaluateOnNewDocument", source=PUSH_SERVICE % json.dumps(subscription))
    await page.go(stage.origin + "/")
    await sign_up(page, "Cleo")
    await page.click("Settings")
    await page.tap("summary", "Notifications")
    await page.shows("Also when this page is closed")
    await page.switch("Notify me of new messages")
    assert await page.until("the page subscribes", "registered[0]") == subscription["endpoint"] + "-1"
    assert bytes(await page.run("serverKey")) == point(providers.vapid_key.public_key())
    await page.until("the worker is replaced", "navigator.serviceWorker.controller?.scriptURL.endsWith('?decrypts')")

    await page.run("localStorage.removeItem('test subscription')")
    await page.go(stage.origin + "/?again")
    await page.until("it subscribes again", f"registered.includes({json.dumps(subscription['endpoint'])})")
    return page


async def second_tab_is_quiet(stage, page, dan, cleo):
    """`page` shows the chat with Dan. A message of Eve's shows that the hidden tab has dealt with his."""
    [eve] = await stage.users("Eve")
    other = await Page.open(stage.browser, stage.origin + "/", context=page.context)
    await other.shows("Dan", ".side")
    await other.run(HIDE)
    for tab in (page, other):
        await tab.run(RECORD_REPORTS)
    await dan.send(cleo, "Watched", recipient_type="user")
    await other.shows("Watched", ".side")
    await eve.send(cleo, "Unseen", recipient_type="user")
    for tab in (page, other):
        await tab.until("the tab reports a message", "reports.includes('Unseen')")
        assert await tab.run("reports") == ["Unseen"]
    await other.close()
    await page.chat("Eve")
    await shows(page)


async def keeps_its_subscription(stage, page, cleo):
    async def renews(cause="0"):
        count = int(await page.run("localStorage['test count']"))
        await page.run(f"{cause}, {RETURN}")
        await page.until("it registers a new subscription", f"registered.at(-1)?.endsWith('-{count + 1}')")

    await renews("localStorage['test subscription'] = JSON.stringify({ number: 99, key: [4] })")  # another server key
    await page.run("fetch(lastPush.url, { method: 'DELETE', headers: lastPush.headers }).then(() => 0)")
    await renews()

    await page.run("location.hash = ''")
    await page.run(f"localStorage.removeItem('test subscription'), localStorage['test refuses'] = 1, {RETURN}")
    await page.shows("Notifications have stopped", ".account-banner.warns")
    await page.photograph_sizes("notifications-stopped")
    await page.run("localStorage.removeItem('test refuses')")
    await page.click("Turn on notifications")
    await page.has(".account-banner.warns", False)

    profile = {"origin": stage.origin, "browserContextId": page.context}
    await stage.browser.call("Browser.setPermission", permission={"name": "notifications"}, setting="denied", **profile)
    await page.shows("Notifications have stopped", ".account-banner.warns")
    await stage.browser.call("Browser.grantPermissions", permissions=["notifications"], **profile)
    await page.has(".account-banner.warns", False)

    [fay] = await stage.users("Fay")
    await fay.send(cleo, "Hello", recipient_type="user")
    await page.until("the repair has ended", "localStorage['martlet push'] && localStorage['test subscription']")
    await page.run("localStorage.removeItem('martlet push')")  # as if the page had closed before storing it
    await page.go(f"{stage.origin}/?next#token={stage.cluster.token(fay.id)}")
    await page.shows("Turn on notifications", ".account-banner")
    await page.until("the next user does not inherit the subscription", "!localStorage['test subscription']")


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
    await second_tab_is_quiet(stage, page, dan, cleo)

    push = await push_channel(page)
    message = {"type": "message", "conversation_id": "c", "message_id": "m", "seq": 5, "title": "Eve", "body": "Pushed"}
    await push(json.dumps(message))
    await shows(page, ("Eve", "Pushed", True))  # although the page has focus
    await push(json.dumps(message))
    await shows(page, ("Eve", "Pushed", False))  # a repeat makes no sound

    async def pushed():
        return [each for each in providers.payloads if each.get("body") == "Are you there?"]

    await page.go(stage.origin + "/v1/server")
    await push("not JSON")
    default = ("Martlet", "New message", True)
    await shows(page, ("Eve", "Pushed", False), default)
    await dan.send(cleo, "Are you there?", recipient_type="user")
    [payload, *_] = await poll("the node pushes to the closed page", 30, pushed)
    await push(json.dumps(payload))
    await shows(page, ("Dan", "Are you there?", True), ("Eve", "Pushed", False), default)
    await push(json.dumps(payload | {"change": "deleted", "read": {"c": 5}}))
    await shows(page, ("Dan", "This message was deleted.", False), default)
    await page.go(stage.origin + "/#" + payload["conversation_id"])
    await shows(page, default)

    await keeps_its_subscription(stage, page, cleo)
