"""Getting back in, in the web chat, with Chromium's virtual authenticator."""

import re

import pytest

from account_steps import operator
from page_steps import new_person
from page_users import PHONE

# An IP address cannot have passkeys.
pytestmark = [pytest.mark.cluster(config={"encryption.default": True}), pytest.mark.stage(host="localhost")]

SECRET = "document.querySelector('.secret')?.textContent"


async def look(page, name):
    await page.photograph(name)
    text = await page.run("document.body.innerText")
    assert not re.search(r"\bkeys?\b", text, re.IGNORECASE), text


async def ann_with_a_chat(stage, has_prf, **options):
    """Ann has an encrypted chat with Bob, and adds a passkey from the banner."""
    [friend] = await stage.users("Bob")
    bob, ann = await friend.open(width=390, lean=True), await new_person(stage, "Ann", **options)
    await ann.call("WebAuthn.enable")
    features = {"hasResidentKey": True, "hasUserVerification": True, "isUserVerified": True, "hasPrf": has_prf}
    await ann.call(
        "WebAuthn.addVirtualAuthenticator",
        options={"protocol": "ctap2", "ctap2Version": "ctap2_1", "transport": "internal"} | features,
    )
    await ann.browser.call(
        "Browser.setPermission", permission={"name": "notifications"}, setting="prompt", browserContextId=ann.context
    )
    await bob.run(f"location.hash = '@{ann.user_id}'")
    await bob.shows("will be end-to-end encrypted")
    await bob.say("Hello Ann")
    ann.friend = bob
    await ann.shows("Hello Ann")
    await ann.shows("Add a passkey", ".account-banner")
    await look(ann, "banner")
    await ann.click("Secure your account")
    await ann.shows("With a passkey", "dialog")
    await look(ann, "secure")
    await ann.click("Add a passkey")
    return ann


async def lose(stage, page, path="/"):
    """The next device has nothing but the same passkeys."""
    await page.go(stage.origin + "/v1/server")
    await page.call("Storage.clearDataForOrigin", origin=stage.origin, storageTypes="all")
    await page.friend.say("Lost your phone?")
    await page.friend.tick("Lost your phone?", "sent")
    await page.go(stage.origin + path)


async def sign_in_with_passkey(page):
    await page.click("I have an account")
    await page.has(".qr")
    await look(page, "sign-in")
    await page.click("Sign in with a passkey")


async def reads_everything(page):
    await page.chat("Bob")
    await page.shows("Hello Ann", "article")
    await page.shows("Lost your phone?", "article")
    await look(page, "back")


async def look_as_contact(stage, ann):
    """What Bob sees after Ann has signed her lost phone out."""
    bob = ann.friend
    await ann.go(stage.origin + "/?again")
    await ann.chat("Bob")
    await ann.fill("Message", "New phone")
    await ann.click("Send")
    await bob.shows("New phone", "article")
    await bob.shows("Your safety number with Ann has changed.", ".security-banner")
    await look(bob, "contact")
    await bob.has(".doubt", False)
    await bob.tap(".security-banner button", "OK")
    await bob.say("Welcome back")
    await ann.shows("Welcome back", "article")
    await look(ann, "after")


async def open_section(page, name):
    await page.click("Settings")
    await page.tap("summary", name)


