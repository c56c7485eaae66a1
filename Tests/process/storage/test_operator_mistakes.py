"""Mistakes with buckets, restores and root: the commands refuse them, or name their cause."""

import asyncio
import json
import os
import pathlib
import pwd
import shutil
import subprocess
import tempfile
from collections.abc import Iterator

import pytest

import privileges
from backup import run, succeed
from buckets import Bucket
from checks import poll
from cluster import BINARY, Cluster, free_ports
from conftest import variables
from stored_files import assert_served, config_of, eventually, prepare_restore, share

USER = pwd.getpwnam("nobody")


class Host:
    """A configuration of root's and a data directory of another user's, as the package installs them."""

    def __init__(self, root: pathlib.Path) -> None:
        self.root, self.data, self.config = root, root / "data", root / "node.yaml"
        root.chmod(0o755)
        # The checkout may be in a directory that the user cannot enter.
        self.program = root / "martlet"
        try:
            os.link(os.path.realpath(BINARY), self.program)
        except OSError:
            shutil.copy(BINARY, self.program)
        self.data.mkdir(mode=0o700)
        os.chown(self.data, USER.pw_uid, USER.pw_gid)
        (root / "secret").write_text("0123456789abcdef" * 4)
        (root / "secret").chmod(0o644)
        ports = zip(("client", "peer", "admin"), free_ports(3), strict=True)
        self.config.write_text(
            "data_dir: data\nauth:\n  hs256_secret_file: secret\ncluster:\n  gossip_key_file: secret\nlisten:\n"
            + "".join(f"  {name}: 127.0.0.1:{port}\n" for name, port in ports)
        )
        self.config.chmod(0o644)

    def run(self, *arguments: object, as_user: bool = False) -> subprocess.CompletedProcess[str]:
        user = {"user": USER.pw_uid, "group": USER.pw_gid, "extra_groups": []} if as_user else {}
        command = [self.program, *map(str, arguments)]
        return subprocess.run(command, cwd=self.root, input="", capture_output=True, text=True, timeout=60, **user)

    def run_packaged(self, *arguments: object) -> subprocess.CompletedProcess[str]:
        """Runs as root, in a mount namespace where the other user has the name of the package's user."""
        if reason := privileges.missing("netns"):
            pytest.skip(reason)
        (self.root / "passwd").write_text(f"martlet:x:{USER.pw_uid}:{USER.pw_gid}::/:/bin/false\n")
        script = 'mount --bind passwd /etc/passwd && exec "$0" "$@"'
        command = ["unshare", "--mount", "sh", "-c", script, self.program, *map(str, arguments)]
        return subprocess.run(command, cwd=self.root, input="", capture_output=True, text=True, timeout=60)

    def folder(self, name: str, owner: int = USER.pw_uid) -> pathlib.Path:
        (self.root / name).mkdir(mode=0o700)
        os.chown(self.root / name, owner, USER.pw_gid)
        return self.root / name


def owners(folder: pathlib.Path) -> set[int]:
    return {path.lstat().st_uid for path in folder.rglob("*")}


@pytest.fixture
def host() -> Iterator[Host]:
    if reason := privileges.missing():
        pytest.skip(reason)
    with tempfile.TemporaryDirectory() as root:
        yield Host(pathlib.Path(root))


async def restart_node(cluster: Cluster, number: int, config: dict[str, str]) -> None:
    await cluster.kill(number)
    cluster.environment |= variables(config)
    await cluster.start(number)
    await cluster.ready(*cluster.numbers)


