"""The Swift SDK's example, its compatibility with the previous release, and the terminal chat that is built on it."""

import asyncio
import contextlib
import hashlib
import json
import os
import re
import subprocess
from urllib.parse import urlencode

import pytest

from account_steps import operator
from api_steps import eventually, sign_up
from checks import poll
from client import Client
from cluster import BINARY, ROOT
from conformance import Device, built, rejection
from driver_process import Refused
from mock_provider import MockProvider, Person, request
from outside_package import SDK_TARGETS, build_outside
from terminal_chat import Terminal


def address(cluster):
    return f"127.0.0.1:{cluster.client_port(1)}"


@contextlib.asynccontextmanager
async def running(*command, **options):
    process = await asyncio.create_subprocess_exec(*command, stdout=subprocess.PIPE, **options)
    try:
        yield process
    finally:
        with contextlib.suppress(ProcessLookupError):
            process.kill()
        await process.wait()


@contextlib.asynccontextmanager
async def driver(tokens=None):
    device = Device("swift", tokens)
    await device.start()
    try:
        yield device
    finally:
        await device.kill()


def test_the_manual_shows_the_compiled_echo_bot():
    block = f"```swift\n{(ROOT / 'Sources/Commands/martlet-echo/Echo.swift').read_text()}```"
    for page in ("docs/swift.md", "Sources/Clients/MartletClient/MartletClient.docc/FirstSteps.md"):
        assert block in (ROOT / page).read_text(), page


def sdk_sources():
    folders = (ROOT / "Sources/Clients" / name for name in ("MartletClient", "ClientTransport"))
    return [path for folder in folders for path in folder.rglob("*.swift")]


def test_the_sdk_imports_no_other_target_and_documents_its_api():
    ours = {path.name for path in (ROOT / "Sources").glob("*/*")} - SDK_TARGETS | {"Node", "NodeCore", "WebChat"}
    for path in sdk_sources():
        lines = [line.strip() for line in path.read_text().splitlines() if line.strip() != "@discardableResult"]
        assert not ours & {line.split()[1] for line in lines if line.startswith("import ")}, path
        for before, line in zip(["", *lines], lines, strict=False):
            assert not line.startswith("public ") or before.startswith("///"), f"{path.name}: {line}"


def test_our_chat_programs_use_no_package_api_of_the_sdk():
    sdk = "".join(path.read_text() for path in sdk_sources())
    types = re.findall(r"^package (?:final )?(?:struct|class|enum|protocol) (\w+)", sdk, re.MULTILINE)
    members = ["percentEncoded", "basePath", "attemptTimeout", "isTransient", "writeJSONString", "writeDecimal"]
    assert "RawConnection" in types
    internals = re.compile("|".join(types + members))
    commands = ROOT / "Sources/Commands/DevCluster"
    people = [commands / name for name in ("Dev/DevPeople.swift", "Demo/DemoUser.swift", "Demo/DemoStory.swift")]
    for path in [*(ROOT / "Sources/Clients/TerminalChat").glob("*.swift"), *people]:
        assert not internals.search(path.read_text()), path


def test_the_driver_uses_no_package_api_of_the_sdk_except_the_clock():
    """The compiler cannot check this, because the driver needs the clock and the JSON type of EncryptionRules."""
    sdk = "".join(path.read_text() for path in sdk_sources())
    # The members of a package type are of no use without the type.
    sdk = re.sub(r"(?ms)^(package [^\n]*\{)$.*?^\}", r"\1", sdk)
    modifiers = r"(?:(?:static|final|mutating|nonisolated|private\(set\)) )*"
    declaration = modifiers + r"(?:func|var|let|struct|class|enum|actor|protocol|typealias) (\w+)"
    package, public = (set(re.findall(f"{access} {declaration}", sdk)) for access in ("package", "public"))
    driver = "".join(path.read_text() for path in (ROOT / "Tests/SwiftDeviceKit").glob("*.swift"))
    used = set(re.findall(r"(?:(?<=\.)|\b(?=[A-Z]))\w+", re.sub("//.*", "", driver)))
    assert used & package - public == {"clock"}


