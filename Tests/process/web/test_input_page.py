"""The page changes nothing silently: videos, animations, long texts and pastes, as the recipient gets them."""

import base64
import json

import pytest

from administration import Operator
from javascript import ROOT
from page_steps import sign_up, start_chat
from page_users import Stage, picture

pytestmark = [
    pytest.mark.cluster(config={"encryption.default": True, "limits.media_bytes_max": 100_000}),
    pytest.mark.stage(on="shared_cluster"),
]

# The content security policy does not let a script fetch a `blob:` URL.
KEEP_BLOBS = """window.blobs = new Map();
(create => URL.createObjectURL = (blob) => (url => (blobs.set(url, blob), url))(create(blob)))(URL.createObjectURL);
window.fileAt = async (url) => blobs.get(url) ?? await (await fetch(url)).blob(); 0"""
FRAMES = """async (url) => {
  const file = await fileAt(url), decoder = new ImageDecoder({ data: await file.arrayBuffer(), type: file.type });
  await decoder.tracks.ready;
  await decoder.decode({ frameIndex: 3 });
  return [file.type, decoder.tracks.selectedTrack.frameCount, (await file.text()).includes('Secretville')];
}"""

# The share of its duration at which a video is after a jump to its middle.
SEEK = """(video) => new Promise((done) => {
  video.pause();
  video.onseeked = () => done(video.currentTime / video.duration);
  video.currentTime = video.duration / 2;
})"""


@pytest.fixture
async def pair(request, stage, module_cluster, browser):
    """The pages of two people, with their chat open."""
    if request.param == "plain":
        ann, bob = await stage.users("Ann", "Bob")
        await bob.send(ann, "Hi")
        yield await ann.open("Bob"), await bob.open("Ann")
        return
    encrypted = Stage(module_cluster, browser)
    sender, recipient = await encrypted.open("/"), await encrypted.open("/")
    await sign_up(sender, "Ann")
    await sign_up(recipient, "Bob")
    await start_chat(sender, "Bob")
    await sender.say("Hi")
    await recipient.chat("Ann")
    yield sender, recipient
    await encrypted.close()


def file(content, name, kind=""):
    """A script for `Page.attach`."""
    data = f"Uint8Array.from(atob('{base64.b64encode(content).decode()}'), (letter) => letter.charCodeAt(0))"
    return f"new File([{data}], '{name}', {{ type: '{kind}' }})"


def sample(name):
    return (ROOT / "Tests" / "web" / "media" / name).read_bytes()


async def send(sender, recipient, script, caption):
    await sender.attach(script)
    await sender.fill("Caption", caption)
    await sender.click("Send")
    await sender.has(".outbox", False)
    await recipient.shows(caption, "article")


async def paste(page, text, script):
    """Returns whether the browser may insert the text."""
    return await page.run(f"""(async () => {{
      const clipboardData = new DataTransfer();
      clipboardData.items.add(await ({script}));
      clipboardData.setData('text/plain', {json.dumps(text)});
      const event = new ClipboardEvent('paste', {{ clipboardData, bubbles: true, cancelable: true }});
      return find('textbox', 'Message').dispatchEvent(event);
    }})()""")


@pytest.mark.parametrize(
    ("pair", "videos"),
    [
        ("plain", ["tags.mp4", "drone.mp4", "fragments.mp4", "drone.mkv", "live.webm"]),
        # The location is removed before a file is encrypted, so one video of each media type is enough.
        ("encrypted", ["tags.mp4", "drone.mkv"]),
    ],
    indirect=["pair"],
    ids=["plain", "encrypted"],
)
async def test_animations_move_and_videos_play_without_their_location(pair, videos):
    sender, recipient = pair
    await recipient.run(KEEP_BLOBS)
    for kind, claimed in {"png": "image/apng", "webp": "", "avif": "image/avif", "gif": "image/jpeg"}.items():
        await send(sender, recipient, file(sample(f"moving.{kind}"), f"moving.{kind}", claimed), kind)
        image = "articles().at(-1).querySelector('.frame img:not(.preview)')"
        url = await recipient.until("the picture is shown", f"(e => e?.naturalWidth === 48 && e.src)({image})")
        assert await recipient.run(f"({FRAMES})('{url}')") == [f"image/{kind}", 4, False]

    for name in videos:
        await send(sender, recipient, file(sample(name), name, "video/mp4" if "mp4" in name else "video/webm"), name)
        await recipient.tap(".frame")
        video = "document.querySelector('.viewer video')"
        await recipient.until(f"{name} plays", f"(e => e?.videoWidth === 48 && e.readyState >= 2)({video})")
        text = await recipient.run(f"fileAt({video}.src).then((file) => file.text())")
        assert len(text) > 500
        assert "48.83" not in text
        if name == "tags.mp4":
            assert await recipient.run(f"({SEEK})({video})") == pytest.approx(0.5, abs=0.01)
        await recipient.press("Escape")
        await recipient.has(".viewer", False)


