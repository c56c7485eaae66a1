"""Shrinking videos, editing photos, saving, sharing and reporting in an encrypted chat. FFmpeg checks what arrives."""

import array
import base64
import json
import re
import subprocess
import time
import zipfile

import pytest

from administration import Operator
from firefox import firefox
from page_steps import shows_picture, sign_up, start_chat
from page_users import PHONE, Stage

pytestmark = [pytest.mark.cluster(config={"encryption.default": True}), pytest.mark.packages("ffmpeg")]

STAMP = r"\d{4}-\d\d-\d\d_\d\d-\d\d-\d\d"
H264 = "-c:v libx264 -preset ultrafast -bf 2 -pix_fmt yuv420p -qp 4"
BT709 = "-colorspace bt709 -color_primaries bt709 -color_trc bt709"
LOCATION = "-metadata location=+48.8371+002.2945/ -metadata title=Secretville"
# A tone from 0.5 s on.
SOUND = "-f lavfi -i sine=r=48000,adelay=500"
SHIFT = 8
KEEP_SAVED = """window.saved = []; window.blobs = new Map();
(create => URL.createObjectURL = (blob) => (url => (blobs.set(url, blob), url))(create(blob)))(URL.createObjectURL);
HTMLAnchorElement.prototype.click = function () { saved.push(new File([blobs.get(this.href)], this.download)); };
window.base64 = (blob) => new Promise((done) => Object.assign(new FileReader(), {
  onload: ({ target }) => done(target.result.split(',')[1]) }).readAsDataURL(blob)); 0"""


def ffmpeg(arguments):
    command = ["ffmpeg", "-nostdin", "-v", "error", "-xerror", "-y", *arguments.split()]
    result = subprocess.run(command, capture_output=True, check=False)
    assert (result.returncode, result.stderr) == (0, b"")
    return result.stdout


def streams(path):
    command = ["ffprobe", "-v", "error", "-show_streams", "-of", "json", path]
    return json.loads(subprocess.check_output(command))["streams"]


def scene(size="320x180", rate=30):
    """Noise makes a short clip large."""
    return f"-f lavfi -i testsrc2=s={size}:r={rate},noise=alls=12:allf=t"


def assert_alike(original, copy, change="null"):
    """Compares the first frames as they are shown."""
    one, other = (
        ffmpeg(f"-i {path} -frames:v 1 -vf {step},format=rgb24,scale=6:6:flags=area -f rawvideo -")
        for path, step in [(original, change), (copy, "null")]
    )
    assert sum(abs(a - b) for a, b in zip(one, other, strict=True)) / len(one) < 12


def tone_start(path):
    levels = array.array("h", ffmpeg(f"-i {path} -t 2 -af aresample=8000:first_pts=0 -ac 1 -f s16le -"))
    return next(at for at, level in enumerate(levels) if level > 500) / 8000


@pytest.fixture(scope="module")
def clip(tmp_path_factory):
    """As a phone records it: on its side, with a location."""
    folder = tmp_path_factory.mktemp("clip")
    ffmpeg(f"{scene()} {SOUND} -t 1.2 {H264} {BT709} {folder}/flat.mp4")
    ffmpeg(f"-i {folder}/flat.mp4 -c copy -metadata:s:v rotate=90 {LOCATION} {folder}/phone.mov")
    return folder / "phone.mov"


@pytest.fixture(scope="module")
async def stage(module_cluster, browser):
    stage = Stage(module_cluster, browser)
    yield stage
    await stage.close()


@pytest.fixture(scope="module")
async def pair(stage):
    ann, bob = await stage.open("/", **PHONE), await stage.open("/", dark=True, **PHONE)
    await sign_up(ann, "Ann")
    await sign_up(bob, "Bob")
    await start_chat(ann, "Bob")
    await ann.fill("Message", "Hi")
    await ann.click("Send")
    await bob.chat("Ann")
    await bob.run(KEEP_SAVED)
    return ann, bob


async def choose(page, caption, *paths):
    field = await page.call("Runtime.evaluate", expression="document.querySelector('.composer input[type=file]')")
    await page.call("DOM.setFileInputFiles", files=list(map(str, paths)), objectId=field["result"]["objectId"])
    await page.fill("Caption", caption)


