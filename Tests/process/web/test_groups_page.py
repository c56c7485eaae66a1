"""What the chat list of the web chat says about groups: who wants to join, and who wrote last."""

import pytest

from page_steps import LOCK, choose_person
from page_users import PHONE

pytestmark = [pytest.mark.cluster(config={"encryption.default": True}), pytest.mark.stage(lean=True)]


FIRST_HISTORY_FAILS = """{
  const real = fetch;
  window.fetch = (url, options) => {
    if (!String(url).includes("/messages?limit=1") || window.hasFailed) return real(url, options);
    window.hasFailed = true;
    return real(url.replace("limit=1", "limit=refused"), options);
  };
}"""


async def reload(page, user):
    """Without the saved view, the list knows only what the server says."""
    await page.go(user.stage.origin + "/v1/server")
    await page.run("localStorage.clear()")
    await page.go(f"{user.stage.origin}/#token={user.stage.cluster.token(user.id)}")


@pytest.mark.slow
async def test_join_requests_show_in_the_admins_list_and_take_one_approval(stage):
    ann, bob, cat = await stage.users("Ann", "Bob", "Cat")
    group = await ann.group("Club")
    anns = await ann.open("Club", width=390)
    await anns.shows("will be end-to-end encrypted")
    await anns.say("Alone")
    await anns.has(LOCK)
    await anns.click("Back")
    code = (await ann.call("POST", f"/groups/{group}/invites", {}))["code"]

    async def ask(user):
        return await stage.open(f"/?invite={code}#token={stage.cluster.token(user.id)}", width=390)

    bobs = await ask(bob)
    await bobs.shows("You've asked to join", ".security-banner")
    await anns.shows("1 person wants to join", ".row")
    await bobs.photograph("asked")
    await anns.photograph("request")
    await reload(anns, ann)
    await anns.shows("1 person wants to join", ".row")
    await anns.chat("Club")
    await anns.tap(".security-banner button", "Let in")
    await anns.has(".badge.requests", False)
    await anns.say("Welcome Bob")
    await bobs.shows("Welcome Bob", "article")

    await ann.call("PATCH", f"/groups/{group}", {"settings": {"approve_joins": True}})
    await anns.click("Back")
    cats = await ask(cat)
    await cats.shows("Request sent")
    # The list polls. This skips the wait.
    await anns.run("((now) => void (Date.now = () => now() + 15_000))(Date.now)")
    await anns.shows("1 person wants to join", ".row")
    await reload(anns, ann)
    await anns.shows("1 person wants to join", ".row")
    await bobs.has(".badge.requests", False)
    await anns.chat("Club")
    await anns.tap(".pinned", "wants to join")
    await anns.click("Approve")
    await anns.has(".badge.requests", False)
    await anns.press("Escape")
    await anns.say("Welcome Cat")
    await cats.chat("Club")
    await cats.shows("Welcome Cat", "article")


async def test_an_unencrypted_group_is_explained_and_a_new_device_shows_its_sender(stage):
    ann, bob = await stage.users("Ann", "Bob Plain")
    anns, bobs = await ann.open(**PHONE), await bob.open()
    await anns.click("New chat")
    await anns.click("New group")
    await anns.fill("Group name", "Alerts")
    await choose_person(anns, "Bob Plain")
    await anns.switch("End-to-end encryption")
    await anns.shows("Whoever runs the server can read the messages")
    await anns.photograph("plain-group")
    await anns.click("Create group")
    await anns.shows("This chat is not end-to-end encrypted", ".notice")
    await bobs.chat("Alerts")
    await bobs.click("Send without encryption")
    await bobs.say("Disk full")
    await anns.shows("Disk full", "article")
    await anns.fill("Message", "Turning the switch off was my consent")
    await anns.click("Send")
    await bobs.shows("was my consent", "article")
    [row] = (await ann.call("GET", "/conversations"))["conversations"]
    await ann.call("POST", f"/groups/{row['conversation_id']}/hooks", {"name": "Monitor"})
    await bobs.say("Disk fine")
    await anns.shows("Disk fine", "article")

    tablet = await stage.open("/logo.svg")
    await tablet.call("Page.addScriptToEvaluateOnNewDocument", source=FIRST_HISTORY_FAILS)
    await tablet.go(f"{stage.origin}/#token={stage.cluster.token(ann.id)}")
    await tablet.until("the row has a sender", "/Bob.?: Disk fine/.test(document.querySelector('.row')?.innerText)")
    assert await tablet.run("hasFailed")
