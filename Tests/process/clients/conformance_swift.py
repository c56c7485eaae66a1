"""Translates the commands and events of the conformance scenarios for Tests/SwiftDeviceKit."""

from driver_process import Refused

# The commands that the kit has too: its name for each, and its names for the fields.
CHAT = {"user": "user_id", "group": "group_id"}
TEXT = CHAT | {"text": "content", "code": "client_message_id"}
RENAMED = {
    "queue": ("enqueue", TEXT),
    "retry": ("retry", {"message": "client_message_id"}),
    "discard": ("discard", {"message": "client_message_id"}),
    "upload": ("upload_with_progress", {}),
    "download": ("download", {"message": "media_id"}),
    "createGroup": ("create_group", {}),
    "invite": ("create_invite", CHAT),
    "join": ("join_group_returning_id", {}),
    "members": ("members", CHAT),
    "typing": ("typing", CHAT),
    "watch": ("watch", CHAT),
    "setUsername": ("set_username", {}),
    "findPeople": ("find_people", TEXT),
    "hideLastSeen": ("hide_last_seen", {}),
    "approve": ("approve_link", {}),
    "devices": ("device_count", {}),
    "me": ("username", {}),
    "push": ("register_push", {}),
    "encrypt": ("send_fake_envelope", CHAT),
    "recoveryCode": ("recovery_code", {}),
    "unlock": ("unlock", {"code": "recovery_code"}),
    "signOut": ("sign_out", {}),
    "openStore": ("open_store", {}),
    "linkSignOn": ("link_sign_on", {}),
    "asksForAnotherAttempt": ("asks_for_another_attempt", {}),
}
# The same for the commands that change a message.
CHANGES = {
    "edit": ("edit", {"text": "content", "members": "mentions"}),
    "editCaption": ("edit_caption", {"text": "caption"}),
    "annotate": ("annotate", {"text": "value"}),
    "react": ("react", {"text": "emoji"}),
    "delete": ("delete", {}),
}
PAGE_SIZE = 7


def renamed(fields, names):
    return {names.get(name, name): value for name, value in fields.items()}


def code_of(code, kind, **_):
    """The code that martlet.js has for the same failure."""
    code = kind if code in ("http_error", "other_cluster") else code
    return {"storage": "storage_failed", "invalid": "invalid_request"}.get(code, code)


def message_fields(message):
    names = {"message_id": "id", "sender_id": "sender", "message_type": "type", "media": "files"}
    fields = {name: message[name] for name in (*names, "seq", "text", "encrypted", "deleted", "forwarded")}
    reactions = [reaction["emoji"] for reaction in message["reactions"]]
    return renamed(fields, names) | {"unreadable": "unreadable" in message, "reactions": reactions}


def error_fields(record):
    return {"code": code_of(**record["error"])} if "error" in record else {}


def outgoing_fields(message):
    fields = {"id": message["client_message_id"], "text": message["text"], "status": message["status"]}
    return fields | error_fields(message)


def event_of(update):
    """None for an update that the scenarios do not know."""
    match update["type"]:
        case "message":
            return {"event": "message"} | message_fields(update)
        case "outgoing":
            return {"event": "outgoing"} | outgoing_fields(update)
        case "connection":
            return {"event": "state", "state": update["state"], "port": update["port"]} | error_fields(update)
        case "change":
            fields = {"id": update["message_id"], "text": update.get("content"), "emoji": update.get("emoji")}
            return {"event": update["kind"]} | fields
        case "receipt":
            return {"event": update["status"], "user": update["user_id"], "seq": update["seq"]}
        case "typing" | "presence" | "group" | "link":
            return renamed(update, {"type": "event", "user_id": "user", "event": "change"})
        case "refused" if update["code"] == "other_cluster":
            return {"event": "other_cluster"}
    return None


class SwiftCommands:
    """The commands that need more than other names. `call` runs a command of the kit."""

    def __init__(self, call):
        self.call = call

    async def run(self, op, fields):
        try:
            if hasattr(self, op):
                return await getattr(self, op)(**fields)
            if op in CHANGES:
                fields = fields | {"message": {"message_id": fields["message"]}}
            name, names = (RENAMED | CHANGES).get(op, (op, {}))
            return await self.call(name, **renamed(fields, names))
        except Refused as error:
            raise Refused(op, code_of(error.code, error.kind), error.message) from None

    async def connect(self, url, silent=False, **options):
        options = renamed(options, {"recoveryCode": "recovery_code"})
        identity = await self.call("connect", urls=[url], sdk_defaults=True, **options)
        if not silent:
            await self.call("listen")
        return identity["user_id"]

    async def startSignOn(self, url, **fields):
        return await self.call("start_sign_on", urls=[url], **fields)

    async def openPush(self, url, group, message, user=None, **fields):
        """`group` is any conversation's ID, and `user` is set for a reaction."""
        sender = {"type": "reaction", "user_id": user} if user else {"type": "message"}
        push = {"conversation_id": group, "message_id": message} | sender
        return await self.call("open_push", urls=[url], push=push, **fields)

    async def send(self, **fields):
        return (await self.call("send", **renamed(fields, TEXT)))["message_id"]

    async def sendDraft(self, draft, name=None, **chat):
        return await self.send(**chat, **draft, file_name=name)

    async def sendFile(self, text="", **fields):
        return await self.send(**fields, caption=text)

    async def poll(self, text, **fields):
        return await self.send(**fields, poll=text)

    async def vote(self, message, choices, **chat):
        await self.call("vote", message=await self._message(message, **chat), choices=choices)

    async def forward(self, group, message, user):
        original = await self._message(message, group=group)
        return (await self.call("forward", message=original, user_id=user))["message_id"]

    async def read(self, seq, **chat):
        await self.call("mark_read", conversation_id=await self._conversation_id(chat), seq=seq)

    async def history(self, **chat):
        return list(map(message_fields, await self.call("history", **renamed(chat, CHAT), page_size=PAGE_SIZE)))

    async def search(self, text):
        return [message["message_id"] for message in await self.call("search", content=text, page_size=PAGE_SIZE)]

    async def conversations(self):
        return [conversation["title"] for conversation in await self.call("conversations", page_size=1)]

    async def outgoing(self):
        return list(map(outgoing_fields, await self.call("outgoing")))

    async def outbox(self):
        return [message["text"] for message in await self.outgoing() if message["status"] == "waiting"]

    async def damagedOutgoing(self):
        return [error["message"] for error in await self.call("damaged_outgoing")]

    async def safetyNumber(self, user):
        return "".join(filter(str.isdigit, await self.call("safety_number", user_id=user)))

    async def wasRestored(self):
        return any(each["kind"] == "new_device" and not each["device_id"] for each in await self.call("notices"))

    async def notices(self, **chat):
        return [notice["kind"] for notice in (await self.call("conversation", **renamed(chat, CHAT)))["notices"]]

    async def state(self):
        return (await self.call("state"))["state"]

    async def _conversation_id(self, chat):
        return await self.call("conversation_id", **renamed(chat, CHAT))

    async def _message(self, message_id, **chat):
        return {"message_id": message_id, "conversation_id": await self._conversation_id(chat)}