async def test_files_stay_on_the_disks_until_all_nodes_have_the_same_bucket(bucket: Bucket, start_cluster) -> None:
    cluster = await start_cluster(nodes=3)
    shared = [await share(cluster, 100)]
    # On separate hosts, every node advertises the same loopback address by default.
    same_admin = {"advertise.admin": f"127.0.0.1:{cluster.admin_port(1)}"}
    await restart_node(cluster, 2, same_admin)
    await restart_node(cluster, 3, bucket.config | {"media.s3.bucket": "another"})
    await restart_node(cluster, 1, bucket.config)
    move = ("media", "move", "--config", config_of(cluster), "--to", "s3")
    result = await run(*move)
    assert result.returncode == 1 and "node2 has no bucket; node3 has another bucket" in result.stderr, result
    shared.append(await share(cluster, 100))
    assert bucket.keys() == []
    await assert_served(cluster, shared)

    await restart_node(cluster, 2, bucket.config)
    await restart_node(cluster, 3, bucket.config)

    async def uploads_go_to_the_bucket() -> list[str]:
        shared.append(await share(cluster, 100))
        return bucket.keys(shared[-1][0])

    await poll("the first node notices the restarts", 30, uploads_go_to_the_bucket)
    assert (await succeed(*move, "--json"))["moved"] >= 2
    await assert_served(cluster, shared)
    await cluster.kill(3)
    assert "node3 does not respond" in (await run(*move)).stderr
    await poll("a node that is down keeps its answer", 30, uploads_go_to_the_bucket)


async def test_a_restore_into_a_bucket_stalls_visibly_while_a_node_lacks_it(
    bucket: Bucket, start_cluster, tmp_path: pathlib.Path
) -> None:
    cluster = await start_cluster(config=bucket.config)
    shared = [await share(cluster, 100)]
    await succeed("backup", tmp_path / "backup", "--config", config_of(cluster))
    await cluster.tool("down")
    await prepare_restore(cluster, 2, tmp_path / "backup")
    await cluster.start(1)
    cluster.environment = {name: value for name, value in cluster.environment.items() if "_MEDIA_" not in name}
    await cluster.start(2)

    async def status(number: int = 1) -> str:
        return await succeed("status", "--config", config_of(cluster, number))

    async def shows(number: int, line: str) -> bool:
        return line in await status(number)

    await poll("the status shows the stall", 30, lambda: shows(1, "NOT READY: the restore is stalled"))
    log = pathlib.Path(cluster.directory, "node1", "output.txt")
    await eventually("the log names the node", lambda: "node2 has no bucket" in log.read_text())
    # A joining node responds to its peers before it has the cluster's metadata.
    await poll("the other node shows the restore", 30, lambda: shows(2, "NOT READY: a restore is under way"))
    await restart_node(cluster, 2, bucket.config)
    assert "NOT READY" not in await status()
    await assert_served(cluster, shared)


async def test_the_doctor_does_not_advise_starting_a_running_node(start_cluster) -> None:
    cluster = await start_cluster(nodes=2)

    async def advice() -> str:
        checks = json.loads((await run("doctor", "--config", config_of(cluster), "--json")).stdout)["checks"]
        return checks[0].get("advice", "")

    await succeed("drain", "--config", config_of(cluster))
    assert "is running" in await poll("the node is not ready", 30, advice)
    await cluster.kill(1)
    assert "systemctl start" in await advice()


async def test_a_wrong_address_is_not_called_damage(bucket: Bucket, tmp_path: pathlib.Path) -> None:
    absent = ("s3://absent/nightly", *bucket.backup()[1:])
    results = await asyncio.gather(*(run("backup", "verify", *each) for each in (bucket.backup(), absent, [tmp_path])))
    assert [("there is no backup at" in each.stderr, each.returncode) for each in results] == [
        (True, 65),
        (True, 78),
        (True, 65),
    ]
    (tmp_path / "generations").mkdir()
    (tmp_path / "generations" / "000001.json").write_text("{}")
    assert "damaged" in (await run("backup", "verify", tmp_path)).stderr


@pytest.mark.parametrize(
    "command",
    [
        "init --config node.yaml",
        "restore . --config node.yaml",
        "rebuild --force --config node.yaml",
        "recover plan data",
        "recover apply --plan secret --data-dir data --accept-data-loss",
    ],
)
def test_root_leaves_no_files_in_another_users_data_directory(host: Host, command: str) -> None:
    result = host.run(*command.split())
    assert result.returncode == 1 and "sudo -u nobody" in result.stderr and not list(host.data.iterdir()), result


