"""The README's pictures: people who chat on real nodes. Started by tools/pictures."""

import argparse
import asyncio
import io
import pathlib
import subprocess
import tempfile

from PIL import Image, ImageDraw, ImageFont

from checks import main, say
from chromium import Browser
from cluster import ROOT, Cluster
from webchat import address, find, send_file, sign_up
from window import Window

FOLDER = ROOT / "docs" / "pictures"
BACKGROUND = "#dfe5ef"
GAP = 24
FRAMES_A_SECOND = 8

TALK = [
    ("ann", "Morning! Did the cluster survive the night?"),
    ("bob", "It did. I pulled the plug on node 2 at breakfast"),
    ("bob", "and nobody noticed"),
    ("ann", "Not even the people who were typing?"),
    ("bob", "Not one lost message 🐦"),
    ("ann", "Then let us show it at the lake. I bring the *boat*, you bring three laptops and a very long cable."),
    ("bob", "Saturday?", "lake"),
    ("ann", "Deal"),
]
# An evening at a lake, for the talk: drawn, so that it belongs to nobody.
LAKE = """
window.lake = async () => {
  const canvas = Object.assign(document.createElement('canvas'), {width: 1200, height: 620}), c = canvas.getContext('2d');
  const fill = (from, to, stops) => {
    const colours = c.createLinearGradient(0, from, 0, to);
    stops.forEach((colour, at) => colours.addColorStop(at / (stops.length - 1), colour));
    c.fillStyle = colours;
  };
  const hills = (height, colours, ...tops) => {
    fill(200, 380, colours);
    c.beginPath();
    c.moveTo(0, 380);
    c.lineTo(0, 380 - height);
    tops.forEach(([x, y], at) => c.quadraticCurveTo(x, y, (x + (tops[at + 1]?.[0] ?? 1400)) / 2, 380 - height / 2 - 14 * (at % 2)));
    c.lineTo(1200, 380);
    c.fill();
  };
  fill(0, 380, ['#33508f', '#8d7fb0', '#f2a98a', '#ffd9a0']);
  c.fillRect(0, 0, 1200, 380);
  c.fillStyle = '#fff3d0';
  c.beginPath();
  c.arc(800, 300, 42, 0, 7);
  c.fill();
  hills(80, ['#6a6a9c', '#8f83a8'], [150, 170], [460, 250], [760, 330], [1080, 190]);
  hills(36, ['#2d3a63', '#3c4770'], [240, 290], [620, 372], [980, 270]);
  fill(380, 620, ['#f0b491', '#8d7fb0', '#2c4478']);
  c.fillRect(0, 380, 1200, 240);
  c.fillStyle = '#fff3d088';
  for (let row = 0; row < 14; row++) c.fillRect(800 - 60 + row * 3 + 9 * Math.sin(row * 2), 388 + row * 13, 120 - row * 6, 3);
  c.fillStyle = '#1b2440';
  c.beginPath();
  c.moveTo(330, 470);
  c.quadraticCurveTo(410, 512, 490, 470);
  c.quadraticCurveTo(410, 484, 330, 470);
  c.fill();
  c.fillRect(404, 392, 4, 84);
  c.beginPath();
  c.moveTo(410, 396);
  c.quadraticCurveTo(468, 430, 470, 464);
  c.lineTo(410, 464);
  c.fill();
  return new File([await new Promise(done => canvas.toBlob(done, 'image/jpeg'))], 'lake.jpg', {type: 'image/jpeg'});
};
0"""
TYPED = [
    "Here goes.", "I type,", "you pull the plug.", "Ready?", "This one goes to node 1.", "Still here.", "Did you do it?",
    "I see no difference.", "No reload,", "no message lost.", "That is all there is to see 🐦",
]


async def picture(window):
    await window.run("document.querySelectorAll('*').forEach(e => e.style.scrollbarWidth = 'none')")
    with tempfile.TemporaryDirectory() as directory:
        path = pathlib.Path(directory, "window.png")
        await window.picture(path)
        return Image.open(io.BytesIO(path.read_bytes())).convert("RGB")


def beside(*images):
    """Windows side by side, with round corners."""
    width = sum(image.width for image in images) + GAP * (len(images) + 1)
    height = max(image.height for image in images) + 2 * GAP
    sheet, x = Image.new("RGB", (width, height), BACKGROUND), GAP
    for image in images:
        corners = Image.new("L", image.size, 0)
        ImageDraw.Draw(corners).rounded_rectangle((0, 0, image.width - 1, image.height - 1), 14, fill=255)
        sheet.paste(image, (x, GAP), corners)
        x += image.width + GAP
    return sheet


def save(image, name):
    path = FOLDER / name
    image.quantize(192, dither=Image.Dither.NONE).save(path, optimize=True)
    say(f"{path.relative_to(ROOT)}: {path.stat().st_size / 1000:.0f} KB")


async def talk(ann, bob):
    for window in (ann, bob):
        await window.click("Not now")
    await find(ann, "Bob")
    for who, text, *file in TALK:
        writer = ann if who == "ann" else bob
        if file:
            await writer.run(LAKE)
            await send_file(writer, file[0], text)
        else:
            await writer.say(text)
        if text == TALK[0][1]:
            await bob.until("Bob's list shows Ann", "openChat('Ann')")
        await writer.tick(text.replace("*", ""), "read")
    await asyncio.sleep(0.5)


