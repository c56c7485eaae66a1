"""`martlet dev`: one command, and there are people to chat with. Ctrl+C, and nothing is left.

    Tests/process/run dev
"""

import contextlib
import http.client
import json
import os
import pathlib
import re
import signal
import socket
import subprocess
import tempfile
import time

from checks import check, equal, figures, main, poll
from cluster import BINARY, free_base_port, is_free


def request(port, method, path, body=None, token=None, host="127.0.0.1"):
    connection = http.client.HTTPConnection(host, port, timeout=10)
    try:
        headers = {"Authorization": f"Bearer {token}"} if token else {}
        connection.request(method, path, None if body is None else json.dumps(body), headers)
        response = connection.getresponse()
        data = response.read()
        is_json = "json" in (response.getheader("Content-Type") or "")
        return response.status, json.loads(data) if is_json else data.decode()
    finally:
        connection.close()


class Dev:
    """The command as in a terminal of its own; its temporary files are in a directory of the test."""

    def __init__(self, temporary, base, *arguments):
        self.output = pathlib.Path(temporary) / f"output-{time.monotonic_ns()}"
        environment = dict(os.environ, TMPDIR=str(temporary), MARTLET_BASE_PORT=str(base))
        with open(self.output, "wb") as output:
            self.process = subprocess.Popen([BINARY, "dev", *arguments], stdin=subprocess.DEVNULL, stdout=output,
                                            stderr=output, env=environment, start_new_session=True)

    async def addresses(self, seconds):
        async def printed():
            check_running = self.process.poll()
            text = self.output.read_text()
            if check_running is not None:
                raise AssertionError(f"ended with {check_running}: {text}")
            return "Ctrl+C" in text and re.findall(r"http://\S+", text)
        return await poll("the addresses are printed", seconds, printed, every=0.02)

    async def stop(self, what):
        started = time.monotonic()
        self.process.send_signal(signal.SIGINT)
        equal(await self.ends(), 0, f"Ctrl+C ends {what}")
        check(time.monotonic() - started < 4, "at once", time.monotonic() - started)

    def kill(self):
        if self.process.poll() is None:
            self.process.kill()
            self.process.wait()

    async def ends(self, seconds=10):
        async def ended():
            return None if self.process.poll() is None else (self.process.returncode,)
        return (await poll("the command ends", seconds, ended))[0]


async def chat(port):
    """A newcomer signs up, finds the three, and is answered. Returns the newcomer's token."""
    status, page = request(port, "GET", "/")
    check(status == 200 and "<html" in page, "the web chat is there", (status, page[:200]))
    status, ann = request(port, "POST", "/v1/accounts", {"request_id": "dev-test", "name": "Ann"})
    equal(status, 201, "anybody can sign up")
    token = ann["token"]
    found = [request(port, "GET", f"/v1/users?query={name}", token=token)[1]["users"] for name in
             ("mira", "jonas", "robin")]
    equal([[u["name"] for u in users] for users in found], [["Mira"], ["Jonas"], ["Robin"]], "three people are found")
    message = {"client_message_id": "1", "recipient_id": "robin", "recipient_type": "user", "message_type": "text",
               "content": "hello"}
    equal(request(port, "POST", "/v1/messages", message, token)[0] // 100, 2, "one of them gets a message")

    async def answered():
        rows = request(port, "GET", "/v1/conversations", token=token)[1]["conversations"]
        return {r["kind"] for r in rows if r["unread_count"] or r["kind"] == "group"} == {"direct", "group"}
    await poll("he answers, and takes the newcomer into the group", 10, answered)
    return token


async def kept(temporary, base):
    """What was written is there the next time, also with more nodes."""
    data = os.path.join(temporary, "data")
    dev = Dev(temporary, base, "--data-dir", data)
    try:
        await dev.addresses(30)
        token = await chat(base + 10)
        await dev.stop("one node")
        for arguments in (["--nodes", "3"], []):
            started = time.monotonic()
            dev = Dev(temporary, base, "--data-dir", data, *arguments)
            addresses = await dev.addresses(30)
            figures("dev_three", ready_s=round(time.monotonic() - started, 2))
            check(f"http://127.0.0.1:{base + 30}/" in addresses, "three nodes are there", addresses)
            rows = request(base + 30, "GET", "/v1/conversations", token=token)[1]["conversations"]
            equal(sorted(row["kind"] for row in rows), ["direct", "group"], "with the chats of before")

            async def spread():
                view = request(base + 12, "GET", "/cluster")[1]
                return (view["under_replicated"], [m["state"] for m in view["members"]]) == (0, ["up"] * 3)
            await poll("the data is on all three", 60, spread)
            await dev.stop("three nodes")
        refused = Dev(temporary, base, "--data-dir", data, "--nodes", "2")
        equal(await refused.ends(), 2, "nodes that have data are not left out")
        refused = Dev(temporary, base, "--data-dir", temporary)
        equal(await refused.ends(), 2, "a directory with other files is left alone")
    finally:
        dev.kill()


async def network(temporary, base):
    """With --lan the chat is open to others, and nothing else is. 127.0.0.2 stands for the address in the network."""
    for arguments, is_open in (([], False), (["--lan"], True)):
        dev = Dev(temporary, base, *arguments)
        try:
            addresses = await dev.addresses(30)
            reached = []
            for port in (base + 10, base + 11, base + 12):
                with contextlib.suppress(ConnectionError):
                    socket.create_connection(("127.0.0.2", port), timeout=5).close()
                    reached.append(port)
            equal(reached, [base + 10] if is_open else [], f"ports that others reach with {arguments}")
            if is_open:
                check(re.fullmatch(rf"http://(?!127\.)[\d.]+:{base + 10}/", addresses[2]), "a phone's address is printed",
                      addresses)
                equal(request(base + 10, "GET", "/", host="127.0.0.2")[0], 200, "which serves the chat")
        finally:
            dev.kill()


async def test():
    with tempfile.TemporaryDirectory(prefix="martlet-test-") as temporary:
        base = free_base_port()
        started = time.monotonic()
        dev = Dev(temporary, base)
        try:
            addresses = await dev.addresses(30)
            seconds = time.monotonic() - started
            figures("dev", ready_s=round(seconds, 2))
            check(seconds < 5, "ready within 5 s", seconds)
            equal(addresses[:2], [f"http://127.0.0.1:{base + 10}/", f"http://127.0.0.1:{base + 10}/?new"],
                  "the chat's addresses come first")
            await chat(base + 10)
            second = Dev(temporary, base)
            equal(await second.ends(), 1, "a taken port ends a second one")
            check(f"port {base + 10} is taken" in second.output.read_text(), "which names the port")
            dev.process.send_signal(signal.SIGINT)
            equal(await dev.ends(), 0, "Ctrl+C ends it")
            equal([n for n in os.listdir(temporary) if n.startswith("martlet-dev-")], [], "no data is kept")
            check(all(is_free(base + 10 + n) for n in range(3)), "no node is left")

            dev = Dev(temporary, base)
            await dev.addresses(30)
            dev.process.kill()
            await dev.ends()

            async def free():
                return all(is_free(base + 10 + n) for n in range(3))
            await poll("a killed one takes its node along", 5, free)
        finally:
            dev.kill()
        await kept(temporary, base)
        await network(temporary, base)


if __name__ == "__main__":
    main(test, 300)
