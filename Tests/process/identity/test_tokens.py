"""Tokens and key sets as identity providers issue them."""

import base64
import http.server
import json
import os
import pathlib
import signal
import ssl
import threading
import time
from urllib.parse import quote

import jwt
import pytest
from cryptography.hazmat.primitives.serialization import Encoding

from checks import poll
from client import Client
from signing_keys import SigningKey

ISSUER = "https://id.example/"
RSA = SigningKey("rsa")
USABLE = [SigningKey(name, name) for name in ("ES256", "ES384", "ES512", "EdDSA")] + [SigningKey(None, "ES256")]
IN_CERTIFICATE = [SigningKey("x5c-rsa"), SigningKey("x5c-ec", "ES256")]
ENCRYPTION, WEAK = SigningKey("enc", "ES256"), SigningKey("weak", bits=1024)


def key_set(*jwks):
    return json.dumps({"keys": jwks})


def log(cluster):
    return (pathlib.Path(cluster.directory) / "node1" / "output.txt").read_text()


async def ask(cluster, token):
    return await cluster.rest(1, "GET", "/v1/conversations", token=token)


async def becomes(cluster, token, status):
    async def probe():
        return (await ask(cluster, token)).status == status

    await poll(f"the token gets {status}", 60, probe, every=0.25)


async def refused(cluster, token, naming):
    answer = await ask(cluster, token)
    assert answer.status == 401 and naming in answer.json["error"]["message"], answer


@pytest.fixture(scope="module")
async def node(start_module_cluster, tmp_path_factory):
    """A node with an issuer, no audience, and a key set that has usable and unusable keys."""
    certificates = [
        key.jwk(n=None, e=None, x=None, y=None, x5c=[base64.b64encode(key.certificate(Encoding.DER)).decode()])
        for key in IN_CERTIFICATE
    ]
    unusable = [
        RSA.jwk(kid="oaep", alg="RSA-OAEP"),
        ENCRYPTION.jwk(use="enc"),
        WEAK.jwk(),
        {"kty": "oct", "kid": "shared", "k": "c2VjcmV0"},
        {"kty": "AKP", "kid": "future", "alg": "ML-DSA-44"},
        {"kty": "EC", "kid": "off-curve", "crv": "P-256", "x": "AQ", "y": "AQ"},
        {"kty": "RSA", "kid": "zero", "n": "AA", "e": "AA"},
        None,
    ]
    path = tmp_path_factory.mktemp("keys") / "jwks.json"
    path.write_text(key_set(*unusable, RSA.jwk(), *(key.jwk() for key in USABLE), *certificates), "utf-8-sig")
    return await start_module_cluster(config={"auth.jwks_file": path, "auth.issuer": ISSUER})


async def test_a_rejected_token_does_not_choose_the_algorithm_of_a_key(node):
    forged = IN_CERTIFICATE[0].token("PS256", iss=ISSUER).rsplit(".")[-1]
    await refused(node, RSA.token("PS256", iss=ISSUER, sub="x").rsplit(".", 1)[0] + "." + forged, "signature")
    for algorithm in ("RS256", "PS256", "RS512"):
        assert (await ask(node, RSA.token(algorithm, iss=ISSUER))).status == 200


async def test_an_empty_audience_is_no_audience(node):
    for token in (RSA.token(iss=ISSUER, aud=[]), node.token("ann", iss=ISSUER, aud=[])):
        assert (await ask(node, token)).status == 200


async def test_a_token_for_another_application_is_refused(node):
    for audience in ("other-app", ["other-app", "account"]):
        await refused(node, RSA.token(iss=ISSUER, aud=audience, scope="server"), "auth.audience")
    assert (await ask(node, node.token("ann", iss=ISSUER, aud="other-app"))).status == 200
    await node.logged("auth.audience is not set")


@pytest.mark.filterwarnings("ignore:The RSA key is 1024 bits")
async def test_unusable_keys_are_skipped_and_the_others_work(node):
    for key in USABLE + IN_CERTIFICATE:
        assert (await ask(node, key.token(iss=ISSUER))).status == 200, key.kid
    for key in (ENCRYPTION, WEAK):
        await refused(node, key.token(iss=ISSUER), "'kid'")
    line = "is skipped"
    assert (await node.logged(line, 8)).count(line) == 8


async def test_a_refusal_names_the_check(node):
    claims = {"sub": "ann", "exp": time.time() + 600, "iss": ISSUER}
    await refused(node, jwt.encode(claims, None, "none"), "'alg'")
    await refused(node, jwt.encode(claims, "another secret of 32 bytes or more", "HS256"), "signature")
    await refused(node, jwt.encode(claims, RSA.private, "RS256", {"crit": ["x"], "x": 1}), "'crit'")
    await refused(node, RSA.token(iss=ISSUER.rstrip("/")), "auth.issuer")
    for token in ("ya29.opaque", "a.b.c.d.e", "..", "e30.e30.%"):
        await refused(node, token, "malformed")


