"""Follows docs/guide.md step by step in the real page, and takes its pictures on the way."""

import io
import json
import pathlib
import tempfile

from PIL import Image

from account_steps import operator
from page_steps import LOCK, choose_person, start_chat
from page_users import PHONE, Page, Stage
from picture_scenes import Friends, beside, dismiss_banners, make_it_evening, resize, save, still
from providers import Providers
from push import configure
from test_import_page import choose
from test_links_page import film, scan
from web_push import SUBSCRIPTION

SECRET = "document.querySelector('.secret')?.textContent"
AGENTS = {"android": "Chrome Android", "iphone": "Safari iPhone", "computer": "Firefox Windows"}
AUTHENTICATOR = {"protocol": "ctap2", "ctap2Version": "ctap2_1", "transport": "internal"} | dict.fromkeys(
    ("hasResidentKey", "hasUserVerification", "isUserVerified", "hasPrf"), True
)
EXPORT = """14/06/2025, 09:12 - Mum: Who is coming on Sunday?
14/06/2025, 09:20 - Ann: Me! I'll bring a cake
14/06/2025, 09:41 - Dad: Not the carrot one, please
15/06/2025, 17:05 - Mum: That was a lovely afternoon
15/06/2025, 17:30 - Dad: I take it back about the cake
"""


def sheet(name, *screens, colours=64):
    """The program contains these pictures, so they have few colours."""
    save(beside(*screens), f"guide-{name}.png", colours=colours)


async def device(stage, kind, path="/", is_app=False):
    page = await stage.open("/v1/server", **PHONE)
    await resize(page, 390, 620, 1.25, is_phone=True)
    await make_it_evening(page)
    await page.call("Emulation.setUserAgentOverride", userAgent=AGENTS[kind])
    source = SUBSCRIPTION.replace("SUBSCRIPTION", json.dumps(stage.subscription))
    if kind == "iphone":
        source += f"navigator.standalone = {json.dumps(is_app)};"
        source += "navigator.clipboard.writeText = async (text) => window.copied = text;"
    await page.call("Page.addScriptToEvaluateOnNewDocument", source=source)
    await page.go(stage.origin + path)
    return page


async def write(page, text):
    await page.fill("Message", text)
    await page.click("Send")
    await page.shows(text, "article")
    await page.has("article [aria-label=waiting]", False)


async def to_list(page):
    script = "!!find('button', 'Settings') || (find('button', 'Back')?.click(), false)"
    await page.until("the list of chats is shown", script, every=0.5)


async def settings(page, section):
    await to_list(page)
    await page.click("Settings")
    await page.tap("summary", section)
    await page.has("details[open] .inside")


async def section_picture(page):
    await still(page)
    await page.run("document.querySelector('details[open]').scrollIntoView({ block: 'start' })")
    return await still(page)


async def type_recovery_code(page, code):
    await page.click("Use a recovery code")
    await page.fill("Recovery code", code)


async def reads(page, chat, text):
    await to_list(page)
    await page.chat(chat)
    await page.shows(text, "article")


async def join(stage, friends, invite):
    ann = await device(stage, "android", f"/?invite={invite}")
    await ann.fill("Your name", "Ann Lindqvist")
    welcome = await still(ann)
    await ann.click("Start chatting")
    ann.user_id = await ann.until("there is a session", "localStorage.getItem('martlet user')")
    await start_chat(ann, "Bob Okafor")
    await write(ann, "Hi Bob, I made it!")
    await friends.write("Clara", ann.user_id, "Welcome to the club, Ann")
    await friends.write("Bob", ann.user_id, "Great! Training is on Saturday at nine")
    await ann.shows("Saturday at nine", "article")
    await write(ann, "I'll be there")
    await friends.run(f"people.Bob.read((await people.Bob.history('{ann.user_id}'))[0])")
    await ann.tick("I'll be there", "read")
    await ann.has(LOCK)
    chat = await still(ann)
    await to_list(ann)
    sheet("join", welcome, await still(ann), chat)
    return ann


async def secure(ann):
    await ann.call("WebAuthn.enable")
    await ann.call("WebAuthn.addVirtualAuthenticator", options=AUTHENTICATOR)
    await settings(ann, "Passkeys")
    passkeys = await section_picture(ann)
    await settings(ann, "End-to-end encryption")
    await ann.click("Show recovery code")
    code = await ann.until("the code is shown", SECRET)
    sheet("secure", passkeys, await section_picture(ann))
    await settings(ann, "Passkeys")
    await ann.click("Add a passkey")
    await ann.shows("Your passkey is ready.")
    return code


