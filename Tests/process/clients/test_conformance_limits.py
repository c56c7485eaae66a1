"""Both SDKs refuse the same inputs with the same codes. In an encrypted chat, they make the server's checks."""

import asyncio

import pytest

from driver_process import Refused

OK, INVALID, TOO_LONG = "accepted", "invalid_request", "message_too_long"


def draft(content="x", **fields):
    return "sendDraft", {"draft": {"content": content, **fields}}


def file(name):
    return "sendDraft", {"draft": {"content": "{}", "message_type": "file"}, "name": name}


def poll(question="When?", options=("Mon", "Tue")):
    return "poll", {"text": question, "options": options}


def change(command, text, target="text", **fields):
    return command, {"message": target, "text": text, **fields}


def nested(levels):
    return [nested(levels - 1)] if levels else 1


def users(count):
    return [f"user{number}" for number in range(count)]


# A pair of results is for an encrypted chat and for one without encryption.
CASES = {
    "empty text": (draft(""), INVALID),
    "longest text": (draft("😀" * 65_536), OK),
    "long text": (draft("x" * 65_537), TOO_LONG),
    "combining marks count": (draft("e\u0301" * 32_769), TOO_LONG),
    "larger than a frame": (draft("\x01" * 200_000), (TOO_LONG, "frame_too_large")),
    "extras larger than a frame": (draft(extras={"a": "\x01" * 200_000}), INVALID),
    "longest metadata": (draft("x" * 16_384, message_type="custom"), OK),
    "long metadata": (draft("é" * 8_193, message_type="custom"), TOO_LONG),
    "system message": (draft(message_type="system"), INVALID),
    "unknown type": (draft(message_type="novel"), INVALID),
    "long ID": (draft(client_message_id="x" * 65), INVALID),
    "no lifetime": (draft(expires_in_ms=0), INVALID),
    "long lifetime": (draft(expires_in_ms=91 * 86_400_000), INVALID),
    "many mentions": (draft(mentions=users(257)), INVALID),
    "more mentions than a reader takes": (draft(mentions=users(3_000)), INVALID),
    "empty mention": (draft(mentions=[""]), INVALID),
    "deepest extras": (draft(extras={"a": nested(7)}), OK),
    "deep extras": (draft(extras={"a": nested(8)}), INVALID),
    "largest extras": (draft(extras={"a": "x" * 16_376}), OK),
    "large extras": (draft(extras={"a": "x" * 16_377}), INVALID),
    "longest file name": (file("é" * 255), OK),
    "long file name": (file("x" * 256), INVALID),
    "line break in a file name": (file("a\nb"), INVALID),
    "longest question": (poll("😀" * 300), OK),
    "long question": (poll("x" * 301), INVALID),
    "blank question": (poll(" "), INVALID),
    "one option": (poll(options=["a"]), INVALID),
    "equal options": (poll(options=["a", "a "]), INVALID),
    "long option": (poll(options=["a", "x" * 101]), INVALID),
    "many options": (poll(options=list("abcdefghijklm")), INVALID),
    "vote for no option": (change("vote", "", "poll", choices=[2]), INVALID),
    "two votes": (change("vote", "", "poll", choices=[0, 1]), INVALID),
    "vote on a text": (change("vote", "", choices=[0]), INVALID),
    "empty edit": (change("edit", ""), INVALID),
    "long edit": (change("edit", "x" * 65_537), TOO_LONG),
    "edit with many mentions": (change("edit", "x", members=users(257)), INVALID),
    "edit of another's text": (change("edit", "x", "theirs"), "forbidden"),
    "edit of a file": (change("edit", "x", "file"), INVALID),
    "caption of a text": (change("editCaption", "x"), INVALID),
    "empty caption": (change("editCaption", "", "file"), OK),
    "long caption": (change("editCaption", "x" * 16_384, "file"), TOO_LONG),
    "longest reaction": (change("react", "👍" * 16), OK),
    "long reaction": (change("react", "x" * 65), INVALID),
    "space in a reaction": (change("react", "👍 👍"), INVALID),
    "control character in a reaction": (change("react", "\x85"), INVALID),
    "empty annotation": (change("annotate", "", kind="note"), INVALID),
    "longest encrypted annotation": (change("annotate", "x" * 510, kind="note"), OK),
    "long encrypted annotation": (change("annotate", "x" * 511, kind="note"), (INVALID, OK)),
    "long private annotation": (change("annotate", "x" * 1_025, kind="private.note"), INVALID),
    "dots as a kind": (change("annotate", "x", kind=".."), INVALID),
    "slash in a kind": (change("annotate", "x", kind="a/b"), INVALID),
    "long group name": (("createGroup", {"name": "x" * 257, "members": []}), INVALID),
}


@pytest.mark.parametrize("encryption", ["required", None])
async def test_the_same_inputs_are_refused(sdk, encryption):
    ann, bob = await asyncio.gather(sdk.user("Ann", encryption=encryption), sdk.user("Bob", encryption=encryption))
    targets = {}

    async def run(command, arguments):
        message = {"message": targets[arguments["message"]]} if "message" in arguments else {}
        return await getattr(ann, command)(user=bob.id, **arguments | message)

    for name, call in ("text", draft()), ("file", file("a")), ("poll", poll()):
        targets[name] = await run(*call)
    targets["theirs"] = await bob.send(user=ann.id, text="x")
    await ann.sees("message", id=targets["theirs"], encrypted=bool(encryption))

    differences = {}
    for name, (call, results) in CASES.items():
        expected = results if isinstance(results, str) else results[not encryption]
        try:
            found, _ = OK, await run(*call)
        except Refused as error:
            found = error.code
        if found != expected:
            differences[name] = f"{found}, not {expected}"
    assert differences == {}
    history = [message for message in await bob.history(user=ann.id) if message["type"] != "system"]
    assert [message for message in history if message["unreadable"]] == []
    assert (history[0]["text"][-6:], len(history)) == ("2. Tue", 10), "no refused message was stored, and none blocks"
