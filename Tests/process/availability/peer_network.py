"""The router between the nodes of a test. Clients run on it, so faults of forwarded traffic do not affect them."""

import asyncio
import contextlib
import fcntl
import os
import struct
from collections.abc import Callable, Iterator

from networks import Host

GATEWAY = "10.79.0.254"
TUNSETIFF, IFF_TUN, IFF_NO_PI = 0x400454CA, 0x1, 0x1000


def address(number: int) -> str:
    return f"10.79.0.{number}"


def path_of(host: Host) -> str:
    return f"/proc/{os.getpid()}/fd/{host.handle}"


class PeerNetwork(Host):
    """Node N is behind the device `nodeN`. There is no route to anything else."""

    def __init__(self) -> None:
        super().__init__()
        self.hosts: dict[int, Host] = {}
        self.set("ipv4/ip_forward", 1)
        # Delayed packets return through another device than their sender's.
        for devices in ("all", "default"):
            self.set(f"ipv4/conf/{devices}/rp_filter", 0)
        self.nft("table ip faults { chain forward { type filter hook forward priority 0; }; }")

    def add(self, number: int) -> Host:
        host = self.hosts[number] = Host()
        self.ip(
            f"link add node{number} type veth peer name eth0 netns {path_of(host)}",
            f"address add {GATEWAY} peer {address(number)} dev node{number}",
            f"link set node{number} up",
        )
        host.ip(
            f"address add {address(number)} peer {GATEWAY} dev eth0",
            # Otherwise the firewall would drop whole batches of segments.
            "link set eth0 gso_max_segs 1 up",
            f"route add {address(0)}/24 via {GATEWAY}",
        )
        return host

    def share_loopback(self) -> None:
        """Sends the nodes' TCP connections to 127.0.0.1 here instead, to servers that listen only on that address."""

        def translate(host: Host, hook: str, rule: str) -> None:
            host.set("ipv4/conf/all/route_localnet", 1)
            host.nft(f"table ip loopback {{ chain {hook} {{ type nat hook {hook} priority 0; {rule}; }}; }}")

        translate(self, "prerouting", f"ip daddr {GATEWAY} ip protocol tcp dnat to 127.0.0.1")
        for host in self.hosts.values():
            translate(host, "output", f"ip daddr 127.0.0.1 ip protocol tcp dnat to {GATEWAY}")
            translate(host, "postrouting", f"ip saddr 127.0.0.1 ip daddr {GATEWAY} masquerade")

    def command(self, *words: str) -> list[str]:
        """The command line that runs a client here."""
        return ["nsenter", f"--net={path_of(self)}", *words]

    @contextlib.contextmanager
    def dropping(self, *matches: str) -> Iterator[None]:
        """Drops the packets between nodes that match any of these nftables expressions. Cannot be nested."""
        self.nft("\n".join(f"add rule ip faults forward {match} drop" for match in matches))
        try:
            yield
        finally:
            self.nft("flush chain ip faults forward")

    @contextlib.contextmanager
    def delaying(self, seconds: Callable[[int, int], float]) -> Iterator[None]:
        """Delays packets by `seconds(sender, receiver)`. They pass through this process: many kernels lack netem."""
        loop = asyncio.get_running_loop()
        with self.entered():
            device = open("/dev/net/tun", "r+b", buffering=0)

        def release(packet: bytes) -> None:
            if not device.closed:
                device.write(packet)

        def hold() -> None:
            packet = device.read(2048)
            version, sender, receiver = struct.unpack_from("B14xB3xB", packet)
            if version >> 4 == 4:
                loop.call_later(seconds(sender, receiver), release, packet)

        with device:
            fcntl.ioctl(device, TUNSETIFF, struct.pack("16sH22x", b"delay", IFF_TUN | IFF_NO_PI))
            rules = [f"iif node{number} table 100" for number in self.hosts]
            self.ip("link set delay up", "route add default dev delay table 100", *(f"rule add {r}" for r in rules))
            loop.add_reader(device, hold)
            try:
                yield
            finally:
                loop.remove_reader(device)
                self.ip(*(f"rule delete {rule}" for rule in rules))

    def close(self) -> None:
        for host in [*self.hosts.values(), self]:
            os.close(host.handle)
