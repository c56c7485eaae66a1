"""Incoming webhooks, with unchanged senders."""

import asyncio
import json
import pathlib
import subprocess
import urllib.error
import urllib.request

import apprise
import pytest
from slack_sdk.models.blocks import HeaderBlock, SectionBlock
from slack_sdk.webhook import WebhookClient

from checks import poll
from client import Client
from page_users import Stage
from proxies import Proxies
from test_groups import Group


@pytest.fixture
async def group(shared_cluster, unique):
    group = await Group.create(shared_cluster, unique("ann"), unique("bob"))
    group.hook = await group.change("POST", "/hooks", {"name": "Alerts"})
    return group


async def texts(group):
    return [m["content"] for m in await group.cluster.history(1, group.id, group.owner) if m.get("bot")]


async def post(url, body, method="POST"):
    def call():
        data = body if isinstance(body, bytes) else json.dumps(body).encode()
        try:
            response = urllib.request.urlopen(urllib.request.Request(url, data, method=method), timeout=60)
        except urllib.error.HTTPError as error:
            response = error
        with response:
            return response.status, response.read(), response.headers

    return await asyncio.to_thread(call)


async def curl(*arguments):
    result = await asyncio.to_thread(subprocess.run, ["curl", "-sS", *arguments], capture_output=True, check=True)
    return result.stdout


async def test_a_post_reaches_members_as_a_bot(group, unique):
    cluster, bob = group.cluster, unique("bob")
    await group.change("PATCH", "", {"settings": {"send": "admins"}})
    async with Client(cluster, bob, 1) as client:
        status, body, headers = await post(group.hook["url"], {"text": "<!here> 1 &lt; 2"})
        assert (status, body, headers["content-type"]) == (200, b"ok", "text/plain")
        message = await client.message("@here 1 < 2", seconds=30)
    assert (message["bot"], message["sender_id"]) == (True, group.hook["sender_id"])
    profile = (await cluster.rest(1, "GET", f"/v1/users/{message['sender_id']}", user=bob)).json
    assert (profile["name"], profile["bot"]) == ("Alerts", True)
    assert (await group.change("GET", ""))["member_count"] == 2
    assert (await cluster.rest(1, "GET", "/v1/conversations", user=message["sender_id"])).status == 403


async def test_admins_list_and_revoke_hooks(group, unique):
    cluster, hook, path = group.cluster, group.hook, f"/v1/groups/{group.id}/hooks"
    assert (await group.change("GET", "/hooks"))["hooks"] == [{k: v for k, v in hook.items() if k != "url"}]
    for method, tail in [("GET", ""), ("POST", ""), ("DELETE", f"/{hook['hook_id']}")]:
        assert (await cluster.rest(1, method, path + tail, {"name": "x"}, unique("bob"))).status == 403
    for body in [{}, {"name": " "}, {"name": 1}, {"name": "x" * 65}, {"name": "a\nb"}]:
        response = await cluster.rest(1, "POST", path, body, group.owner)
        assert (response.status, response.json["error"]["field"]) == (400, "name")

    other = await group.change("POST", "/hooks", {"name": "CI", "request_id": "1"})
    assert await group.change("POST", "/hooks", {"name": "CI", "request_id": "1"}) == other
    assert (await cluster.rest(1, "DELETE", f"{path}/{hook['hook_id']}", user=group.owner)).status == 204
    assert (await post(hook["url"], {"text": "late"}))[:2] == (404, b"no_service")
    await group.change("DELETE", "")
    assert (await post(other["url"], {"text": "late"}))[:2] == (410, b"channel_is_archived")
    assert await texts(group) == []
    for log in pathlib.Path(cluster.directory).glob("node*/output.txt"):
        assert hook["url"].rsplit("/", 1)[1] not in log.read_text()


async def test_bad_requests_post_nothing(group):
    url = group.hook["url"]
    status, body, headers = await post(url, {"channel": "#ops"})
    assert (status, body) == (400, b"no_text") and "text" in headers["martlet-error"]
    assert (await post(url, b"{oops"))[:2] == (400, b"invalid_payload")
    assert (await post(url[:-1] + ("1" if url[-1] == "0" else "0"), {"text": "x"}))[:2] == (404, b"no_service")
    assert (await post(url, {"text": "x"}, "PUT"))[0] == 405
    assert (await post(url, {"text": "x" * 1_000_001}))[0] == 413
    assert await texts(group) == []


async def test_a_long_text_is_split(group):
    text = "".join(f"line {number} 🐦\n" for number in range(7_000))
    assert (await post(group.hook["url"], {"text": text}))[1] == b"ok"
    parts = await texts(group)
    assert len(parts) == 2 and "".join(parts) == text


