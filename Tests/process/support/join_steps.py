"""Steps that the tests of `martlet join` share."""

import json
import pathlib
import subprocess

from cluster import BINARY, ExtraNode
from configured_cluster import PATIENCE, ConfiguredCluster

Result = subprocess.CompletedProcess[str]


def run(*words: object, stdin: str = "", **options: object) -> Result:
    command = [BINARY, *map(str, words)]
    return subprocess.run(command, input=stdin, capture_output=True, text=True, timeout=PATIENCE, **options)


def new_token(servers: ConfiguredCluster, number: int = 1) -> dict[str, str]:
    result = run("join-token", "--json", "--config", servers.config(number))
    assert result.returncode == 0, result
    token: dict[str, str] = json.loads(result.stdout)
    return token


def join(servers: ConfiguredCluster, number: int, *words: object, **options: object) -> Result:
    place = ("--config", servers.config(number), "--data-dir", servers.data(number))
    return run("join", *place, "--base-port", servers.client_port(number), *words, **options)


def joins(servers: ConfiguredCluster, number: int, *words: object, **options: object) -> Result:
    result = join(servers, number, *words, **options)
    assert result.returncode == 0, result
    return result


def refusal(servers: ConfiguredCluster, number: int, *words: object, **options: object) -> str:
    """What a join says that fails and leaves nothing behind."""

    def entries() -> set[pathlib.Path]:
        directory = pathlib.Path(servers.directory)
        return {*directory.iterdir(), *directory.glob(f"node{number}*/**/*")}

    before = entries()
    result = join(servers, number, *words, **options)
    assert result.returncode > 0 and entries() == before, result
    return result.stderr


def launch(servers: ConfiguredCluster, *numbers: int) -> None:
    """Starts nodes with their files as they are."""
    for number in numbers:
        servers.processes[number] = ExtraNode(servers.config(number))
