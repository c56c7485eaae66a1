"""Writes the data directory that test_released_data.py opens.

    MARTLET_BINARY=PATH/TO/RELEASED/martlet Tests/process/run released_data OUTPUT.tar.xz

Each fixtures/COMMIT.tar.xz was written by that commit's build. Never regenerate one with a later
build; add another archive. released_page.py and released_group.py write encrypted chats.

The same data is written twice, for different users. The first copy is flushed to RocksDB tables by a clean shutdown.
The second exists only in the log, because the node is then killed. The archive also holds expected.json: IDs,
credentials of the test accounts, and the released build's responses to a list of GET requests.

The node's clock is set back to January 2024. Anything that expires has therefore expired before the first test run,
and the data is never ahead of the clock of the machine that reads it.
"""

import argparse
import contextlib
import datetime
import hashlib
import http.client
import json
import pathlib
import secrets
import tarfile
import tempfile
import time
import uuid

import yaml

from administration import Operator
from authenticator import Authenticator
from checks import Failed, check, main, poll, say
from client import Client, send_frame
from cluster import Cluster
from hostile_authority import build_clock
from providers import Providers

COPIES = ("flushed", "logged")
# The feature level to which older data rises when it is opened.
FLOOR = 9
PARTITIONS = 4
# From level 9 on, only an inbox with more than 64 conversations has indexes.
LARGE_INBOX = 66
WRITTEN_AT = datetime.datetime(2024, 1, 15, tzinfo=datetime.UTC)
ZONE = "west"
TRANSIENT_FIELDS = {"connected", "exported_at", "last_active_at", "node_id"}
YEAR_2200_MS = 7_258_118_400_000
NAMES = ["Łucja", "Søren", "Đức", "أمينة", "森川\u3000花子", "林小雨", "🌸Marit", "Élodie", "Ottla Brenning", "Ольга"]
# Precomposed and decomposed, for two accounts whose IDs differ only in case.
PASSWORDS = {"marta": "gr\u00fcner Tee 1", "Marta": "gru\u0308ner Tee 2"}


async def call(cluster, user, method, path, body=None, token=None):
    """Returns the JSON of a request that must succeed; for JSON Lines, {"lines": [...]}."""
    response = await cluster.rest(1, method, path, body, user=user, token=token)
    if not 200 <= response.status < 300:
        raise Failed(f"{method} {path} as {user}: {response!r}")
    if response.json is None:
        return {"lines": [json.loads(line) for line in response.text.splitlines()]}
    return response.json


def transfer(cluster, user, method, path, data=None, content_type="application/octet-stream"):
    """Sends or fetches raw bytes. Returns the status, the content type and the body."""
    connection = http.client.HTTPConnection("127.0.0.1", cluster.client_port(1), timeout=60)
    with contextlib.closing(connection):
        headers = {"Authorization": f"Bearer {cluster.token(user)}", "Content-Type": content_type}
        connection.request(method, path, data, headers)
        response = connection.getresponse()
        return response.status, response.getheader("Content-Type"), response.read()


def stored(value):
    """Removes the fields of a response that describe the moment of the request, not stored data."""
    if isinstance(value, dict):
        return {key: stored(each) for key, each in value.items() if key not in TRANSIENT_FIELDS}
    return [stored(each) for each in value] if isinstance(value, list) else value


def push_settings(providers):
    """The providers' configuration as environment variables, so that it applies from the node's first start."""

    def flatten(prefix, section):
        for key, value in section.items():
            if isinstance(value, dict):
                yield from flatten(f"{prefix}_{key.upper()}", value)
            else:
                yield f"{prefix}_{key.upper()}", ",".join(value) if isinstance(value, list) else str(value)

    return dict(flatten("MARTLET", yaml.safe_load(providers.configuration())))