async def test_warnings_before_sending_and_pastes(stage):
    ann, bob = await stage.users("Ann", "Bob")
    chat = (await bob.send(ann, "Hi"))["conversation_id"]
    page = await ann.open("Bob")
    await page.attach(file(sample("drone.mp4").replace(b"Good morning", b"At 52.520012"), "trip.mp4", "video/mp4"))
    await page.shows("trip.mp4 may reveal the location", "[role=alert]")

    await page.fill("Caption", "a" * 2_224)
    await page.shows("224 characters too long", "[role=alert]")
    await page.press("Enter")
    await page.photograph_sizes("caption")
    assert await page.run("find('textbox', 'Caption').value.length") == 2_224
    caption = "\t" + "😀" * 1_999
    await page.fill("Caption", caption)
    await page.click("Send")
    await page.has(".outbox", False)
    await bob.sees(f"/conversations/{chat}/messages", lambda found: found["messages"][0].get("media"))
    assert [json.loads(message["content"])["text"] for message in (await bob.history(chat))[1:]] == [caption]

    table = "\tQ1\tQ2\nNorth\t1\t"
    assert await paste(page, table, picture(40, 40))
    await page.say(table + "\n")
    await bob.sees(f"/conversations/{chat}/messages", lambda found: found["messages"][0]["content"] == table)
    await page.shows("\tQ1\tQ2", "article .text")
    await page.photograph_sizes("table")
    assert not await paste(page, "/home/ann/screen.png", picture(40, 40))
    await page.has(".outbox img")


async def test_an_animation_is_not_shrunk_to_fit_the_limit(module_cluster, browser):
    stage = Stage(module_cluster, browser)
    (cleo,) = await stage.users("Cleo")
    await cleo.group("Choir")
    page = await cleo.open("Choir")
    whole, chunk = sample("moving.png"), (100_000).to_bytes(4, "big") + b"fdAT" + bytes(100_004)
    await page.attach(file(whole[:-12] + chunk + whole[-12:], "long.png", "image/png"))
    await page.shows("long.png is too large", "[role=alert]")
    await stage.close()


async def refuses(page, label, text, count):
    await page.fill(label, text)
    await page.shows(f"This text is {count} character", "[role=alert]")
    assert await page.run(f"(e => [e.value, e.checkValidity()])(find('textbox', '{label}'))") == [text, False]
    await page.photograph_sizes(label.replace(" ", "-"))


async def test_fields_keep_a_text_that_is_too_long(stage):
    (ann,) = await stage.users("Ann")
    page = await ann.open()
    await page.fill("Search", "a" * 520)
    await page.shows("8 characters too long", "[role=alert]")
    await page.photograph_sizes("search")
    await page.click("Clear")
    await page.has("[role=alert]", False)

    await page.click("Settings")
    await refuses(page, "About", "a" * 150, 10)
    await page.click("Save")
    await page.fill("About", "😀" * 140)
    await page.click("Save")
    await ann.sees("/users/me", lambda me: me.get("about") == "😀" * 140)
    await page.click("Back")

    await page.click("New chat")
    await page.click("New group")
    await refuses(page, "Group name", "語" * 86, 1)
    await page.fill("Group name", "語" * 85)
    await page.click("Create group")
    await page.shows("語" * 85, ".about-talk")


async def test_the_console_keeps_a_text_that_is_too_long(stage):
    cluster = stage.cluster
    page = await stage.open("/logo.svg")
    await page.go(f"http://127.0.0.1:{cluster.admin_port(1)}/#token={Operator(cluster).cookie}")
    await page.shows("Healthy")
    await page.tap("nav a", "People")
    await refuses(page, "Search by name, username or ID", "ü" * 130, 2)
    await page.tap("nav a", "Groups")
    await page.click("New group")
    await refuses(page, "Name", "a" * 300, 44)


async def test_a_password_that_an_earlier_page_cut_still_signs_in(stage):
    password, owner = "two oars and a boat " * 60, await stage.open("/")
    await sign_up(owner, "Ida")
    await owner.click("Settings")
    await owner.click("Sign out")
    await owner.fill("Username", "ida.cut")
    await owner.fill("New password", password[:256])
    await owner.click("Save and sign out")
    await owner.click("I have an account")
    await owner.click("Use a password")
    await owner.fill("Username", "ida.cut")
    await owner.fill("Password", "x" + password[:299])
    await owner.click("Sign in")
    await owner.shows("Incorrect username or password", "[role=alert]")
    await owner.fill("Password", password)
    await owner.click("Sign in")
    await owner.has(".side .search")