@pytest.mark.full_browser
async def test_a_passkey_brings_everything_back_also_after_the_secret_is_replaced(stage):
    ann = await ann_with_a_chat(stage, has_prf=True, **PHONE)
    await ann.shows("Your passkey is ready.")
    await ann.until(
        "only the offer of notifications is left",
        "[...document.querySelectorAll('.account-banner p button')].map((e) => e.innerText).join()"
        " === 'Turn on notifications'",
    )
    await look(ann, "notifications")
    await ann.tap(".account-banner [aria-label=Dismiss]")
    await ann.has(".account-banner", False)

    await lose(stage, ann)
    await sign_in_with_passkey(ann)
    await reads_everything(ann)

    await ann.back()
    await open_section(ann, "Devices")
    await ann.shows("This device", ".lines")
    await look(ann, "devices")
    await ann.tap(".lines button", "Sign out")
    await ann.tap("dialog .danger", "Sign out")
    await ann.until("there is a new code", SECRET)
    await look(ann, "signed-out")
    await look_as_contact(stage, ann)
    await ann.go(stage.origin + "/v1/server")
    await ann.go(stage.origin + "/")
    await ann.shows("no longer unlock your encrypted chats", ".account-banner")
    await ann.click("Secure your account")
    await ann.click("Renew")
    await ann.has(".passkeys .lacks", False)
    await ann.until("the reminder goes", "!document.body.innerText.includes('no longer unlock')")
    await lose(stage, ann)
    await sign_in_with_passkey(ann)
    await ann.chat("Bob")
    await ann.shows("Hello Ann", "article")

    url = (await operator(stage.cluster, "POST", f"/users/{ann.user_id}/reset"))["url"]
    await lose(stage, ann, "/#" + url.split("#")[1])
    await ann.fill("New password", "correct horse")
    await ann.click("Save")
    await ann.shows("Unlock with a passkey", "dialog")
    await look(ann, "reset")
    await ann.click("Unlock with a passkey")
    await ann.has("dialog[open]", False)

    await open_section(ann, "Passkeys")
    await ann.shows("Last used", ".passkeys")
    await look(ann, "settings")
    await ann.click("Add a passkey")
    await ann.shows("already has a passkey")
    await ann.click("Remove")
    await ann.tap("dialog button", "Remove")
    await ann.has(".passkeys li", False)
    await lose(stage, ann)
    await sign_in_with_passkey(ann)
    await ann.shows("It may have been removed.")


async def test_the_last_device_warns_before_it_signs_out(stage):
    ann = await ann_with_a_chat(stage, has_prf=True, lean=True, **PHONE)
    await ann.shows("Your passkey is ready.")
    await ann.click("Settings")
    await ann.click("Sign out")
    await ann.shows("the only device that has your encrypted chats", "dialog")
    await ann.until("the code is shown", SECRET)
    await ann.photograph_sizes("last-device")


@pytest.mark.slow
async def test_a_passkey_is_renewed_in_the_settings(stage):
    ann = await ann_with_a_chat(stage, has_prf=True)
    await ann.shows("Your passkey is ready.")
    await open_section(ann, "End-to-end encryption")
    await ann.click("Show recovery code")
    code = await ann.until("the code is shown", SECRET)

    await lose(stage, ann)
    await ann.click("I have an account")
    await ann.click("Use a recovery code")
    await ann.fill("Recovery code", code)
    await look(ann, "code")
    await ann.click("Sign in")
    await reads_everything(ann)
    await open_section(ann, "Devices")
    await ann.tap(".lines button", "Sign out")
    await ann.tap("dialog .danger", "Sign out")
    await ann.shows("no longer unlocks your encrypted chats", "dialog")
    await look(ann, "outdated")
    await ann.tap("dialog button", "Renew")
    await ann.has("dialog .error", False)
    await ann.click("Close")

    await lose(stage, ann)
    await sign_in_with_passkey(ann)
    await ann.chat("Bob")
    await ann.shows("Hello Ann", "article")


@pytest.mark.slow
async def test_a_passkey_without_prf_signs_in_and_the_page_says_that_it_cannot_unlock(stage):
    ann = await ann_with_a_chat(stage, has_prf=False, **PHONE)
    await ann.shows("can't unlock your encrypted chats. Keep your recovery code.")
    code = await ann.until("the recovery code follows", SECRET)
    await look(ann, "without-prf")

    await lose(stage, ann)
    await sign_in_with_passkey(ann)
    await ann.shows("You're signed in, but this passkey can't unlock")
    await look(ann, "locked")
    await ann.tap(".account-banner button", "Unlock encrypted chats")
    await ann.fill("Recovery code", code)
    await ann.click("Unlock")
    await ann.has("dialog[open]", False)
    await ann.until("the warning goes", "!document.body.innerText.includes('but this passkey')")
    await reads_everything(ann)
