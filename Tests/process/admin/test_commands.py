"""What commands print, and how they exit, when an address, a port or a request is wrong."""

import asyncio
import http.server
import json
import re
import socket
import subprocess
import threading

import pytest
from checks import poll
from cluster import BINARY, free_ports
from providers import Providers

RAW_ERROR = re.compile(r"NIO|errno|IOError|ChannelError|BoringSSL|DecodingError|Error Domain")
CONVERSATION = "5d81c573-3425-89d6-bb9b-04659579ea45"


async def run(*arguments, stdin=""):
    result = await asyncio.to_thread(
        subprocess.run, [BINARY, *map(str, arguments)], input=stdin, capture_output=True, text=True, timeout=90)
    assert not RAW_ERROR.search(result.stdout + result.stderr), result
    return result


async def chat(cluster, user, *requests, path=""):
    result = await run(
        "chat", "--json", "--as", user, "--url", f"http://127.0.0.1:{cluster.client_port(1)}{path}",
        "--token", cluster.token(user), stdin="".join(json.dumps(request) + "\n\n" for request in requests))
    return result, [json.loads(line) for line in result.stdout.splitlines()]


def admin(cluster):
    return "--admin", f"http://127.0.0.1:{cluster.admin_port(1)}"


@pytest.fixture
def closed_port():
    """A port that is reserved for this test and accepts no connections."""
    with socket.socket() as reserved:
        reserved.bind(("127.0.0.1", 0))
        yield reserved.getsockname()[1]


@pytest.fixture
def tls_site(tmp_path):
    """The port of an HTTPS site that is not Martlet. Its self-signed certificate is tmp_path/ca.pem."""
    class Page(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            self.send_response(200)
            self.send_header("content-length", "6")
            self.end_headers()
            self.wfile.write(b"<html>")

    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Page) as server:
        server.socket = Providers(str(tmp_path)).tls("http/1.1").wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield server.server_address[1]
        server.shutdown()


def node_file(directory, ports, more=""):
    (directory / "secret").write_text("ab" * 32)
    (directory / "secret").chmod(0o600)
    listen = ", ".join(f'{key}: "127.0.0.1:{port}"' for key, port in ports.items())
    path = directory / "node.yaml"
    path.write_text(
        f"node: {{name: n}}\ndata_dir: data\nlisten: {{{listen}}}\nauth: {{hs256_secret_file: secret}}\n"
        f"cluster: {{partitions: 8, gossip_key_file: secret}}\n{more}")
    return path


@pytest.fixture
def sockets():
    """A bound socket for each of a node's ports. Close those that the node may have."""
    ports = zip(("client", "peer", "admin"), free_ports(3), strict=True)
    bound = {key: socket.create_server(("127.0.0.1", port)) for key, port in ports}
    yield bound
    for one in bound.values():
        one.close()


async def test_chat_exits_non_zero_if_any_request_fails(shared_cluster, unique):
    ann, bob = unique("auth0|5be"), unique("a+b") + "@example.org"
    assert (await chat(shared_cluster, bob))[0].returncode == 0
    hello = {"to": bob, "text": "hello"}
    result, lines = await chat(shared_cluster, ann, hello)
    assert result.returncode == 0 and "sent" in [line["type"] for line in lines], result
    for bad in ({"to": unique("nobody"), "text": "x"}, {"to": bob, "file": "/nonexistent"}, {"text": "x"}):
        result, lines = await chat(shared_cluster, ann, bad, hello)
        assert result.returncode == 1 and "1 of 2 requests failed" in result.stderr, result
        assert [line["type"] for line in lines if line["type"] in ("error", "sent")] == ["error", "sent"]
    for user in (ann, bob):
        located = await run("locate", "--user", user, "--json", *admin(shared_cluster))
        assert json.loads(located.stdout)["leader"], located


async def test_a_read_receipt_on_the_last_line_is_sent(shared_cluster, unique):
    ann, bob = unique("ann"), unique("bob")
    await chat(shared_cluster, bob)
    _, lines = await chat(shared_cluster, ann, {"to": bob, "text": "hello"})
    conversation = next(line["conversation_id"] for line in lines if line["type"] == "sent")

    async def has_unread(count):
        rows = (await shared_cluster.rest(1, "GET", "/v1/conversations", user=bob)).json["conversations"]
        return [row["unread_count"] for row in rows] == [count]
    await poll("the message is unread", 30, lambda: has_unread(1))
    await chat(shared_cluster, bob, {"read": conversation, "up_to_seq": 1})
    await poll("the message is read", 30, lambda: has_unread(0))


async def test_a_wrong_url_path_is_an_error(shared_cluster, unique):
    result = (await chat(shared_cluster, unique("ann"), path="/ws"))[0]
    assert result.returncode == 69 and "404" in result.stderr


