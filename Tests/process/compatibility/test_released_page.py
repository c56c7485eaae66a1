"""The current node and page continue from the data directories and browser stores of releases (see released_page.py).

The tests of a release share one node and each user's one device, so they run in the order of this file.
"""

import json
import pathlib
import subprocess

import pytest

import browser_store
from encrypted_clients import files_with
from page_steps import LOCK, send_picture, shows_messages, shows_picture, shows_results
from page_users import Page
from released_data import FLOOR, PARTITIONS
from released_page import NAMES, cut_off, recovery_code

FIXTURES = pathlib.Path(__file__).parent / "fixtures"
FEATURE_LEVELS = {"b561689": 5, "caa1f614": 6, "d93cadf7": 7, "49e3da27": 8, "cc091b3c": 9}
DIRECT = ("Hello, Bob", "こんにちは 🎉", "Corrected", "Harbour")
GROUP = ("Who comes?", "Count me in", "While Ann was away", "Thanks for adding me", "Written offline")
DRAFT = "find('textbox', 'Message')?.value === 'Half a thought'"

pytestmark = pytest.mark.packages("xz-utils")


@pytest.fixture(scope="module", params=FEATURE_LEVELS)
def release(request):
    return request.param


@pytest.fixture(scope="module")
def directory(release, tmp_path_factory):
    directory = tmp_path_factory.mktemp("released")
    subprocess.run(["tar", "-xf", FIXTURES / f"{release}-page.tar.xz", "-C", directory, "--no-same-owner"], check=True)
    return directory


@pytest.fixture(scope="module")
def facts(directory):
    return json.loads((directory / "expected.json").read_text())


@pytest.fixture(scope="module")
async def upgraded(start_module_cluster, directory):
    config = {"encryption.default": True}
    cluster = await start_module_cluster(partitions=PARTITIONS, directory=directory, config=config)
    yield cluster
    await cluster.tool("kill", "1")


@pytest.fixture(scope="module")
def origin(upgraded):
    return f"http://127.0.0.1:{upgraded.page_port(1)}"


@pytest.fixture(scope="module")
async def pages(browser, directory, origin):
    """Each user's browser, with its store restored. None has opened the web chat yet."""
    pages = [await Page.open(browser, browser_store.idle_address(origin)) for _ in NAMES]
    for name, page in zip(NAMES, pages, strict=True):
        await browser_store.write(page, origin, (directory / f"{name}.json").read_text())
    yield pages
    await browser.reset()


@pytest.fixture(autouse=True)
async def no_errors(pages):
    yield
    for page in pages:
        assert await page.run("problems.splice(0)") == []


async def test_the_saved_list_messages_and_draft_appear_without_the_server(pages, origin):
    ann = pages[0]
    async with cut_off(ann):
        await ann.go(origin)
        await ann.shows("Half a thought", ".side")
        await ann.shows("Written offline", ".side")
        await ann.chat("Bob")
        await shows_messages(ann, *DIRECT)
        await ann.until("the draft is in the field", DRAFT)
        await ann.chat("Club")
        await ann.shows("Count me in", "article")
        assert not await ann.run(f"document.body.innerText.includes({json.dumps(GROUP[2])})")
        assert await ann.run("problems") == []
        await ann.go(browser_store.idle_address(origin))


async def test_a_device_catches_up_and_sends_its_unsent_message(pages, origin):
    ann = pages[0]
    await ann.go(origin)
    await ann.chat("Club")
    await shows_messages(ann, *GROUP)
    await ann.tick("Written offline", "sent")
    await ann.until("each chat is listed once", "chats().sort().join() === 'Bob,Club'")
    await ann.has(LOCK)
    await ann.has(".security-banner, .doubt, .failed", False)
    await ann.chat("Bob")
    await shows_picture(ann, 300)
    await ann.until("the draft is in the field", DRAFT)


async def test_history_is_decrypted_with_the_stored_keys(pages, origin):
    """The saved view holds plaintext, so it is removed first."""
    bob = pages[1]
    assert await bob.run("localStorage.getItem('martlet view')")
    await bob.run("localStorage.removeItem('martlet view')")
    await bob.go(origin)
    await bob.chat("Ann")
    await shows_messages(bob, *DIRECT)
    await shows_picture(bob, 300)
    await bob.chat("Club")
    await shows_messages(bob, *GROUP)
    await bob.has(".security-banner, .doubt", False)


async def test_the_settings_stay_and_a_late_member_reads_only_later_messages(release, pages, origin):
    cat = pages[2]
    await cat.go(origin)
    await cat.click("Einstellungen")
    text_size = "115%" if FEATURE_LEVELS[release] >= 8 else "100%"
    assert await cat.run("document.documentElement.style.fontSize") == text_size
    await cat.pick("Sprache", "English")
    await cat.click("Back")
    await cat.chat("Club")
    await shows_messages(cat, *GROUP[3:])


async def test_the_chats_continue_at_the_released_level_or_the_floor(release, pages, upgraded, facts):
    ann, bob, cat = pages
    await ann.click("Send")
    await bob.chat("Ann")
    await shows_messages(bob, *DIRECT, "Half a thought")
    await ann.tick("Half a thought", "read")
    await send_picture(cat, 320, "After the upgrade")
    for page in (ann, bob):
        await page.chat("Club")
        await shows_picture(page, 320)
    assert files_with("After the upgrade", upgraded.directory) == []
    assert facts["feature_level"] == FEATURE_LEVELS[release]
    assert (await upgraded.admin(1, "/cluster"))["feature_level"] == FLOOR


async def test_the_recovery_code_is_unchanged(pages, facts):
    assert await recovery_code(pages[0]) == facts["recovery_code"]


async def test_a_poll_keeps_its_votes_and_its_star(release, pages):
    if FEATURE_LEVELS[release] < 6:
        pytest.skip("this release has no polls")
    _, bob, cat = pages
    await bob.chat("Cat")
    await shows_results(bob, "0,1")
    await bob.has(".bubble .star")
    await cat.chat("Bob")
    await shows_results(cat, "0,1*")
    await cat.tap(".poll-option", "Sea")
    await shows_results(bob, "1,0")


async def test_a_new_device_reads_the_archive_and_what_was_sent_to_the_standby(release, pages, browser, origin, facts):
    """Ann's earlier device is closed before the last message, which only her standby can therefore receive."""
    if FEATURE_LEVELS[release] < 6:
        pytest.skip("this release has no standbys, and its recovery code does not sign in")
    ann, bob, _ = pages
    await ann.go(browser_store.idle_address(origin))
    await bob.chat("Ann")
    await bob.say("To the standby")
    await bob.tick("To the standby", "sent")
    await bob.go(browser_store.idle_address(origin))
    phone = await Page.open(browser, origin)
    await phone.click("I have an account")
    await phone.click("Use a recovery code")
    await phone.fill("Recovery code", facts["recovery_code"])
    await phone.click("Sign in")
    await phone.chat("Bob")
    await shows_messages(phone, *DIRECT, "Half a thought", "To the standby")
    await shows_picture(phone, 300)
