"""What `martlet setup` and `martlet doctor` do without root or a package. `going_public` tests the rest."""

import json
import os
import signal
import time

import pytest

from account_steps import open_account_settings, shows
from api_steps import sign_up
from checks import poll
from mock_provider import MockProvider
from test_configuration import KEY, OTHER_KEY, martlet, run_node, write_node  # noqa: F401
from window import Window

EMAIL = ("--email", "you@example.org")
PUSH = "push.webpush: {key_file: push.key, subject: 'mailto:you@example.org'}"


@pytest.mark.parametrize(
    ("arguments", "words"),
    [
        *(
            ((name, *EMAIL, "--behind-proxy"), "not a public host name")
            for name in (
                "localhost",
                "127.0.0.1",
                "chat.example.org:8443",
                "example.org/chat",
                "*.example.org",
                "bücher.example",
                "a b.org",
                "x';id;'.example.org",
                "a." * 130 + "org",
            )
        ),
        *(
            (("chat.example.org", "--email", address, "--behind-proxy"), "--email takes one address")
            for address in ("you", "you@localhost", "a@example.org,b@example.org", "you@example.org\ninsecure: true")
        ),
        *(
            (("chat.example.org", *EMAIL, "--relay-address", address), "takes a public IPv4 address")
            for address in ("192.168.1.5", "2a00::1", "::ffff:11.0.0.1", "chat.example.org", "11.0.0.1\nno-auth")
        ),
        (("chat.example.org", *EMAIL, "--relay-address", "11.0.0.1", "--no-relay"), "cannot be used with"),
        (("chat.example.org", *EMAIL, "--acme-server", "http://127.0.0.1:1/dir"), "https://"),
        (
            ("chat.example.org", *EMAIL, "--acme-server", "https://127.0.0.1:1/dir", "--behind-proxy"),
            "cannot be used with",
        ),
    ],
)
def test_setup_refuses_bad_arguments(arguments, words):
    result = martlet("setup", *arguments)
    assert result.returncode == 2 and words in result.stderr, result


def test_the_check_warns_about_a_missing_public_url_and_push_key(tmp_path):
    for settings, missing in (
        ("", ["client_url", "webpush"]),
        (PUSH, ["client_url"]),
        (f"{PUSH}\nadvertise.client_url: https://chat.example.org", []),
    ):
        result = martlet("check-config", write_node(tmp_path, settings, {"push.key": KEY.pem()})[0])
        assert result.returncode == 0 and [key for key in ("client_url", "webpush") if key in result.stderr] == missing