async def notifications(stage, invite):
    safari = await device(stage, "iphone", f"/?invite={invite}")
    await safari.fill("Your name", "Elena Rossi")
    await safari.click("Start chatting")
    await settings(safari, "Add to Home Screen")
    await safari.shows("Copy recovery code")
    steps = await section_picture(safari)
    await safari.click("Copy recovery code")
    app = await device(stage, "iphone", is_app=True)
    await app.shows("Sign in with a passkey")
    first = await still(app)
    await type_recovery_code(app, await safari.until("the code is copied", "window.copied"))
    await app.click("Sign in")
    await stage.browser.call("Browser.grantPermissions", permissions=["notifications"], browserContextId=app.context)
    await settings(app, "Notifications")
    await app.switch("Notify me of new messages")
    await app.shows("Also when this page is closed.")
    await app.shows("Quiet hours")
    sheet("notifications", steps, first, await section_picture(app))
    for page in (safari, app):
        await page.close()


async def groups(stage, ann, friends):
    await to_list(ann)
    await ann.click("New chat")
    await ann.click("New group")
    await ann.fill("Group name", "Saturday crew")
    for name in ("Bob Okafor", "Clara Moreau"):
        await choose_person(ann, name)
    form = await still(ann)
    await ann.click("Create group")
    await ann.has(LOCK)
    await write(ann, "Who has the key to the boathouse?")
    await ann.info()
    await ann.until("people can be added", "!!find('textbox', 'Add people')")
    for label in ("Invite link", "Group settings", "Mute", "Leave group"):
        await ann.shows(label, "dialog")
    sheet("group", form, await still(ann))
    await ann.tap("dialog .item", "Invite link")
    await ann.has("dialog .qr")
    link = await ann.run("find('textbox', 'Invite link').value")
    newcomer = await device(stage, "android", link.removeprefix(stage.origin))
    await newcomer.fill("Your name", "Dev Patel")
    await newcomer.click("Start chatting")
    await newcomer.shows("Saturday crew", ".about-talk")
    await write(newcomer, "I have it")
    await ann.go(stage.origin + "/")
    await reads(ann, "Saturday crew", "I have it")
    await album_and_poll(friends, ann)
    await calls(ann, newcomer)
    await video_call(stage, friends, newcomer, ann)
    await newcomer.close()


async def calls(caller, member):
    for page in (caller, member):
        await page.browser.call("Browser.grantPermissions", permissions=["audioCapture"], browserContextId=page.context)
    await caller.click("Voice call")
    await member.click("Ignore")
    await member.click("Join call")
    await member.until("the call has begun", "!!find('button', 'Turn microphone off')")
    for page in (member, caller):
        await page.click("Hang up")


async def film_the_lake(stage: Stage, friends: Friends) -> None:
    script = "partOfLake(250, 0, 826, 620).then((file) => file.bytes()).then((bytes) => [...bytes])"
    data = await friends.page.run(script)
    brightness, *colours = Image.open(io.BytesIO(bytes(data))).convert("YCbCr").split()
    planes = b"".join(plane.tobytes() for plane in (brightness, *(each.reduce(2) for each in colours)))
    stage.camera.write_bytes(b"YUV4MPEG2 W640 H480 F10:1 Ip A1:1 C420jpeg\nFRAME\n" + planes)


async def video_call(stage: Stage, friends: Friends, caller: Page, member: Page) -> None:
    await film_the_lake(stage, friends)
    permissions = ["audioCapture", "videoCapture"]
    await stage.browser.call("Browser.grantPermissions", permissions=permissions, browserContextId=caller.context)
    await caller.click("Video call")
    await member.shows("Incoming video call")
    ringing = await still(member)
    await member.click("Without video")
    await member.until("the video plays", "[...document.querySelectorAll('video')].some((e) => e.currentTime > 6)", 60)
    sheet("call", ringing, await still(member), colours=192)
    for page in (member, caller):
        await page.click("Hang up")


async def album_and_poll(friends: Friends, ann: Page) -> None:
    await friends.run("""
      window.crew = (await people.Bob.conversations()).find((row) => row.kind === 'group');
      for (const part of [
        [200, 0, 826, 620], [250, 330, 320, 240], [620, 200, 400, 300], [0, 100, 600, 450, 'hue-rotate(-30deg)'],
      ]) {
        const files = [await partOfLake(...part)];
        await people.Bob.send(crew, { width: 640, height: 480 }, { message_type: 'image', files });
      }
    """)
    await ann.until("there is an album", "document.querySelectorAll('.album article img:not(.preview)').length === 4")
    album = await still(ann)
    await friends.run("""
      const options = ['At seven', 'At nine', 'After lunch'];
      const poll = await people.Clara.poll(crew, { question: 'When do we row?', options });
      await people.Clara.vote(poll, [0]);
      await people.Bob.vote((await people.Bob.history(crew))[0], [1]);
    """)
    await ann.shows("When do we row?", "article")
    # The list stops following new messages if the album has been in view only briefly.
    await ann.run("find('button', 'Newest message')?.click()")
    await ann.tap(".poll-option", "At nine")
    sheet("album", album, await still(ann), colours=192)