async def test_the_echo_bot_replies_once_across_a_kill_and_reports_its_end(shared_cluster, unique, tmp_path):
    async def signed_up():
        return json.loads((tmp_path / "echo.store/session.json").read_text())["session"]["user_id"]

    command = built("martlet-echo"), address(shared_cluster)
    async with Client(shared_cluster, unique("ann"), 1) as ann:
        async with running(*command, cwd=tmp_path):
            bot = await poll("the bot signs up", 60, signed_up)
            await ann.sent(bot, "one")
            await ann.message("You said: one", 60)
            await ann.sent(bot, "two")
        await ann.sent(bot, "three")
        async with running(*command, cwd=tmp_path, stderr=subprocess.PIPE) as process:
            last = await ann.message("You said: three", 60)
            await operator(shared_cluster, "POST", f"/users/{bot}/suspend", {})
            _, errors = await asyncio.wait_for(process.communicate(), 60)
            assert process.returncode == 1 and b"suspended" in errors, errors
    history = await shared_cluster.history(1, last["conversation_id"], unique("ann"))
    replies = [message["content"] for message in history if message["sender_id"] == bot]
    assert replies == ["You said: one", "You said: two", "You said: three"]


async def test_a_program_for_the_previous_release_behaves_as_before(shared_cluster, unique):
    old, peer = unique("old"), unique("peer")
    async with (
        Client(shared_cluster, peer, 1) as bob,
        running(built("SDKCompatibilityKit"), address(shared_cluster), shared_cluster.token(old), peer) as program,
    ):
        hello = await bob.message("hello", 60)
        sent = await bob.sent(old, "first")
        await shared_cluster.rest(1, "PATCH", f"/v1/messages/{sent['message_id']}", {"content": "second"}, user=peer)
        output, _ = await asyncio.wait_for(program.communicate(), 60)
        start = hashlib.sha256(f"martlet chain 1\n{hello['conversation_id']}".encode()).hexdigest()
        assert output.decode().replace("message second", "message first").splitlines() == [
            "wrong token true",
            "sent user true false true",
            "refused true recipient_unknown",
            f"chain {start}",
            "connected old",
            "message first",
            "other update true",
        ]
        await bob.wait("close() sends the batched receipt", lambda frame: frame.get("status") == "read", 60)


async def test_messages_queued_offline_survive_a_kill(shared_cluster, unique, tmp_path):
    ann, options = unique("ann"), {"url": address(shared_cluster), "provider": True, "store": str(tmp_path)}
    async with driver(lambda: shared_cluster.token(ann)) as online:
        await online.connect(**options)
    async with driver(lambda: None) as offline:
        assert await offline.connect(**options) == ann
        for text in "abc":
            await offline.queue(user=ann, text=text)
    async with driver(lambda: shared_cluster.token(ann)) as online:
        await online.connect(**options)
        await eventually("the outbox is empty", online.outbox, [])
        assert [message["text"] for message in await online.history(user=ann)] == ["c", "b", "a"]


async def test_a_repeated_draft_with_a_file_is_a_duplicate(shared_cluster, tmp_path):
    (tmp_path / "file").write_text("content")
    async with driver() as device:
        ann = await device.connect(url=address(shared_cluster), name="Ann")
        draft = {"user": ann, "path": str(tmp_path / "file"), "code": "one ID"}
        assert await device.sendFile(**draft) == await device.sendFile(**draft)
        assert await rejection(device.sendFile(**draft, text="Another caption")) == "duplicate_mismatch"
        assert len(await device.history(user=ann)) == 1


async def test_a_damaged_session_is_replaced_with_a_password_or_a_reset_link(shared_cluster, unique, tmp_path):
    path, options = tmp_path / "session.json", {"url": address(shared_cluster), "store": str(tmp_path)}
    login = {"username": unique("ann."), "password": "pass word"}
    async with driver() as device:
        ann = await device.connect(name="Ann", **login, **options)
        assert await device.me() == login["username"]
    link = (await operator(shared_cluster, "POST", f"/users/{ann}/reset"))["url"]
    for method in ({"name": "Ann"} | login, {"reset": link + "\n"}):
        for file in tmp_path.glob("*.json"):
            file.write_bytes(file.read_bytes()[:20])
        async with driver() as device:
            with pytest.raises(Refused, match=re.escape(str(path))):
                await device.connect(**options)
            assert await device.connect(**method, **options) == ann
        assert json.loads(path.read_text())["session"]["user_id"] == ann
    async with driver() as device:
        assert await rejection(device.connect(url=options["url"], reset=link)) == "gone"