def backdated_cluster(scratch, settings):
    """One node whose clock is at WRITTEN_AT. So is that of any program that runs in `scratch` with its LD_PRELOAD."""
    cluster = Cluster(1, environment={"MARTLET_PARTITIONS": str(PARTITIONS), "LD_PRELOAD": build_clock()} | settings)
    home = pathlib.Path(cluster.directory) / "node1"
    home.mkdir(parents=True, mode=0o700)
    # `martlet init` runs in the current directory, and the node in its own.
    for directory in (scratch, home):
        (directory / "wrong_clock").write_text(str(int(WRITTEN_AT.timestamp() - time.time())))
    return cluster


async def restart(cluster):
    """A clean shutdown flushes the log to tables."""
    await cluster.tool("stop", "1")
    await cluster.start(1)
    await cluster.ready(1)


class Writer:
    """Writes one copy of the data. `facts` is its part of expected.json."""

    def __init__(self, cluster, providers, copy):
        self.cluster, self.providers, self.copy = cluster, providers, copy
        self.ann, self.bob, self.cem, self.dee, self.eve = (f"{n}-{copy}" for n in ("ann", "bob", "cem", "dee", "eve"))
        self.facts = {"ann": self.ann, "bob": self.bob, "cem": self.cem}
        self.reads = []

    async def call(self, user, method, path, body=None, token=None):
        return await call(self.cluster, user, method, path, body, token)

    async def send(self, user, recipient, text, group=False, **more):
        frame = send_frame(recipient, text, uuid.uuid4().hex, group, **more)
        return await self.call(user, "POST", "/v1/messages", frame)

    async def connect(self, user, device="phone"):
        return await self.call(user, "GET", f"/v1/poll?device={device}&wait_ms=0")

    def will_read(self, user, *paths):
        self.reads += [(user, path) for path in paths]

    async def write(self):
        self.facts["level"] = (await self.cluster.admin(1, "/cluster"))["feature_level"]
        if self.facts["level"] >= 9 and self.copy == COPIES[0]:
            await self.rotate_account_key()
        for step in (self.users, self.accounts, self.direct_chat, self.reactions, self.groups, self.files, self.push):
            await step()
        if self.facts["level"] >= 5:
            await self.level_five()
        if self.facts["level"] >= 6:
            await self.level_six()
        if self.facts["level"] >= 7:
            await self.level_seven()
        if self.facts["level"] >= 8:
            await self.level_eight()
        if self.facts["level"] >= 9:
            await self.level_nine()

    async def record(self):
        self.facts["responses"] = [
            {"user": user, "path": path, "body": stored(await self.call(user, "GET", path))}
            for user, path in self.reads]

    async def users(self):
        ann, bob = self.ann, self.bob
        for user in (ann, bob, self.cem, self.dee, self.eve):
            await self.connect(user)
            await self.call(user, "PATCH", "/v1/users/me", {"name": user.title(), "about": "Здравствуйте 👋"})
            self.will_read(user, "/v1/users/me", "/v1/conversations", "/v1/users/me/devices")
        await self.connect(ann, "laptop")
        await self.call(ann, "PATCH", "/v1/users/me/devices/laptop", {"name": "Büro"})
        await self.connect(ann, "lost")
        await self.call(ann, "DELETE", "/v1/users/me/devices/lost")
        await self.call(ann, "PATCH", "/v1/users/me/settings", {
            "last_seen": "contacts", "online": "nobody",
            "quiet_hours": {"start": "22:00", "end": "07:00", "time_zone": "Europe/Warsaw"}})
        await self.call(self.eve, "PATCH", "/v1/users/me/settings", {"read_receipts": False})
        await self.call(ann, "PUT", f"/v1/users/me/blocks/{self.eve}")
        await self.call(bob, "PUT", "/v1/users/me/devices/phone/keys", {
            "identity_key": "aWQ", "signed_prekey": {"key_id": 1, "public_key": "c3A", "signature": "c2ln"},
            "one_time_prekeys": [{"key_id": n, "public_key": f"a2V5{n}"} for n in (1, 2, 3)]})
        await self.call(ann, "GET", f"/v1/users/{bob}/keys")
        self.will_read(ann, "/v1/users/me/settings", "/v1/users/me/blocks", "/v1/users/me/export")
        self.will_read(self.eve, "/v1/users/me/settings")
        self.will_read(bob, "/v1/users/me/devices/phone/keys")

        self.facts["names"] = {name: f"person{n}-{self.copy}" for n, name in enumerate(NAMES)}
        for name, user in self.facts["names"].items():
            await self.connect(user)
            await self.call(user, "PATCH", "/v1/users/me", {"name": name})
            self.will_read(bob, f"/v1/users/{user}")

    async def accounts(self):
        async def sign_up(name, **more):
            return await self.call(None, "POST", "/v1/accounts", {"request_id": uuid.uuid4().hex, "name": name, **more})

        # From level 5 on, new IDs must differ in more than case.
        names = list(PASSWORDS) if self.facts["level"] < 5 else ["marta", "Marta2"]
        self.facts["passwords"] = {n + self.copy: p for n, p in zip(names, PASSWORDS.values(), strict=True)}
        for user, password in self.facts["passwords"].items():
            await sign_up("Marta Żak", user_id=user, password=password, device_name="Телефон")
        session = self.facts["session"] = await sign_up("Νίκος")
        sent = await self.call(
            None, "POST", "/v1/messages", send_frame(self.ann, "Γεια", uuid.uuid4().hex), token=session["token"])
        self.will_read(self.ann, f"/v1/conversations/{sent['conversation_id']}/messages")
        ended = self.facts["ended_session"] = await sign_up("Signed Out")
        await self.call(None, "DELETE", "/v1/sessions/current", token=ended["token"])

    async def direct_chat(self):
        ann, bob = self.ann, self.bob
        async with Client(self.cluster, bob, 1) as device:
            self.facts["cursor"] = (await device.sync_done())["cursor"]
        request = send_frame(bob, "Hello, Bob", f"first-{self.copy}")
        first = await self.call(ann, "POST", "/v1/messages", request)
        self.facts["first"] = {"request": request, "response": first}
        chat = f"/v1/conversations/{first['conversation_id']}"
        reply = await self.send(bob, ann, "こんにちは 🎉", reply_to=first["message_id"])
        edited, deleted, hidden = [await self.send(ann, bob, text) for text in ("tpyo", "oops", "hidden for Bob")]
        await self.send(ann, bob, '{"lat":52.23,"lon":21.01}', message_type="location")
        await self.send(ann, bob, "long " * 2_000)
        await self.call(ann, "PATCH", f"/v1/messages/{edited['message_id']}", {"content": "typo"})
        await self.call(ann, "DELETE", f"/v1/messages/{deleted['message_id']}?for=everyone")
        await self.call(bob, "DELETE", f"/v1/messages/{hidden['message_id']}?for=me")
        await self.call(ann, "PUT", f"/v1/messages/{reply['message_id']}/reaction", {"emoji": "🎉"})
        await self.call(ann, "PUT", f"{chat}/pins/{reply['message_id']}")
        await self.call(bob, "POST", f"/v1/messages/{edited['message_id']}/status", {"status": "delivered"})
        await self.call(bob, "POST", f"/v1/messages/{first['message_id']}/status", {"status": "read"})
        await self.call(ann, "PATCH", f"{chat}/settings", {"pinned": True, "muted_until": YEAR_2200_MS})
        self.will_read(ann, *(f"/v1/messages/{m['message_id']}/info" for m in (first, edited)))
        self.will_read(ann, chat, f"{chat}/messages?proof=true")
        self.will_read(bob, chat, f"{chat}/messages")

        other = f"/v1/conversations/{(await self.send(self.cem, self.dee, 'archived'))['conversation_id']}"
        await self.call(self.cem, "PATCH", f"{other}/settings", {"disappearing_ms": 86_400_000})
        await self.call(self.cem, "PATCH", f"{other}/settings", {"archived": True, "marked_unread": True})
        self.will_read(self.cem, other, f"{other}/messages")

    async def reactions(self):
        """The released build counts an emoji with and without U+FE0F as two reactions."""
        sent = await self.send(self.cem, self.bob, "react to this")
        for user, emoji in ((self.cem, "👍"), (self.bob, "👍\ufe0f")):
            await self.call(user, "PUT", f"/v1/messages/{sent['message_id']}/reaction", {"emoji": emoji})
        self.facts["reacted"] = sent

    async def groups(self):
        ann, bob, cem, dee, eve = self.ann, self.bob, self.cem, self.dee, self.eve

        async def create(name, members, **settings):
            body = {"name": name, "description": "Plans & più", "member_ids": members, "settings": settings}
            group = (await self.call(ann, "POST", "/v1/groups", body))["group_id"]
            return group, f"/v1/groups/{group}"

        group, path = await create("チーム", [bob, cem, dee], edit_info="admins")
        first = await self.send(ann, group, f"Welcome @{bob}", group=True, mentions=[bob])
        await self.call(ann, "PUT", f"{path}/members/{bob}/role", {"role": "admin"})
        await self.call(bob, "PATCH", path, {"name": "チーム 2"})
        await self.call(cem, "POST", f"/v1/messages/{first['message_id']}/status", {"status": "read"})
        await self.call(ann, "DELETE", f"{path}/members/{cem}")
        await self.call(dee, "POST", f"{path}/leave")
        last = await self.send(bob, group, "after two members left", group=True)
        await self.call(ann, "PUT", f"/v1/messages/{last['message_id']}/reaction", {"emoji": "😀"})
        invite, revoked = [(await self.call(ann, "POST", f"{path}/invites", {"uses_max": 5}))["code"] for _ in range(2)]
        await self.call(ann, "DELETE", f"{path}/invites?code={revoked}")
        await self.call(self.facts["names"][NAMES[0]], "POST", f"/v1/invites/{invite}/join")
        self.facts["group"] = {"id": group, "invite": invite, "revoked_invite": revoked}
        self.will_read(ann, path, f"{path}/members", f"{path}/invites", f"/v1/messages/{first['message_id']}/info")
        for user in (ann, bob, cem, dee, self.facts["names"][NAMES[0]]):
            self.will_read(user, f"/v1/conversations/{first['conversation_id']}/messages")

        _, path = await create("By approval", [bob], approve_joins=True, send="admins", history="all")
        code = (await self.call(ann, "POST", f"{path}/invites", {}))["code"]
        await self.call(eve, "POST", f"/v1/invites/{code}/join")
        self.will_read(ann, path, f"{path}/requests")

    async def files(self):
        self.facts["files"] = []

        def upload(content_type, data):
            data += self.copy.encode()
            status, _, body = transfer(self.cluster, self.ann, "POST", "/v1/media?name=%C3%A9", data, content_type)
            check(status == 201, f"an upload of {content_type} succeeds", body)
            media = json.loads(body)["media_id"]
            self.facts["files"].append({"id": media, "type": content_type, "sha256": hashlib.sha256(data).hexdigest()})
            return media

        # It spans several chunks, and compresses well.
        document = upload("application/pdf", bytes(range(251)) * 6_000)
        await self.send(self.ann, self.bob, "{}", message_type="file", media=[document])
        await self.call(self.ann, "PATCH", "/v1/users/me", {"avatar": upload("image/png", b"\x89PNG\r\n\x1a\n")})

    async def push(self):
        """Web Push and webhook registrations contain a URL, so they belong to a user who never gets a message."""
        token = self.facts["push_token"] = secrets.token_hex(32)
        registrations = {
            "notified": [{"provider": "apns", "token": token}, {"provider": "fcm", "token": token}],
            "idle": [
                {**self.providers.subscription(self.copy), "content": "sender"},
                {"provider": "webhook", "url": f"https://localhost:{self.providers.port}/hook"}]}
        for name, bodies in registrations.items():
            user = self.facts[name] = f"{name}-{self.copy}"
            for body in bodies:
                await self.connect(user, body["provider"])
                await self.call(user, "PUT", f"/v1/users/me/devices/{body['provider']}/push", body)
            self.will_read(user, "/v1/users/me/devices")

    async def level_five(self):
        """A username, a group's picture, an incoming webhook, a report, a suspension and the audit log."""
        ann, bob, admin = self.ann, self.bob, Operator(self.cluster)
        login = self.facts["login"] = {"username": f"Jörg.{self.copy}", "password": "correct horse battery"}
        body = {"request_id": uuid.uuid4().hex, "name": "Jörg", "password": login["password"]}
        session = await self.call(None, "POST", "/v1/accounts", body)
        await self.call(None, "PATCH", "/v1/users/me", {"username": login["username"]}, token=session["token"])

        group = (await self.call(ann, "POST", "/v1/groups", {"name": "Alerts", "member_ids": [bob]}))["group_id"]
        path = f"/v1/groups/{group}"
        picture = transfer(self.cluster, ann, "POST", "/v1/media?name=a.png", b"\x89PNG\r\n\x1a\n", "image/png")[2]
        await self.call(ann, "PATCH", path, {"avatar": json.loads(picture)["media_id"]})
        hook = await self.call(ann, "POST", f"{path}/hooks", {"name": "Monitor"})
        self.facts["hook"] = {"group": group, "path": "/hooks/" + hook["url"].split("/hooks/")[1]}
        posted = await self.cluster.rest(1, "POST", self.facts["hook"]["path"], {"text": "Disk full"})
        check(posted.status == 200, "the webhook posts", posted)
        spam = await self.send(bob, group, "Buy now", group=True)
        report = await self.call(ann, "POST", f"/v1/messages/{spam['message_id']}/report", {"reason": "spam"})
        self.facts["report"] = report["report_id"]
        self.will_read(ann, path, f"{path}/hooks", f"/v1/conversations/{group}/messages")

        suspended = self.facts["suspended"] = f"suspended-{self.copy}"
        await self.connect(suspended)
        await admin.ok("POST", "/users/{}/suspend", suspended, body={"reason": "left"})
        self.facts["audit"] = await admin.all("/audit", "entries")

    async def level_six(self):
        """A poll with votes, a star, edited mentions, a passkey, an administrator and a group that newcomers join."""
        ann, bob, cem, admin = self.ann, self.bob, self.cem, Operator(self.cluster)
        group = (await self.call(ann, "POST", "/v1/groups", {"name": "Trip", "member_ids": [bob, cem]}))["group_id"]
        question = {"question": "Wohin? 📊", "options": ["Sea", "Hills"], "multiple": False}
        poll_id = (await self.send(ann, group, "Wohin?", group=True, extras={"poll": question}))["message_id"]
        annotations = f"/v1/messages/{poll_id}/annotations"
        for user, kind, value in ((bob, "vote", "[0]"), (cem, "vote", "[1]"), (bob, "private.star", "1")):
            await self.call(user, "PUT", f"{annotations}/{kind}", {"value": value})
        edited = (await self.send(ann, group, "@Bob", group=True, mentions=[bob]))["message_id"]
        await self.call(ann, "PATCH", f"/v1/messages/{edited}", {"content": "@Cem", "mentions": [cem]})
        self.facts["poll"] = {"group": group, "id": poll_id}
        for user in (bob, cem):
            self.will_read(user, f"/v1/conversations/{group}/messages", "/v1/users/me/annotations/private.star")

        session = await self.call(None, "POST", "/v1/accounts", {"request_id": uuid.uuid4().hex, "name": "Admin"})
        secret = uuid.uuid4().int
        challenge = (await self.call(None, "POST", "/v1/sessions/challenge"))["challenge"]
        passkey = Authenticator(secret=secret)
        await self.call(None, "POST", "/v1/users/me/passkeys", passkey.create(challenge), token=session["token"])
        await admin.ok("POST", "/users/{}/admin", session["user_id"])
        self.facts["passkey"] = {"user_id": session["user_id"], "id": passkey.id.hex(), "secret": secret}

        body = {"name": f"Everybody {self.copy}", "owner_id": self.facts["names"][NAMES[-1]], "auto_join": True}
        self.facts["auto_join"] = (await admin.ok("POST", "/groups", body=body))["group_id"]

    async def level_seven(self) -> None:
        """A bot, a group's extras, an imported person and a rename in the audit log."""
        admin = Operator(self.cluster)
        self.facts["bot_token"] = (await admin.ok("POST", "/bots", body={"name": f"Helpdesk {self.copy}"}))["token"]
        body = {"name": "Order", "member_ids": [self.bob], "extras": {"total": 17}}
        path = "/v1/groups/" + (await self.call(self.ann, "POST", "/v1/groups", body))["group_id"]
        await self.call(self.ann, "PATCH", path, {"extras": {"paid": True}})
        self.will_read(self.bob, path)
        self.facts["imported"] = f"Imported {self.copy}"
        await admin.ok("POST", "/users", body={"people": [{"name": self.facts["imported"]}]})
        await admin.ok("PATCH", "/users/{}", self.dee, body={"name": f"Renamed {self.copy}"})
        self.facts["audit"] = await admin.all("/audit", "entries")

    async def level_eight(self):
        """The leader policy, a directory ID, a reported picture, an archive record, a badge and a confirmation."""
        admin = Operator(self.cluster)
        for path in ("/cluster/healing/off", f"/cluster/leaders/prefer?zone={ZONE}"):
            response = await admin.call("POST", path)
            check(response.status < 300, f"POST {path} succeeds", response)
        row = {"name": "Jon Smit", "email": f"jsmit-{self.copy}@example.org", "directory_id": f"id-{self.copy}"}
        [person] = (await admin.ok("POST", "/users", body={"people": [row]}))["people"]
        self.facts["directory"] = {"id": row["directory_id"], "user_id": person["user_id"]}
        self.facts["audit"] = await admin.all("/audit", "entries")

        for record in ({"data": "b2xk"}, {"data": "bmV3", "replaces": "b2xk"}):
            body = {"bulk": True, "records": [{"id": "a2V5", **record}]}
            await self.call(self.bob, "POST", "/v1/users/me/archive", body)
        await self.unread_total()
        await self.confirmation()

    async def unread_total(self):
        """The first push registration stores the total. The messages precede it, so that no notification is pending."""
        user = self.facts["badged"] = f"badged-{self.copy}"
        await self.connect(user, "apns")
        sent = [await self.send(sender, user, "unread") for sender in (self.ann, self.ann, self.cem)]
        report = {"reason": "picture", "picture": "iVBORw0KGgo="}
        response = await self.call(user, "POST", f"/v1/messages/{sent[0]['message_id']}/report", report)
        self.facts["picture_report"] = {"report_id": response["report_id"], "unverified_picture": report["picture"]}

        async def has_arrived():
            rows = (await self.call(user, "GET", "/v1/conversations"))["conversations"]
            return sum(row["unread_count"] for row in rows) == len(sent)

        await poll("the messages are in the inbox", 20, has_arrived)
        registration = {"provider": "apns", "token": secrets.token_hex(32)}
        await self.call(user, "PUT", "/v1/users/me/devices/apns/push", registration)

    async def confirmation(self):
        """Both devices acknowledge a message and then get its edit, but only one confirms that."""
        user = self.facts["confirmer"] = f"confirmer-{self.copy}"
        async with (
            Client(self.cluster, user, 1, "confirmed") as confirmed,
            Client(self.cluster, user, 1, "unconfirmed") as unconfirmed,
        ):
            sent = await self.send(self.ann, user, "before the edit")
            for device in (confirmed, unconfirmed):
                await device.message("before the edit")
                await device.acknowledge(sent["conversation_id"], sent["seq"])
        await self.call(self.ann, "PATCH", f"/v1/messages/{sent['message_id']}", {"content": "after the edit"})

        async def is_confirmed():
            async with Client(self.cluster, user, 1, "confirmed") as device:
                await device.ask({"type": "confirm", "cursor": (await device.sync_done())["cursor"]})
                return not edits(device)

        async def has_arrived():
            async with Client(self.cluster, user, 1, "unconfirmed") as device:
                return edits(device)

        await poll("the edit is part of the catch-up", 20, has_arrived)
        await poll("it is no longer repeated to the device that confirms it", 20, is_confirmed)

    async def rotate_account_key(self):
        """This ends all sessions, so it precedes the other data, whose tokens then depend on the new key."""
        body = {"request_id": uuid.uuid4().hex, "name": "Before the rotation"}
        self.facts["session_of_the_first_key"] = await self.call(None, "POST", "/v1/accounts", body)
        admin = Operator(self.cluster)
        await admin.ok("POST", "/account-key", body={"sign_out": True})
        for kind in ("invites", "accounts", "bots", "hooks"):
            await admin.ok("DELETE", f"/account-key/{kind}")

    async def level_nine(self):
        """The replication factor, a join token, new kinds of devices, and an inbox that has grown indexes."""
        admin = Operator(self.cluster)
        for path in ("/cluster/replicas?factor=1", "/join-tokens"):
            response = await admin.call("POST", path)
            check(response.status < 300, f"POST {path} succeeds", response)
        self.facts["audit"] = await admin.all("/audit", "entries")

        user = f"android-{self.copy}"
        for device in ("phone", "martlet-script-1"):
            await self.connect(user, device)
        registration = {"provider": "fcm", "token": secrets.token_hex(32), "data_only": True}
        await self.call(user, "PUT", "/v1/users/me/devices/phone/push", registration)
        self.will_read(user, "/v1/users/me/devices")

        login = self.facts["login"]
        kept, removed = [await self.call(None, "POST", "/v1/sessions", login) for _ in range(2)]
        await self.call(None, "DELETE", f"/v1/users/me/devices/{removed['device_id']}", token=kept["token"])
        self.facts["removed_session"] = removed

        user = self.facts["popular"] = f"popular-{self.copy}"
        await self.connect(user)
        for n in range(LARGE_INBOX):
            await self.send(f"fan{n}-{self.copy}", user, f"Fan mail {n}")
        self.will_read(user, "/v1/conversations?limit=100")


