"""`martlet join-token` and `martlet join` on one host."""

import base64
import concurrent.futures
import contextlib
import hashlib
import json
import os
import pathlib
import re
import socket
import ssl
import subprocess
import time

from cluster import ROOT
from join_steps import join, joins, launch, new_token, refusal, run
from signing_keys import SigningKey

TITLE = 'Zoë\'s "chat": #1 \\ 日本'


def pointing_to(token, address):
    """The same pin and secret with another address."""
    body = base64.urlsafe_b64decode(token.removeprefix("mjt1-") + "==")[:56] + address.encode()
    return "mjt1-" + base64.urlsafe_b64encode(body + hashlib.sha256(body).digest()[:4]).decode().rstrip("=")


def claim(servers, number, token, name):
    """The response to a claim that always has the same random number."""
    secret = base64.urlsafe_b64decode(token.removeprefix("mjt1-") + "==")[32:56]
    step = {"claim": {"claim": {"attempt": 1 << 40, "name": name, "address": servers.peer(5)}}}
    call = json.dumps({"secret": base64.b64encode(secret).decode(), "step": step}).encode()
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    with socket.create_connection(("127.0.0.1", servers.client_port(number) + 1), 30) as connection:
        connection.sendall(b"JOIN")
        with context.wrap_socket(connection) as secured, secured.makefile("rb") as stream:
            secured.sendall(len(call).to_bytes(4) + call)
            return json.loads(stream.read(int.from_bytes(stream.read(4))))


async def test_one_node_grows_to_three(servers):
    settings = {
        "seeds": None,
        "cluster.name": "home",
        "server.title": TITLE,
        "limits.retention_ms": 172_800_000,
        "previews.deny": ["2001:db8::/32", "192.0.2.0/24"],
        "push.webpush.key_file": servers.file("push.pem", SigningKey("a", "ES256").pem()),
        "push.webpush.subject": "mailto:you@example.org",
    }
    servers.configure(1, settings)
    await servers.form(1)
    printed = run("join-token", "--admin", f"http://127.0.0.1:{servers.admin_port(1)}")
    assert re.fullmatch(r"martlet join \S+\n", printed.stdout), printed
    assert "martlet open-peer-port" in printed.stderr and f"--config {servers.config(1)}" in printed.stderr
    second = new_token(servers)
    assert 3_500 < second["expires_at"] / 1_000 - time.time() <= 3_600

    # Neither is a member yet when the other gets its name.
    joins(servers, 2, stdin="\ufeff" + printed.stdout.replace("\n", "\r\n"))
    joins(servers, 3, second["token"], "--zone", "rack-3")
    launch(servers, 2, 3)
    await servers.ready(2, 3)
    await servers.settled()
    assert await servers.members(3, "name") == {1: "node1", 2: "node2", 3: "node3"}
    assert (await servers.members(1, "zone"))[3] == "rack-3"
    await servers.delivers(3)
    for number in (1, 3):
        await servers.warns(number)
    assert "no effect" not in servers.log(2)
    assert TITLE in (await servers.rest(2, "GET", "/v1/server")).json.values()
    files = [servers.config(2), *servers.config(2).with_suffix(".secrets").iterdir()]
    assert [file.stat().st_mode & 0o777 for file in files] == [0o600] * 4

    assert "has been used already" in refusal(servers, 4, "-", stdin=second["token"])
    assert "has been used already" in await servers.refusal(2, "join-token", "revoke", second["id"])
    entries = json.loads(await servers.succeed(1, "audit", "node.join", "--json"))["entries"]
    assert [entry["target"] for entry in entries] == ["node3", "node2"] and entries[0]["detail"] == second["id"]

    # Only a lost response is sent again.
    token = new_token(servers)["token"]
    assert [claim(servers, 1, token, "extra")["granted"]["grant"]["name"] for _ in range(2)] == ["extra"] * 2
    for number, name in ((1, "other"), (2, "extra")):
        assert "used" in claim(servers, number, token, name)["refused"]["reason"]

    # A token from a node that has joined outlasts an outage, and then two servers race for it.
    token = new_token(servers, 2)["token"]
    await servers.kill(1, 3)
    await servers.sees(2, "gossip", {1: "dead", 3: "dead"})
    assert "cannot record the join" in refusal(servers, 4, token)
    launch(servers, 3)
    await servers.ready(3)
    await servers.delivers(2)
    with concurrent.futures.ThreadPoolExecutor() as pool:
        results = list(pool.map(lambda number: join(servers, number, token), (4, 5)))
    winner, loser = sorted(results, key=lambda result: result.returncode)
    assert (winner.returncode, loser.returncode) == (0, 1) and "used" in loser.stderr, results
    assert "node1 is down" in winner.stderr and "for node4" in winner.stdout
    assert servers.config(4).exists() != servers.config(5).exists()
    assert not any(secret in servers.log(n) for n in (1, 2, 3) for secret in (token, second["token"]))


