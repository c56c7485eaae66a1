"""A rolling upgrade under load, while browsers run the released page in encrypted chats and in a call.

The released Swift SDK writes too. One node is rolled back on the way. The files are in a bucket.
A backup that the release has made is restored at the end.

The first run builds the released package, unless MARTLET_OLD_BINARY names a released program.
"""

import asyncio
import contextlib
import os
import subprocess

import pytest

from call_support import devices_script, plays
from checks import poll
from client import Client, Sender, verify
from cluster import BINARY
from encrypted_clients import MARKER, files_with
from fault_reports import set_aside
from javascript import bundle
from page_steps import LOCK, create_group, send_picture, shows_messages, shows_picture, sign_up, start_chat
from page_users import Page
from released_build import released_program
from released_terminal import ReleasedTerminal
from stored_files import assert_served, config_of, prepare_restore, share
from test_call_page import browser, permit  # noqa: F401

VERSION = "document.querySelector('meta[name=page-version]')?.content"
DRAFT = "find('textbox', 'Message')?.value === 'Half a thought'"

pytestmark = [pytest.mark.slow, pytest.mark.timeout(3 * 3600)]


async def replace(cluster, number, program):
    async def is_healthy():
        views = [await cluster.admin(each, "/cluster") for each in cluster.numbers]
        return not any(view["under_replicated"] or view["unavailable"] for view in views)

    await cluster.tool("stop", str(number))
    cluster.environment["MARTLET_BINARY"] = program
    await cluster.start(number)
    await cluster.ready(number)
    await poll(f"the cluster is healthy after the restart of node {number}", 60, is_healthy)


async def watch_health(cluster, seen):
    """Records who is set aside in each view. A probation lasts for 20 seconds, so none falls between two views."""
    while True:
        views = await asyncio.gather(*(cluster.admin(n, "/cluster") for n in cluster.numbers), return_exceptions=True)
        seen += [set_aside(view) for view in views if isinstance(view, dict)]
        await asyncio.sleep(0.5)


@pytest.fixture
async def stack():
    async with contextlib.AsyncExitStack() as stack:
        yield stack


