"""Debian's Glewlwyd as an OpenID Connect provider, with its own database and login page."""

import contextlib
import http.cookiejar
import json
import pathlib
import shutil
import sqlite3
import subprocess
import urllib.request

from cryptography.hazmat.primitives import serialization

from checks import poll
from cluster import free_ports
from signing_keys import SigningKey

SHARE = pathlib.Path("/usr/share/glewlwyd")
SCHEMA = pathlib.Path("/usr/share/dbconfig-common/data/glewlwyd/install/sqlite3")
CLIENT_SECRET = "glewlwyd-client-secret"
PASSWORD = "a provider password"

CONFIGURATION = """
port={port}
bind_address="127.0.0.1"
external_url="{origin}"
login_url="login.html"
api_prefix="api"
static_files_path="{directory}/webapp/"
log_mode="console"
log_level="DEBUG"
cookie_secure=0
session_key="GLEWLWYD2_SESSION_ID"
admin_scope="g_admin"
profile_scope="g_profile"
user_module_path="/usr/lib/glewlwyd/user"
client_module_path="/usr/lib/glewlwyd/client"
user_auth_scheme_module_path="/usr/lib/glewlwyd/scheme"
plugin_module_path="/usr/lib/glewlwyd/plugin"
hash_algorithm="SHA512"
database = {{ type = "sqlite3"; path = "{directory}/glewlwyd.db"; }};
static_files_mime_types = (
  {{ extension = ".html"; mime_type = "text/html"; }},
  {{ extension = ".css"; mime_type = "text/css"; }},
  {{ extension = ".js"; mime_type = "application/javascript"; }},
  {{ extension = ".json"; mime_type = "application/json"; }}
)
"""


class Glewlwyd:
    """Its address is known before it starts, so that a node can be configured while it is down."""

    def __init__(self, directory):
        [self.port] = free_ports(1)
        self.directory = directory
        self.origin = f"http://127.0.0.1:{self.port}"
        self.issuer = self.origin + "/api/oidc"
        self.process = None
        self._opener = urllib.request.build_opener(
            urllib.request.ProxyHandler({}), urllib.request.HTTPCookieProcessor(http.cookiejar.CookieJar())
        )

    async def start(self, redirect_uris):
        with contextlib.closing(sqlite3.connect(self.directory / "glewlwyd.db")) as database:
            database.executescript("PRAGMA synchronous=OFF;" + SCHEMA.read_text())
        # The package's config.json is a link to a directory.
        webapp = self.directory / "webapp"
        shutil.copytree(SHARE / "webapp", webapp, ignore=shutil.ignore_patterns("config.json", "fonts"))
        shutil.copy(SHARE / "templates" / "config.json", webapp)
        path = self.directory / "glewlwyd.conf"
        path.write_text(CONFIGURATION.format(port=self.port, origin=self.origin, directory=self.directory))
        with (self.directory / "output.txt").open("wb") as output:
            self.process = subprocess.Popen(["glewlwyd", f"--config-file={path}"], stdout=output, stderr=output)

        async def signs_in():
            self.call("POST", "/auth/", {"username": "admin", "password": "password"})
            return True

        await poll("Glewlwyd listens", 60, signs_in)
        self._add_plugin()
        client = {
            "client_id": "martlet",
            "name": "Martlet",
            "confidential": True,
            "password": CLIENT_SECRET,
            "redirect_uri": redirect_uris,
            "authorization_type": ["code", "refresh_token"],
            "token_endpoint_auth_method": ["client_secret_basic"],
            "scope": [],
        }
        self.call("POST", "/client/", client)

    def stop(self):
        if self.process:
            self.process.kill()
            self.process.wait()

    def call(self, method, path, body):
        request = urllib.request.Request(
            f"{self.origin}/api{path}", json.dumps(body).encode(), {"content-type": "application/json"}, method=method
        )
        self._opener.open(request, timeout=60).close()

    def add_user(self, username, name):
        self.call("POST", "/user/", {"username": username, "name": name, "password": PASSWORD, "scope": ["openid"]})

    def delete_user(self, username):
        """Disabling is not enough: Glewlwyd 2.7 still renews a disabled user's tokens."""
        self.call("DELETE", f"/user/{username}", {})

    def _add_plugin(self):
        key = SigningKey("glewlwyd")
        public = key.private.public_key().public_bytes(
            serialization.Encoding.PEM, serialization.PublicFormat.SubjectPublicKeyInfo
        )
        parameters = {
            "iss": self.issuer,
            "jwt-type": "rsa",
            "jwt-key-size": "256",
            "key": key.pem().decode(),
            "cert": public.decode(),
            "jwks-show": True,
            "access-token-duration": 3600,
            "refresh-token-duration": 86400,
            "code-duration": 600,
            "refresh-token-rolling": True,
            "refresh-token-one-use": "always",
            "auth-type-code-enabled": True,
            "auth-type-refresh-enabled": True,
            "pkce-allowed": True,
            "pkce-required": True,
            "name-claim": "mandatory",
            "subject-type": "public",
            "allowed-scope": ["openid"],
        }
        self.call("POST", "/mod/plugin/", {"module": "oidc", "name": "oidc", "parameters": parameters})
