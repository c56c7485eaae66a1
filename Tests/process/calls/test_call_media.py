"""Calls with martlet.js between real browsers and nodes. call_speed.py measures how fast all this happens."""

import json
import shutil

import pytest

from call_support import CHROMIUM_OPTIONS, FIREFOX_PACKAGES, Cast, all_play, calling_firefox, create_group, talk
from chromium import Browser
from window import Window

pytestmark = [pytest.mark.browser, pytest.mark.cluster(nodes=3, config={"encryption.default": True})]

RELEASED = "fake.live() === 0 && fake.open() === 0"


@pytest.fixture(scope="module")
async def chromium(tmp_path_factory):
    browser = Browser(tmp_path_factory.mktemp("chromium"), CHROMIUM_OPTIONS, full=False)
    await browser.start()
    yield browser
    await browser.stop()
    shutil.rmtree(browser.directory, ignore_errors=True)


@pytest.fixture
async def cast(module_cluster, chromium):
    cast = Cast(module_cluster, chromium)
    yield cast
    assert await cast.close() == []


@pytest.mark.slow
@pytest.mark.packages(*FIREFOX_PACKAGES)
async def test_chromium_and_firefox_call_each_other(cast, tmp_path):
    async with calling_firefox(tmp_path) as page:
        ann, bob = await cast.add(), await cast.add(page, node=2)
        for caller, callee in [(ann, bob), (bob, ann)]:
            before = await callee.run("[fake.requests.length, fake.connections.length]")
            await caller.dial(callee, video=True)
            await callee.until("globalThis.call?.ringing")
            assert await callee.run("[fake.requests.length, fake.connections.length]") == before
            assert await caller.run("[call.state, fake.open()]") == ["calling", 0]
            await callee.answer(video=True)
            await all_play([ann, bob], video=True)
            assert await caller.run("call.encrypted") and await callee.run("call.encrypted")

            await caller.run("call.setScreen(true)")
            await callee.until("fake.screens().some((it) => it.width === 1280 && it.height === 720 && it.wrong < 0.05)")
            assert await caller.run(f"(call.hangUp(), {RELEASED})")
            await callee.until(f"call.state === 'ended' && {RELEASED}")
        assert await cast.close() == []


async def test_four_people_on_video_and_a_removal(cast):
    ann, bob, cat, dan = everybody = await cast.several(4)
    group = await create_group(ann, [bob, cat, dan], encrypted=True)
    await talk(group, everybody, video=True)

    await bob.run("(call.setMuted(true), call.setCamera(false))")
    await ann.plays([cat, dan], [cat, dan])
    assert await bob.run("fake.live()") == 1
    await bob.run("(call.setMuted(false), call.setCamera(true))")
    await ann.plays([bob, cat, dan], [bob, cat, dan])

    # Dan's client ignores the news. The server keeps his seat in what it tells Cat, and tells Ann nothing at all.
    await dan.run("void (lie = (frame) => frame.type === 'pong' && frame)")
    await cat.run("void (lie = (frame) => frame.type !== 'call' && frame)")
    await ann.run("void (lie = (frame) => !['call', 'group'].includes(frame.type) && frame)")
    await ann.run(f"chat.groups.remove({json.dumps(group)}, {json.dumps(dan.id)})")
    for member in (ann, bob, cat):
        await member.until("fake.open() === 2", seconds=10)
    await dan.plays([])
    await all_play([ann, bob, cat], video=True)


async def test_a_dishonest_server_gets_no_media(cast):
    ann, bob = await cast.several(2)
    group = await create_group(ann, [bob], encrypted=True)

    # It adds a member of its own, whose client takes a seat without a signature.
    eve = await cast.add(encryption=False, before="lie = (frame) => frame.type !== 'group' && frame")
    await ann.run(f"chat.request('POST', '/v1/groups/{group}/members', {json.dumps({'user_ids': [eve.id]})})")
    await talk(group, [ann, bob])
    await eve.dial(group)
    await ann.until("peers() === 'connected,unverified'")
    await bob.until("peers() === 'connected,unverified'")
    assert await eve.run("[fake.heard(), fake.connections.filter((each) => each.remoteDescription).length]") == [[], 0]
    eves = await ann.run("call.participants[1].session_id")
    assert not await ann.run(f"written.some((frame) => frame.to_session === {json.dumps(eves)})")
    evil_key = await eve.run("JSON.parse(written.find((frame) => frame.hello).hello).key")
    earlier = await bob.run("written.find((frame) => frame.hello).hello")
    await eve.run("call.hangUp()")

    async def rejoin(change):
        await bob.run("call.hangUp()")
        await ann.until("peers() === ''")
        await ann.run(f"void (written.length = 0, lie = (frame) => {{ {change}; return frame; }})")
        await bob.answer()

    seat = "const seat = frame.seats?.[1], hello = seat && JSON.parse(seat.hello); if (seat) seat.hello = "
    swapped, stripped = f"{{ ...hello, key: {json.dumps(evil_key)} }}", "{ key: hello.key, time: hello.time }"
    for hello in (swapped, stripped, earlier):
        await rejoin(seat + f"JSON.stringify({hello})")
        await ann.until("peers() === 'unverified'")
        assert await ann.run("[fake.open(), written.some((frame) => frame.type === 'call_signal')]") == [0, False]
        assert await bob.run("fake.heard()") == []

    # Bob repeats his first box only because Ann has not accepted it.
    await bob.run("written.length = 0")
    await rejoin("if (frame.box) frame.box = (frame.box[0] === 'A' ? 'B' : 'A') + frame.box.slice(1)")
    await bob.until("written.filter((frame) => frame.n === 1).length > 2")
    assert await ann.run("fake.open()") == 0
    assert not await bob.run("written.some((frame) => /fingerprint|candidate/.test(JSON.stringify(frame)))")
    await ann.run("void (lie = (frame) => frame)")
    await all_play([ann, bob])


