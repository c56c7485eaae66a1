"""`martlet chat`, on a terminal and for a script."""

import asyncio
import contextlib
import json
import subprocess

from api_steps import frame_with, killed, new_users
from checks import poll
from curl import curl
from terminal_chat import Terminal, command


@contextlib.contextmanager
def chat_window(user, peer):
    terminal = Terminal(command(user.cluster, user.id, "--with", peer.id), patience=60)
    try:
        yield terminal
    finally:
        terminal.stop()


async def test_a_conversation_with_ticks_typing_and_history(shared_cluster):
    ann, bob = await new_users(shared_cluster, "ann", "bob")
    async with bob.connect() as bobs:
        with chat_window(ann, bob) as terminal:
            await terminal.shows(f"{bob.id}, online")
            terminal.type("hello from a terminal\r")
            conversation = (await bobs.message("hello from a terminal"))["conversation_id"]
            await terminal.shows("hello from a terminal ✓$")
            await bobs.acknowledge(conversation, 1)
            await terminal.shows("hello from a terminal ✓✓$")
            await bobs.write({"type": "typing", "conversation_id": conversation, "state": "started"})
            await terminal.shows(f"{bob.id} is typing")
            await bobs.sent(ann.id, "\x1b[2J\x1b]0;title\x07boo\u202e")
            await terminal.shows(f"{bob.id}: .*boo$")
            assert b"\x1b[2J" not in terminal.written and b"\x07" not in terminal.written
            await bobs.receipt("read", ann.id, 2)
            terminal.type("\x03")
            assert await asyncio.to_thread(terminal.process.wait, 60) == 0
    with chat_window(ann, bob) as terminal:
        await terminal.shows("hello from a terminal")


async def test_files_are_sent_and_saved_inside_the_chosen_folder(shared_cluster, tmp_path):
    ann, bob = await new_users(shared_cluster, "ann", "bob")
    media = f"http://127.0.0.1:{shared_cluster.client_port(1)}/v1/media"
    file = tmp_path / "sounds of größe.bin"
    file.write_bytes(bytes(range(256)) * 5_000)
    async with bob.connect() as bobs:
        with chat_window(ann, bob) as terminal:
            await terminal.shows(f"{bob.id}, online")
            terminal.type(f"/send {file}\r")
            message = await frame_with(bobs, message_type="file")
            assert json.loads(message["content"]) == {"name": file.name, "size": 1_280_000}
            assert (await curl(f"{media}/{message['media'][0]}", token=bob.token)).body == file.read_bytes()

            note = await curl(media, token=bob.token, headers={"content-type": "text/plain"}, data=b"a note")
            content = json.dumps({"name": "../../note.txt", "size": 6})
            await bobs.sent(ann.id, content, message_type="file", media=[note.json["media_id"]])
            await terminal.shows(r"\[../../note.txt\]")
            terminal.type(f"/save {tmp_path}\r")
            await terminal.shows("saved as")
    assert (tmp_path / "_.._note.txt").read_text() == "a note"


async def test_a_half_typed_line_outlasts_the_node(cluster):
    ann, bob = await new_users(cluster, "ann", "bob")
    with chat_window(ann, bob) as terminal:
        async with bob.connect():
            await terminal.shows(f"{bob.id}, online")
        terminal.type("zwei Zeilen äöü 你好 👍")
        await terminal.shows("> zwei Zeilen äöü 你好 👍")
        async with killed(cluster, 1):
            terminal.type("!\r")
        await terminal.shows("👍! ✓")
    async with bob.connect() as bobs:
        await bobs.message("zwei Zeilen äöü 你好 👍!")


async def test_a_script_exchanges_json_lines_and_fails_if_a_request_did(shared_cluster, unique):
    robot, bob = await new_users(shared_cluster, "robot", "bob")
    script = await asyncio.create_subprocess_exec(
        *command(shared_cluster, robot.id, "--json"), stdin=subprocess.PIPE, stdout=subprocess.PIPE
    )
    lines = []

    async def read():
        async for line in script.stdout:
            lines.append(json.loads(line))

    async def prints(**fields):
        async def probe():
            return any(fields.items() <= line.items() for line in lines)

        await poll(f"the script prints {fields}", 60, probe)

    reading = asyncio.create_task(read())
    try:
        await prints(type="welcome", user_id=robot.id)
        async with bob.connect() as bobs:
            await bobs.sent(robot.id, "2 + 3")
            await prints(type="message", sender_id=bob.id, content="2 + 3")
            await bobs.receipt("delivered", robot.id, 1)
            requests = [{"to": bob.id, "text": "5", "id": "answer"}, {"to": unique("nobody"), "text": "5"}]
            script.stdin.write("\n".join([*map(json.dumps, requests), "nonsense\n"]).encode())
            await bobs.message("5")
        await prints(type="sent", client_message_id="answer", seq=2)
        await prints(type="error", code="recipient_unknown")
        await prints(type="error", code="invalid_request")
        script.stdin.close()
        assert await asyncio.wait_for(script.wait(), 60) == 1
    finally:
        with contextlib.suppress(ProcessLookupError):
            script.kill()
        await reading
