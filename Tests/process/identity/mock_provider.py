"""An OpenID Connect provider whose responses a test can spoil, and a browser's part of the flow without a browser."""

import asyncio
import base64
import hashlib
import http.client
import http.server
import json
import secrets
import ssl
import threading
import time
from urllib.parse import parse_qsl, unquote, urlsplit

from cluster import Answer, base64url
from signing_keys import SigningKey

CLIENT_ID, CLIENT_SECRET = "chat", "s3cret+/=: x"


class Person:
    """What the provider says about one person."""

    def __init__(self, sub=None, userinfo=None, sign=None, **claims):
        self.sub = sub or secrets.token_hex(8)
        self.claims = {"name": "Ann Lee", "groups": ["chat"]} | claims
        self.userinfo, self.sign = userinfo or {}, sign
        self.has_refresh_token = True
        # The status and body with which renewals fail.
        self.refusal = None
        self.renewals = 0


class MockProvider:
    """Uses HTTPS with a private CA, and an issuer that ends in a slash. Checks PKCE and rotates refresh tokens."""

    def __init__(self, directory):
        self.key = SigningKey("first", "ES256")
        self.secret_method = "basic"
        self.accepts_client = True
        self.is_down = False
        self.key_fetches = 0
        self.reused_tokens = 0
        self._codes, self._access, self._refresh = {}, {}, {}
        tls = SigningKey("tls", "ES256")
        self.ca_file, self.secret_file = directory / "ca.pem", directory / "secret"
        self.ca_file.write_bytes(tls.certificate())
        self.secret_file.write_text(CLIENT_SECRET + "\r\n")
        (directory / "key.pem").write_bytes(tls.pem())
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(self.ca_file, directory / "key.pem")
        self._server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        self._server.provider = self
        self._server.socket = context.wrap_socket(self._server.socket, server_side=True, do_handshake_on_connect=False)
        self.issuer = f"https://127.0.0.1:{self._server.server_port}/tenant/"
        threading.Thread(target=self._server.serve_forever, daemon=True).start()

    def stop(self):
        self._server.shutdown()
        self._server.server_close()

    @property
    def config(self):
        return {
            "accounts.oidc.issuer": self.issuer.removesuffix("/"),
            "accounts.oidc.client_id": CLIENT_ID,
            "accounts.oidc.client_secret_file": self.secret_file,
            "accounts.oidc.ca_file": self.ca_file,
        }

    def authorize(self, url, person):
        """The person signs in at this URL. Returns the response for the callback."""
        assert url.startswith(self.issuer + "authorize?policy=x&"), url
        request = dict(parse_qsl(urlsplit(url).query))
        assert (request["client_id"], request["code_challenge_method"]) == (CLIENT_ID, "S256")
        code = secrets.token_urlsafe() + "+/= &"
        self._codes[code] = (request, person)
        return {"code": code, "state": request["state"]}

    def respond(self, path, authorization, form):
        if self.is_down:
            return 503, None
        if path == ".well-known/openid-configuration":
            paths = {"authorization_endpoint": "authorize?policy=x", "token_endpoint": "token"}
            paths |= {"jwks_uri": "keys", "userinfo_endpoint": "userinfo", "issuer": ""}
            return 200, {name: self.issuer + path for name, path in paths.items()}
        if path == "keys":
            self.key_fetches += 1
            return 200, {"keys": [self.key.jwk()]}
        if path == "userinfo":
            person = self._access[authorization.removeprefix("Bearer ")]
            return 200, {"sub": person.sub} | person.userinfo
        client = (form.get("client_id"), form.get("client_secret"))
        if self.secret_method == "basic":
            client = tuple(map(unquote, base64.b64decode(authorization.removeprefix("Basic ")).decode().split(":")))
        is_renewal = form["grant_type"] == "refresh_token"
        if is_renewal and (person := self._refresh.get(form["refresh_token"])) and person.refusal:
            person.renewals += 1
            return person.refusal
        if client != (CLIENT_ID, CLIENT_SECRET) or not self.accepts_client:
            return 401, {"error": "invalid_client"}
        return self._renew(form) if is_renewal else self._exchange(form)

    def _renew(self, form):
        person = self._refresh.pop(form["refresh_token"], None)
        if person is None:
            self.reused_tokens += 1
            return 400, {"error": "invalid_grant"}
        person.renewals += 1
        return 200, self._tokens(person)

    def _exchange(self, form):
        request, person = self._codes.pop(form["code"], ({}, None))
        challenge = base64url(hashlib.sha256(form["code_verifier"].encode()).digest())
        if (challenge, form["redirect_uri"]) != (request.get("code_challenge"), request.get("redirect_uri")):
            return 400, {"error": "invalid_grant"}
        claims = {"iss": self.issuer, "aud": CLIENT_ID, "sub": person.sub, "nonce": request["nonce"]}
        claims |= {"iat": int(time.time()), "exp": int(time.time()) + 300} | person.claims
        return 200, self._tokens(person) | {"id_token": (person.sign or self.key.token)(**claims)}

    def _tokens(self, person):
        tokens = {"access_token": secrets.token_hex(), "token_type": "Bearer", "expires_in": 3600}
        self._access[tokens["access_token"]] = person
        if person.has_refresh_token:
            tokens["refresh_token"] = secrets.token_hex()
            self._refresh[tokens["refresh_token"]] = person
        return tokens


class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        form = dict(parse_qsl(self.rfile.read(int(self.headers.get("content-length", 0))).decode()))
        path = self.path.removeprefix("/tenant/")
        status, body = self.server.provider.respond(path, self.headers.get("authorization", ""), form)
        data = b"" if body is None else json.dumps(body).encode()
        self.send_response(status)
        self.send_header("content-length", str(len(data)))
        self.end_headers()
        self.wfile.write(data)

    def do_POST(self):
        self.do_GET()

    def log_message(self, *_):
        pass


async def request(port, method, path, body=None, headers=None):
    """An `Answer` with the response's `headers`."""

    def call():
        connection = http.client.HTTPConnection("127.0.0.1", port, timeout=60)
        try:
            connection.request(method, path, body and json.dumps(body), headers or {})
            response = connection.getresponse()
            answer = Answer(response.status, response.read())
            answer.headers = response.headers
            return answer
        finally:
            connection.close()

    return await asyncio.to_thread(call)