async def send(page, seconds=90):
    await page.click("Send")
    await page.until("the files are ready", "!document.querySelector('.outbox')", seconds, every=0.2)


async def pick(page, caption, item):
    await page.menu(caption)
    await page.click(item)


async def saved(page, folder):
    name, size = await page.until("a file is saved", "saved[0] && [saved[0].name, saved[0].size]", 60)
    parts = [await page.run(f"base64(saved[0].slice({at}, {at + 500_000}))") for at in range(0, size, 500_000)]
    assert await page.run("saved.splice(0).length") == 1
    path = folder / "saved" / name
    path.parent.mkdir(exist_ok=True)
    path.write_bytes(b"".join(map(base64.b64decode, parts)))
    return path


async def delivered(pair, caption, folder):
    await send(pair[0])
    await pick(pair[1], caption, "Save")
    return await saved(pair[1], folder)


async def drag(page, selector, *places):
    """Moves a finger over an element. The places are shares of its size."""
    await page.run("Promise.allSettled(document.getAnimations().map((each) => each.finished)).then(() => 0)")
    box = await page.run(f"document.querySelector({selector!r}).getBoundingClientRect().toJSON()")
    for at, (x, y) in enumerate(places):
        point = {"x": box["x"] + x * box["width"], "y": box["y"] + y * box["height"]}
        await page.call("Input.dispatchTouchEvent", type="touchMove" if at else "touchStart", touchPoints=[point])
    await page.call("Input.dispatchTouchEvent", type="touchEnd", touchPoints=[])


async def test_a_video_is_shrunk_upright_with_its_sound_and_no_location(pair, clip, tmp_path):
    await choose(pair[0], "Shrunk", clip)
    copy = await delivered(pair, "Shrunk", tmp_path)
    assert re.fullmatch(f"video_{STAMP}.mp4", copy.name)
    assert copy.stat().st_size < clip.stat().st_size / 6
    video, sound = streams(copy)
    assert (video["codec_name"], video["width"], video["height"], video["nb_frames"]) == ("h264", 180, 320, "36")
    assert sound["codec_name"] == "aac"
    assert tone_start(copy) == pytest.approx(0.5, abs=0.01)
    assert_alike(clip, copy)
    assert not re.search(rb"Secretville|48\.83", copy.read_bytes())


async def test_a_small_hdr_clip_loses_its_trimmed_start_and_keeps_its_narration(pair, tmp_path):
    whole, path = tmp_path / "whole.mp4", tmp_path / "trimmed.mp4"
    white_then_grey = "-f lavfi -i nullsrc=s=64x48:r=30,format=yuv420p10le,geq=lum='if(lt(N,9),940,502)':cb=512:cr=512"
    hlg = "-preset ultrafast -colorspace bt2020nc -color_primaries bt2020 -color_trc arib-std-b67"
    ffmpeg(f"{white_then_grey} -f lavfi -i anullsrc {SOUND} -map 0 -map 1 -map 2 -t 1.2 {hlg} {whole}")
    ffmpeg(f"-ss 0.3 -i {whole} -map 0 -c copy -disposition:a default {path}")
    # FFmpeg marks sound tracks as alternatives. A phone's screen recorder does not.
    path.write_bytes(re.sub(rb"(tkhd.{34})..", rb"\1\0\0", path.read_bytes(), flags=re.DOTALL))
    await choose(pair[0], "Narrated", path)
    copy = await delivered(pair, "Narrated", tmp_path)
    greys = ffmpeg(f"-ignore_editlist 1 -i {copy} -vf scale=1:1,format=gray -f rawvideo -")
    assert list(greys) == pytest.approx([127] * 27, abs=8)
    assert len(streams(copy)) == 2
    assert tone_start(copy) == pytest.approx(0.2, abs=0.02)


