"""Scanning and pasting links, and asking another device, in the web chat. Chromium's fake camera shows a file."""

import base64

import pytest

from chromium import Browser
from page_steps import create_group, sign_up
from page_users import PHONE

pytestmark = pytest.mark.cluster(config={"encryption.default": True})

CODE = "document.querySelector('.code')?.textContent"
# The page's QR code as a camera sees it: small, tilted and dull. One byte of brightness for each pixel.
FRAME = """(async () => {
  const image = new Image(), svg = new XMLSerializer().serializeToString(document.querySelector('.qr'));
  await new Promise((onload) => Object.assign(image, { onload, src: 'data:image/svg+xml,' + encodeURIComponent(svg) }));
  const context = new OffscreenCanvas(640, 480).getContext('2d');
  context.fillStyle = '#777';
  context.fillRect(0, 0, 640, 480);
  context.translate(320, 240);
  context.rotate(0.2);
  context.filter = 'contrast(0.6) blur(0.5px)';
  context.drawImage(image, -160, -160, 320, 320);
  const grey = context.getImageData(0, 0, 640, 480).data.filter((_, index) => index % 4 === 0);
  return btoa(Array.from(grey, (value) => String.fromCharCode(value)).join(''));
})()"""


@pytest.fixture
async def browser(request, tmp_path):
    camera = tmp_path / "camera.y4m"
    film(camera, bytes(640 * 480))
    options = ["--use-fake-device-for-media-stream", f"--use-file-for-fake-video-capture={camera}"]
    # The headless shell has a camera only if it grants every request.
    full = bool(request.node.get_closest_marker("full_browser"))
    options += [] if full else ["--use-fake-ui-for-media-stream"]
    browser = Browser(tmp_path / "chromium", options, full=full)
    await browser.start()
    browser.camera = camera
    yield browser
    await browser.stop()


def film(path, brightness):
    path.write_bytes(b"YUV4MPEG2 W640 H480 F10:1 Ip A1:1 C420jpeg\nFRAME\n" + brightness + b"\x80" * (640 * 240))


async def scan(stage, page, shown, setting="granted"):
    await shown.has(".qr")
    film(stage.browser.camera, base64.b64decode(await shown.run(FRAME)))
    await stage.browser.call(
        "Browser.setPermission", permission={"name": "camera"}, setting=setting, browserContextId=page.context
    )
    await page.click("Scan a QR code")


async def paste(page, text):
    await page.fill("Invite or device link", text)
    await page.click("Open link")


async def ann_with_a_group(stage, **options):
    ann = await stage.open("/", **options)
    await sign_up(ann, "Ann")
    await create_group(ann, "Club")
    await ann.fill("Message", "Hello")
    await ann.click("Send")
    await ann.has("article [aria-label=waiting]", False)
    return ann


@pytest.mark.full_browser
async def test_an_invite_is_scanned_and_other_links_are_explained(stage):
    ann, bob = await ann_with_a_group(stage), await stage.open("/", **PHONE)
    await ann.info()
    await ann.tap("dialog .item", "Invite link")
    link = await ann.until("the link is there", "document.querySelector('.invite input')?.value")
    await sign_up(bob, "Bob")
    await bob.click("New chat")
    await bob.photograph("new-chat")
    await bob.click("Scan or paste a link")
    for text, problem in [
        (link.replace(stage.origin, "https://chat.example"), "another server, "),
        (link.split("#")[0][:-1], "incomplete"),
        ("Hello", "isn't an invite or device link"),
    ]:
        await paste(bob, text)
        await bob.shows(problem, "dialog .error")
    assert not any("zxing" in url or "chat.example" in url for url in bob.requested.values())

    await scan(stage, bob, ann, "denied")
    await bob.shows("Can't use the camera", "dialog .error")
    await bob.photograph("no-camera")
    await bob.run("""((get) => void (navigator.mediaDevices.getUserMedia = async (wanted) =>
      window.camera = await get(wanted)))(navigator.mediaDevices.getUserMedia.bind(navigator.mediaDevices))""")
    await scan(stage, bob, ann)
    await bob.shows("Club", ".about-talk")
    await bob.until("the camera is off", "!camera.active")
    await bob.fill("Message", "Scanned")
    await bob.click("Send")
    await ann.shows("Scanned", "article")


async def test_devices_are_linked_by_a_scan_by_asking_and_by_a_pasted_link(stage):
    ann, tablet = await ann_with_a_group(stage, **PHONE), await stage.open("/")
    await tablet.click("I have an account")
    await ann.click("Back")
    # Where the user expects an invite, a scan is not enough.
    await ann.click("New chat")
    await ann.click("Scan or paste a link")
    await scan(stage, ann, tablet)
    await ann.shows("Type the code that it shows", "dialog")
    await ann.go(stage.origin + "/?again")
    await ann.click("Settings")
    await ann.tap("summary", "Devices")
    await ann.photograph("devices")
    await ann.click("Scan or paste a link")
    await scan(stage, ann, tablet)
    await ann.shows("your account, all your chats and your recovery code", "dialog")
    await ann.photograph("scanned")
    await ann.click("Link device")
    await tablet.chat("Club")
    await tablet.shows("Hello", "article")
    await ann.click("Close")

    async def locked_device():
        page = await stage.open("/", **PHONE)
        await page.click("I have an account")
        await ann.fill("Link a device", await page.until("there is a code", CODE))
        await ann.click("Link device")
        await page.tap(".account-banner button", "Unlock encrypted chats")
        await page.has("dialog .qr")
        return page

    phone = await locked_device()
    await phone.photograph("unlock")
    await phone.click("Ask my other devices")
    for page in [ann, tablet]:
        await page.shows("all your encrypted chats and your recovery code", "dialog")
    await phone.photograph("asking")
    await ann.photograph("prompt")
    await tablet.photograph("prompt-wide")
    await tablet.click("Decline")
    await phone.shows("declined", "dialog .error")
    await ann.has("dialog", False)
    await phone.click("New code")
    await ann.fill("Code on the new device", "0000-0000-0000")
    await ann.click("Unlock")
    await ann.shows("incorrect", "dialog .error")
    await ann.fill("Code on the new device", await phone.until("there is a code", CODE))
    await ann.click("Unlock")
    await phone.shows("Hello", ".side")
    await tablet.has("dialog", False)

    for _ in range(2):
        await ann.tap("summary", "Devices")
        await ann.run("new Promise(requestAnimationFrame)")
    laptop = await locked_device()
    await laptop.run("(navigator.clipboard.writeText = async (text) => window.copied = text, 0)")
    await laptop.click("Copy link")
    await ann.click("Scan or paste a link")
    await paste(ann, await laptop.until("the link is copied", "window.copied"))
    await ann.fill("Link a device", "0000-0000")
    await ann.photograph("pasted")
    await ann.click("Unlock the other device")
    await ann.shows("incorrect", "dialog .error")
    await ann.fill("Link a device", await laptop.run(CODE))
    await ann.click("Unlock the other device")
    await laptop.shows("Hello", ".side")
