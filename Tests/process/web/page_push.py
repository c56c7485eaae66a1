"""Notifications of the web chat while nobody has it open, from the switch in its settings to what the browser shows.

    Tests/process/run page_push

The push service is a stand-in: Chromium reaches a real one only with its maker's keys. All else is real: the page
registers, a node encrypts and sends, and the page's service worker gets what was decrypted.
"""

import asyncio
import json
import tempfile

from checks import check, equal, main, poll, say
from chromium import Browser
from cluster import Cluster
from notifications import LOCK_SHOWING
from providers import Providers
from push import configure
from webchat import address, find, sign_up
from window import Window

# What a browser's push service would give to the page.
SUBSCRIPTION = """
PushManager.prototype.subscribe = async function (options) {
  window.keyOfServer = btoa(String.fromCharCode(...new Uint8Array(options.applicationServerKey)));
  return { toJSON: () => (SUBSCRIPTION) };
};
PushManager.prototype.getSubscription = async () => ({ unsubscribe: async () => true });
"""


class Payloads(Providers):
    """Keeps what it decrypts for the browser."""

    def __init__(self, directory):
        super().__init__(directory)
        self.payloads = []

    def _note(self, name, said, *more):
        super()._note(name, said, *more)
        if name == "webpush":
            self.payloads.append(said)


async def device(cluster, page):
    """This device, as the page's own session sees it."""
    found = await page.run("""(async () => {
      const store = await new Promise(done => { const ask = indexedDB.open('martlet chat'); ask.onsuccess = () => done(ask.result); });
      const session = await new Promise(done => { const ask = store.transaction('martlet').objectStore('martlet').get('session');
        ask.onsuccess = () => done(ask.result); });
      const answer = await fetch('/v1/users/me/devices', { headers: { authorization: 'Bearer ' + session.token } });
      return (await answer.json()).devices.find(each => each.current);
    })()""")
    return found


async def shown(browser):
    """The notifications that the page's worker has put up. Call it once before the push (see notifications.py)."""
    targets = (await browser.call("Target.getTargets", filter=[{}]))["targetInfos"]
    worker = next(target["targetId"] for target in targets if target["type"] == "service_worker")
    session = (await browser.call("Target.attachToTarget", targetId=worker, flatten=True))["sessionId"]
    answer = await browser.call(
        "Runtime.evaluate", session, awaitPromise=True, returnByValue=True,
        expression=f"{LOCK_SHOWING}; navigator.locks.request('test notifications', () => registration.getNotifications())"
                   ".then(all => all.map(each => [each.title, each.body]))")
    return answer["result"]["value"]


async def test():
    with tempfile.TemporaryDirectory(prefix="martlet-page-push-", ignore_cleanup_errors=True) as directory:
        providers = Payloads(directory)
        await providers.start()
        async with Cluster(3).running() as cluster:
            await configure(cluster, providers)
            browser = Browser(f"{directory}/browser")
            await browser.start()
            try:
                await notifications(cluster, browser, providers)
            finally:
                await browser.stop()
        equal(providers.faults, [], "every request was well formed, signed and decryptable")
        providers.stop()


async def notifications(cluster, browser, providers):
    bob = await sign_up(browser, cluster, 1, "Bob")
    origin = address(cluster, 1, "")
    await browser.call("Browser.grantPermissions", permissions=["notifications"], origin=origin, browserContextId=bob.context)
    subscription = {key: value for key, value in providers.subscription().items() if key != "provider"}
    await bob.run(SUBSCRIPTION.replace("SUBSCRIPTION", json.dumps(subscription)))
    await bob.run("navigator.serviceWorker.ready.then(() => 0)")
    await bob.click("Settings")
    await bob.until("the section opens", "(e => e && (e.click(), true))("
                    "[...document.querySelectorAll('summary')].find(e => e.innerText.includes('Notifications')))")
    await bob.until("the switch is there", "(e => e ? (e.click(), true) : false)(document.querySelector('[role=switch]'))")

    async def registered():
        return ((await device(cluster, bob)) or {}).get("push")
    equal((await poll("the device is registered", 10, registered))["provider"], "webpush", "one switch registers the browser for Web Push")
    check(await bob.run("keyOfServer.length") == 88, "with the cluster's public key")

    # A page of another node's origin hands payloads to the worker, as the browser would: the chat itself is closed.
    rest = await Window.open(browser, address(cluster, 2, "/logo.svg"), context=bob.context)
    registrations = []
    handler = browser.handlers[rest.session]

    def event(method, parameters):
        if method == "ServiceWorker.workerRegistrationUpdated":
            registrations.extend(parameters["registrations"])
        handler(method, parameters)
    browser.handlers[rest.session] = event
    await rest.call("ServiceWorker.enable")
    await bob.close()

    ann = await sign_up(browser, cluster, 2, "Ann Lindqvist")
    await find(ann, "Bob")
    await ann.say("Are you there?")

    async def told():
        return providers.payloads
    payload = (await poll("the push service gets a notification", 20, told))[0]

    async def deliver(payload):
        await rest.call("ServiceWorker.deliverPushMessage", origin=origin, registrationId=registrations[0]["registrationId"], data=json.dumps(payload))
    equal(await shown(browser), [], "nothing is shown before the push")
    await deliver(payload)
    found = await poll("the browser shows it", 10, lambda: shown(browser))
    equal(found, [["Ann Lindqvist", "Are you there?"]], "a notification has the sender's name and the text")
    await deliver({**payload, "type": "clear"})

    async def cleared():
        return not await shown(browser)
    await poll("what was read elsewhere goes away", 10, cleared)
    say("ok   what was read elsewhere goes away")
    await asyncio.gather(rest.close(), ann.close())


if __name__ == "__main__":
    main(test, 300)