async def test_the_server_cannot_downgrade_a_call(cast):
    ann, bob = await cast.several(2)
    await ann.run(f"chat.send({json.dumps(bob.id)}, 'This turns encryption on')")
    await ann.run("""((real) => void (globalThis.fetch = async (url, options) => {
      const response = await real(url, options);
      if (!/\\/conversations\\/[^/]+(\\/encryption)?(\\?|$)/.test(url) || !response.ok) return response;
      const lie = { ...await response.json(), encrypted: false, generation: 0, epoch: 0, entries: [] };
      return Response.json(lie, { headers: { 'martlet-cluster': 'ours' } });
    }))(fetch)""")
    assert await ann.refusal(f"dial({json.dumps(bob.id)})") == "encryption_rollback"
    await ann.until(RELEASED)
    assert not await ann.run("written.some((frame) => frame.type === 'call_join')")


async def test_a_plain_call_is_authenticated_once_the_chat_is_encrypted(cast):
    ann, bob = await cast.several(2, encryption=True)
    assert await ann.refusal(f"dial({json.dumps(bob.id)}, {{ require_encryption: true }})") == "not_encrypted"
    await talk(bob, [ann, bob])
    assert not await ann.run("call.encrypted")
    await ann.run(f"chat.encrypt({json.dumps(bob.id)})")
    for each in (ann, bob):
        await each.until("call.encrypted && peers() === 'connected'")
    await all_play([ann, bob])


async def test_a_second_tab_calls_with_the_browsers_own_devices(cast):
    ann, bob = await cast.several(2)
    window = await Window.open(cast.chromium, await ann.run("location.href"), context=ann.page.context)
    tab = await cast.add(window, name="Person 0")
    assert (tab.id, await tab.run("sockets.length")) == (ann.id, 0)
    await tab.run("delete navigator.mediaDevices.getUserMedia")
    await tab.dial(bob, video=True)
    await bob.answer()
    await tab.plays([bob])
    await bob.until("document.querySelector('video')?.videoWidth > 0")
    assert await ann.run("[call.state, call.ringing]") == ["available", False]

    cast.callers.remove(tab)
    await tab.page.close()
    await bob.until(f"call.state === 'ended' && {RELEASED}", seconds=20)


async def speak_in_turns(callers):
    """Checks every direction. Encoding all 56 streams at once would take more than two cores."""
    for caller in callers:
        await caller.until(f"peers() === {json.dumps(','.join(['connected'] * (len(callers) - 1)))}", seconds=60)
    for speaker in callers:
        await speaker.run("fake.speak(true)")
        for listener in callers:
            await listener.plays([] if listener is speaker else [speaker])
        await speaker.run("fake.speak(false)")


@pytest.mark.slow
async def test_eight_people_on_audio_and_no_ninth(cast):
    *eight, ninth = everybody = await cast.several(9)
    for caller in everybody:
        await caller.run("fake.speak(false)")
    await eight[0].dial(await create_group(eight[0], everybody[1:], encrypted=True))
    for caller in eight[1:]:
        await caller.answer()
    await speak_in_turns(eight)
    assert await ninth.refusal("call.accept()") == "call_full"
    assert await ninth.run(RELEASED)
    await eight.pop().run("call.hangUp()")
    await ninth.until("call.participants.length === 7")
    await ninth.answer()
    await speak_in_turns([*eight, ninth])


@pytest.mark.slow
async def test_a_call_outlasts_a_silent_socket_and_a_timed_out_seat(cast):
    ann, bob = await cast.several(2)
    await talk(bob, [ann, bob])
    await ann.run("void (lie = (frame) => (globalThis.timedOut ||= frame.timed_out?.length, frame))")
    await bob.run("void (WebSocket.prototype.isCut = true, call.setMuted(true), call.setMuted(false))")
    await ann.until("globalThis.timedOut", seconds=90)
    await all_play([ann, bob])
    await bob.run("void (WebSocket.prototype.isCut = false, call.setMuted(true))")
    await ann.until("call.participants[0]?.muted", seconds=60)
    assert await ann.run("[peers(), fake.connections.length]") == ["connected", 1]


async def test_the_sound_continues_when_the_leader_dies(cast):
    ann, bob = await cast.several(2)
    await ann.run(f"chat.send({json.dumps(bob.id)}, 'Hello')")
    conversation = await ann.run(f"chat.conversation({json.dumps(bob.id)}).then((row) => row.conversation_id)")
    leader, _ = await cast.cluster.leader(conversation)
    await bob.run("chat.close()")
    await bob.page.go(bob.blank_page())
    await bob.start(url=f"http://127.0.0.1:{cast.cluster.client_port(leader)}", name="Person 1")
    await talk(bob, [ann, bob])

    await ann.run(f"void (stopWatching = fake.watchTone({bob.number}))")
    await cast.cluster.kill(leader)
    try:
        await bob.run("call.setCamera(true)")
        await ann.plays([bob], [bob])
        assert await ann.run("stopWatching()") < 500
        assert await ann.run("fake.connections.length") == await bob.run("fake.connections.length") == 1
        await bob.run("call.hangUp()")
        await ann.until(f"call.state === 'ended' && {RELEASED}")
    finally:
        await cast.cluster.start(leader)
