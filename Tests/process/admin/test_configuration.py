"""Secret files as editors save them, and agreement between `check-config --files` and a node's start."""

import subprocess
import time

import jwt
import pytest

from checks import poll
from cluster import BINARY, Cluster, ExtraNode
from signing_keys import SigningKey

SECRET = "0123456789abcdef" * 4
KEY, OTHER_KEY = SigningKey("a", "ES256"), SigningKey("b", "ES256")
TLS = "tls: {client: {cert: cert.pem, key: key.pem}}"


def martlet(*arguments):
    return subprocess.run([BINARY, *map(str, arguments)], capture_output=True, text=True, timeout=60)


def write_node(directory, settings, files):
    """Writes a configuration without keys. Returns its path, and a Cluster that only serves to make requests."""
    cluster = Cluster(1, directory=directory)
    port = cluster.client_port(1)
    for name, content in files.items():
        (directory / name).write_bytes(content)
    path = directory / "node.yaml"
    path.write_text(
        f"data_dir: data\ninsecure: true\ncluster.partitions: 1\nseeds:\n{settings}\n"
        f"listen: {{client: '127.0.0.1:{port}', peer: '127.0.0.1:{port + 1}', admin: '127.0.0.1:{port + 2}'}}\n"
    )
    return path, cluster


@pytest.fixture
async def run_node():
    nodes = []

    async def run(path, cluster):
        assert martlet("check-config", "--files", path).returncode == 0
        assert martlet("init", "--config", path).returncode == 0
        nodes.append(ExtraNode(path))

        async def listens():
            return "listening for clients" in nodes[-1].output

        await poll("the node starts", 60, listens)
        await cluster.ready(1)
        return nodes[-1]

    yield run
    for node in nodes:
        node.kill()


@pytest.mark.parametrize(
    ("settings", "files", "key"),
    [
        (TLS, {"key.pem": KEY.pem()}, "tls.client.cert"),
        (TLS, {"cert.pem": b"", "key.pem": KEY.pem()}, "tls.client.cert"),
        (TLS, {"cert.pem": KEY.certificate(), "key.pem": OTHER_KEY.pem()}, "tls.client.key"),
        ("cluster.gossip_key_file: key", {"key": b"ab" * 20 + b"\n"}, "cluster.gossip_key_file"),
        ("auth.jwks_file: key", {"key": KEY.certificate()}, "auth.jwks_file"),
        ("auth: {jwks_url: 'https://127.0.0.1/', jwks_ca_file: key}", {"key": b"text"}, "auth.jwks_ca_file"),
        ("push.webpush: {key_file: key, subject: 'mailto:a@example.org'}", {"key": b"text"}, "push"),
        ("admin.token_file: key", {"key": b"a first line of text\nand a second"}, "admin.token_file"),
    ],
    ids=lambda value: value if isinstance(value, str) and " " not in value else "",
)
def test_the_check_and_the_start_refuse_the_same_files(tmp_path, settings, files, key):
    path, _ = write_node(tmp_path, settings, files)
    check, start = martlet("check-config", "--files", path), martlet("node", "--config", path)
    assert (check.returncode, start.returncode) == (78, 78)
    assert f"{key}: " in check.stderr and check.stderr == start.stderr


def test_the_check_refuses_a_data_directory_that_is_a_file(tmp_path):
    check = martlet("check-config", "--files", write_node(tmp_path, "", {"data": b""})[0])
    assert check.returncode == 78 and "is not a directory" in check.stderr


async def test_an_insecure_node_runs_without_keys_but_accepts_no_token(tmp_path, run_node):
    path, cluster = write_node(tmp_path, "tls:", {})
    node = await run_node(path, cluster)
    assert "cluster.gossip_key_file is not set" in node.output
    token = jwt.encode({"sub": "ann", "exp": time.time() + 600}, SECRET)
    assert (await cluster.rest(1, "GET", "/v1/conversations", token=token)).status == 401


async def test_files_saved_on_windows_work(tmp_path, run_node):
    def windows(text, encoding):
        return (text + "\n").replace("\n", "\r\n").encode(encoding)

    files = {
        "secret": windows(SECRET, "utf-8"),
        "gossip": windows(SECRET, "utf-16"),
        "admin": windows(SECRET + "\n", "utf-8-sig"),
        "cert.pem": windows(KEY.certificate().decode(), "utf-8-sig"),
        "key.pem": windows(KEY.pem().decode(), "utf-16"),
    }
    settings = (
        "auth.hs256_secret_file: secret\ncluster.gossip_key_file: gossip\nadmin.token_file: admin\n"
        "tls.peer: {cert: cert.pem, key: key.pem, ca: cert.pem}"
    )
    path, cluster = write_node(tmp_path, settings, files)
    await run_node(path, cluster)
    claims = {"sub": "ann", "exp": time.time() + 600}
    for token in [jwt.encode(claims, SECRET), martlet("token", "ann", "--config", path).stdout.strip()]:
        assert (await cluster.rest(1, "GET", "/v1/conversations", token=token)).status == 200
    assert (await cluster.http(cluster.admin_port(1), "GET", "/cluster", token=SECRET)).status == 200


def test_the_plain_check_names_missing_files(tmp_path):
    path, _ = write_node(tmp_path, f"{TLS}\nauth.hs256_secret_file: secret", {"cert.pem": b""})
    result = martlet("check-config", path)
    assert result.returncode == 0 and "cannot start" in result.stdout and "fine" not in result.stdout
    missing = [line.split(": ")[2] for line in result.stderr.splitlines() if line.endswith("no such file")]
    assert missing == ["auth.hs256_secret_file", "tls.client.key"]
