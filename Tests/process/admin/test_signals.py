"""A node's signals while it starts, what it tells systemd, and `martlet wait`."""

import asyncio
import os
import pathlib
import re
import signal
import socket
import subprocess
from collections.abc import Callable, Iterator

import pytest

from cluster import BINARY
from test_configuration import martlet, write_node

Start = Callable[..., subprocess.Popen[bytes]]


@pytest.fixture
def configuration(tmp_path: pathlib.Path) -> pathlib.Path:
    path: pathlib.Path = write_node(tmp_path, "cluster.expect_nodes: 1", {})[0]
    return path


@pytest.fixture
def start(configuration: pathlib.Path) -> Iterator[Start]:
    nodes = []

    def start(pending: signal.Signals | None = None, **environment: str) -> subprocess.Popen[bytes]:
        """The signal arrives before the program's first instruction, and waits until the program unblocks it."""

        def send() -> None:
            if pending:
                signal.pthread_sigmask(signal.SIG_BLOCK, [pending])
                os.kill(os.getpid(), pending)

        command = [BINARY, "node", "--config", configuration]
        nodes.append(subprocess.Popen(command, preexec_fn=send, env=os.environ | environment))
        return nodes[-1]

    yield start
    for node in nodes:
        node.kill()
        node.wait()


@pytest.mark.parametrize("ending", [signal.SIGTERM, signal.SIGINT])
def test_the_earliest_stop_is_a_clean_one(start: Start, ending: signal.Signals) -> None:
    assert start(ending).wait(60) == 0


async def test_no_reload_kills_a_starting_node(start: Start, configuration: pathlib.Path) -> None:
    node = start(signal.SIGHUP)
    waiting = subprocess.Popen([BINARY, "wait", "--seconds", "60", "--config", configuration])
    status = pathlib.Path(f"/proc/{node.pid}/status")
    is_handled = False
    while node.poll() is None and waiting.poll() is None:
        masks = re.findall(r"Sig(?:Ign|Cgt):\t(\w+)", status.read_text())
        is_handled = is_handled or any(int(mask, 16) & 1 for mask in masks)
        # From then on also through the node's second exec, with its heap settings.
        if is_handled:
            node.send_signal(signal.SIGHUP)
        await asyncio.sleep(0.005)
    waiting.kill()
    assert (node.poll(), waiting.wait()) == (None, 0)


def test_systemd_hears_only_of_a_start_with_valid_files(start: Start, configuration: pathlib.Path) -> None:
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as manager:
        manager.bind(path := str(configuration.parent / "notify"))
        valid = configuration.read_text()
        configuration.write_text(valid + "auth.hs256_secret_file: missing\n")
        assert start(NOTIFY_SOCKET=path).wait(60) == 78
        with pytest.raises(BlockingIOError):
            manager.recv(100, socket.MSG_DONTWAIT)
        configuration.write_text(valid)
        start(NOTIFY_SOCKET=path)
        manager.settimeout(60)
        assert manager.recv(100) == b"READY=1"


def test_waiting_ends_with_the_reason(configuration: pathlib.Path) -> None:
    result = martlet("wait", "--seconds", "0", "--config", configuration)
    assert result.returncode == 69 and "connection refused" in result.stderr
    assert martlet("wait", "--seconds", "86401").returncode == 2
