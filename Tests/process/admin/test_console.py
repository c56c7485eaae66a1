"""An operator's first week in the console, on three nodes of which one is killed."""

import json
import os
import pathlib

import pytest

from administration import Operator, sign_up
from api_steps import create_group, send
from checks import poll
from window import Window

MARKUP = "<img src=x onerror=alert(1)>"
# Clicks a link or button with this label: in the open dialog, or in the row or report that contains `within`.
CLICK = """((label, within) => {
  const root = document.querySelector('dialog[open]') ?? document;
  const rows = [...root.querySelectorAll('tr, article')];
  const places = within ? rows.filter((e) => e.innerText.includes(within)) : [root];
  const found = places.flatMap((e) => [...e.querySelectorAll('a, button')])
    .find((e) => e.innerText.trim() === label && !e.disabled && !e.closest('[inert]'));
  found?.click();
  return !!found;
})"""


class Console:
    def __init__(self, window):
        self.window = window

    async def clicks(self, *steps):
        """One job. A step is a label, or a label and the text of its row."""
        assert len(steps) <= 4
        for step in steps:
            label, within = (step, "") if isinstance(step, str) else step
            await self.window.until(f"{step} can be clicked", f"{CLICK}({json.dumps(label)}, {json.dumps(within)})", 60)
            await self.window.run("new Promise((resolve) => setTimeout(resolve))")

    async def shows(self, text, is_shown=True):
        script = f"document.body.innerText.includes({json.dumps(text)}) === {json.dumps(is_shown)}"
        await self.window.until(f"{text!r} is shown: {is_shown}", f"!document.querySelector('[inert]') && {script}", 60)
        assert not await self.window.run("document.querySelector('main img, dialog img')")

    async def done(self):
        await self.window.until("the dialog closes", "!document.querySelector('dialog')", 60)

    async def picture(self, name):
        """Saves the page at desktop and phone size if MARTLET_PICTURES names a folder."""
        if folder := os.environ.get("MARTLET_PICTURES"):
            for width, height in ((390, 900), (1200, 900)):
                await self.window.call(
                    "Emulation.setDeviceMetricsOverride", width=width, height=height, deviceScaleFactor=1, mobile=False
                )
                await self.window.picture(pathlib.Path(folder) / f"{name}-{width}.png")


@pytest.mark.cluster(nodes=3, partitions=4)
async def test_the_first_week(cluster, browser):
    admin = Operator(cluster)
    ann, ben, eve = [await sign_up(admin, name, device_name="Laptop") for name in ("Ann Lee", "Ben Müller", MARKUP)]
    group = await create_group(cluster, ann["token"], "Sales", [ben["user_id"], eve["user_id"]])
    for text in ("harmless", "buy now " + MARKUP, "abuse"):
        message = await send(cluster, eve["token"], group, text)
        report = {"reason": MARKUP} | ({"text": "decrypted"} if text == "abuse" else {})
        assert (
            await cluster.rest(2, "POST", f"/v1/messages/{message}/report", report, token=ben["token"])
        ).status == 201
    code = (await cluster.rest(1, "POST", f"/v1/groups/{group}/invites", token=ann["token"])).json["code"]

    await cluster.rest(1, "POST", f"/v1/groups/{group}/hooks", {"name": "Alerts"}, token=ann["token"])

    async def gets(person, status):
        async def probe():
            answers = [await cluster.rest(n, "GET", "/v1/users/me", token=person["token"]) for n in (1, 2)]
            return all(answer.status == status for answer in answers)

        await poll(f"{person['user_id']} gets {status} on both nodes", 60, probe)

    origin = f"http://127.0.0.1:{cluster.admin_port(1)}/"
    window = await Window.open(browser, origin + "#/people")
    console = Console(window)
    await console.shows("martlet console")
    assert await window.run("getComputedStyle(document.querySelector('nav')).display") == "flex", "it has its styles"
    await console.picture("sign-in")
    await window.go(f"{origin}#token={admin.cookie}")
    await console.shows("Healthy")
    assert admin.cookie not in await window.run("location.href")
    await window.until("the charts are drawn", "document.querySelector('#charts path')?.getAttribute('d')")

    await console.clicks(("Drain", "node2"), "Drain")
    await console.done()
    assert (await cluster.admin(2, "/node"))["progress"]["state"] in ("draining", "drained")
    await console.clicks(("Undrain", "node2"), "Undrain")
    await console.done()
    await cluster.ready(2)

    await cluster.kill(3)
    await console.clicks("People")
    await console.shows(MARKUP)
    await console.picture("people")
    await window.fill("Search by name, username or ID", "mull")
    await console.shows("Ann Lee", False)
    await console.clicks("Ben Müller", "Reset password", "Reset password")
    assert "#reset=" in await window.until("there is a link", "find('textbox', 'Reset link')?.value", 60)
    await console.picture("reset")
    await console.clicks("Close")

    await console.clicks("People", "Ben Müller", "Suspend")
    await window.fill("Reason", "left " + MARKUP)
    await console.clicks("Suspend")
    await console.shows("left " + MARKUP)
    await console.picture("person")
    await gets(ben, 403)
    await console.clicks("Unsuspend", "Unsuspend")
    await gets(ben, 200)
    await console.done()
    await console.clicks("Sign out", "Sign out")
    await console.shows("No device is signed in.")
    await gets(ben, 401)

    await console.clicks("Reports")
    await console.shows("Unverified")
    await console.picture("reports")
    for label, text in (("Dismiss", "harmless"), ("Delete message", "buy now"), ("Suspend sender", "abuse")):
        await console.clicks((label, text), label)
        await console.done()
        await console.shows(text, False)
    await gets(eve, 403)
    history = (await cluster.rest(2, "GET", f"/v1/conversations/{group}/messages?order=asc", token=ann["token"])).json
    assert [message.get("content") for message in history["messages"][1:]] == ["harmless", None, "abuse"]

    await console.clicks("Invites")
    await console.shows("Sales")
    await console.picture("invites")
    await console.clicks(("Revoke", "Sales"), "Revoke")
    await console.shows("No valid invites.")
    assert (await cluster.rest(2, "POST", f"/v1/invites/{code}/join", user="stranger")).status == 404

    await console.clicks("Groups", "Sales", ("Make owner", "Ben"), "Make owner")
    await console.done()
    await console.shows("Admin")
    await console.picture("group")
    await console.clicks(("Revoke", "Alerts"), "Revoke")
    await console.done()
    await console.shows("No webhooks.")
    await console.clicks(("Remove", "Ann"), "Remove")
    await console.done()
    await console.clicks("Close group", "Close group")
    await console.shows("Closed")
    members = (await Operator(cluster, 2).ok("GET", "/groups/{}", group))["members"]
    assert {member["user_id"]: member["role"] for member in members} == {
        ben["user_id"]: "owner",
        eve["user_id"]: "member",
    }

    await console.clicks("People")
    await window.fill("Search by name, username or ID", "img")
    await console.clicks(MARKUP, "Erase", "Erase")
    await console.done()
    await gets(eve, 410)

    await console.clicks("Audit")
    for text in ("Erased a person", "Drained a node", "Revoked an invite", "127.0.0.1"):
        await console.shows(text)
    await console.picture("audit")

    await console.clicks("Cluster", ("Replace", "node3"), "Replace")
    await console.done()
    await window.until("node3 is given up", "!find('button', 'Replace')", 60)
    assert (await cluster.admin(1, "/cluster/members/node3"))["state"] == "dead"
    await console.picture("cluster")
    assert await window.run("problems") == []
