"""Every command that takes a configuration file also takes it from MARTLET_CONFIG."""

import json
import os
import pathlib
import subprocess

import pytest

from cluster import BINARY, Cluster

CONVERSATION = "00000000-0000-8000-8000-000000000001"


def run(config: object, *arguments: object) -> subprocess.CompletedProcess[str]:
    environment = os.environ | {"MARTLET_CONFIG": str(config)}
    command = [BINARY, *map(str, arguments)]
    return subprocess.run(command, env=environment, input="", capture_output=True, text=True, timeout=60)


@pytest.mark.cluster(nodes=1, partitions=2)
async def test_commands_reach_the_node_of_the_variable(cluster: Cluster, tmp_path: pathlib.Path) -> None:
    config = pathlib.Path(cluster.directory, "node1", "node.yaml")
    for command in ("check-config", "token ann", "status", "user list", f"backup {tmp_path}"):
        result = run(config, *command.split())
        assert result.returncode == 0, result
    assert run(tmp_path / "missing.yaml", "status", "--config", config).returncode == 0
    # An explicit address or secret may be another cluster's.
    for command in (
        ("status", "--admin", f"http://127.0.0.1:{cluster.admin_port(1)}"),
        ("token", "ann", "--secret-file", pathlib.Path(cluster.directory, "auth.secret")),
    ):
        assert run(tmp_path / "missing.yaml", *command).returncode == 0


@pytest.mark.parametrize(
    "command",
    ["status", "doctor", "init", "chat --json --as ann", "bench direct"]
    + [f"verify --token t --conversation {CONVERSATION}"],
)
def test_a_missing_file_is_an_error(command: str, tmp_path: pathlib.Path) -> None:
    result = run(tmp_path / "missing.yaml", *command.split())
    assert result.returncode != 0 and "missing.yaml" in result.stderr, result


def test_check_config_needs_a_file() -> None:
    result = run("", "check-config")
    assert result.returncode == 2 and "MARTLET_CONFIG" in result.stderr, result


def test_every_config_option_names_the_variable() -> None:
    commands = [json.loads(run("", "--experimental-dump-help").stdout)["command"]]
    for command in commands:
        commands += command.get("subcommands", [])
    options = [each for command in commands for each in command.get("arguments", []) if each["valueName"] == "config"]
    assert options and all("MARTLET_CONFIG" in each["abstract"] for each in options)