async def test_every_command_names_a_node_that_is_down(shared_cluster, closed_port, tmp_path):
    address = f"127.0.0.1:{closed_port}"
    secret = ("--secret-file", f"{shared_cluster.directory}/auth.secret")
    commands = [
        (69, "status", "--admin", address), (69, "drain", "--admin", address),
        (69, "backup", tmp_path / "b", "--admin", address), (69, "push", "test", "ann", "--admin", address),
        (69, "verify", "--url", address, "--token", "t", "--conversation", CONVERSATION),
        (69, "chat", "--json", "--as", "ann", "--url", address, *secret),
        (1, "bench", "direct", "--pairs", 1, "--endpoints", address, *secret),
        (1, "bench", "group", "--members", 2, "--endpoints", address, *secret),
        (1, "demo", "--endpoints", address, "--admin", address, *secret)]
    results = await asyncio.gather(*(run(*command[1:]) for command in commands))
    for command, result in zip(commands, results, strict=True):
        assert result.returncode == command[0], result
        assert f"cannot reach {address}: connection refused. Check that" in result.stdout + result.stderr, result


async def test_a_wrong_scheme_port_or_certificate_is_explained(shared_cluster, tls_site, tmp_path):
    client, ca = shared_cluster.client_port(1), tmp_path / "ca.pem"
    for url, more, advice in [
        (f"https://127.0.0.1:{shared_cluster.admin_port(1)}", (), "use http://"),
        (f"http://127.0.0.1:{tls_site}", (), "use https://"),
        (f"http://127.0.0.1:{client}", (), "admin port"),
        (f"http://127.0.0.1:{client + 1}", (), "port"),
        (f"https://127.0.0.1:{tls_site}", (), "certificate is not trusted"),
        (f"https://127.0.0.1:{tls_site}", ("--ca", tmp_path / "missing.pem"), "missing.pem could not be loaded"),
        (f"https://127.0.0.1:{tls_site}", ("--ca", ca), "unexpected response"),
    ]:
        result = await run("status", "--admin", url, *more)
        assert result.returncode != 0 and url.split("//")[1] in result.stderr and advice in result.stderr, result


@pytest.mark.parametrize("key", ["client", "peer", "admin"])
async def test_a_port_in_use_is_named(tmp_path, sockets, key):
    ports = {name: one.getsockname()[1] for name, one in sockets.items()}
    path = node_file(tmp_path, ports)
    assert (await run("init", "--config", path)).returncode == 0
    for name in sockets.keys() - {key}:
        sockets[name].close()
    result = await run("node", "--config", path)
    assert result.returncode == 1
    assert f"cannot listen on 127.0.0.1:{ports[key]} (listen.{key}): the port is already in use" in result.stderr


async def test_a_localhost_vapid_subject_is_refused(tmp_path, sockets):
    push = "push: {webpush: {key_file: secret, subject: 'https://localhost:8410'}}\n"
    path = node_file(tmp_path, {name: one.getsockname()[1] for name, one in sockets.items()}, push)
    for arguments in (("check-config", path), ("node", "--config", path)):
        result = await run(*arguments)
        assert result.returncode == 78 and "push.webpush.subject" in result.stderr and "localhost" in result.stderr


async def test_a_vapid_subject_without_a_public_domain_is_only_a_warning(tmp_path, sockets):
    push = "push: {webpush: {key_file: secret, subject: 'mailto:it@corp.local'}}\n"
    path = node_file(tmp_path, {name: one.getsockname()[1] for name, one in sockets.items()}, push)
    result = await run("check-config", path)
    assert result.returncode == 0 and "warning: push.webpush.subject has no public domain" in result.stderr


async def test_backup_sizes_include_uploads_and_add_up(shared_cluster, unique, tmp_path):
    ann, bob = unique("ann"), unique("bob")
    upload, folder = tmp_path / "upload.bin", tmp_path / "backup"
    upload.write_bytes(ann.encode() * 50_000)
    await chat(shared_cluster, bob)
    assert (await chat(shared_cluster, ann, {"to": bob, "file": str(upload)}))[0].returncode == 0
    first, second = [
        json.loads((await run("backup", folder, "--json", *admin(shared_cluster))).stdout) for _ in range(2)]
    assert first["copied_bytes"] == first["bytes"] > upload.stat().st_size
    assert second["copied_bytes"] <= second["bytes"] - upload.stat().st_size
    assert second["bytes"] == sum(piece.stat().st_size for piece in folder.glob("pieces/*/*"))
    assert second["bytes"] == json.loads((await run("backup", "check", folder, "--json")).stdout)["bytes"]