async def plug(cluster, ann, bob):
    """An animation: Ann writes on while the node of her page is killed."""
    frames, stop = [], asyncio.Event()
    caption = ["Ann's page is connected to node 1"]

    async def film():
        while not stop.is_set():
            began = asyncio.get_running_loop().time()
            frames.append((await picture(ann), await picture(bob), caption[0]))
            await asyncio.sleep(max(0, 1 / FRAMES_A_SECOND - (asyncio.get_running_loop().time() - began)))

    filming = asyncio.create_task(film())
    for number, text in enumerate(TYPED):
        if number == 4:
            caption[0] = "$ kill -9 node1"
            await cluster.kill(1)
        if number == 7:
            caption[0] = "Node 1 is dead. The page goes on with another node."
        await ann.fill("Message", "")
        for at in range(0, len(text), 3):
            await ann.type(text[at:at + 3])
            await asyncio.sleep(0.06)
        await ann.press("Enter")
        await asyncio.sleep(0.25)
    await ann.tick(TYPED[-1], "read", 15)
    await asyncio.sleep(1.5)
    stop.set()
    await filming
    font = ImageFont.truetype(subprocess.run(
        ["fc-match", "-f", "%{file}", "monospace"], capture_output=True, text=True, check=True).stdout, 17)
    drawn = []
    for left, right, text in frames:
        sheet = beside(left, right)
        whole = Image.new("RGB", (sheet.width, sheet.height + 40), BACKGROUND)
        whole.paste(sheet, (0, 0))
        ImageDraw.Draw(whole).text((GAP + 4, sheet.height - 6), text, font=font, fill="#c02a37" if "kill" in text else "#40506a")
        drawn.append(whole)
    path = FOLDER / "plug.webp"
    drawn[0].save(path, save_all=True, append_images=drawn[1:], duration=1000 // FRAMES_A_SECOND, loop=0, quality=50, method=6)
    say(f"{path.relative_to(ROOT)}: {len(drawn)} frames, {path.stat().st_size / 1000:.0f} KB")


async def icons(browser, cluster):
    """The logo as PNG, which iOS and notifications need. The corners are square, because systems round them."""
    window = await Window.open(browser, address(cluster, 1))
    for side in (180, 192, 512):
        data = await window.run("""(async (side) => {
          const logo = Object.assign(new Image(), {src: 'logo.svg'}), context = new OffscreenCanvas(side, side).getContext('2d');
          await logo.decode();
          context.fillStyle = '#2457c5';
          context.fillRect(0, 0, side, side);
          context.drawImage(logo, side / 16, side / 16, side * 7 / 8, side * 7 / 8);
          return [...new Uint8Array(await (await context.canvas.convertToBlob()).arrayBuffer())];
        })""" + f"({side})")
        image = Image.open(io.BytesIO(bytes(data))).convert("RGB").quantize(16)
        image.save(ROOT / "Sources" / "Web" / "app" / "public" / f"icon-{side}.png", optimize=True)
    await window.close()


async def test():
    parser = argparse.ArgumentParser()
    parser.add_argument("--only", choices=["chat", "phone", "console", "plug", "icons"])
    only = parser.parse_args().only
    FOLDER.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(prefix="martlet-pictures-", ignore_cleanup_errors=True) as directory:
        async with Cluster(3).running() as cluster:
            await cluster.ready(*cluster.numbers)
            browser = Browser(directory)
            await browser.start()
            try:
                if only == "icons":
                    return await icons(browser, cluster)
                ann = await sign_up(browser, cluster, 1, "Ann Lindqvist", width=760, height=650)
                bob = await sign_up(browser, cluster, 2, "Bob Okafor", width=760, height=650, dark=True)
                await talk(ann, bob)
                if only in (None, "chat"):
                    save(beside(await picture(ann), await picture(bob)), "chat.png")
                if only in (None, "phone"):
                    await phones(browser, cluster, ann)
                if only in (None, "console"):
                    console = await Window.open(browser, f"http://127.0.0.1:{cluster.admin_port(1)}/", width=1100, height=780)
                    await asyncio.sleep(2.5)
                    save(await picture(console), "console.png")
                    await console.close()
                if only in (None, "plug"):
                    for window in (ann, bob):
                        await window.call("Emulation.setDeviceMetricsOverride", width=390, height=560, deviceScaleFactor=1, mobile=False)
                    await plug(cluster, ann, bob)
            finally:
                await browser.stop()


async def phones(browser, cluster, ann):
    """The list, a conversation and a search on a phone."""
    for name, text in (("Clara Wieck", "Bread and cheese are on the table"), ("نور الهدى", "سأحضر القهوة والشاي"), ("健太", "上海で会いましょう")):
        friend = await sign_up(browser, cluster, 3, name)
        await find(friend, "Ann")
        await friend.say(text)
        await friend.tick(text, "delivered")
        await friend.close()
    await ann.call("Emulation.setDeviceMetricsOverride", width=390, height=780, deviceScaleFactor=1.5, mobile=True)
    conversation = await picture(ann)
    await ann.click("Back")
    await ann.until("the list is there", "!!find('button', 'New chat')")
    chats = await picture(ann)
    await ann.fill("Search", "node")
    await ann.until("messages are found", "document.querySelectorAll('.row.hit').length > 0")
    save(beside(chats, conversation, await picture(ann)), "phone.png")
    await ann.click("Clear")
    await ann.until("the conversation opens again", "openChat('Bob')")


if __name__ == "__main__":
    main(test, 600)
