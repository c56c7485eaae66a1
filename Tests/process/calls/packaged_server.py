"""A server on which the real `martlet setup` runs, with the package's units under systemd. Needs root.

Its files are an overlay over this system's, so that it has coturn without a download and changes nothing outside.
"""

import contextlib
import json
import os
import subprocess
import tempfile

from cluster import BINARY, ROOT
from machines import Machine

PACKAGING = ROOT / "tools" / "packaging"
NAME = "chat.example.org"
CONFIGURATION, RELAY_CONFIGURATION = "/etc/martlet/martlet.yaml", "/etc/martlet/turnserver.conf"
CERTIFICATE = "/etc/martlet/own.pem"
# With a certificate of its own, the setup needs no authority. Previews are off so that no link is ever fetched.
SETTINGS = f"""
data_dir: /var/lib/martlet
listen: {{client: "[::]:443"}}
advertise: {{client: "{NAME}:443"}}
cluster: {{gossip_key_file: gossip.key, partitions: 4}}
auth: {{hs256_secret_file: auth.secret}}
accounts: {{sign_up: open}}
previews: {{enabled: false}}
limits: {{disk_low_bytes: 2000000, disk_full_bytes: 1000000}}
tls:
  client: {{cert: own.pem, key: own.key}}
"""
INSTALL = f"""
rm -rf /etc/martlet /var/lib/martlet /var/backups/martlet
mkdir /etc/martlet
sh postinst configure
echo "$SETTINGS" >{CONFIGURATION}
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 90 -subj /CN={NAME} \
    -addext subjectAltName=DNS:{NAME} -out {CERTIFICATE} -keyout /etc/martlet/own.key
chgrp martlet /etc/martlet/own.key
chmod 640 /etc/martlet/own.key
sed -i 's/^hosts:.*/hosts: files/' /etc/nsswitch.conf
echo 'multi on' >/etc/host.conf
systemctl mask coturn
"""


class PackagedServer(Machine):
    def __init__(self, home, host, published):
        """`published` are the addresses of its name."""
        super().__init__(home, "/", f"/proc/{os.getpid()}/fd/{host.handle}")
        self.host, self.published = host, published

    def install_files(self):
        # The overlay shows only the root file system, and the checkout may be on another.
        self.run("mkdir -p /usr/share/martlet /usr/libexec/martlet")
        for unit in (ROOT / "cluster-configs" / "systemd").iterdir():
            self.put(unit, f"/usr/lib/systemd/system/{unit.name}")
        for name in ("relay.nft", "martlet.yaml"):
            self.put(PACKAGING / name, f"/usr/share/martlet/{name}")
        self.put(PACKAGING / "run-relay", "/usr/libexec/martlet/run-relay", 0o755)
        self.put(PACKAGING / "debian" / "postinst", "/root/postinst")
        self.put(BINARY, "/usr/bin/martlet", 0o755)
        self.run(INSTALL, SETTINGS=SETTINGS)
        self.point(*self.published)

    def point(self, *addresses):
        self.write("/etc/hosts", "127.0.0.1 localhost\n" + "".join(f"{each} {NAME}\n" for each in addresses))

    def setup(self, options=""):
        return self.run(f"martlet setup {NAME} --email you@example.org {options}")

    def relay_findings(self):
        """The doctor's status and detail for each transport and address."""
        report = self.run(f"martlet doctor --json --ca {CERTIFICATE} 2>/dev/null", may_fail=True)
        return [(each["status"], each["detail"]) for each in json.loads(report)["checks"] if each["check"] == "relay"]

    @property
    def relay_secret(self):
        return self.read("/etc/martlet/turn.secret").strip()


@contextlib.contextmanager
def packaged_server(host, *published):
    """The package is installed, but not set up."""
    with tempfile.TemporaryDirectory(prefix="martlet-test-") as directory:
        # An overlay's upper layer cannot be on the file system of its lower one.
        subprocess.run(["mount", "-t", "tmpfs", "tmpfs", directory], check=True)
        try:
            server = PackagedServer(f"{directory}/machine", host, published)
            try:
                server.install_files()
                yield server
            finally:
                server.stop()
        finally:
            subprocess.run(["umount", "--lazy", directory], check=True)
