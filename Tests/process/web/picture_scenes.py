"""What the manual's pictures share: people who chat, and screenshots arranged on a sheet."""

import asyncio
import datetime
import io
import json
import pathlib
import tempfile

from PIL import Image, ImageDraw

from checks import Failed, say
from cluster import ROOT
from window import Window

FOLDER = ROOT / "docs" / "pictures"
BACKGROUND = "#dfe5ef"
GAP = 24
EVENING_HOUR = 18

# An evening at a lake, drawn so that it needs no licence.
LAKE = """
window.lake = async () => {
  const canvas = Object.assign(document.createElement('canvas'), {width: 1200, height: 620});
  const c = canvas.getContext('2d');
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
    tops.forEach(([x, y], at) =>
      c.quadraticCurveTo(x, y, (x + (tops[at + 1]?.[0] ?? 1400)) / 2, 380 - height / 2 - 14 * (at % 2)));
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
  for (let row = 0; row < 14; row++) {
    c.fillRect(800 - 60 + row * 3 + 9 * Math.sin(row * 2), 388 + row * 13, 120 - row * 6, 3);
  }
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
window.partOfLake = async (left, top, width, height, filter = 'none') => {
  const context = new OffscreenCanvas(640, 480).getContext('2d');
  context.filter = filter;
  context.drawImage(await createImageBitmap(await lake()), left, top, width, height, 0, 0, 640, 480);
  return new File([await context.canvas.convertToBlob({type: 'image/jpeg'})], 'lake.jpg', {type: 'image/jpeg'});
};
0"""


class Friends:
    """People who are not in the picture. They use martlet.js, all in one page, as `people.Bob` and so on."""

    @classmethod
    async def join(cls, stage, *names, invite=None):
        friends = cls()
        friends.page = await Window.open(stage.browser, stage.origin + "/v1/server")
        await friends.page.run(LAKE)
        await friends.run(f"""
          const {{ connect }} = await import('/martlet.js'), invite = {json.dumps(invite)} ?? undefined;
          window.people = {{}};
          for (const name of {json.dumps(names)}) {{
            const [first] = name.split(' ');
            people[first] = await connect({{ name, invite, encryption: 'default' }});
            await people[first].account.profile({{ username: first.toLowerCase() }});
          }}
          window.sendLake = async (from, to, text) =>
            from.send(to, {{ width: 1200, height: 620, text }}, {{ message_type: 'image', files: [await lake()] }});
        """)
        return friends

    async def run(self, statements):
        """Polls, because on a busy machine this takes longer than Chromium may take to respond."""
        await self.page.run(f"""window.outcome = '';
          void (async () => {{ {statements} }})().then(() => 'done', String).then((text) => outcome = text)""")
        if (outcome := await self.page.until("the friends have acted", "outcome", 300, every=0.2)) != "done":
            raise Failed(outcome)

    async def write(self, name, recipient, text):
        await self.run(f"await people.{name}.send({json.dumps(recipient)}, {json.dumps(text)})")


async def resize(window, width, height, scale=1.0, is_phone=False):
    await window.call(
        "Emulation.setDeviceMetricsOverride", width=width, height=height, deviceScaleFactor=scale, mobile=is_phone
    )


async def make_it_evening(window):
    """Chooses a time zone, so that the messages' times do not depend on when the tool runs."""
    hours_behind = (datetime.datetime.now(datetime.UTC).hour - EVENING_HOUR + 12) % 24 - 12
    await window.call("Emulation.setTimezoneOverride", timezoneId=f"Etc/GMT{hours_behind:+d}")


async def show_seconds_as_minutes(window: Window, began: float) -> None:
    """A scene lasts only seconds, so all its messages would otherwise show the same time."""
    await window.run(f"""{{
      const began = {began * 1000};
      const {{ get }} = Object.getOwnPropertyDescriptor(Intl.DateTimeFormat.prototype, 'format');
      Object.defineProperty(Intl.DateTimeFormat.prototype, 'format', {{
        get() {{ return (time) => get.call(this)(began + (time - began) * 60); }},
      }});
    }} 0""")


async def dismiss_banners(page):
    script = "(e => (e?.click(), !e))(document.querySelector('.account-banner > .icon'))"
    await page.until("the banners are dismissed", script, every=0.5)


async def picture(window):
    await window.run("document.querySelectorAll('*').forEach(e => e.style.scrollbarWidth = 'none')")
    with tempfile.TemporaryDirectory() as directory:
        path = pathlib.Path(directory, "window.png")
        await window.picture(path)
        return Image.open(io.BytesIO(path.read_bytes())).convert("RGB")


async def still(window):
    """A picture without a focus ring, taken once the page has settled."""
    await window.run("document.activeElement?.blur()")
    await asyncio.sleep(0.8)
    return await picture(window)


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


def save(image, name, colours=192):
    path = FOLDER / name
    method = Image.Quantize.FASTOCTREE if colours < 192 else None
    image.quantize(colours, method, dither=Image.Dither.NONE).save(path, optimize=True)
    say(f"{path.relative_to(ROOT)}: {path.stat().st_size / 1000:.0f} KB")