async def import_chat(ann, folder):
    path = folder / "WhatsApp Chat with Family.txt"
    path.write_text(EXPORT)
    await ann.call("Emulation.setTimezoneOverride", timezoneId="Europe/London")
    # The page keeps its date formats, with their time zone, until it is loaded again.
    await ann.go(await ann.run("location.origin + '/?import'"))
    await to_list(ann)
    await ann.click("New chat")
    await ann.click("Import from WhatsApp")
    await ann.shows("Choose a file", "dialog")
    await choose(ann, path)
    await ann.has("dialog .summary")
    preview = await still(ann)
    await ann.click("Import")
    await ann.has("dialog[open]", False)
    await ann.shows("about the cake", "article")
    sheet("import", preview, await still(ann))


async def add_device(stage, ann):
    computer = await device(stage, "computer")
    await computer.click("I have an account")
    await computer.has(".qr")
    await resize(computer, 390, 720, 1.25, is_phone=True)
    await resize(ann, 390, 720, 1.25, is_phone=True)
    code = await still(computer)
    await settings(ann, "Devices")
    devices = await section_picture(ann)
    await ann.click("Scan or paste a link")
    await scan(stage, ann, computer)
    await ann.shows("Link device", "dialog")
    sheet("device", code, devices, await still(ann))
    await ann.click("Link device")
    await reads(computer, "Bob Okafor", "Hi Bob, I made it!")
    await computer.close()


async def sign_out_lost_phone(page, name):
    row = f"[...document.querySelectorAll('.lines li')].find((e) => e.innerText.includes({json.dumps(name)}))"
    await page.until(f"{name} is listed", f"(e => !!e && (e.click(), true))({row}?.querySelector('button'))")
    await page.tap("dialog .danger", "Sign out")


async def recover(stage, ann, friends, code):
    await ann.close()
    await friends.write("Bob", ann.user_id, "Did you find your phone?")
    phone = await device(stage, "iphone")
    await phone.click("I have an account")
    await type_recovery_code(phone, code)
    typing = await still(phone)
    await phone.click("Sign in")
    await reads(phone, "Bob Okafor", "Hi Bob, I made it!")
    await phone.shows("Did you find your phone?", "article")
    await to_list(phone)
    await dismiss_banners(phone)
    await settings(phone, "Devices")
    await phone.shows("Chrome on Android", ".lines")
    devices = await section_picture(phone)
    await sign_out_lost_phone(phone, "Chrome on Android")
    code = await phone.until("there is a new code", SECRET)
    await phone.shows("Renew", "dialog")
    sheet("recover", typing, devices, await still(phone))
    await phone.close()
    return code


async def recover_with_nothing(stage, ann, old_code):
    link = await operator(stage.cluster, "POST", f"/users/{ann.user_id}/reset")
    phone = await device(stage, "android", "/#" + link["url"].split("#")[1])
    await phone.fill("Username", "ann")
    await phone.fill("New password", "two oars and a boat")
    await phone.click("Save")
    await phone.shows("Unlock encrypted chats", "dialog")
    await phone.click("I have none of these")
    await phone.click("Reset encryption")
    await phone.has("dialog[open]", False)
    await to_list(phone)
    await phone.chat("Saturday crew")
    await write(phone, "I'm back")
    await settings(phone, "End-to-end encryption")
    await phone.click("Enter an earlier recovery code")
    await phone.fill("Recovery code", old_code)
    await phone.click("Unlock")
    await reads(phone, "Bob Okafor", "Hi Bob, I made it!")


async def guide(stage):
    # An IP address cannot have passkeys.
    stage.origin = stage.origin.replace("127.0.0.1", "localhost")
    film(stage.camera, bytes(640 * 480))
    with tempfile.TemporaryDirectory(prefix="martlet-guide-") as folder:
        providers = Providers(folder)
        await providers.start()
        await configure(stage.cluster, providers)
        stage.subscription = providers.subscription()
        invite = (await operator(stage.cluster, "POST", "/invites", {}))["code"]
        friends = await Friends.join(stage, "Bob Okafor", "Clara Moreau", invite=invite)
        ann = await join(stage, friends, invite)
        code = await secure(ann)
        await notifications(stage, invite)
        await groups(stage, ann, friends)
        await import_chat(ann, pathlib.Path(folder))
        await add_device(stage, ann)
        code = await recover(stage, ann, friends, code)
        await recover_with_nothing(stage, ann, code)
        providers.stop()
