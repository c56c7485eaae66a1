"""The users, chats and files of one call in an outage, placed on the partitions that the test chooses."""

import hashlib
import inspect
import ipaddress
import itertools
import json
import uuid

from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

from authenticator import Authenticator, encode
from checks import poll
from client import Client
from documented_api import Caller, Request
from mock_provider import Person

BYTES, OTHER_BYTES = encode(b"a" * 32), encode(b"b" * 32)
NOTE = {"id": encode(b"n" * 16), "data": OTHER_BYTES}
ROLES = ("caller", "peer", "chat", "username")
PASSWORD = "correct horse"
TUS = {"Tus-Resumable": "1.0.0"}


def derived_id(version, *parts):
    """A conversation ID, computed as on the server."""
    digest = bytearray(hashlib.sha256("\0".join(parts).encode()).digest()[:16])
    digest[6] = digest[6] & 0x0F | version << 4
    low = int.from_bytes(digest[8:])
    low = low >> 2 if version == 4 else low % 2**62
    return str(uuid.UUID(bytes=bytes(digest[:8]) + (low | 2**63).to_bytes(8)))


def direct_id(*users):
    return derived_id(8, "martlet/direct-conversation/1", *sorted(users))


def text_to(recipient, content, kind="group", **more):
    fields = {"recipient_id": recipient, "recipient_type": kind, "message_type": "text", "content": content}
    return fields | {"client_message_id": hashlib.sha256(content.encode()).hexdigest()} | more