async def test_nothing_is_lost_and_pages_keep_their_drafts(
    start_cluster, browser, bucket, stack, tmp_path  # noqa: F811
):
    old = os.environ.get("MARTLET_OLD_BINARY") or str(released_program())
    config = {"encryption.default": True, "limits.drain_ms": 2000} | bucket.config
    cluster = await start_cluster(nodes=3, config=config, environment={"MARTLET_BINARY": old})
    origins = [f"http://127.0.0.1:{cluster.client_port(number)}" for number in cluster.numbers]
    pages = ann, bob, cat = [await Page.open(browser, origin) for origin in origins]
    released_page = await ann.run(VERSION)
    if released_page == bundle().with_name("version.txt").read_text():
        pytest.skip("the page has not changed since this release")
    is_new = f"![undefined, {released_page!r}].includes({VERSION})"
    for page, name in zip(pages, ("Ann", "Bob", "Cat"), strict=True):
        await sign_up(page, name)
    await start_chat(ann, "Bob")
    await ann.say("Only for Bob")
    await ann.has(LOCK)
    for number, page in enumerate((ann, bob)):
        await permit(page, "granted", "microphone", "camera")
        await page.run(devices_script(number))
    await ann.click("Video call")
    await bob.click("Answer")

    async def see_each_other():
        await asyncio.gather(plays(ann, [1], [1]), plays(bob, [0], [0]))

    async def hear_each_other():
        await asyncio.gather(plays(ann, [1]), plays(bob, [0]))

    await see_each_other()
    # They go on chatting beside the call.
    for page in (ann, bob):
        await page.press("Escape")
        await page.has(".call-bar [role=timer]")
    terminal = await stack.enter_async_context(ReleasedTerminal.running(old, cluster, tmp_path / "store"))
    await create_group(ann, "Club", "Bob", "Cat", terminal.NAME)
    texts = []

    async def talk(when):
        for number, page in enumerate(pages):
            texts.append(f"{when} from {number} {MARKER}")
            await page.say(texts[-1])
            if len(texts) == 1:
                await asyncio.gather(bob.chat("Club"), cat.chat("Club"))
            for reader in pages:
                await shows_messages(reader, *texts)
            await terminal.reads(texts[-1])
        texts.append(f"{when} from Swift {MARKER}")
        terminal.say(texts[-1])
        for reader in pages:
            await shows_messages(reader, *texts)

    await talk("Before")
    backed_up = len(texts)
    files = [await share(cluster, 3_000_000)]
    await start_chat(cat, "Ann")
    await send_picture(cat, 200, "An old picture")
    await cat.chat("Club")
    backup = [old, "backup", *bucket.backup(), "--config", config_of(cluster)]
    await asyncio.to_thread(subprocess.run, backup, check=True)
    seen = []
    watch = asyncio.create_task(watch_health(cluster, seen))
    people = [f"user{number}" for number in range(6)]
    for person in people:
        await (await Client(cluster, person, 1).open()).close()
    senders = [Sender(cluster, each, people[at - 1], node=1 + at % 3, pause=0.05) for at, each in enumerate(people)]
    load = [asyncio.create_task(sender.run()) for sender in senders]
    for step, (number, program) in enumerate([(1, BINARY), (2, BINARY), (2, old), (2, BINARY), (3, BINARY)]):
        await asyncio.gather(replace(cluster, number, program), talk(f"During restart {step}"))
        await talk(f"After restart {step}")
        await hear_each_other()
        files.append(await share(cluster, 100_000))
        await assert_served(cluster, files)
    for page in (ann, bob):
        await page.click("Return to call")
    await see_each_other()
    await ann.click("Hang up")
    await bob.shows("This call has ended.", ".toast")
    for sender in senders:
        sender.stop()
    await asyncio.gather(*load)
    assert [sender.errors for sender in senders if sender.errors] == []
    assert await verify(cluster, senders) > 100
    assert [await page.run(is_new) for page in pages] == [False] * 3

    # Bob opens a second tab, which runs the new page beside the released one.
    tab = await Page.open(browser, origins[1], context=bob.context)
    await tab.until("the new page runs", is_new, 20)
    await tab.chat("Club")
    texts.append(f"From the new tab {MARKER}")
    await tab.say(texts[-1])
    for reader in (tab, *pages):
        await shows_messages(reader, *texts)

    # Ann takes the offer to reload, and Bob reloads by himself. Cat keeps the released page.
    for page in (ann, bob):
        await page.fill("Message", "Half a thought")
    await ann.click("Reload")
    await bob.call("Page.reload")
    for page in (ann, bob):
        await page.until("the new page runs", is_new, 60)
        await page.chat("Club")
        await page.until("the draft is in the field", DRAFT)
        assert await page.run("location.search") == ""
        await page.has(LOCK)
    await talk("In both versions")
    await send_picture(ann, 320, "A picture")
    for page in pages:
        await shows_picture(page, 320)
        await page.has(".security-banner, .doubt, .failed", False)
        assert await page.run("problems") == []
    assert not await cat.run(is_new)
    await bob.chat("Ann")
    await shows_messages(bob, "Only for Bob")
    await ann.chat("Cat")
    await shows_picture(ann, 200)
    assert files_with(MARKER, cluster.directory) == []
    assert all(bucket.keys(media) for media, _, _ in files)
    assert watch.cancel() and seen and not any(seen), "no healthy node is set aside"

    await cluster.tool("down")
    for key in bucket.keys(files[0][0]):
        bucket.server.client.delete_object(Bucket=bucket.name, Key=key)
    await prepare_restore(cluster, 3, *bucket.backup(), "--take-over")
    await cluster.up()
    await assert_served(cluster, files[:1])
    del texts[backed_up:]
    for page in pages:
        await page.chat("Club")
        await shows_messages(page, *texts)
    await talk("After the restore")