async def test_original_quality_stops_the_shrinking(pair, clip, tmp_path):
    ann, _ = pair
    await ann.run("""window.Real = VideoEncoder;
      window.VideoEncoder = class extends Real {
        get encodeQueueSize() { window.slow = this; return (this.asked = (this.asked ?? 0) + 1) > 25 ? 99 : 0; }
      }; 0""")
    await choose(ann, "Original", clip)
    await ann.until("there is progress", "document.querySelector('.outbox progress')?.value > 0")
    await ann.photograph_sizes("shrinking")
    await ann.switch("Original quality")
    await ann.until("the work stops", "slow.state === 'closed'")
    await ann.shows("Size to send", ".outbox")
    await ann.has('[aria-label="Original quality"]:checked')

    await ann.run("delete window.VideoEncoder")
    await ann.switch("Original quality")
    await ann.shows("phone.mov can't be shrunk", "[role=alert]")
    await ann.run("window.VideoEncoder = Real; 0")
    await ann.switch("Original quality")
    copy = await delivered(pair, "Original", tmp_path)
    assert ffmpeg(f"-i {copy} -c copy -f md5 -") == ffmpeg(f"-i {clip} -c copy -f md5 -")
    assert not re.search(rb"Secretville|48\.83", copy.read_bytes())


async def test_a_sent_video_outlasts_its_file_and_a_reload(pair, clip, tmp_path):
    ann, bob = pair
    stalled = "window.VideoEncoder = class extends VideoEncoder { get encodeQueueSize() { return 99; } }; 0"
    await ann.run(stalled)
    for caption in ("Withdrawn", "Promised"):
        (tmp_path / "own.mov").write_bytes(clip.read_bytes())
        await choose(ann, caption, tmp_path / "own.mov")
        await send(ann)
        await ann.shows("Shrinking own.mov", "article")
        if caption == "Withdrawn":
            await ann.tap(".kind-preparing button", "Cancel")
            await ann.has(".kind-preparing", False)
    await ann.until("the copy is stored", "dispatchEvent(new Event('beforeunload', { cancelable: true }))")
    (tmp_path / "own.mov").unlink()
    await ann.fill("Message", "Meanwhile")
    await ann.click("Send")
    await bob.shows("Meanwhile", "article")

    source = "window.Real = VideoEncoder; delete window.VideoEncoder"
    script = await ann.call("Page.addScriptToEvaluateOnNewDocument", source=source)
    await ann.reload()
    await ann.call("Page.removeScriptToEvaluateOnNewDocument", **script)
    await ann.shows("keeps its full size", ".failed")
    await ann.photograph_sizes("not-shrunk")
    await ann.run("window.VideoEncoder = Real; 0")
    await ann.click("Retry")
    await pick(bob, "Promised", "Save")
    assert (await saved(bob, tmp_path)).stat().st_size < clip.stat().st_size / 6
    assert not await bob.run("document.body.innerText.includes('Withdrawn')")


async def test_a_video_is_trimmed_and_muted_or_not_sent(pair, clip, tmp_path):
    ann, _ = pair
    await ann.run("window.Real = VideoEncoder; delete window.VideoEncoder")
    await choose(ann, "Trimmed", clip)
    await ann.has(".trim:not([hidden])")
    await ann.run("find('textbox', 'End of the video').focus()")
    await ann.press("ArrowDown")
    await ann.switch("Original quality")
    await ann.run("Promise.allSettled(document.getAnimations().map((each) => each.finished)).then(() => 0)")
    box = await ann.run("document.querySelector('.trim canvas').getBoundingClientRect().toJSON()")
    for kind, shares in [("touchStart", [0]), ("touchMove", [0.25]), ("touchEnd", [])]:
        points = [{"x": box["x"] + share * box["width"], "y": box["y"] + 20} for share in shares]
        await ann.call("Input.dispatchTouchEvent", type=kind, touchPoints=points)
    await ann.shows("0:00.3 \u2013 0:01.1", ".trim")
    await ann.shows("can't convert this video", "[role=alert]")
    await ann.has(".outbox .send:disabled")
    await ann.has('[aria-label="Send as file"]:disabled')

    await ann.run("window.VideoEncoder = Real; 0")
    await ann.switch("Mute video")
    await ann.run("""window.player = document.querySelector('.chosen video');
      player.currentTime = 0; player.play().catch(() => {}); 0""")
    await ann.until("the preview stops at the handle", "player.paused && Math.abs(player.currentTime - 1.1) < 0.01")
    await ann.photograph_sizes("trim")
    copy = await delivered(pair, "Trimmed", tmp_path)
    assert [(each["codec_type"], each["nb_frames"]) for each in streams(copy)] == [("video", "24")]
    assert_alike(clip, copy, "trim=start=0.3")


