"""The package's units and scripts under systemd, without a package. The stories of `guides` test them in full."""

import contextlib
import json
from collections.abc import Iterator

import pytest

from networks import Internet
from packaged_server import CERTIFICATE, CONFIGURATION, PACKAGING, PackagedServer, packaged_server
from services import FILTER, fails_on_mistakes

pytestmark = [pytest.mark.root("netns", "cgroup"), pytest.mark.packages("coturn", "nftables", "systemd-container")]


@pytest.fixture(scope="module")
def server() -> Iterator[PackagedServer]:
    with contextlib.closing(Internet()) as internet:
        host = internet.host()
        with packaged_server(host, host.address) as made:
            made.setup()
            yield made


def test_a_reload_may_follow_a_start(server: PackagedServer) -> None:
    server.run("systemctl restart martlet; systemctl reload martlet; martlet wait --seconds 60")
    assert server.unit("martlet", "NRestarts") == "0"
    assert "thread priority" not in server.run("journalctl --sync; journalctl")


def test_a_mistake_fails_the_start(server: PackagedServer) -> None:
    fails_on_mistakes(server)


def test_the_firewall_cannot_flush_the_relays_filter(server: PackagedServer) -> None:
    assert "drop" in server.run(f"systemctl enable --now nftables; {FILTER}")
    assert server.unit("martlet-relay") == "active"


def test_a_backup_waits_for_the_node(server: PackagedServer) -> None:
    server.run("systemctl stop martlet; systemctl start martlet martlet-backup")
    assert server.unit("martlet-backup", "Result") == "success"


def test_the_doctor_names_what_is_off(server: PackagedServer) -> None:
    server.run("systemctl disable martlet martlet-backup.timer; systemctl enable martlet-offsite")
    server.run("systemctl start martlet-offsite", may_fail=True)
    report = json.loads(server.run(f"martlet doctor --json --ca {CERTIFICATE} 2>/dev/null", may_fail=True))
    failed = [each["check"] for each in report["checks"] if each["status"] == "failed"]
    assert failed == ["service", "backup timer", "off-site"]


def test_the_scripts_restart_what_was_removed_and_purge_every_link(server: PackagedServer) -> None:
    for script in ("preinst", "prerm", "postrm"):
        server.put(PACKAGING / "debian" / script, f"/root/{script}")
    settings = server.read(CONFIGURATION)
    server.run("rm -f /usr/sbin/policy-rc.d; systemctl enable martlet martlet-backup.timer martlet-offsite")
    server.run("sh prerm remove; sh postrm remove; sh postinst configure 1")
    assert server.unit("martlet") == "inactive", "an upgrade starts nothing"
    server.run("sh preinst install 1; sh postinst configure 1")
    assert [server.unit(name) for name in ("martlet", "martlet-relay", "martlet-backup.timer")] == ["active"] * 3
    assert server.read(CONFIGURATION) == settings
    server.run("sh prerm remove; sh postrm purge")
    assert server.run("find /etc/systemd -name '*martlet*'") == ""
