"""Calls between Chromiums behind routers, with the server and the relay that `martlet setup` leaves running.

Everything runs in network namespaces without a route outside. Each test checks the decoded sound and its route.
"""

import contextlib
import functools
import http.server
import threading
import time

import pytest

from call_support import CHROMIUM_OPTIONS, Caller, QuietHandler
from checks import figures, poll
from chromium import Browser
from javascript import bundle
from networks import Internet
from packaged_server import NAME, packaged_server
from window import Window

pytestmark = [
    pytest.mark.root("netns", "cgroup"),
    pytest.mark.browser,
    pytest.mark.packages("coturn", "nftables", "systemd-container"),
]
slow = pytest.mark.slow

ROUTE = """(async () => {
  const stats = await call.stats(call.participants[0].session_id);
  const pair = stats.get([...stats.values()].find(({ type }) => type === "transport").selectedCandidatePairId);
  const { candidateType, relayProtocol, address, port } = stats.get(pair.localCandidateId);
  const peer = stats.get(pair.remoteCandidateId);
  // A relayed candidate that is found by a connectivity check counts as prflx, but still has a relay protocol.
  return { kind: relayProtocol ? "relay/" + relayProtocol : candidateType, address, port, peer: peer.address };
})()"""
PACKETS = """(async () => {
  const stats = await call.stats(call.participants[0].session_id);
  const sound = [...stats.values()].find(({ type, kind }) => type === "inbound-rtp" && kind === "audio");
  return [sound.packetsReceived, sound.packetsLost];
})()"""
# The share of half-second windows in which at least half of the samples have the other person's tone.
AUDIBLE = """new Promise((resolve) => {
  const start = performance.now(), windows = Array.from({ length: 40 }, () => []);
  const timer = setInterval(() => {
    const samples = windows[Math.floor((performance.now() - start) / 500)];
    if (samples) return samples.push(fake.heard().length);
    clearInterval(timer);
    const sampled = windows.filter((each) => each.length);
    resolve(sampled.filter((each) => 2 * each.filter(Boolean).length >= each.length).length / sampled.length);
  }, 50);
})"""


@pytest.fixture(scope="module")
def internet():
    with contextlib.closing(Internet()) as made:
        yield made


@pytest.fixture(scope="module")
def server(internet):
    host = internet.host(v6=True)
    with packaged_server(host, host.address, host.address_v6) as made:
        assert "The relay for calls is running" in made.setup()
        yield made


@pytest.fixture
async def call(tmp_path, unique):
    """`await call(server, first_host, second_host, **options)` gives two people who hear and see each other."""
    async with contextlib.AsyncExitStack() as stack:

        async def person(number, host, server):
            address = server.published[0] if "." in host.address else f"[{server.published[1]}]"
            # WebRTC looks the name up with a final dot.
            rules = f"--host-resolver-rules=MAP {NAME}* {address}, MAP * ~NOTFOUND, EXCLUDE 127.0.0.1"
            options = (*CHROMIUM_OPTIONS, rules, "--ignore-certificate-errors", "--no-proxy-server")
            browser = Browser(tmp_path / f"chromium{number}", options, host.entered)
            await browser.start()
            stack.push_async_callback(browser.stop)
            with host.entered():
                handler = functools.partial(QuietHandler, directory=sdk)
                files = stack.enter_context(http.server.ThreadingHTTPServer(("127.0.0.1", 0), handler))
            threading.Thread(target=files.serve_forever, args=(0.05,), daemon=True).start()
            stack.callback(files.shutdown)
            page = await Window.open(browser, Caller.blank_page(f"http://127.0.0.1:{files.server_port}"))
            return await Caller(page, number).start(url=f"https://{NAME}", name=unique(f"Person {number} "))

        async def start(server, first, second, **options):
            ann, bob = await person(0, first, server), await person(1, second, server)
            await ann.dial(bob, video=True, **options)
            await bob.until("globalThis.call?.ringing")
            answered = time.monotonic()
            await bob.answer(video=True, **options)
            await ann.plays([bob], [bob])
            await bob.plays([ann], [ann])
            figures("call_networks", connected_s=round(time.monotonic() - answered, 2))
            return ann, bob

        sdk = bundle().parent
        yield start


async def settles(people, is_expected):
    """ICE may use a worse pair while it checks the better ones."""

    async def probe():
        routes = [await each.run(ROUTE) for each in people]
        assert is_expected(*routes), routes
        return routes

    return await poll("the call takes the expected route", 20, probe)


def kinds(*routes):
    return sorted(route["kind"] for route in routes)