@pytest.mark.cluster(partitions=1, config={"limits.send_burst": 3, "limits.send_rate_per_second": 1})
async def test_each_hook_has_a_rate_limit(cluster):
    group = await Group.create(cluster, "ann")
    noisy, quiet = [(await group.change("POST", "/hooks", {"name": name}))["url"] for name in ("noisy", "quiet")]

    async def limited():
        response = await post(noisy, {"text": "x"})
        return response[0] != 200 and response

    status, body, headers = await poll("the hook is limited", 60, limited, every=0)
    assert (status, body, headers["retry-after"]) == (429, b"rate_limited", "1")
    assert (await post(quiet, {"text": "x"}))[1] == b"ok"


async def test_curl(group):
    for option, body in [
        ("-d", '{"text":"a & b"}'),
        ("--data-urlencode", 'payload={"text":"100% + é"}'),
        ("-F", 'payload={"text":"multipart"}'),
    ]:
        assert await curl(option, body, group.hook["url"]) == b"ok"
    assert await texts(group) == ["a & b", "100% + é", "multipart"]


async def test_slack_sdk(group):
    client = WebhookClient(group.hook["url"])
    blocks = [HeaderBlock(text="Release"), SectionBlock(text="<https://example.org/7|Build 7> passed")]
    response = await asyncio.to_thread(client.send, text="summary", blocks=blocks)
    assert (response.status_code, response.body) == (200, "ok")
    assert await texts(group) == ["Release\nBuild 7 (https://example.org/7) passed"]


async def test_apprise(group):
    url = group.hook["url"].replace("http://", "mmost://").replace("/hooks/", "/")
    assert await asyncio.to_thread(apprise.Apprise(url).notify, title="Backup", body="It is done")
    [text] = await texts(group)
    assert "Backup" in text and "It is done" in text


@pytest.mark.packages("prometheus-alertmanager")
async def test_alertmanager(group, tmp_path):
    configuration = {
        "route": {"receiver": "chat", "group_wait": "0s", "group_by": ["alertname"]},
        "receivers": [{"name": "chat", "slack_configs": [{"api_url": group.hook["url"], "channel": "#ops"}]}],
    }
    (tmp_path / "alertmanager.yml").write_text(json.dumps(configuration))
    port = group.cluster.base_port + 90
    arguments = [f"--web.listen-address=127.0.0.1:{port}", "--cluster.listen-address=", "--storage.path=data"]
    process = subprocess.Popen(["prometheus-alertmanager", "--config.file=alertmanager.yml", *arguments], cwd=tmp_path)
    try:

        async def fire():
            alerts = [{"labels": {"alertname": "DiskFull"}}]
            return (await group.cluster.http(port, "POST", "/api/v2/alerts", alerts)).status == 200

        await poll("Alertmanager takes the alert", 60, fire)
        [text] = await poll("the alert is in the group", 60, lambda: texts(group))
    finally:
        process.kill()
        process.wait()
    assert text.startswith("[FIRING:1] DiskFull") and "/#/alerts?receiver=chat" in text


@pytest.mark.packages("curl", "openssl", "nginx-light")
async def test_the_nginx_example_forwards_hooks_without_logging_their_keys(group, tmp_path):
    proxies = Proxies(tmp_path)
    async with proxies.run("nginx", group.cluster) as base:
        options = ["--cacert", proxies.certificate, "--oauth2-bearer", group.cluster.token(group.owner)]
        url = json.loads(await curl(*options, "-d", '{"name":"CI"}', f"{base}/v1/groups/{group.id}/hooks"))["url"]
        assert url.startswith(f"{base}/hooks/")
        assert await curl(*options[:2], "-d", '{"text":"proxied"}', url) == b"ok"

        async def logged():
            return '"POST /chat/hooks/" 200' in (tmp_path / "martlet.log").read_text()

        await poll("the request is logged without its key", 30, logged)


async def test_the_group_panel(shared_cluster, browser):
    stage = Stage(shared_cluster, browser, lean=True)
    [ann] = await stage.users("Ann")
    await ann.group("Operations")
    page = await ann.open("Operations")
    await page.info()
    await page.tap("summary", "Webhooks")
    await page.fill("Webhook name", "<b>Alerts</b>")
    await page.click("Create webhook")
    url = await page.until("the URL is shown", "find('textbox', 'Webhook URL')?.value")
    assert (await post(url, {"text": "Disk <https://example.org/disk|full>"}))[1] == b"ok"
    for text in ["Disk full (https://example.org/disk)", "<b>Alerts</b>", "Bot"]:
        await page.shows(text, "article")

    await page.tap(".lines button", "Revoke")
    await page.tap(".buttons button", "Revoke")
    await page.has('[aria-label="Webhook URL"]', False)
    assert (await post(url, {"text": "late"}))[0] == 404
    await stage.close()
