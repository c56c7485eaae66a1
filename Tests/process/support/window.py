"""A browser window as a person uses it: things are found by their accessible names, and keys are pressed."""

import base64
import contextlib
import json

from checks import Failed, poll

# Names as assistive technology has them, as far as the page needs it.
SCRIPT = r"""
(() => {
  const isShown = (e) => e.checkVisibility ? e.checkVisibility() : !!e.offsetParent;
  const nameOf = (e) => (e.getAttribute('aria-label') ?? e.labels?.[0]?.innerText ?? e.innerText ?? '').trim();
  const kinds = {
    button: 'button, [role=button]', textbox: 'input:not([type=checkbox]), textarea', list: 'ul, [role=list]', feed: '[role=feed]',
  };
  window.find = (kind, name) => {
    const top = [...document.querySelectorAll('dialog[open]')].at(-1);
    return [...(top ?? document).querySelectorAll(kinds[kind])].find((e) => isShown(e) && nameOf(e) === name);
  };
  window.chats = () => [...(find('list', 'Chats')?.children ?? [])].map((item) => item.innerText.split('\n')[0]);
  window.openChat = (name) => {
    const item = [...(find('list', 'Chats')?.children ?? [])].find((item) => item.innerText.trim().startsWith(name));
    if (item) item.querySelector('a, button').click();
    return !!item;
  };
  window.articles = () => [...document.querySelectorAll('[role=feed][aria-label=Messages] article')];
  window.tickOf = (bubble) => bubble.querySelector('[role=img]')?.getAttribute('aria-label') ?? null;
  window.bubbles = () => articles().map((bubble) => {
    const text = bubble.querySelector('.text').cloneNode(true);
    text.querySelector('.foot')?.remove();
    return [text.textContent.trim(), tickOf(bubble)];
  });
  window.problems = [];
  document.addEventListener('securitypolicyviolation', (e) => problems.push(`${e.violatedDirective} ${e.blockedURI}`));
  addEventListener('error', (e) => problems.push(String(e.message)));
  addEventListener('unhandledrejection', (e) => problems.push(String(e.reason?.stack ?? e.reason)));
})()
"""
NO_WORKER = ";delete Navigator.prototype.serviceWorker"
KEYS = {"Enter": 13, "Escape": 27, "Tab": 9, "ArrowUp": 38, "ArrowDown": 40, "Backspace": 8}
CONTROL = 2