SEND_IS_IN_VIEW = """(({ x, top, bottom, width }) => [top + 2, bottom - 2].every((y) =>
  document.elementFromPoint(x + width / 2, y)?.closest('.outbox .send')
))(document.querySelector('.outbox .send').getBoundingClientRect())"""


async def test_a_dropped_folder_is_offered_by_content_and_send_stays_in_view(pair, tmp_path):
    ann, _ = pair
    folder = tmp_path / "Holiday"
    (folder / "more").mkdir(parents=True)
    (tmp_path / "Bare").mkdir()
    ffmpeg(f"{scene('64x48')} -frames:v 1 -f mjpeg {folder}/1.txt")
    ffmpeg(f"{SOUND} -t 0.1 {LOCATION} {folder}/2.mp4")
    (folder / "10.jpg").write_bytes(b"\0\0\0\x14ftypheic\0\0\0\0mif1")
    for name in [".DS_Store", "index.ts", *(f"more/{number}.mov" for number in range(27))]:
        (folder / name).write_text("export {};")
    data = {"items": [], "files": [str(tmp_path / "Bare"), str(folder)], "dragOperationsMask": 1}
    for kind in ("dragEnter", "dragOver", "drop"):
        await ann.call("Input.dispatchDragEvent", type=kind, x=100, y=400, data=data)
    await ann.shows("10.heic", "[role=alert]")
    names = await ann.run("[...document.querySelectorAll('.strip [aria-pressed]')].map((each) => each.title)")
    assert names == ["1.jpg", "2.mp4", "10.heic", "index.ts", *(f"{number}.mov" for number in range(26))]
    location, limit, empty = await ann.run("[...document.querySelectorAll('.outbox .warning')].map(e => e.innerText)")
    assert ("location" in location, "up to 30 files" in limit, "Bare" in empty) == (True, True, True)

    await ann.run("document.documentElement.style.fontSize = '200%'")
    # The low ones have a keyboard open.
    for width, height in [(320, 568), (320, 280), (780, 170), (PHONE["width"], PHONE["height"])]:
        metrics = {"width": width, "height": height, "deviceScaleFactor": 1, "mobile": True}
        await ann.call("Emulation.setDeviceMetricsOverride", **metrics)
        await ann.until(f"Send is in view at {width}x{height}", f"innerHeight === {height} && {SEND_IS_IN_VIEW}")
    await ann.run("document.documentElement.style.fontSize = '100%'")
    await ann.click("Close")
    await ann.has(".outbox", False)

    await choose(ann, "Recording", folder / "2.mp4")
    copy = await delivered(pair, "Recording", tmp_path)
    assert [each["codec_type"] for each in streams(copy)] == ["audio"]
    assert b"loci" not in copy.read_bytes()


async def test_only_the_cropped_part_is_sent_even_as_a_file(pair, tmp_path):
    ann, _ = pair
    ffmpeg(f"{scene('400x200')} -frames:v 1 {tmp_path}/wide.png")
    await choose(ann, "Cropped", tmp_path / "wide.png")
    await ann.click("Crop and rotate")
    await ann.has(".crop canvas")
    await drag(ann, ".crop canvas", (1, 1), (0.5, 1))
    await ann.until("the frame follows the finger", "find('textbox', 'Right edge').value === '50'")
    await ann.run("find('textbox', 'Top edge').focus()")
    await ann.press("ArrowUp")
    await ann.click("Rotate")
    await ann.photograph_sizes("crop")
    await ann.click("Done")
    await ann.has(".crop", False)
    await ann.switch("Send as file")
    copy = await delivered(pair, "Cropped", tmp_path)
    assert [(each["width"], each["height"]) for each in streams(copy)] == [(198, 200)]
    assert_alike(tmp_path / "wide.png", copy, "crop=200:198:0:2,transpose=clock")


