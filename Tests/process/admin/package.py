"""The Debian package on a minimal Debian, without Swift or a compiler: install, try out, run, upgrade, remove, purge.

    Tests/process/run package [dist/martlet_VERSION_ARCH.deb] [--debian 13]

The machine boots systemd. Needs root.
"""

import argparse
import http.client
import json
import pathlib
import re
import subprocess
import tempfile
import time

from acme import inside
from checks import Failed, check, equal, figures, main, poll, say
from cluster import free_base_port, mint
from debian_roots import CODENAMES, minimal
from machines import machine, newest_package, with_version

parser = argparse.ArgumentParser()
parser.add_argument("package", nargs="?", type=pathlib.Path)
parser.add_argument("--debian", type=int, choices=CODENAMES, default=12)
options = parser.parse_args()
CONFIGURATION = "/etc/martlet/martlet.yaml"


def request(port, method, path, body=None, token=None):
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=10)
    try:
        headers = {"Authorization": f"Bearer {token}"} if token else {}
        connection.request(method, path, None if body is None else json.dumps(body), headers)
        response = connection.getresponse()
        data = response.read()
        is_json = "json" in (response.getheader("Content-Type") or "")
        return response.status, json.loads(data) if is_json else data.decode()
    finally:
        connection.close()


async def tried_out(debian):
    base = free_base_port()
    started = time.monotonic()
    debian.run("setpriv --reuid=nobody --regid=nogroup --clear-groups martlet dev >/tmp/dev.txt 2>&1 & echo $! >/run/dev",
               MARTLET_BASE_PORT=str(base), HOME="/tmp")

    async def printed():
        return "Ctrl+C" in debian.read("/tmp/dev.txt")
    await poll("martlet dev prints its addresses", 30, printed, every=0.02)
    seconds = time.monotonic() - started
    figures("package_dev", ready_s=round(seconds, 2))
    check(seconds < 5, "martlet dev is ready within 5 s", seconds)
    status, page = request(base + 10, "GET", "/")
    check(status == 200 and "<html" in page, "the web chat answers", (status, page[:200]))
    debian.run("kill -INT $(cat /run/dev)")


async def ready(debian, base):
    async def probe():
        status, answer = request(base + 12, "GET", "/readyz")
        if status != 200:
            raise Failed(answer)
        return True
    try:
        await poll("the node is ready", 60, probe)
    except Failed:
        say(debian.run("journalctl -u martlet", may_fail=True)[-2000:])
        raise


async def exchange_encrypted(debian):
    def chat(name):
        return f"martlet chat --config {CONFIGURATION} --as {name} --store /root/{name} --encrypt --json"

    async def received():
        return [line for line in debian.read("/root/dan.txt").splitlines() if "only for Dan" in line]

    debian.run(f"""echo '{{"encryption":"status"}}' | {chat("dan")}""")
    debian.run(f"""echo '{{"to":"dan","text":"only for Dan"}}' | {chat("cat")}""")
    debian.run(f"mkfifo input; {chat('dan')} <>input >dan.txt & echo $! >/run/chat")
    lines = await poll("the terminal chat receives a message", 60, received)
    debian.run("kill $(cat /run/chat)")
    check(json.loads(lines[0]).get("encrypted"), "the installed program sends and reads an encrypted message", lines)
    equal(debian.run("grep -rl 'only for Dan' /var/lib/martlet", may_fail=True), "", "the node never has its text")


