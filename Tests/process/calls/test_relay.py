"""The coturn that `martlet setup` configures, and what `martlet doctor` says about it, in network namespaces."""

import contextlib
import select
import socket

import pytest

from checks import poll
from networks import Internet
from packaged_server import CERTIFICATE, CONFIGURATION, NAME, RELAY_CONFIGURATION, packaged_server
from turn_client import TurnClient

pytestmark = [pytest.mark.root("netns", "cgroup"), pytest.mark.packages("coturn", "nftables", "systemd-container")]
PORT = 5000
PRIVATE = ["10.1.0.1", "100.64.0.1", "169.254.7.7", "172.16.0.1", "fd00::1", "fe80::7", "2a00:1::7"]
WORKS = "relays, and refuses private addresses"


@pytest.fixture
def internet():
    with contextlib.closing(Internet()) as made:
        yield made


def listen(host):
    listener = host.socket(socket.AF_INET6)
    listener.bind(("::", PORT))
    listener.settimeout(5)
    return listener


def test_no_relayed_packet_reaches_a_private_address(internet):
    """The server is behind a home router that does not send its own public address back in."""
    router, outside = internet.router(), internet.host()
    home, neighbour = router.host(), router.host()
    router.forward(home, "3478, 61000-61499")
    home.configure("2a00:1::2", "2a00:1::1")
    for address in PRIVATE:
        neighbour.ip(f"address add {address} dev eth0")
        home.ip(f"route add {address} dev eth0")
    neighbour.ip("route add ::/0 dev eth0")

    with packaged_server(home, router.address) as server, contextlib.ExitStack() as stack:
        assert f"from {router.address} to {home.address}" in server.setup()
        public, *private = (stack.enter_context(listen(host)) for host in (outside, home, neighbour))
        secret = server.relay_secret

        def client(**options):
            return stack.enter_context(TurnClient(outside, router.address, **{"secret": secret} | options))

        # The listeners do receive what the server itself sends.
        for address in (home.address, neighbour.address, *PRIVATE):
            with home.socket(socket.AF_INET6 if ":" in address else socket.AF_INET) as direct:
                direct.sendto(b"direct", (address, PORT))
            assert private[address != home.address].recv(100) == b"direct"

        refused = [neighbour.address, *PRIVATE, "127.0.0.1", "0.0.0.0", "::1", "::"]
        refused += [prefix + each for prefix in ("::ffff:", "64:ff9b::", "::") for each in ("127.0.0.1", "10.1.0.1")]
        for kind in (socket.SOCK_DGRAM, socket.SOCK_STREAM):
            ann, bob = client(kind=kind), client(kind=kind, user="bob")
            assert (ann.allocate(), bob.allocate()) == (0, 0)
            assert ann.relayed[0] == router.address and 61000 <= ann.relayed[1] <= 61499
            assert [address for address in refused if ann.permit(address) not in (403, 443)] == []
            assert [ann.permit(router.address), ann.permit(outside.address), bob.permit(router.address)] == [0, 0, 0]
            for address in (*refused, home.address, router.address):
                ann.send((address, PORT), b"stray")
            # These follow the stray packets, which must not have ended the allocation.
            ann.send(bob.relayed, b"between two relayed clients")
            assert bob.receive() == b"between two relayed clients"
            ann.send((outside.address, PORT), b"public")
            assert public.recv(100) == b"public"
            assert select.select(private, [], [], 0)[0] == []

        assert client().allocate(ipv6=True) == 440
        assert client(kind=socket.SOCK_STREAM).allocate(protocol=socket.IPPROTO_TCP) == 442
        assert (client(secret="another secret").allocate(), client(lasts_s=-60).allocate()) == (401, 401)
        # New credentials do not renew the quota.
        assert [client(user="eve", lasts_s=600 + n).allocate() for n in range(65)] == [0] * 64 + [486]
        listening = server.run("ss -Hlntup | awk '/turnserver/ {sub(/.*:/, \"\", $5); print $5}'").split()
        assert {port for port in listening if int(port) < 61000} == {"3478"}


