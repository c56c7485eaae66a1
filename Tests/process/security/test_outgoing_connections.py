"""Outgoing connections use HTTPS_PROXY, and are replaced when they go silent."""

import base64
from urllib.parse import urlsplit

import pytest
import yaml

from checks import poll
from client import fresh_id, send_frame
from cluster import free_ports
from forward_proxy import ForwardProxy
from mock_provider import MockProvider
from providers import Providers


@pytest.fixture
async def push(tmp_path_factory):
    providers = Providers(str(tmp_path_factory.mktemp("push")))
    await providers.start()
    yield providers
    providers.stop()


@pytest.fixture
def identity(tmp_path_factory):
    provider = MockProvider(tmp_path_factory.mktemp("identity"))
    yield provider
    provider.stop()


async def test_all_services_use_the_proxy_and_push_outlasts_a_silent_one(servers, push, identity, monkeypatch):
    events, bucket, exempt = free_ports(3)
    allowed = {f"localhost:{push.port}", f"localhost:{push.apns_port}", urlsplit(identity.issuer).netloc}
    async with ForwardProxy(allowed) as proxy:
        monkeypatch.setenv("HTTPS_PROXY", proxy.url)
        monkeypatch.setenv("NO_PROXY", f"example.org, localhost:{exempt}")
        servers.common |= {key: str(value) for key, value in identity.config.items()}
        servers.common |= yaml.safe_load(push.configuration()) | {
            "events.url": f"https://localhost:{events}/events",
            "events.secret_file": servers.file("events.secret", "whsec_" + base64.b64encode(bytes(32)).decode()),
            "media.s3.endpoint": f"https://localhost:{bucket}",
            "media.s3.bucket": "files",
            "media.s3.credentials_file": servers.file(
                "credentials", "[default]\naws_access_key_id = a\naws_secret_access_key = b\n"
            ),
        }
        await servers.form(1)
        await servers.logs(1, "outgoing HTTPS uses a proxy")
        registrations = {
            "phone": {"provider": "apns", "token": "ab" * 32},
            "browser": push.subscription(),
            "exempt": {"provider": "webhook", "url": f"https://localhost:{exempt}/hook"},
        }
        for device, registration in registrations.items():
            await servers.rest(1, "GET", f"/v1/poll?device={device}&wait_ms=0", user="bob")
            answer = await servers.rest(1, "PUT", f"/v1/users/me/devices/{device}/push", registration, user="bob")
            assert answer.status == 200, answer

        async def notifies(count):
            await servers.rest(1, "POST", "/v1/messages", send_frame("bob", "hello", fresh_id()), user="ann")

            async def has_arrived():
                return len(push.shown["apns"]) == len(push.shown["webpush"]) == count

            await poll(f"notification {count} arrives", 60, has_arrived)

        await notifies(1)
        expected = allowed | {f"localhost:{port}" for port in (events, bucket)}

        async def has_seen_all():
            assert set(proxy.targets) == expected
            return True

        await poll("the proxy was asked for each service, and for nothing else", 60, has_seen_all)
        await servers.logs(1, f"localhost:{events} through the proxy 127.0.0.1")
        assert "p@ss" not in servers.log(1) and "p%40ss" not in servers.log(1)

        proxy.silence()
        await notifies(2)
        assert not push.faults

    monkeypatch.setenv("HTTPS_PROXY", proxy.url.replace("http:", "htp:"))
    await servers.restart(1)
    await servers.logs(1, "outgoing connections that need the proxy will fail")