async def blur_downwards(page):
    """With the keyboard, from the middle. The line is left unfinished."""
    await page.click("Draw and blur")
    await page.has(".draw canvas")
    await page.click("Blur")
    await page.click("Thick line")
    await page.run("document.querySelector('.draw-surface').focus()")
    await page.press("Enter")
    await page.press("ArrowDown", SHIFT)
    await page.shows("Drawing: 50% from the left, 59% from the top", ".draw [role=status]")


async def finish_editing(page):
    await page.click("Done")
    await page.has(".draw, .crop", False)


async def test_what_is_sent_does_not_depend_on_blurred_pixels(pair, tmp_path):
    ann, _ = pair
    # They differ only in a box below the middle, which is a transparent hole in the second.
    paths = {tmp_path / "red.png": b"\xff\0\0\xff", tmp_path / "hole.png": b"\0\xff\0\0"}
    for path, colour in paths.items():
        is_hidden = (81 <= x < 119 and 100 <= y < 118 for y in range(200) for x in range(200))
        (tmp_path / "raw").write_bytes(b"".join(colour if each else b"\x80\x80\x80\xff" for each in is_hidden))
        ffmpeg(f"-f rawvideo -pix_fmt rgba -s 200x200 -i {tmp_path}/raw {path}")
    await ann.run(KEEP_SAVED)
    await choose(ann, "Blurred", *paths)

    await blur_downwards(ann)
    # As Firefox does against fingerprinting.
    await ann.run("""window.canvases = CanvasRenderingContext2D.prototype; window.read = canvases.getImageData;
      canvases.getImageData = () => ({ data: new Uint8ClampedArray(64).map((_, at) => at * 37 % 256) }); 0""")
    await ann.click("Done")
    await ann.shows("couldn't save your changes", ".draw [role=alert]")
    await ann.run("canvases.getImageData = read; 0")
    await finish_editing(ann)
    await ann.click("hole.png")
    await ann.has(".strip [aria-label='hole.png'][aria-pressed=true]")
    await blur_downwards(ann)
    await finish_editing(ann)
    shown = "[...document.querySelectorAll('.outbox img')].map(({ src }) => base64(blobs.get(src)))"
    pictures = await ann.run(f"Promise.all({shown})")
    assert (len(pictures), len(set(pictures))) == (3, 1)

    await ann.click("red.png")
    await ann.has(".strip [aria-label='red.png'][aria-pressed=true]")
    await ann.click("Crop and rotate")
    await ann.has(".crop canvas")
    await ann.click("Rotate")
    await finish_editing(ann)
    await ann.click("Draw and blur")
    await ann.has(".draw canvas")
    await ann.click("Thick line")
    for colour, y in [("Black", 0.1), ("White", 0.9)]:
        await ann.click(colour)
        await drag(ann, ".draw canvas", (0.1, y), (0.5, y), (0.9, y))
    await ann.photograph_sizes("draw")
    await ann.click("Undo")
    await finish_editing(ann)
    await ann.switch("Send as file")
    pixels = ffmpeg(f"-i {await delivered(pair, 'Blurred', tmp_path)} -pix_fmt rgb24 -f rawvideo -")
    assert max(abs(red - green) for red, green in zip(pixels[::3], pixels[1::3], strict=True)) < 4
    assert [pixels[3 * (200 * y + 100)] for y in (20, 180)] == [0, 128]


@pytest.mark.parametrize(
    ("system", "item", "accept"),
    [("iPhone", "Camera", "image/*,video/*"), ("Android", "Camera", "image/*"), ("Android", "Record video", "video/*")],
)
async def test_the_camera_opens_and_escape_does_not_lose_its_result(pair, clip, system, item, accept):
    _, bob = pair
    await bob.run(f"""Object.defineProperty(navigator, 'userAgent', {{ value: '{system}', configurable: true }});
      window.asked = null;
      document.querySelector('.composer input[type=file]').click = function () {{
        asked = [this.accept, this.getAttribute('capture')];
      }}; 0""")
    await bob.click("Attach")
    await bob.click(item)
    assert await bob.until("the camera opens", "asked") == [accept, "environment"]
    await bob.run("delete navigator.userAgent")
    if accept == "video/*":
        await choose(bob, "", clip)
        await bob.press("Escape")
        await bob.click("Discard")
        await bob.has(".outbox", False)