async def lives(debian, package):
    """One node through an upgrade, a removal and a purge."""
    base = free_base_port()
    debian.write(CONFIGURATION, re.sub(
        r"127\.0\.0\.1:841(\d)", lambda port: f"127.0.0.1:{base + 10 + int(port[1])}", debian.read(CONFIGURATION)))
    changed, secret = debian.read(CONFIGURATION), debian.read("/etc/martlet/auth.secret")
    debian.run(f"runuser -u martlet -- martlet init --config {CONFIGURATION} && systemctl enable --now martlet")
    await ready(debian, base)
    token, recipient = (
        mint(secret.strip().encode(), {"sub": name, "exp": int(time.time()) + 3600}) for name in ("ann", "ben"))
    # Whoever has never been here cannot get messages.
    equal(request(base + 10, "PATCH", "/v1/users/me", {"name": "Ben"}, recipient)[0], 200, "somebody is there")
    message = {"client_message_id": "1", "recipient_id": "ben", "recipient_type": "user", "message_type": "text",
               "content": "still here?"}
    status, sent = request(base + 10, "POST", "/v1/messages", message, token)
    check(status // 100 == 2, "a message is sent", sent)

    before = debian.unit("martlet", "MainPID")
    debian.run("systemctl reload martlet")
    equal(debian.run("command -v /bin/kill", may_fail=True), "", "a reload needs no procps")
    debian.install(package)
    version = subprocess.run(["dpkg-deb", "-f", package, "Version"], capture_output=True, text=True, check=True).stdout
    equal(debian.run("dpkg-query -W -f '${Version}' martlet"), version.strip(), "the upgrade is installed")
    check(debian.unit("martlet", "MainPID") not in ("0", before), "it restarts the node")
    equal(debian.read(CONFIGURATION), changed, "it keeps the configuration")
    equal(debian.read("/etc/martlet/auth.secret"), secret, "and the secrets")
    await ready(debian, base)
    path = f"/v1/conversations/{sent['conversation_id']}/messages"
    rows = request(base + 10, "GET", path, token=token)[1]["messages"]
    equal([row["content"] for row in rows], ["still here?"], "and the messages")
    await exchange_encrypted(debian)

    debian.run("systemctl start martlet-backup && systemctl enable --now martlet-backup.timer")
    debian.run("systemctl enable martlet-offsite")
    debian.run("apt-get remove -y martlet")
    check(not debian.exists("/usr/bin/martlet"), "removing the package removes the program")
    equal(debian.run("systemctl is-active martlet", may_fail=True), "inactive\n", "and stops the node")
    check(debian.exists("/var/lib/martlet/IDENTITY") and debian.exists("/etc/martlet/auth.secret"), "it keeps the data")
    debian.install(package)
    equal([debian.unit(name) for name in ("martlet", "martlet-backup.timer", "martlet-relay")],
          ["active", "active", "inactive"], "installing it again starts what was enabled")
    equal(debian.read(CONFIGURATION), changed, "with the same configuration")
    await ready(debian, base)
    debian.run("systemctl stop martlet && apt-get install -y --reinstall ./martlet.deb")
    equal(debian.unit("martlet"), "inactive", "an upgrade does not start a node that the operator has stopped")
    debian.run("apt-get purge -y martlet")
    equal(debian.run("find /etc /var/lib/systemd -name '*martlet*'"), "", "purging it leaves no link")
    equal([path for path in ("/var/lib/martlet", "/etc/martlet") if debian.exists(path)], [], "purging it deletes the data")
    check("martlet:" not in debian.read("/etc/passwd"), "and the user")
    check(debian.exists("/var/backups/martlet/manifest.json"), "but not the backup")


async def test():
    package = (options.package or newest_package()).resolve()
    size = package.stat().st_size
    check(size <= 40_000_000, f"{package.name} has at most 40 MB", size)
    with tempfile.TemporaryDirectory(prefix="martlet-test-") as directory:
        with machine(f"{directory}/machine", minimal(options.debian)) as debian:
            equal(debian.run("command -v gcc cc clang swift", may_fail=True), "", "the machine has no compiler")
            previous = with_version(package, lambda version: f"{version}~previous", directory)
            debian.put(previous, "/root/martlet.deb")
            debian.put("/etc/resolv.conf", "/etc/resolv.conf")
            debian.run("apt-get update && apt-get install -y --download-only ./martlet.deb", seconds=900, is_online=True)
            # What it recommends comes later, with the installation after the removal.
            debian.run("apt-get install -y --no-install-recommends ./martlet.deb", seconds=900)
            say("ok   a package installs with what it depends on")
            units = "/lib/systemd/system/martlet{.service,-relay.service,-backup.service,-backup.timer}"
            equal(debian.run(f"systemd-analyze verify --man=no {units}"), "", "systemd finds nothing wrong with the units")
            for file in ("/usr/share/man/man1/martlet.1.gz", "/usr/share/bash-completion/completions/martlet",
                         "/usr/share/martlet/relay.nft"):
                check(debian.exists(file), f"it has {file}")
            with inside(f"/proc/{debian.first}/ns/net"):
                await tried_out(debian)
                await lives(debian, package)


if __name__ == "__main__":
    main(test, 1800)