class Window:
    """One page of its own size and theme; with `context`, in the same profile as another window.

    A `lean` page needs less CPU time, for tests that do not concern loading or notifications: it has no service worker,
    and no list of what it has `requested`.
    """

    def __init__(self, browser, session, context):
        self.browser, self.session, self.context = browser, session, context
        self.requested = {}
        self.bytes = 0

    @classmethod
    async def open(cls, browser, url, context=None, width=1200, height=800, dark=False, phone=False, touch=False,
                   language=None, lean=False):
        context = context or (await browser.call("Target.createBrowserContext"))["browserContextId"]
        target = (await browser.call("Target.createTarget", url="about:blank", browserContextId=context))["targetId"]
        session = (await browser.call("Target.attachToTarget", targetId=target, flatten=True))["sessionId"]
        window = cls(browser, session, context)
        window.target = target
        browser.handlers[session] = window._event
        for domain in ("Page",) if lean else ("Page", "Runtime", "Network"):
            await window.call(f"{domain}.enable")
        if lean:
            window.requested = window.bytes = None
        # The shell lays the page out at its full size, but paints only a corner. Touches reach only what is painted.
        await window.call("Emulation.setDeviceMetricsOverride", width=width, height=height,
                          deviceScaleFactor=2 if phone else 1, mobile=phone,
                          dontSetVisibleSize=not (browser.full or touch))
        if touch:
            await window.call("Emulation.setTouchEmulationEnabled", enabled=True)
        if language:
            await window.call("Emulation.setUserAgentOverride", userAgent="Chrome", acceptLanguage=language)
        # Every window believes that somebody looks at it: a page marks as read what was seen only.
        await window.call("Emulation.setFocusEmulationEnabled", enabled=True)
        await window.call("Emulation.setEmulatedMedia", features=[
            {"name": "prefers-color-scheme", "value": "dark" if dark else "light"},
            {"name": "prefers-reduced-motion", "value": "no-preference" if browser.full else "reduce"}])
        await window.call("Page.addScriptToEvaluateOnNewDocument", source=SCRIPT + (NO_WORKER if lean else ""))
        await window.go(url)
        return window

    def _event(self, method, parameters):
        if method == "Network.requestWillBeSent":
            self.requested[parameters["requestId"]] = parameters["request"]["url"]
        elif method == "Network.webSocketCreated":
            self.requested[parameters["requestId"]] = parameters["url"]
        elif method == "Network.loadingFinished":
            self.bytes += parameters["encodedDataLength"]

    async def call(self, method, **parameters):
        if method.startswith("Network.") and self.requested is None:
            raise Failed(f"{method} needs a page that is not lean")
        return await self.browser.call(method, self.session, **parameters)

    async def go(self, url):
        await self.call("Page.navigate", url=url)
        await self.until("the page has loaded", "document.readyState === 'complete' && location.href !== 'about:blank'")

    async def reload(self):
        """Chromium responds to Page.reload while the old document can still run scripts."""
        await self.run("void (window.isReloading = true)")
        await self.call("Page.reload")
        await self.until("the new page has loaded", "!window.isReloading && document.readyState === 'complete'")

    async def run(self, script):
        """The value of a script, when its promise is kept."""
        result = await self.call("Runtime.evaluate", expression=script, awaitPromise=True, returnByValue=True)
        if "exceptionDetails" in result:
            raise Failed(f"{script[:200]}: {result['exceptionDetails'].get('exception', {}).get('description')}")
        return result["result"].get("value")

    async def until(self, what, script, seconds=30, every=0.03):
        """Waits until a script has a true value, and returns it. A failure includes the page's text."""
        try:
            return await poll(what, seconds, lambda: self.run(script), every)
        except Failed as failure:
            with contextlib.suppress(Exception):
                failure.add_note(f"  page: {await self.run('document.body.innerText.slice(-2000)')!r}")
            raise

    async def click(self, name, kind="button", seconds=30):
        click = "(e => !!e && !e.disabled && (e.focus(), e.click(), true))"
        await self.until(f"the {kind} {name!r} is enabled", f"{click}(find({kind!r}, {json.dumps(name)}))", seconds)

    async def fill(self, name, text):
        """Puts a text into a field, in the place of what is there."""
        await self.until(f"there is the field {name!r}",
                         f"(e => e ? (e.focus(), e.select(), true) : false)(find('textbox', {json.dumps(name)}))")
        await self.type(text)

    async def type(self, text):
        await self.call("Input.insertText", text=text)

    async def press(self, key, modifiers=0):
        more = {"text": "\r"} if key == "Enter" else {}
        code = KEYS.get(key) or ord(key.upper())
        for kind in ("keyDown", "keyUp"):
            await self.call("Input.dispatchKeyEvent", type=kind, key=key, windowsVirtualKeyCode=code,
                            modifiers=modifiers, **(more if kind == "keyDown" else {}))

    async def say(self, text):
        """Writes a message as somebody would: into the field, then Enter."""
        await self.fill("Message", text)
        await self.press("Enter")

    async def tick(self, text, state, seconds=30):
        """Waits until the own message with this text has this tick."""
        await self.until(f"{text[:40]!r} is {state}",
                         f"bubbles().some(([text, tick]) => text === {json.dumps(text)} && tick === {json.dumps(state)})", seconds)

    async def picture(self, path, kind="png", **options):
        await self.call("Page.bringToFront")
        answer = await self.call("Page.captureScreenshot", format=kind, **options)
        path.write_bytes(base64.b64decode(answer["data"]))

    async def close(self):
        await self.browser.call("Target.closeTarget", targetId=self.target)