def test_the_setup_keeps_what_the_operator_has(internet):
    host = internet.host()
    with packaged_server(host, host.address) as server:
        debians = server.read("/etc/turnserver.conf")
        server.setup("--no-relay")
        assert not server.exists(RELAY_CONFIGURATION)
        assert [status for status, _ in server.relay_findings()] == ["warning"]
        without = server.read(CONFIGURATION)

        def goes_on_without_a_relay(reason):
            output = server.setup()
            assert reason in output and "Martlet is running" in output and server.read(CONFIGURATION) == without

        server.run("systemctl unmask coturn && systemctl enable coturn")
        goes_on_without_a_relay("has its own coturn service")
        server.run("systemctl disable coturn")
        # A package manager that finds nothing.
        server.run("mv /usr/bin/turnserver . && printf '#!/bin/sh\\necho E: no mirror; exit 100\\n' >/usr/bin/apt-get")
        goes_on_without_a_relay("coturn cannot be installed (E: no mirror)")
        # One that installs coturn, and starts its service as Debian's package does.
        server.write("/usr/bin/apt-get", "#!/bin/sh\nmv /root/turnserver /usr/bin\nsystemctl start coturn\nexit 0\n")
        assert "The relay for calls is running" in server.setup()
        assert server.unit("coturn", "ExecMainPID") == "0", "coturn never ran with its defaults"
        modes = server.run(f"stat -c '%U:%G %a' /etc/martlet/turn.secret {RELAY_CONFIGURATION}")
        assert modes == "root:martlet 640\nroot:turnserver 640\n"
        assert server.run("curl -fsk https://127.0.0.1/v1/server").replace(" ", "").count('"relay":true') == 1

        server.run(f"echo max-port=61999 >>{RELAY_CONFIGURATION}")
        state = f"cat {CONFIGURATION} {RELAY_CONFIGURATION} /etc/martlet/turn.secret"
        state += "; systemctl show --property=MainPID martlet martlet-relay"
        before = server.run(state)
        server.setup()
        assert server.run(state) == before, "a second run changes and restarts nothing"
        server.setup("--relay-address 11.0.0.99")
        text = server.read(RELAY_CONFIGURATION)
        assert f"external-ip=11.0.0.99/{host.address}\n" in text and text.endswith("\nmax-port=61999\n")

        server.write(RELAY_CONFIGURATION, "realm=mine\n")
        assert "was not written by this command" in server.setup()
        assert (server.read(RELAY_CONFIGURATION), server.read("/etc/turnserver.conf")) == ("realm=mine\n", debians)


@pytest.mark.slow
async def test_the_doctor_names_the_transport_that_fails(internet):
    host = internet.host(v6=True)
    with packaged_server(host, host.address, host.address_v6) as server:
        server.setup()
        addresses = (host.address, host.address_v6)
        subjects = [f"{transport} port 3478 of {address}" for transport in ("UDP", "TCP") for address in addresses]
        assert server.relay_findings() == [("ok", f"{subject} {WORKS}") for subject in subjects]

        for closed in ("udp", "tcp"):
            host.nft(f"""
                table ip test {{ chain input {{ type filter hook input priority 0; {closed} dport 3478 drop; }}; }}""")
            failed = [each for each in server.relay_findings() if each[0] != "ok"]
            assert failed == [("failed", f"{closed.upper()} port 3478 of {host.address} is unreachable: no answer")]
            host.nft("delete table ip test")

        async def says(status, words):
            async def probe():
                found = server.relay_findings()
                return len(found) == 4 and all(each[0] == status and words in each[1] for each in found)

            await poll(f"the doctor says {words!r}", 20, probe)

        server.run(f"systemctl stop martlet-relay && systemd-run --unit unfiltered turnserver -c {RELAY_CONFIGURATION}")
        await says("warning", "other UDP services")
        server.run("systemctl stop unfiltered")
        await says("failed", "is unreachable: connection refused")

        for change, words in (
            ("s/^static-auth-secret=/&x/", "rejects the secret"),
            ("/^denied-peer-ip=192.168/d", "relays to private addresses, such as 192.168.255.253"),
            (f"s/^denied-peer-ip=::.*/relay-ip={host.address_v6}/", "relays to private addresses, such as fd00::"),
            ("s/^allowed-peer-ip/denied-peer-ip/", "cannot connect two people"),
            ("s/^user-quota=.*/user-quota=1/", "with error 486"),
        ):
            server.run(f"sed -i.good '{change}' {RELAY_CONFIGURATION} && systemctl restart martlet-relay")
            await says("failed", words)
            server.run(f"mv {RELAY_CONFIGURATION}.good {RELAY_CONFIGURATION}")

        server.run("systemctl stop martlet-relay && systemctl unmask coturn && systemctl start coturn")
        await says("failed", "relays for anybody")
        server.run("systemctl mask --now coturn")
        server.setup()
        await says("ok", WORKS)


@pytest.mark.slow
async def test_the_doctor_checks_tls_and_stun(internet):
    host = internet.host()
    with packaged_server(host, host.address) as server:
        server.setup()
        urls = f"stun:{NAME}, turns:{NAME}, turns:{host.address}, turn:nowhere.example.org"
        server.run(f"""
            install -o turnserver -m 600 /etc/martlet/own.key /etc/martlet/relay.key
            sed -i 's|^no-tls|cert={CERTIFICATE}\\npkey=/etc/martlet/relay.key|' {RELAY_CONFIGURATION}
            sed -i 's/turn_urls:.*/turn_urls: [{urls}]/' {CONFIGURATION}
            systemctl restart martlet-relay""")

        async def probe():
            assert server.relay_findings() == [
                ("ok", f"UDP port 3478 of {host.address} answers STUN"),
                ("ok", f"TLS port 5349 of {host.address} {WORKS}"),
                ("failed", f"TLS port 5349 of {host.address} has no trusted certificate for this name"),
                ("failed", "nowhere.example.org has no address"),
            ]
            return True

        await poll("the doctor reports on each URL", 20, probe)
