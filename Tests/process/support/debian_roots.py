"""The file systems that test machines boot. Each is made once, from Debian's mirror, and then cached. Needs root."""

import pathlib
import subprocess

from checks import say
from cluster import ROOT
from tool_cache import cached

CODENAMES = {12: "bookworm", 13: "trixie"}
ENVIRONMENT = {
    "PATH": "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin",
    "LANG": "C.UTF-8",
    "HOME": "/root",
    "DEBIAN_FRONTEND": "noninteractive",
    "TERM": "dumb",
}
BOOTABLE = """
echo force-unsafe-io >/etc/dpkg/dpkg.cfg.d/tests
apt-get update
apt-get install -y --no-install-recommends systemd systemd-sysv dbus
apt-get clean
"""
# The packages that are only downloaded are those that `martlet setup` or the manual installs.
TOOLS = """
apt-get install -y --no-install-recommends sudo curl openssl openssh-server ca-certificates iproute2 procps \
    prometheus libjemalloc2 certbot qrencode pebble nginx-light caddy faketime
systemctl disable prometheus nginx caddy
apt-get clean
apt-get install -y --download-only restic
apt-get install -y --download-only --no-install-recommends coturn nftables
mkdir -p -m 700 /root/.ssh
ssh-keygen -q -t ed25519 -N '' -f /root/.ssh/id_ed25519
cp /root/.ssh/id_ed25519.pub /root/.ssh/authorized_keys
printf 'Host *\\n    StrictHostKeyChecking no\\n    LogLevel ERROR\\n' >/root/.ssh/config
"""


def change(root: pathlib.Path, script: str) -> None:
    """Runs a script in a root that is not booted, on this host's network. No service starts."""
    policy, resolver = root / "usr/sbin/policy-rc.d", root / "etc/resolv.conf"
    policy.write_text("#!/bin/sh\nexit 101\n")
    policy.chmod(0o755)
    resolver.write_text(pathlib.Path("/etc/resolv.conf").read_text())
    enter = ["unshare", "--pid", "--fork", "--kill-child", f"--root={root}", "--mount-proc"]
    subprocess.run([*enter, "bash", "-ec", script], env=ENVIRONMENT, stdout=subprocess.DEVNULL, check=True)
    policy.unlink()
    resolver.write_text("")


def minimal(release: int) -> pathlib.Path:
    """Only apt and systemd, so that a package finds nothing that it has not declared."""

    def make(root: pathlib.Path) -> None:
        say(f"making a minimal Debian {release} (some minutes, once)")
        subprocess.run([ROOT / "tools" / "install-packages", "debootstrap"], check=True)
        command = ["debootstrap", "--variant=minbase", CODENAMES[release], str(root)]
        subprocess.run(command, stdout=subprocess.DEVNULL, check=True)
        change(root, BOOTABLE)

    # The version of base-files changes with every point release.
    point_release = subprocess.check_output(["apt-cache", "madison", "base-files"], text=True)
    folder: pathlib.Path = cached("debian", CODENAMES[release], point_release, BOOTABLE, make=make)
    return folder


def equipped(release: int) -> pathlib.Path:
    """What an administrator's machines have before Martlet comes. root can ssh from each to all others."""
    base = minimal(release)

    def make(root: pathlib.Path) -> None:
        say(f"adding sudo, ssh, certbot and other tools to Debian {release} (some minutes, once)")
        subprocess.run(["cp", "-a", base, root], check=True)
        change(root, TOOLS)

    folder: pathlib.Path = cached("debian-tools", base, TOOLS, make=make)
    return folder
