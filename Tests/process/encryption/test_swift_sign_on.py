"""Encryption on Swift devices whose sessions come from single sign-on."""

from urllib.parse import urlencode

import pytest

from encrypted_clients import urls
from javascript import Program
from mock_provider import MockProvider, Person
from swift_device import SwiftDevice
from test_swift_encryption import Web, exchange
from test_swift_sdk import driver


@pytest.fixture
def provider(tmp_path):
    provider = MockProvider(tmp_path)
    yield provider
    provider.stop()


@pytest.mark.slow
async def test_single_sign_on_with_encryption(start_cluster, provider, tmp_path):
    config = {"advertise.client_url": "https://chat.example", "encryption.default": True}
    [url] = urls(await start_cluster(partitions=2, config=provider.config | config))
    person = Person()

    async def sign_on(device):
        """A process without encryption signs in, and leaves the session in the device's store."""
        await device.kill()
        async with driver() as kit:
            response = provider.authorize(await kit.startSignOn(url=url), person)
            await kit.connect(url=url, store=str(device.store), callback=f"{url}/?{urlencode(response)}")
        await device.start()

    async with (
        Program() as program,
        SwiftDevice([url], tmp_path / "phone") as phone,
        SwiftDevice([url], tmp_path / "laptop") as laptop,
    ):
        js = await Web(program, [url], tmp_path).start()
        ann = await js.person("ann")
        await sign_on(phone)
        await exchange(js, ann, phone, "one")
        code, first_id = await phone.recovery_code(), phone.device_id

        await sign_on(laptop)
        assert (laptop.user_id, await laptop.status()) == (phone.user_id, "locked")
        await laptop.unlock(recovery_code=code)
        await laptop.sees(["one", "re one"], **ann)
        await exchange(js, ann, laptop, "two")

        # A new session keeps the keys in the store.
        await sign_on(phone)
        assert phone.device_id != first_id and await phone.recovery_code() == code
        await exchange(js, ann, phone, "three")
        await phone.sees(["one", "re one", "two", "re two", "three", "re three"], **ann)