async def test_an_album_is_saved_and_shared(pair, tmp_path):
    ann, bob = pair
    await ann.fill("Message", "Look")
    await ann.click("Send")
    paths = [tmp_path / f"{width}.jpg" for width in (100, 102, 104)]
    ffmpeg(scene() + "".join(f" -frames:v 1 -s {path.stem}x80 {path}" for path in paths))
    await choose(ann, "Album", *paths)
    await send(ann)
    # The list stops at a message that Bob has not had the time to see, and pictures load only in view.
    await bob.until("the album is in view", """(document.querySelector('.newest')?.click(),
      [...document.querySelectorAll('article img')].some(({ naturalWidth }) => naturalWidth === 104))""")
    await shows_picture(bob, 104)
    await pick(bob, "Album", "Save all")
    archive = zipfile.ZipFile(await saved(bob, tmp_path))
    assert all(re.fullmatch(rf"photo_{STAMP}(_\d)?\.jpg", name) for name in archive.namelist())
    assert [streams(archive.extract(name, tmp_path))[0]["width"] for name in archive.namelist()] == [100, 102, 104]

    # The first call comes too long after the tap.
    await bob.run("""navigator.canShare = () => true;
      navigator.share = async () => {
        navigator.share = async ({ files, text }) => window.shared = [text, ...files.map(({ type }) => type)];
        throw new DOMException('', 'NotAllowedError');
      }; 0""")
    await pick(bob, "Album", "Select")
    await bob.click("Share")
    await bob.shows("Ready", "dialog")
    await bob.photograph_sizes("share")
    await bob.click("Share")
    assert await bob.until("another app gets it", "window.shared") == ["Album", "image/jpeg"]
    await bob.has("dialog", False)
    await bob.click("Cancel")

    await bob.run("navigator.canShare = () => false; 0")
    await bob.tap(".frame")
    await bob.has(".viewer")
    await bob.photograph_sizes("viewer")
    await bob.click("Share")
    await bob.shows("can't share this", "[role=alert]")
    await bob.click("Save")
    assert (await saved(bob, tmp_path)).read_bytes() == archive.read(archive.namelist()[-1])
    await bob.has(".working", False)
    await bob.click("Close")

    await bob.info()
    await bob.tap("dialog button", "Media, files and links")
    await bob.click("Save all")
    everything = zipfile.ZipFile(await saved(bob, tmp_path))
    assert len(everything.namelist()) == await bob.run("document.querySelectorAll('article .frame').length")
    await bob.photograph_sizes("gallery")
    await bob.until("the dialogs are closed", "(find('button', 'Close')?.click(), !document.querySelector('dialog'))")


async def test_a_reported_picture_reaches_the_console_only_with_consent(pair, stage, tmp_path):
    ann, bob = pair
    ffmpeg(f"{scene('1200x900')} -frames:v 1 -q:v 2 {tmp_path}/photo.jpg")
    for caption in ("Withheld", "Disclosed"):
        await choose(ann, caption, tmp_path / "photo.jpg")
        await send(ann)
        await pick(bob, caption, "Report")
        await bob.shows("Include the picture", "dialog")
        if caption == "Disclosed":
            await bob.switch("Include the picture")
            await bob.photograph_sizes("report")
        await bob.click("Report")
        await bob.has("dialog", False)
    admin = Operator(stage.cluster)
    pictures = {each["unverified_text"]: each["unverified_picture"] for each in await admin.all("/reports", "reports")}
    assert pictures["[image] Withheld"] is None

    console = await stage.open("/logo.svg")
    await console.go(f"http://127.0.0.1:{stage.cluster.admin_port(1)}/#token={admin.cookie}")
    await console.shows("Healthy")
    await console.tap("nav a", "Reports")
    script = "(e => e?.width > 400 && e.toDataURL('image/jpeg'))(document.querySelector('.report canvas'))"
    (tmp_path / "shown.jpg").write_bytes(base64.b64decode((await console.until("it is drawn", script)).split(",")[1]))
    assert_alike(tmp_path / "photo.jpg", tmp_path / "shown.jpg")
    await console.photograph_sizes("console-report")


