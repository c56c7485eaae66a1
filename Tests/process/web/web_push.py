"""Stand-ins for a browser's part in Web Push. Chromium reaches a real push service only with Google's keys."""

from checks import poll
from providers import Providers

# Replace the word SUBSCRIPTION with the JSON of `Providers.subscription()`.
SUBSCRIPTION = """
PushManager.prototype.subscribe = async () => ({ toJSON: () => (SUBSCRIPTION) });
PushManager.prototype.getSubscription = async () => ({ unsubscribe: async () => true });
"""


class Payloads(Providers):
    """Keeps the payloads that its Web Push service has decrypted."""

    def __init__(self, directory):
        super().__init__(directory)
        self.payloads = []

    def _note(self, name, said, *more):
        super()._note(name, said, *more)
        if name == "webpush":
            self.payloads.append(said)


async def push_channel(page):
    """Returns a function that delivers a text to the page's service worker as a push."""
    registrations = []

    async def registration():
        return registrations

    page.browser.handlers[page.session] = lambda _, event: registrations.extend(event.get("registrations", []))
    await page.call("ServiceWorker.enable")
    worker = (await poll("the worker is known", 20, registration))[0]["registrationId"]
    origin = await page.run("location.origin")
    return lambda data: page.call("ServiceWorker.deliverPushMessage", origin=origin, registrationId=worker, data=data)
