"""`martlet dev`: one command starts a chat with sample users, and Ctrl+C leaves nothing behind."""

import asyncio
import os
import re
import signal
import subprocess

import pytest

from api_steps import eventually, found_people, sign_up
from checks import poll
from client import fresh_id, send_frame
from cluster import BINARY, Cluster, is_free


class Dev(Cluster):
    """Runs the command on free ports, with its temporary files in the test's folder."""

    def __init__(self, folder):
        super().__init__(1, folder)
        self.processes = []

    def launch(self, *arguments, prefix=()):
        self.log = self.directory / f"output{len(self.processes)}"
        environment = os.environ | {"TMPDIR": str(self.directory), "MARTLET_BASE_PORT": str(self.base_port)}
        with self.log.open("wb") as output:
            streams = {"stdin": subprocess.DEVNULL, "stdout": output, "stderr": output}
            process = subprocess.Popen([*prefix, BINARY, "dev", *arguments], env=environment, **streams)
        self.processes.append(process)
        return process

    async def addresses(self):
        """What the latest process prints when it is ready."""

        async def printed():
            text = self.log.read_text()
            assert "Ctrl+C" in text, text
            return re.findall(r"http://\S+", text)

        return await poll("the addresses are printed", 90, printed)

    async def has_free_ports(self):
        return all(is_free(self.client_port(1) + offset) for offset in range(3))


@pytest.fixture
def dev(tmp_path):
    dev = Dev(tmp_path)
    yield dev
    for process in dev.processes:
        process.kill()
        process.wait()


def exit_code(process, signal_number=None):
    if signal_number:
        process.send_signal(signal_number)
    return asyncio.to_thread(process.wait, 60)


async def chats(dev, token, node=1):
    rows = (await dev.rest(node, "GET", "/v1/conversations", token=token)).json["conversations"]
    return sorted(row["kind"] for row in rows if row["unread_count"] or row["kind"] == "group")


async def greet_robin(dev):
    """Returns the token of a newcomer whom Robin has answered and added to the group."""
    token = (await sign_up(dev)).json["token"]
    assert (await dev.rest(1, "POST", "/v1/messages", send_frame("robin", "Hi", fresh_id()), token=token)).status == 201
    await eventually("Robin answers", lambda: chats(dev, token), ["direct", "group"])
    return token


async def test_a_newcomer_can_chat_and_ctrl_c_leaves_nothing(dev):
    process = dev.launch()
    origin = f"http://127.0.0.1:{dev.client_port(1)}"
    assert (await dev.addresses())[:2] == [origin + "/", origin + "/?new"]
    assert "<html" in (await dev.rest(1, "GET", "/")).text
    token = await greet_robin(dev)
    for name in ("Mira", "Jonas", "Robin"):
        found = await found_people(dev, name.lower(), [name], token=token)
        assert [user["name"] for user in found] == [name]

    assert await exit_code(dev.launch()) == 1
    assert f"port {dev.client_port(1)} is taken" in dev.log.read_text()
    assert list(dev.directory.glob("martlet-dev-*"))
    assert await exit_code(process, signal.SIGINT) == 0
    assert list(dev.directory.glob("martlet-dev-*")) == []
    assert await dev.has_free_ports()


async def test_the_node_ends_when_the_command_is_killed(dev):
    process = dev.launch()
    await dev.addresses()
    process.kill()
    await poll("the node has ended", 60, dev.has_free_ports)


async def test_a_data_directory_keeps_its_chats_and_its_nodes(dev):
    data = ["--data-dir", dev.directory / "data"]
    process = dev.launch(*data)
    await dev.addresses()
    token = await greet_robin(dev)
    assert await exit_code(process, signal.SIGINT) == 0

    async def replication():
        view = await dev.admin(1, "/cluster")
        return view["under_replicated"], [member["state"] for member in view["members"]]

    for more in (["--nodes", "3"], []):
        process = dev.launch(*data, *more)
        assert f"http://127.0.0.1:{dev.client_port(3)}/" in await dev.addresses()
        await eventually("node 3 lists the chats", lambda: chats(dev, token, node=3), ["direct", "group"])
        await eventually("all three have the data", replication, (0, ["up"] * 3))
        assert await exit_code(process, signal.SIGINT) == 0
    assert await exit_code(dev.launch(*data, "--nodes", "2")) == 2
    assert await exit_code(dev.launch("--data-dir", dev.directory)) == 2, "it has other files"


@pytest.mark.root("netns")
@pytest.mark.packages("iproute2")
@pytest.mark.parametrize(("arguments", "host"), [([], "127.0.0.1"), (["--lan"], "0.0.0.0")], ids=["local", "lan"])
async def test_lan_opens_only_the_client_port(dev, arguments, host):
    """Runs in a network namespace, whose only address besides loopback is 10.77.0.2."""
    network = "ip link set lo up && ip address add 10.77.0.2/32 dev lo && ip route add default dev lo src 10.77.0.2"
    process = dev.launch(*arguments, prefix=["unshare", "--net", "sh", "-c", network + ' && exec "$@"', "sh"])
    port = dev.client_port(1)
    assert (f"http://10.77.0.2:{port}/" in await dev.addresses()) == bool(arguments)
    sockets = subprocess.check_output(["nsenter", f"--net=/proc/{process.pid}/ns/net", "ss", "-Hltun"], text=True)
    listening = {line.split()[4] for line in sockets.splitlines()}
    assert listening == {f"{host}:{port}", f"127.0.0.1:{port + 1}", f"127.0.0.1:{port + 2}"}