async def test_a_failed_join_leaves_nothing_and_can_be_repeated(servers, tmp_path, monkeypatch):
    clock = tmp_path / "wrong_clock.so"
    source = ROOT / "Tests/process/security/wrong_clock.c"
    subprocess.run(["cc", "-shared", "-fPIC", "-o", clock, source], check=True)
    shifted = {"env": os.environ | {"LD_PRELOAD": str(clock)}, "cwd": tmp_path / "elsewhere"}
    shifted["cwd"].mkdir()
    servers.configure(1, {"seeds": None})
    await servers.initialise(1)
    with monkeypatch.context() as patch:
        patch.setenv("LD_PRELOAD", str(clock))
        patch.chdir(tmp_path)
        servers.launch(1)
    await servers.ready(1)
    for method in ("GET", "POST"):
        assert (await servers.http(servers.admin_port(1), method, "//join-tokens")).status == 401
    made, revoked, late = (new_token(servers) for _ in range(3))
    token = made["token"]

    await servers.succeed(1, "join-token", "revoke", revoked["token"])
    listed = json.loads(await servers.succeed(1, "join-token", "list", "--json"))["tokens"]
    assert listed == [{"id": each["id"], "expires_at": each["expires_at"]} for each in (made, late)]
    assert made["id"] in await servers.succeed(1, "join-token", "list")
    assert "revoked" in refusal(servers, 2, revoked["token"])
    assert revoked["token"] not in servers.log(1)

    assert "incomplete" in refusal(servers, 2, token[:-1])
    assert "no token" in refusal(servers, 2)
    assert "named node1 already" in refusal(servers, 2, token, "--name", "node1")
    assert "do not use TLS" in refusal(servers, 2, token, "--peer-cert", clock, "--peer-key", clock)

    servers.config(2).write_text("precious")
    assert "never overwrites" in refusal(servers, 2, token) and servers.config(2).read_text() == "precious"
    servers.config(2).unlink()
    servers.data(2).mkdir()
    (servers.data(2) / "IDENTITY").touch()
    assert "not empty" in refusal(servers, 2, token)
    (servers.data(2) / "IDENTITY").unlink()

    for offset, kind in ((0, socket.SOCK_STREAM), (1, socket.SOCK_DGRAM), (2, socket.SOCK_STREAM)):
        with socket.socket(type=kind) as taken:
            taken.bind(("127.0.0.1", servers.client_port(2) + offset))
            assert f"cannot listen on 127.0.0.1:{taken.getsockname()[1]}" in refusal(servers, 2, token)

    (shifted["cwd"] / "wrong_clock").write_text("-300")
    assert re.search(r"clock is (299|300) seconds behind that of node1", refusal(servers, 2, token, **shifted))

    secret = pathlib.Path(servers.settings[1]["auth.hs256_secret_file"])
    secret.rename(tmp_path / "away")
    assert "cannot read its auth.hs256_secret_file" in refusal(servers, 2, token)
    (tmp_path / "away").rename(secret)
    joins(servers, 2, token)

    for seconds, words in ((-3600, "a clock is or was wrong"), (3601, "has expired")):
        for directory in (tmp_path, shifted["cwd"]):
            (directory / "wrong_clock").write_text(str(seconds))
        assert words in refusal(servers, 3, late["token"], **shifted)
    assert await servers.succeed(1, "join-token", "list") == "no join tokens\n"


async def test_a_server_without_the_pinned_key_is_told_nothing(servers):
    servers.configure(1, {"seeds": None})
    await servers.form(1)
    key = SigningKey("a", "ES256")
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(servers.file("other.pem", key.certificate() + key.pem()))

    def listen(listener):
        connection, _ = listener.accept()
        with connection:
            connection.settimeout(30)
            received = connection.recv(4, socket.MSG_WAITALL)
            with contextlib.suppress(ssl.SSLError, ConnectionError):
                with context.wrap_socket(connection, server_side=True) as secured:
                    received += secured.recv(4096)
            return received

    token = new_token(servers)["token"]
    with socket.create_server(("127.0.0.1", 0)) as listener, concurrent.futures.ThreadPoolExecutor() as pool:
        listener.settimeout(30)
        heard = pool.submit(listen, listener)
        misled = pointing_to(token, f"127.0.0.1:{listener.getsockname()[1]}")
        assert "does not belong to the cluster" in refusal(servers, 2, misled)
        assert heard.result() == b"JOIN"
    joins(servers, 2, pointing_to(token, servers.peer(1)))


async def test_no_authority_is_made_through_a_link_or_beside_peers_without_tls(servers, tmp_path):
    def open_port():
        return run("open-peer-port", "192.0.2.1", "--config", servers.config(1))

    servers.configure(1, {"seeds": None})
    await servers.initialise(1)
    before, folder = servers.config(1).read_text(), servers.config(1).with_suffix(".secrets")
    folder.mkdir()
    (folder / "peer").symlink_to(tmp_path)
    assert "is a link" in open_port().stderr and not (tmp_path / "ca.key").exists()
    (folder / "peer").unlink()

    # The first node of a cluster, which has not run since its upgrade.
    (servers.data(1) / "PEERS").write_text("{}")
    assert "has peers that do not use TLS" in open_port().stderr and servers.config(1).read_text() == before
