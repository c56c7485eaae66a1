"""A node does not start beside a peer that is too old for a rolling upgrade."""

import pathlib
import re
import subprocess

import pytest

from cluster import BINARY


@pytest.fixture
def old_program(servers):
    """A copy of this build that reports the version 0.5.0."""

    def version(program):
        return re.search(rb"martlet (\S+)", subprocess.check_output([program, "version"]))[1]

    copy = pathlib.Path(servers.directory, "old-martlet")
    copy.write_bytes(pathlib.Path(BINARY).read_bytes().replace(version(BINARY) + b"\0", b"0.5.0\0"))
    copy.chmod(0o755)
    if version(copy) != b"0.5.0":
        pytest.skip("the program does not contain its version as plain bytes")
    yield str(copy)
    copy.unlink()


async def test_a_node_exits_beside_an_older_peer_and_starts_once_all_are_upgraded(servers, old_program):
    servers.programs[1] = old_program
    await servers.initialise(2)
    servers.launch(1)
    for start in ("as a new node", "as a member"):
        servers.launch(2)
        assert await servers.processes[2].ended() == 78, start
        assert f"node1 at {servers.peer(1)} runs Martlet 0.5.0" in servers.log(2), start
        assert not list(servers.data(2).glob("wal/*")) and not list(servers.data(2).glob("state/*")), start
    await servers.kill(1)
    servers.programs.clear()
    await servers.start(1, 2)
    await servers.delivers(2)