async def test_a_token_with_200_groups_and_fractional_times_works(node):
    groups = [f"{number:036}" for number in range(200)]
    token = RSA.token(iss=ISSUER, groups=groups, iat=time.time(), exp=253402300799.5, scope=["openid"])
    async with Client(node, "ann", 1, token=token) as client:
        await client.sync_done()


@pytest.mark.parametrize("user", ["auth0|5be0c1d2", "a+b@example.org", "f:1b2c:o'brien~=="])
async def test_a_providers_user_id_works_in_paths_and_mentions(node, user):
    token, bob = RSA.token(iss=ISSUER, sub=user), RSA.token(iss=ISSUER, sub="bob")
    async with Client(node, user, 1, token=token) as client, Client(node, "bob", 1, token=bob) as sender:
        for spelling in (user, quote(user, safe="")):
            assert (await node.rest(1, "GET", f"/v1/users/{spelling}", token=bob)).json["user_id"] == user
        group = (await node.rest(1, "POST", "/v1/groups", {"name": "g", "member_ids": [user]}, token=bob)).json
        await sender.sent(group["group_id"], f"hello {user}", group=True, mentions=[user])
        assert (await client.message(f"hello {user}"))["mentions"] == [user]
        await client.sent("bob", f"from {user}")
        assert (await sender.message(f"from {user}"))["sender_id"] == user
        removal = await node.rest(1, "DELETE", f"/v1/groups/{group['group_id']}/members/{user}", token=bob)
        assert removal.status in (200, 204), removal


async def test_sighup_reloads_the_key_file(start_cluster, tmp_path):
    old, new = USABLE[:2]
    path = tmp_path / "jwks.json"
    path.write_text(key_set(old.jwk()))
    cluster = await start_cluster(config={"auth.jwks_file": path, "auth.audience": "chat", "auth.user_claim": "uid"})
    cached, fresh = old.token(aud="chat", uid=42), new.token(aud=["mail", "chat"], uid=42)
    assert (await cluster.rest(1, "GET", "/v1/users/me", token=cached)).json["user_id"] == "42"
    await refused(cluster, old.token(aud=[], uid=42), "auth.audience")

    path.write_text(key_set(new.jwk()))
    os.kill(cluster.pid(1), signal.SIGHUP)
    await becomes(cluster, fresh, 200)
    await refused(cluster, cached, "'kid'")

    async def complained():
        return "cannot reload auth.jwks_file" in log(cluster)

    path.write_text('{"keys": [')
    os.kill(cluster.pid(1), signal.SIGHUP)
    await poll("the broken file is logged", 30, complained)
    assert (await ask(cluster, new.token(aud="chat", uid=43))).status == 200


class KeySetHandler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        if self.path == "/moved":
            self.send_response(302)
            self.send_header("Location", "/keys")
            return self.end_headers()
        self.server.fetches += 1
        self.send_response(200)
        self.send_header("Content-Length", str(len(self.server.document)))
        self.end_headers()
        self.wfile.write(self.server.document.encode())

    def log_message(self, *_):
        pass


@pytest.fixture
def provider(tmp_path):
    """Serves `document` over HTTPS, behind a redirect."""
    (tmp_path / "ca.pem").write_bytes(RSA.certificate())
    (tmp_path / "key.pem").write_bytes(RSA.pem())
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(tmp_path / "ca.pem", tmp_path / "key.pem")
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), KeySetHandler) as server:
        server.socket = context.wrap_socket(server.socket, server_side=True)
        server.fetches, server.document = 0, "<h1>Down for maintenance</h1>"
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield server
        server.shutdown()


async def test_keys_from_a_url_follow_a_rotation_and_outlast_an_outage(start_cluster, provider, tmp_path):
    old, new, unknown = USABLE[:3]
    url = f"https://127.0.0.1:{provider.server_port}/moved"
    cluster = await start_cluster(config={"auth.jwks_url": url, "auth.jwks_ca_file": tmp_path / "ca.pem"})
    cached = old.token()
    assert (await ask(cluster, cached)).status == 503
    provider.document = key_set(old.jwk())
    await becomes(cluster, cached, 200)

    provider.document = key_set(new.jwk())
    await becomes(cluster, new.token(), 200)
    await refused(cluster, cached, "'kid'")

    provider.document = "<h1>Down for maintenance</h1>"
    failures, fetches, start = log(cluster).count("cannot fetch"), provider.fetches, time.monotonic()
    for number in range(30):
        await refused(cluster, unknown.token(jti=str(number)), "'kid'")
    assert provider.fetches - fetches <= 3 + (time.monotonic() - start) / 5

    async def failed_again():
        return log(cluster).count("cannot fetch") > failures

    os.kill(cluster.pid(1), signal.SIGHUP)
    await poll("a fetch fails", 30, failed_again)
    assert (await ask(cluster, new.token(jti="uncached"))).status == 200