def test_root_may_use_an_open_volume_and_the_node_then_names_the_owner(host: Host) -> None:
    host.data.chmod(0o755)
    result = host.run("init", "--config", host.config)
    assert result.returncode == 0, result
    for command in (("node", "--config"), ("check-config", "--files")):
        failure = host.run(*command, host.config, as_user=True)
        assert failure.returncode == 78 and "LOCK belongs to root" in failure.stderr, failure
    assert "chown" in result.stderr


def test_root_does_not_run_the_packages_node_and_warns_about_any_other(host: Host) -> None:
    assert host.run("init", "--config", host.config, as_user=True).returncode == 0
    node = ("node", "--until-input-ends", "--config", host.config)
    result = host.run_packaged(*node)
    assert result.returncode == 1 and "sudo -u martlet" in result.stderr and owners(host.data) == {USER.pw_uid}, result
    result = host.run(*node)
    assert result.returncode == 0 and "chown" in result.stderr, result


async def test_a_backup_by_root_belongs_to_the_service_and_to_no_other_user(host: Host, start_cluster) -> None:
    cluster = await start_cluster(nodes=1, partitions=2)
    admin = ("--admin", f"http://127.0.0.1:{cluster.admin_port(1)}")
    key = host.root / "key"
    key.touch(0o600)
    key.write_text("k" * 32)
    own = host.folder("own")
    for _ in range(2):
        result = host.run("backup", own, *admin, "--config", host.config, "--key-file", key, "--keep", 2)
        assert result.returncode == 0 and owners(own) == {USER.pw_uid}, result
    assert host.run("backup", "prune", own, "--key-file", key, "--keep", 1).returncode == 0
    assert owners(own) == {USER.pw_uid}

    foreign = host.folder("foreign", owner=1)
    result = host.run("backup", foreign, *admin, "--config", host.config)
    assert result.returncode == 0 and "chown" in result.stderr and owners(foreign) == {0}, result
    # Root's earlier backups in the service's directory continue.
    os.chown(foreign, USER.pw_uid, USER.pw_gid)
    result = host.run("backup", foreign, *admin, "--config", host.config)
    assert result.returncode == 0 and "chown" in result.stderr, result

    result = host.run_packaged("restore", foreign, "--config", host.config, "--data-dir", "restored")
    assert result.returncode == 0, result

    linked = host.folder("linked")
    (linked / "pieces").symlink_to(host.folder("private", owner=0))
    os.lchown(linked / "pieces", USER.pw_uid, USER.pw_gid)
    assert host.run_packaged("backup", linked, *admin).returncode != 0 and not owners(host.root / "private")

    packaged = host.folder("packaged")
    assert "readable copy" in host.run_packaged("backup", packaged, *admin, "--ca", key).stderr
    result = host.run_packaged("backup", packaged / "new", *admin)
    assert result.returncode == 0, result
    for command in (("restore", packaged / "new", "--data-dir", "other"), ("init", "--data-dir", packaged / "data")):
        result = host.run_packaged(*command, "--config", host.config)
        assert result.returncode == 1 and "sudo -u martlet" in result.stderr, result
    assert owners(packaged) == {USER.pw_uid}


def test_a_used_directory_is_refused_with_a_next_step(host: Host) -> None:
    assert host.run("init", "--config", host.config, as_user=True).returncode == 0
    assert "start the node" in host.run("init", "--config", host.config, as_user=True).stderr


def test_the_doctor_reads_files_as_the_nodes_user(host: Host) -> None:
    def files() -> dict[str, str]:
        checks = json.loads(host.run("doctor", "--config", "node.yaml", "--json").stdout)["checks"]
        return {each["check"]: each for each in checks}["files"]

    assert files()["status"] == "ok"
    (host.root / "secret").chmod(0o600)
    finding = files()
    assert finding["status"] == "failed" and "auth.hs256_secret_file" in finding["detail"]


def test_a_file_in_a_closed_directory_is_not_called_missing(host: Host) -> None:
    (host.root / "closed").mkdir(mode=0o700)
    shutil.copy(host.root / "secret", host.root / "closed")
    for command in ("backup list . --key-file closed/secret", "recover plan closed"):
        assert "may not enter" in host.run(*command.split(), as_user=True).stderr