async def test_calls_outlast_a_failing_provider(shared_cluster, unique, tmp_path):
    options, calls = {"url": address(shared_cluster), "provider": True, "store": str(tmp_path)}, []

    def tokens(failures):
        calls.append(None)
        return shared_cluster.token(unique("ann")) if len(calls) > failures else None

    async with driver(lambda: tokens(0)) as device:
        await device.connect(**options)
    # The backend recovers only once the call is under way.
    failures = float("inf")
    async with driver(lambda: tokens(failures)) as device:
        await device.connect(**options)
        failures = len(calls) + 3
        assert await device.conversations() == []


async def test_the_terminal_chat_finds_people_and_explains_encryption(shared_cluster, unique, tmp_path):
    url, ann, username = address(shared_cluster), unique("ann"), unique("bøb.")
    command = [BINARY, "chat", "--url", url, "--token", shared_cluster.token(ann)]

    async def script(*requests):
        lines = "".join(json.dumps(request) + "\n" for request in requests)
        options = {"input": lines, "capture_output": True, "text": True}
        done = await asyncio.to_thread(subprocess.run, [*command, "--json"], **options)
        lines = map(json.loads, done.stdout.splitlines())
        return [line.get("code", "sent") for line in lines if line["type"] in ("sent", "error")]

    async with driver() as bob:
        await bob.connect(url=url, name="Bob Terminal", username=username)
        await eventually("Bob is listed", lambda: bob.findPeople(text=username), ["Bob Terminal"])
        requests = {"to": username.upper(), "text": "0"}, {"to": unique("nobody"), "text": "0"}
        assert await script(*requests) == ["sent", "recipient_unknown"]
        await bob.createGroup(name="Hike club", members=[ann])
        terminal = Terminal([*command, "--with", unique("nobody")])
        try:
            await terminal.shows("no user or group is called", 60)
            terminal.type(f"/with {username}\r" + "".join(f"{n}\r" for n in range(1, 10)))
            await bob.sees("message", text="9")
            assert [message["text"] for message in bob.seen("message")] == list("0123456789")
            await bob.encrypt(user=ann)
            await terminal.shows(r"Bob Terminal: \[encrypted message\]", 60)
            terminal.type("plain\r")
            await terminal.shows("encryption_required", 60)
            await terminal.shows(r"^ Bob Terminal \(encrypted", 60)
            terminal.type("/with hike CLUB\rall\r")
            await bob.sees("message", text="all")
        finally:
            terminal.stop()
    (tmp_path / "note").write_text("plain")
    requests = {"to": username, "text": "plain"}, {"to": username, "file": str(tmp_path / "note")}
    assert await script(*requests) == ["encryption_required"] * 2


def webhook_config(folder):
    (folder / "push").write_text("ab" * 32)
    (folder / "push").chmod(0o600)
    return {"push.webhook.secret_file": folder / "push", "push.webhook.hosts": "127.0.0.1"}


async def assert_tour_passes(program, cluster):
    async with running(program, address(cluster)) as tour:
        failures, _ = await asyncio.wait_for(tour.communicate(), 90)
    assert failures.decode() == "[]\n"


@pytest.mark.slow
@pytest.mark.timeout(3600)
async def test_a_package_outside_the_checkout(start_cluster, tmp_path):
    """Builds the tour as an app would, from a git URL of the latest commit."""
    program = await asyncio.to_thread(build_outside, ROOT / "Tests" / "SDKTourKit", tmp_path)
    config = webhook_config(tmp_path) | {"advertise.client_url": "https://chat.example"}
    await assert_tour_passes(program, await start_cluster(partitions=4, config=config))


