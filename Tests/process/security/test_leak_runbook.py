"""Follows "A leaked backup or disk" in docs/secrets.md on three nodes, while a client writes."""

import asyncio
import json
import pathlib
import secrets
import socket
import ssl
import subprocess

import pytest

from api_steps import new_account
from checks import poll
from client import Client, Sender, verify
from configured_cluster import PATIENCE
from rotation_steps import PASSWORD, Credentials, created, reload, status_of

NODES = (1, 2, 3)
NEW_KEY = "-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes"


def openssl(folder, words):
    subprocess.run(["openssl", *words.split()], cwd=folder, check=True, capture_output=True)


def create_authority(folder, name):
    openssl(folder, f"req -x509 {NEW_KEY} -days 30 -subj /CN={name} -keyout {name}.key -out {name}.pem")
    return (folder / f"{name}.pem").read_text()


def issue(folder, name, authority):
    (folder / "names").write_text("subjectAltName=IP:127.0.0.1\n")
    openssl(folder, f"req {NEW_KEY} -subj /CN={name} -keyout {name}.key -out {name}.csr")
    signer = f"-CA {authority}.pem -CAkey {authority}.key -CAcreateserial"
    openssl(folder, f"x509 -req -in {name}.csr {signer} -days 30 -extfile names -out {name}.pem")


def peer_port_accepts(servers, folder, name):
    context = ssl.create_default_context(cafile=folder / "new-ca.pem")
    context.load_cert_chain(folder / f"{name}.pem", folder / f"{name}.key")
    # With TLS 1.2, the handshake itself tells whether the client's certificate is trusted.
    context.maximum_version = ssl.TLSVersion.TLSv1_2
    with socket.create_connection(("127.0.0.1", servers.client_port(1) + 1), timeout=PATIENCE) as plain:
        try:
            context.wrap_socket(plain, server_hostname="127.0.0.1").close()
        except (ssl.SSLError, ConnectionError):
            return False
    return True


async def keeps_writing(sender):
    goal = len(sender.acknowledged) + 2

    async def probe():
        return len(sender.acknowledged) >= goal

    await poll("messages are acknowledged", PATIENCE, probe)


@pytest.fixture
def servers(servers):
    """With an admin token, which the helpers for the admin port must send."""

    async def admin(number, path):
        token = pathlib.Path(servers.common["admin.token_file"]).read_text()
        answer = await servers.http(servers.admin_port(number), "GET", path, token=token)
        assert answer.status == 200, answer
        return answer.json

    servers.admin = admin
    servers.common |= {"accounts.sign_up": "open", "admin.token_file": servers.file("admin.token", "old" * 8)}
    return servers


@pytest.mark.guarantee("G17")
async def test_after_the_runbook_no_leaked_secret_works_and_no_message_is_lost(servers, tmp_path):
    old_authority = create_authority(tmp_path, "old-ca")
    servers.common["tls.peer.ca"] = servers.file("ca.pem", old_authority)
    servers.common["tls.peer.ca_key"] = servers.file("ca.key", (tmp_path / "old-ca.key").read_text())
    for number in NODES:
        issue(tmp_path, f"node{number}", "old-ca")
        files = {"tls.peer.cert": f"node{number}.pem", "tls.peer.key": f"node{number}.key"}
        servers.configure(number, {key: str(tmp_path / name) for key, name in files.items()})
    await servers.form(3)
    await servers.delivers(1)
    ann = await new_account(servers, "Ann", password=PASSWORD)
    leaked = await Credentials.issue(servers, ann, "Monitor")
    invite = json.loads(await servers.succeed(1, "invite", "--admin", "--json"))["code"]
    reset = json.loads(await servers.succeed(1, "user", "reset", ann["user_id"], "--json"))["url"].split("#reset=")[1]
    old_backend_token, old_secret = servers.token("ann"), servers.secret.decode()
    old_gossip_key = (tmp_path / "gossip.key").read_text()
    await servers.succeed(1, "join-token")
    assert await leaked.accepted(servers, 2) == {True}

    sender = Sender(servers, "ann", "bob", 2, pause=0.05)
    writing = asyncio.create_task(sender.run())
    try:
        # Step 2
        gossip_key, secret = secrets.token_hex(32), secrets.token_hex(32)
        authority = create_authority(tmp_path, "new-ca")
        for order in ((0, 1), (1, 0), (1,)):
            servers.file("gossip.key", "\n".join((old_gossip_key, gossip_key)[index] for index in order))
            servers.file("auth.secret", "\n".join((old_secret, secret)[index] for index in order))
            servers.file("ca.pem", "".join((old_authority, authority)[index] for index in sorted(order)))
            if order == (1, 0):
                servers._secret = secret.encode()
                servers.file("ca.key", (tmp_path / "new-ca.key").read_text())
                for number in NODES:
                    issue(tmp_path, f"node{number}", "new-ca")
            await reload(servers, *NODES)
            await keeps_writing(sender)
        for number in NODES:
            metrics = await servers.http(servers.admin_port(number), "GET", "/metrics", token="old" * 8)
            assert 'martlet_gossip_events_total{event="dropped_bad_seal"} 0' in metrics.text.splitlines()

        # Step 3
        servers.file("admin.token", "new" * 8)
        await reload(servers, *NODES)
        assert (await servers.http(servers.admin_port(2), "GET", "/cluster", token="old" * 8)).status == 401

        # Step 4
        for number in NODES:
            await servers.restart(number)
            await servers.settled()
            await keeps_writing(sender)

        # Step 5
        async with Client(servers, "ann", 3, token=leaked.operator_token) as intruder:
            await servers.succeed(1, "rotate-account-key", "--sign-out")
            assert await intruder.closed() == 4002
        bot = json.loads(await servers.succeed(1, "bot", "token", leaked.bot["user_id"], "--json"))
        await keeps_writing(sender)
    finally:
        sender.stop()
        await writing

    async def is_locked_out(*numbers):
        for number in numbers:
            assert await leaked.accepted(servers, number) == {False}
            assert await status_of(servers, old_backend_token, number) == 401
            assert await status_of(servers, bot["token"], number) == 200
        assert (await servers.rest(1, "GET", f"/v1/invites/{invite}")).status == 404
        assert (await servers.rest(1, "POST", "/v1/sessions/reset", {"code": reset})).status == 410
        assert not sender.errors and await verify(servers, [sender], numbers) == len(sender.acknowledged)

    await is_locked_out(*NODES)
    assert (await servers.admin(1, "/join-tokens"))["tokens"] == []
    issue(tmp_path, "intruder", "old-ca")
    assert [peer_port_accepts(servers, tmp_path, name) for name in ("node2", "intruder")] == [True, False]
    await servers.warns(1)
    session = await created(servers, "/v1/sessions", {"user_id": ann["user_id"], "password": PASSWORD})

    # Step 6, and a restore from that backup
    key = ["--key-file", servers.file("backup.key", secrets.token_hex(32))]
    await servers.succeed(1, "backup", tmp_path / "backup", *key)
    await servers.destroy(*NODES)
    await servers.succeed(1, "restore", tmp_path / "backup", *key)
    await servers.start(1)
    await is_locked_out(1)
    assert await status_of(servers, session["token"]) == 200

    servers.configure(2, {"cluster.gossip_key_file": servers.file("old.key", old_gossip_key)})
    servers.launch(2)
    await servers.logs(2, "the gossip keys differ")