def edits(client):
    return [frame["content"] for frame in client.frames if frame["type"] == "update"]


def tables(home):
    return sorted(path.name for path in (home / "state").glob("*.sst"))


async def write(output, scratch):
    providers = Providers(str(scratch))
    await providers.start()
    cluster = backdated_cluster(scratch, push_settings(providers) | {"MARTLET_NODE_ZONE": ZONE})
    home = pathlib.Path(cluster.directory) / "node1"
    async with cluster.running():
        writers = [Writer(cluster, providers, copy) for copy in COPIES]
        for writer in writers:
            await restart(cluster)
            flushed = tables(home)
            await writer.write()

        # Fan-out to the recipients' partitions is asynchronous: record until two passes agree.
        async def settled():
            before = [writer.facts.get("responses") for writer in writers]
            for writer in writers:
                await writer.record()
            return before == [writer.facts["responses"] for writer in writers]
        await poll("the responses stop changing", 20, settled, every=1)
        await cluster.kill(1)
        check(flushed and tables(home) == flushed, "the first copy is in tables, and the second only in the log")

        (scratch / "expected.json").write_text(json.dumps({w.copy: w.facts for w in writers}, indent=1))
        with tarfile.open(output, "w:xz") as archive:
            archive.add(scratch / "expected.json", "expected.json", filter=portable)
            for name in ("auth.secret", "gossip.key", "node1"):
                archive.add(home.parent / name, name, filter=portable)
    providers.stop()
    say(f"{output}: {output.stat().st_size} bytes")


def portable(entry):
    """Leaves out text logs, files that name this host's paths, and the preallocated empty log segment."""
    name = pathlib.PurePath(entry.name).name
    if name in ("node.yaml", "output.txt", "pid", "wrong_clock", "admin.cookie", "LOG") or name.startswith("LOG.old"):
        return None
    if name.endswith(".wal.new"):
        return None
    entry.uid, entry.gid, entry.uname, entry.gname = 0, 0, "", ""
    return entry


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description="Writes a data directory for test_released_data.py.")
    parser.add_argument("output", type=pathlib.Path)
    destination = parser.parse_args().output.resolve()
    with tempfile.TemporaryDirectory() as temporary, contextlib.chdir(temporary):
        main(lambda: write(destination, pathlib.Path(temporary)), 300)