async def test_the_doctor_follows_the_public_address(tmp_path, run_node, monkeypatch):  # noqa: F811
    files = {"cert.pem": KEY.certificate(days=(-1, 80)), "key.pem": KEY.pem(), "push.key": OTHER_KEY.pem()}
    # Without a token secret, so the doctor signs with the accounts' key.
    settings = f"tls.client: {{cert: cert.pem, key: key.pem}}\naccounts.sign_up: invite\n{PUSH}"
    path, cluster = write_node(tmp_path, settings, files)
    private = path.read_text()
    public = private + f"advertise.client_url: https://127.0.0.1:{cluster.client_port(1)}\n"
    path.write_text(public)
    node = await run_node(path, cluster)

    def failures(*options):
        result = martlet("doctor", "--json", "--config", path, *options)
        failed = [each for each in json.loads(result.stdout)["checks"] if each["status"] == "failed"]
        assert result.returncode == bool(failed) and all(each["advice"] for each in failed), result
        return {each["check"]: each["detail"] for each in failed}

    trust = ("--ca", tmp_path / "cert.pem")
    assert failures(*trust) == {"backup": "this node knows of no backup"}
    assert martlet("backup", tmp_path / "backup", "--config", path).returncode == 0
    assert failures(*trust) == {}
    assert json.loads(martlet("user", "list", "--json", "--config", path).stdout)["users"] == []
    assert failures() == {"certificate": "the server's certificate is not trusted"}

    path.write_text(public.replace(PUSH, ""))
    assert failures(*trust).keys() == {"push keys"}
    with monkeypatch.context() as container:
        container.setenv("MARTLET_PUSH_WEBPUSH_KEY_FILE", str(tmp_path / "push.key"))
        container.setenv("MARTLET_PUSH_WEBPUSH_SUBJECT", "mailto:you@example.org")
        assert failures(*trust) == {}

    (tmp_path / "data" / "LAST_BACKUP").write_text(str(int(time.time() - 3.1 * 86_400) * 1000))
    (tmp_path / "push.key").write_bytes(KEY.pem())
    path.write_text(public + f"limits.disk_low_bytes: {1 << 50}\n")
    found = failures(*trust)
    assert found.keys() == {"backup", "push keys", "disk"} and "3 days" in found["backup"]

    (tmp_path / "cert.pem").write_bytes(KEY.certificate(days=(-70, 20.5)))
    os.kill(node.process.pid, signal.SIGHUP)

    async def has_warned():
        return [each["kind"] for each in (await cluster.admin(1, "/cluster"))["warnings"]] == ["certificate"]

    def expiries(*options):
        checks = json.loads(martlet("doctor", "--json", "--config", path, *options).stdout)["checks"]
        return [each for each in checks if "expires" in each["detail"]]

    await poll("the node warns of its certificate", 30, has_warned)
    [own] = expiries(*trust)
    assert (own["check"], own["status"]) == ("certificate", "warning") and "tls.client.cert on" in own["advice"]
    # Without the authority, the doctor's own finding is about trust.
    [relayed] = expiries()
    assert (relayed["check"], relayed["status"]) == ("cluster", "warning") and "tls.client.cert" in relayed["detail"]

    for days, words in (((-85, 5.5), "it expires in 5 days"), ((-90, -3), "it expired 3 days ago")):
        (tmp_path / "cert.pem").write_bytes(KEY.certificate(days=days))
        os.kill(node.process.pid, signal.SIGHUP)

        async def noticed(words=words):
            return failures(*trust).get("certificate") == words

        await poll(words, 30, noticed)

    path.write_text(private)
    assert failures()["DNS"] == "there is no public URL"


async def test_the_doctor_works_with_single_sign_on(tmp_path, run_node):  # noqa: F811
    provider = MockProvider(tmp_path)
    try:
        files = {"cert.pem": KEY.certificate(days=(-1, 80)), "key.pem": KEY.pem(), "push.key": OTHER_KEY.pem()}
        sign_on = "".join(f"{key}: {value}\n" for key, value in provider.config.items())
        path, cluster = write_node(tmp_path, f"tls.client: {{cert: cert.pem, key: key.pem}}\n{sign_on}{PUSH}", files)
        path.write_text(path.read_text() + f"advertise.client_url: https://127.0.0.1:{cluster.client_port(1)}\n")
        await run_node(path, cluster)
        result = martlet("doctor", "--json", "--config", path, "--ca", tmp_path / "cert.pem")
        checks = {each["check"]: each["status"] for each in json.loads(result.stdout)["checks"]}
        assert (checks["WebSocket"], checks["upload"]) == ("ok", "ok"), result
        assert [check for check, status in checks.items() if status == "failed"] == ["backup"], result
        assert json.loads(martlet("user", "list", "--json", "--config", path).stdout)["users"] == []
    finally:
        provider.stop()


async def test_new_passwords_have_a_minimum_length(start_cluster, shared_cluster, browser):
    assert (await sign_up(shared_cluster, password="x")).status == 201, "without the key, any password is accepted"
    cluster = await start_cluster(config={"accounts.password_min": 12})
    refused = await sign_up(cluster, password="ü" * 11)
    assert (refused.status, refused.json["error"]["field"], refused.json["error"]["min"]) == (400, "password", 12)
    assert (await sign_up(cluster, password="")).status == 201, "an account needs no password"
    ann = (await sign_up(cluster, password="ü" * 12)).json
    for new, status in (("eleven char", 400), ("twelve chars", 204)):
        assert (
            await cluster.rest(1, "PUT", "/v1/users/me/password", {"new": new}, token=ann["token"])
        ).status == status

    page = await Window.open(browser, f"http://127.0.0.1:{cluster.page_port(1)}/", lean=True)
    await page.fill("Your name", "Bob")
    await page.click("Start chatting")
    await open_account_settings(page)
    await page.fill("New password", "ten letter")
    await page.click("Save")
    await shows(page, "at least 12 characters")