FORMATS = {
    "trimmed.mp4": (H264, "-ss 0.3", ""),
    "upside-down.mp4": (H264, "", "-metadata:s:v rotate=180"),
    "fragments.mp4": (H264, "", "-movflags empty_moov -frag_duration 400000"),
    "silent.mp4": (H264, "", "-an"),
    "wide-pixels.mp4": (H264 + " -aspect 32:9", "", ""),
    "pcm.mov": (H264 + " -c:a pcm_s16le -ac 6", "", ""),
    "aac.mkv": (H264, "", ""),
    "live.webm": ("-c:v libvpx -deadline realtime -b:v 30M -qmax 4", "", "-live 1"),
    "ten-bits.mp4": ("-c:v libvpx-vp9 -deadline realtime -cpu-used 8 -b:v 30M -qmax 4 -pix_fmt yuv420p10le", "", ""),
}


@pytest.mark.slow
@pytest.mark.parametrize("name", FORMATS)
async def test_other_formats(pair, tmp_path, name):
    (codecs, before, after), path = FORMATS[name], tmp_path / name
    ffmpeg(f"{scene(rate=60)} {SOUND} -t 1.5 {codecs} {tmp_path}/first-{name}")
    ffmpeg(f"{before} -i {tmp_path}/first-{name} -c copy {after} {path}")
    await choose(pair[0], name, path)
    copy = await delivered(pair, name, tmp_path)
    assert copy.stat().st_size < path.stat().st_size / 4
    video, *sound = streams(copy)
    assert int(video["nb_frames"]) == pytest.approx(36 if before else 45, abs=1)
    assert video["width"] == (640 if "aspect" in codecs else 320)
    assert len(sound) == len(streams(path)) - 1
    assert not sound or tone_start(copy) == pytest.approx(tone_start(path), abs=0.03)
    assert_alike(path, copy)


@pytest.mark.slow
@pytest.mark.timeout(900)
async def test_a_minute_of_1080p_takes_under_20_mb(pair, tmp_path):
    ann, bob = pair
    path, rate = tmp_path / "minute.mp4", "-b:v 16.7M -maxrate 16.7M -bufsize 4M"
    ffmpeg(f"{scene('1920x1080')} -t 2 -preset ultrafast {rate} {tmp_path}/part.mp4")
    ffmpeg(f"-stream_loop 29 -i {tmp_path}/part.mp4 -f lavfi -i anoisesrc -t 60 -c:v copy -ac 2 -b:a 192k {path}")
    start = time.monotonic()
    await choose(ann, "A minute", path)
    await send(ann)
    await bob.until("the video arrives", "articles().some((e) => e.innerText.includes('A minute'))", 600, every=0.2)
    seconds = time.monotonic() - start
    await pick(bob, "A minute", "Save")
    copy = await saved(bob, tmp_path)
    print(f"{path.stat().st_size} bytes became {copy.stat().st_size} in {seconds:.0f} s")
    assert path.stat().st_size > 120e6 and copy.stat().st_size < 20e6
    video, sound = streams(copy)
    assert (video["height"], video["nb_frames"], round(float(sound["duration"]))) == (720, "1800", 60)
    assert_alike(path, copy)


@pytest.mark.slow
@pytest.mark.packages("firefox-esr")
async def test_firefox_shrinks_too(stage, clip, tmp_path):
    async with firefox(tmp_path) as page:
        await page.go(stage.origin + "/")
        await sign_up(page, "Cleo")
        await page.click("New chat")
        await page.tap(".side .row.action", "Notes to myself")
        await page.run(f"(() => {{ {KEEP_SAVED}; console.warn = (...parts) => problems.push(parts.join(' ')); }})()")
        data = f"Uint8Array.from(atob('{base64.b64encode(clip.read_bytes()).decode()}'), (c) => c.charCodeAt(0))"
        await page.attach(f"new File([{data}], 'phone.mov', {{ type: 'video/quicktime' }})")
        await page.fill("Caption", "Clip")
        await page.shows("Size to send", ".outbox")
        assert await page.run("problems") == []
        copy = await delivered((page, page), "Clip", tmp_path)
    assert copy.stat().st_size < clip.stat().st_size / 4
    assert streams(copy)[0]["nb_frames"] == "36"
    assert tone_start(copy) == pytest.approx(0.5, abs=0.01)
    assert_alike(clip, copy)