async def recovers(what, people, has_moved):
    """A new route proves that the tone is not from before the interruption."""
    started = time.monotonic()
    ann, bob = people
    await settles(people, has_moved)
    for each in people:
        received, _ = await each.run(PACKETS)
        await each.until(f"{PACKETS}.then(([received]) => received > {received + 10})")
    await ann.plays([bob])
    await bob.plays([ann])
    figures("call_networks", **{f"{what}_s": round(time.monotonic() - started, 2)})


async def test_one_network_needs_no_relay(internet, call):
    home = internet.router()
    host, first, second = internet.host(), home.host(), home.host()
    with packaged_server(host, host.address) as server:
        server.setup("--no-relay")
        people = await call(server, first, second)
        await settles(people, lambda a, b: kinds(a, b) == ["host", "host"] and a["address"] == first.address)
        for each in people:
            assert await each.run("fake.connections.flatMap((each) => each.getConfiguration().iceServers)") == []


@pytest.mark.slow
async def test_two_ordinary_routers_connect_directly(internet, server, call):
    left, right = internet.router(), internet.router()
    people = await call(server, left.host(), right.host())
    await settles(people, lambda a, b: (a["peer"], b["peer"]) == (right.address, left.address))


def with_udp_relay(host):
    """Chromium stops gathering when it is connected, so it stays on TCP if the relay's UDP response is late."""
    host.nft("table inet host { chain output { type filter hook output priority 0; tcp dport 3478 drop; }; }")
    return host


@slow
async def test_routers_with_random_ports_use_the_relay(internet, server, call):
    people = await call(server, *(with_udp_relay(internet.router(random_ports=True).host()) for _ in range(2)))
    await settles(people, lambda a, b: "relay/udp" in kinds(a, b))


def without_udp(internet):
    router = internet.router()
    router.block_udp()
    return router.host()


async def test_blocked_udp_uses_the_relay_over_tcp(internet, server, call):
    people = await call(server, without_udp(internet), without_udp(internet))
    await settles(people, lambda a, b: kinds(a, b) == ["relay/tcp", "relay/tcp"])


@slow
async def test_a_relay_behind_a_home_router_connects_two_hidden_people(internet, call):
    home = internet.router()
    host = home.host()
    # Not even the relay ports are forwarded, so the packets must meet inside the server.
    home.forward(host, "443, 3478")
    with packaged_server(host, home.address) as server:
        server.setup()
        people = await call(server, *(with_udp_relay(internet.router().host()) for _ in range(2)), relay_only=True)
        await settles(people, lambda a, b: kinds(a, b) == ["relay/udp"] * 2 and a["peer"] == b["peer"] == home.address)


@slow
async def test_ipv6_connects_directly(internet, server, call):
    first, second = (internet.host(v4=False, v6=True) for _ in range(2))
    people = await call(server, first, second)
    await settles(people, lambda a, b: (a["peer"], b["peer"]) == (second.address, first.address))


@slow
async def test_ipv6_reaches_ipv4_through_the_relay(internet, server, call):
    people = await call(server, with_udp_relay(internet.host(v4=False, v6=True)), internet.router().host())
    await settles(people, lambda a, _: a["kind"] == "relay/udp")


@slow
@pytest.mark.parametrize("mover", ["caller", "callee"])
async def test_sound_returns_after_a_change_of_network(internet, server, call, mover):
    moving, staying, elsewhere = internet.router().host(), internet.router().host(), internet.router()
    people = await call(server, *((moving, staying) if mover == "caller" else (staying, moving)))
    elsewhere.admit(moving)
    # If the new route is through the relay, only the mover sees its new address.
    await recovers("moved", people, lambda a, b: elsewhere.address in [*a.values(), *b.values()])


@slow
@pytest.mark.parametrize("transport", ["udp", "tcp"])
async def test_sound_returns_after_the_relay_restarts(internet, server, call, transport):
    hosts = [
        with_udp_relay(internet.router().host()) if transport == "udp" else without_udp(internet) for _ in range(2)
    ]
    people = await call(server, *hosts, relay_only=True)
    old = await settles(people, lambda a, b: kinds(a, b) == [f"relay/{transport}"] * 2)
    server.run("systemctl kill --signal KILL martlet-relay")
    await recovers("relay_restart", people, lambda a, b: (a["port"], b["port"]) != (old[0]["port"], old[1]["port"]))


@slow
async def test_sound_survives_loss_on_a_slow_line(internet, server, call):
    poor = internet.router()
    poor.degrade(loss_percent=5, kilobits=300)
    people = await call(server, poor.host(), internet.router().host())
    for each in people:
        await each.run(f"void (globalThis.audible = {AUDIBLE})")
    for each in people:
        share, (received, lost) = await each.run("audible"), await each.run(PACKETS)
        figures("call_networks", audible=share, lost=round(lost / (received + lost), 3))
        assert lost > 0.02 * received, "the line does lose packets"
        assert share >= 0.95