async def test_the_remaining_calls_and_single_sign_on(start_cluster, tmp_path):
    provider = MockProvider(tmp_path)
    config = webhook_config(tmp_path)
    app = config["accounts.oidc.app_redirect_uris"] = "org.example.chat:/signed-in"
    try:
        cluster = await start_cluster(
            partitions=4, config=provider.config | config | {"advertise.client_url": provider.issuer}
        )
        await assert_tour_passes(built("SDKTourKit"), cluster)
        async with driver() as device:
            url, person = address(cluster), Person()

            async def callback(person):
                response = provider.authorize(await device.startSignOn(url=url), person)
                return f"http://{url}/v1/oidc/callback?" + urlencode(response)

            ann = await device.connect(url=url, name="Ann")
            assert await device.linkSignOn(callback=await callback(person))
            assert await device.connect(url=url, callback=await callback(person)) == ann
            assert await device.connect(url=url, callback=await callback(Person())) != ann
            response = provider.authorize(await device.startSignOn(url=url, callback=app), person)
            back = await request(cluster.client_port(1), "GET", "/v1/oidc/callback?" + urlencode(response))
            assert back.headers["location"].startswith(app + "?")
            assert not await device.asksForAnotherAttempt(callback=back.headers["location"])
            expired = "?error=temporarily_unavailable&error_description=authentication_expired"
            assert await device.asksForAnotherAttempt(callback=app + expired)
            assert await device.connect(url=url, callback=back.headers["location"]) == ann
            assert [grant.request.get("prompt") for grant in person.grants] == [None, None, "login"]
        async with driver(lambda: cluster.token("cat")) as device:
            await device.connect(url=url, provider=True)
            await device.push(url=f"https://{url}/push")
            await device.signOut()
            devices = (await cluster.rest(1, "GET", "/v1/users/me/devices", user="cat")).json["devices"]
            assert [each.get("push") for each in devices] == [None]
    finally:
        provider.stop()


async def test_the_terminal_chat_signs_in_and_shows_names(shared_cluster, unique, tmp_path):
    async def account(name):
        session = (await sign_up(shared_cluster, name, password="pass word")).json
        body = {"username": unique(name.split()[0].lower() + ".")}
        assert (await shared_cluster.rest(1, "PATCH", "/v1/users/me", body, token=session["token"])).status == 200
        return session

    ann, bob = await account("Ann Lee"), await account("Bob Søren")
    body = {"client_message_id": "1", "recipient_type": "user", "recipient_id": ann["user_id"]}
    sent = await shared_cluster.rest(
        1, "POST", "/v1/messages", body | {"message_type": "text", "content": "Hi"}, token=bob["token"]
    )
    command = [BINARY, "chat", "--url", address(shared_cluster), "--username", unique("ann.")]
    terminal = Terminal([*command, "--with", unique("bob.")])
    try:
        await terminal.shows("Password:", 60)
        terminal.type("pass word\r")
        await terminal.shows("Bob Søren: Hi", 60)
        assert bob["user_id"] not in "\n".join(terminal.lines) and b"pass word" not in terminal.written
        terminal.type("\x03")
        assert await asyncio.to_thread(terminal.process.wait, 60) == 0
    finally:
        terminal.stop()

    async def script(*more, password=None, lines=""):
        environment = os.environ | ({"MARTLET_PASSWORD": password} if password else {})
        return await asyncio.to_thread(
            subprocess.run, [*command, "--json", *more], input=lines, env=environment, capture_output=True, text=True
        )

    (tmp_path / "password").write_bytes(b"\xef\xbb\xbfpass word\r\n")
    body |= {"client_message_id": "2", "message_type": "text", "content": "Still there?"}
    second = (await shared_cluster.rest(1, "POST", "/v1/messages", body, token=bob["token"])).json
    read = json.dumps({"read": sent.json["conversation_id"], "up_to_seq": 2})
    assert (await script("--password-file", tmp_path / "password", lines=read)).returncode == 0

    async def status():
        path = f"/v1/messages/{second['message_id']}/info"
        return (await shared_cluster.rest(1, "GET", path, token=bob["token"])).json["status"]

    await eventually("the receipt is sent before the sign-out", status, "read")
    wrong, missing = await script(password="wrong"), await script()
    assert wrong.returncode == 1 and "wrong_credentials" in wrong.stderr, wrong
    assert missing.returncode == 2 and "--password-file" in missing.stderr, missing


async def test_a_sign_up_continues_with_another_username(shared_cluster, unique, tmp_path):
    options = {"url": address(shared_cluster), "name": "Ann"}
    request_ids = set()
    async with driver() as device:
        for taken in unique("first."), unique("second."):
            body = {"request_id": taken, "name": "Bob", "username": taken}
            await shared_cluster.rest(1, "POST", "/v1/accounts", body)
            assert await rejection(device.connect(**options, username=taken, store=str(tmp_path))) == "user_exists"
            request_ids.add(json.loads(next(tmp_path.glob("sign*.json")).read_text())["requestID"])
        await device.connect(**options, username=unique("free."), store=str(tmp_path))
        assert len(request_ids) == 1 and await device.me() == unique("free.")
