"""Both SDKs take a response for their cluster's only if it provably is. Anything else is an outage."""

import asyncio

import pytest

from api_steps import eventually
from conformance import rejection
from http_proxy import page
from page_proxy import PAGES
from page_proxy import proxy as proxy

pytestmark = pytest.mark.cluster(partitions=1, config={"encryption.default": True})

# The pauses between attempts grow, so a path that gets its pages in a row gets only these.
FEW = list(PAGES.values())[:5]


def assert_unharmed(device):
    assert {line["state"] for line in device.seen("state")} <= {"connecting", "online"}
    assert not device.seen("outgoing", status="failed")


async def arrives(sender, recipient, text):
    await sender.queue(user=recipient.id, text=text)
    await recipient.sees("message", text=text, encrypted=True)


async def test_pages_and_close_codes_do_not_end_a_connection(sdk, proxy):
    ann, bob = await asyncio.gather(sdk.user("Ann", url=proxy.origin), sdk.user("Bob"))
    await arrives(ann, bob, "before")
    for name, proxy.page in PAGES.items():
        proxy.upgrades_to_refuse = proxy.refused_upgrades + 2
        proxy.cut()
        await ann.queue(user=bob.id, text=name)
        await bob.sees("message", text=name, encrypted=True)
        await eventually("the message is confirmed", ann.outbox, [])
    for code, reason in (4001, "unauthorized"), (4002, ""), (4003, "forbidden"), (1008, "suspended"):
        proxy.cut(code, reason)
        await arrives(ann, bob, str(code))
    assert_unharmed(ann)


async def test_pages_on_single_paths_lose_nothing(sdk, proxy, tmp_path):
    """The node's description passes, as with a gateway that guards some routes."""
    signing_up = proxy.serve("POST /v1/accounts", FEW[:4], sdk.user("Ann", url=proxy.origin))
    ann, bob = await asyncio.gather(signing_up, sdk.user("Bob"))
    await proxy.serve(r"\w+ /v1/(encryption/devices|conversations/.*/encryption)", FEW, arrives(ann, bob, "first"))
    (tmp_path / "file").write_text("content")
    for name, response in PAGES.items():
        sending = ann.sendFile(user=bob.id, path=str(tmp_path / "file"), text=name)
        await bob.sees("message", id=await proxy.serve("POST /v1/media/uploads", [response], sending), encrypted=True)
    assert_unharmed(ann)

    await ann.kill()
    sdk.expire(ann.store)
    before = sdk.session(ann.store)

    async def restart():
        again = await sdk.restart(ann)
        await arrives(again, bob, "after the refresh")
        return again

    ann = await proxy.serve("POST /v1/sessions/refresh", FEW, restart())
    assert_unharmed(ann)
    after = sdk.session(ann.store)
    assert after["device_id"] == before["device_id"] and after["refresh_token"] != before["refresh_token"]

    sending = rejection(ann.sendFile(user=bob.id, path=str(tmp_path / "file")))
    assert await proxy.serve("POST /v1/media/uploads", [page(413, "text/html", "Too large")], sending) == "refused"


async def test_a_link_is_polled_through_pages(sdk, proxy):
    ann, tablet = await asyncio.gather(sdk.user("Ann", encryption=None), sdk.device())
    linking = asyncio.create_task(proxy.serve("GET /v1/links/", FEW[:4], tablet.connect(url=proxy.origin, link=True)))
    await ann.approve(code=(await tablet.sees("link"))["code"])
    assert await linking == ann.id


async def test_pages_give_neither_plaintext_nor_new_keys(sdk, proxy, module_cluster):
    """Here the server's default decides. A client that believes one page does not ask for the next."""
    proxy.port = module_cluster.client_port(1)
    options = {"url": proxy.origin, "password": "correct horse", "encryption": "default"}
    pages = [PAGES[name] for name in ("408 text", "200 portal", "403 other code")]
    ann = await sdk.user("Ann", **options)
    await ann.status()

    async def write():
        await arrives(await sdk.user("Cat", **options), ann, "hello")

    async def sign_in():
        tablet = await sdk.user(username=ann.id, **options)
        await eventually("the tablet has no keys", tablet.status, "locked")

    await proxy.serve("GET /v1/server", pages, proxy.serve("GET /v1/conversations/.*/encryption", pages, write()))
    await ann.signOut()
    await proxy.serve("POST /v1/encryption/devices", pages, sign_in())


async def test_another_cluster_is_an_outage(sdk, proxy, module_cluster):
    """Only a node that has verified the token can end its session."""
    own, other = proxy.port, module_cluster.client_port(1)
    ann, bob = await asyncio.gather(sdk.user("Ann", url=proxy.origin), sdk.user("Bob"))
    await arrives(ann, bob, "before")
    await ann.kill()
    proxy.port = other
    ann = await sdk.restart(ann)
    await ann.queue(user=bob.id, text="after")
    await ann.sees("other_cluster")
    proxy.port = own
    await bob.sees("message", text="after", encrypted=True)
    assert_unharmed(ann)
    await ann.kill()
    await sdk.cluster.rest(1, "DELETE", "/v1/sessions/current", token=sdk.session(ann.store)["token"])
    assert await rejection(sdk.restart(ann, patient=True)) in ("signed_out", "unauthenticated")