class Scene:
    """A parameter of a case, or of a method below, names the method that creates its value, as with pytest's fixtures.

    Data has one of the `ROLES`. Only that of `down_role` is on the partition that fails.
    A file is on its owner's partition.
    """

    def __init__(self, site, number, down_role):
        self.site, self.down_role = site, down_role
        self.tag = "".join("mnopqrstuv"[int(digit)] for digit in f"{number:05}")
        # Each scene has its own rate limits.
        self.address = str(ipaddress.ip_address("198.18.0.1") + number)
        self.roles = set()
        self.values = {"scene": self, "tag": self.tag, "anybody": self.caller(None)}

    async def run(self, function):
        names = inspect.signature(function).parameters
        for name in names:
            if name not in self.values:
                self.values[name] = await self.run(getattr(self, name))
        result = function(*(self.values[name] for name in names))
        return await result if inspect.iscoroutine(result) else result

    def caller(self, session):
        return Caller(self.site.cluster.client_port(self.site.healthy), self.address, session)

    def admin(self, target, method="GET"):
        port = self.site.cluster.admin_port(self.site.gateway)
        return Request("admin " + target.split("?")[0], method, target, self.site.admin_headers, port)

    async def fits(self, role, query):
        place = await self.admin("/cluster/locate?" + query)
        return (place["partition"] == self.site.down_partition) == (role == self.down_role)

    async def choose(self, role, prefix, query=lambda name: f"user_id={name}", chats_with=None):
        self.roles.add(role)
        for name in (f"{prefix}{self.tag}x{n}" for n in itertools.count()):
            if await self.fits(role, query(name)) and (
                not chats_with or await self.fits("chat", f"conversation_id={direct_id(name, chats_with)}")
            ):
                return name

    async def sign_up(self, user, name):
        return self.caller(await self.caller(None).signUp(request_id=user, user_id=user, name=f"{name} {self.tag}"))

    async def listed(self, user, chat):
        await poll("the chat is in the user's list", 60, lambda: user.getConversation(chat))
        return chat

    # People

    async def new_id(self):
        return await self.choose("caller", "a")

    async def ann(self, new_id):
        return await self.sign_up(new_id, "Ann")

    async def bob(self, ann):
        return await self.sign_up(await self.choose("peer", "b", chats_with=ann.id), "Bob")

    async def online_bob(self, bob, direct):
        client = Client(self.site.cluster, bob.id, self.site.healthy, bob.device, token=bob.session["token"])
        await self.site.cleanup.enter_async_context(client)
        return bob

    def backend(self):
        return self.caller({"token": self.site.cluster.token("backend", scope="server")})

    async def free_name(self):
        return await self.choose("username", "u")

    async def username(self, ann, free_name):
        await ann.setProfile(username=free_name)
        return free_name

    # Chats

    async def group_request(self, ann):
        return await self.choose("chat", "g", lambda name: "group_id=" + derived_id(4, "martlet/group/1", ann.id, name))

    async def empty_group(self, ann, group_request):
        group = (await ann.createGroup(request_id=group_request, name=f"Hike {self.tag}"))["group_id"]
        assert await self.fits("chat", f"group_id={group}")
        return await self.listed(ann, group)

    async def group(self, ann, bob, empty_group):
        await ann.addMembers(empty_group, user_ids=[bob.id])
        return await self.listed(bob, empty_group)

    def new_direct(self, ann, bob):
        self.roles.add("chat")
        return direct_id(ann.id, bob.id)

    async def direct(self, ann, bob, new_direct):
        await bob.sendMessage(**text_to(ann.id, "kumquat", "user"))
        return await self.listed(ann, new_direct)

    async def message(self, ann, group):
        return (await ann.sendMessage(**text_to(group, "kumquat")))["message_id"]

    async def received(self, bob, group):
        return (await bob.sendMessage(**text_to(group, "kumquat")))["message_id"]

    def history(self, ann, group):
        return ann.listMessages(group)

    async def invite(self, ann, empty_group):
        return (await ann.createInvite(empty_group))["code"]

    async def asked_group(self, ann, bob, empty_group, invite):
        await ann.editGroup(empty_group, settings={"approve_joins": True})
        await bob.joinByInvite(invite)
        return empty_group

    async def hook(self, ann, group):
        return await ann.createHook(group, name="Alerts", request_id="1")

    # Encryption

    async def encrypted_group(self, ann, group):
        await ann.commit(group, generation=1, epoch=0, commit=BYTES, welcome=BYTES, group_info=BYTES, proofs="proof")
        return group

    async def encrypted_direct(self, ann, bob, direct):
        await ann.commit(direct, generation=1, epoch=0, commit=BYTES, group_info=BYTES, peer_id=bob.id)
        return direct

    async def envelope(self, ann, encrypted_group):
        state = await ann.getEncryption(encrypted_group)
        fields = {name: state[name] for name in ("generation", "epoch", "member_epoch")}
        return lambda body: json.dumps(fields | {"message": body, "body": body})

    async def encrypted_message(self, ann, group, envelope):
        return (await ann.sendMessage(**text_to(group, envelope(BYTES), message_type="encrypted")))["message_id"]

    async def note(self, ann, bob, encrypted_group):
        await bob.leaveNote(encrypted_group, user_ids=[ann.id], **NOTE)
        return (await ann.listNotes())["notes"][0]["id"]

    def private_key(self):
        return Ed25519PrivateKey.from_private_bytes(bytes(32))

    async def account_key(self, ann, private_key):
        key = encode(private_key.public_key().public_bytes_raw())
        await ann.setAccountKey(account_key=key)
        return key

    # Signing in

    def lookup(self):
        return encode(hashlib.sha256(self.tag.encode()).digest())

    async def challenge(self, anybody):
        return (await anybody.createChallenge())["challenge"]

    def recovery_signature(self, ann, private_key, account_key, challenge):
        def vector(text):
            return (bytes([len(text)]) if len(text) < 64 else (0x4000 | len(text)).to_bytes(2)) + text.encode()

        return encode(private_key.sign(vector("MLS 1.0 martlet sign-in") + vector(f"{challenge} {ann.id}")))

    async def passkey(self, ann, anybody):
        passkey = Authenticator()
        await ann.addPasskey(**passkey.create(await self.challenge(anybody)))
        return passkey

    async def reset_code(self, ann):
        return (await self.admin(f"/users/{ann.id}/reset", "POST"))["url"].split("#reset=")[1]

    async def link(self, anybody):
        return await anybody.openLink()

    async def sign_on(self, anybody):
        """The arguments that finish a sign-in at the identity provider."""
        headers = (await anybody.startSignOn().succeed()).headers
        response = self.site.provider.authorize(headers["location"], Person(self.tag, name=f"Ann {self.tag}"))
        return response | {"headers": {"Cookie": headers["set-cookie"].split(";")[0]}}

    async def linked_sign_on(self, ann, anybody, sign_on):
        await ann.linkSignOn(**sign_on)
        return await self.sign_on(anybody)

    # Files

    async def own_file(self, ann):
        return (await ann.createMedia(body=b"kumquat"))["media_id"]

    async def file(self, bob, group):
        file = await self.own_file(bob)
        await bob.sendMessage(**text_to(group, "{}", message_type="file", media=[file]))
        return file

    async def upload(self, ann):
        answer = await ann.beginUpload(headers=TUS | {"Upload-Length": "7"}).succeed()
        return answer.headers["location"].split("/")[-1]
