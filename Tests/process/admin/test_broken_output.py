"""Standard output and standard error that cannot be written."""

import contextlib
import os
import signal
import subprocess

import pytest

from api_steps import create_group, send
from cluster import BINARY, ROOT


@contextlib.contextmanager
def broken(kind):
    """Yields the options for `subprocess` that break both streams."""
    if kind == "closed":
        yield {"preexec_fn": lambda: os.closerange(1, 3)}
        return
    if kind == "full disk":
        descriptor = os.open("/dev/full", os.O_WRONLY)
    else:
        reader, descriptor = os.pipe()
        os.close(reader)
    try:
        yield {"stdout": descriptor, "stderr": descriptor}
    finally:
        os.close(descriptor)


def exit_code(kind, *arguments):
    with broken(kind) as streams:
        return subprocess.run([BINARY, *arguments], stdin=subprocess.DEVNULL, timeout=60, **streams).returncode


async def test_a_node_serves_without_its_log(start_cluster):
    cluster = await start_cluster(partitions=2)
    file = f"{cluster.directory}/node1/node.yaml"
    await cluster.kill(1)
    for kind in ("full disk", "closed pipe", "closed"):
        assert exit_code(kind, "check-config", file) == 0, kind
        with broken(kind) as streams:
            node = subprocess.Popen([BINARY, "node", "--config", file], stdin=subprocess.DEVNULL, **streams)
        try:
            await cluster.ready(1, seconds=30)
            node.send_signal(signal.SIGHUP)
            token = cluster.token("ann")
            await send(cluster, token, await create_group(cluster, token, kind, []), "still here")
            assert node.poll() is None, kind
        finally:
            node.kill()
            node.wait()


@pytest.mark.parametrize("kind", ["full disk", "closed pipe"])
def test_a_failing_command_keeps_its_exit_code(kind, tmp_path):
    assert exit_code(kind, "no-such-command") == 2
    assert exit_code(kind, "backup", "check", tmp_path) == 65


def test_a_lost_result_is_a_failure():
    assert exit_code("full disk", "version") == 1
    assert exit_code("closed pipe", "version") == 0


def test_the_chat_ends_when_nobody_can_read_it(shared_cluster, unique):
    url, token = f"127.0.0.1:{shared_cluster.client_port(1)}", shared_cluster.token(unique("ann"))
    with broken("closed pipe") as streams:
        command = [BINARY, "chat", "--json", "--url", url, "--token", token]
        with subprocess.Popen(command, stdin=subprocess.PIPE, **streams) as chat:
            assert chat.wait(30) == 1


def test_no_source_writes_through_a_file_handle():
    """`FileHandle.write` traps if the write fails."""
    assert not [path for path in (ROOT / "Sources").rglob("*.swift") if "FileHandle.standard" in path.read_text()]
