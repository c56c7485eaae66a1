"""What an incoming webhook stores for the text of Slack's and Mattermost's senders."""

import json
from collections.abc import Callable

import pytest

from api_steps import sign_up
from cluster import Cluster
from test_groups import Group
from test_hooks import curl, post, texts

URL = "https://a.example/d"
# None: as it was sent.
CONVERSIONS: dict[str, str | None] = {
    ":white_check_mark: ok :warning:Disk :+1::skin-tone-3::fire: done:white_check_mark:": "✅ ok ⚠️Disk 👍🏼🔥 done✅",
    "at 03:10:44, 1:100:2, b0:de:ab:cd:47, fd00::a:b, std::thread::id, a.c:1:warning: x, :custom_logo:": None,
    f"`:warning:` {URL}/:id:/x": None,
    f"#### Disk\n**db7** is full: [the graph]({URL})": f"*Disk*\n*db7* is full: the graph ({URL})",
    "# Deploy **7** :tada:\r\n### Done ###\n***all*** ~~old~~ *as is*": "*Deploy 7 🎉*\n*Done*\n*_all_* ~old~ *as is*",
    "# of errors: 5\n#7 failed\n2**3**4 **/*.js lib/**/x f(**a, **b) __init__ a[0](x) [WARN] (disk)": None,
    f"```sh\n# Comment\n**x** [a]({URL}) <{URL}>; rel=next :x:\n```": None,
    "```a &lt; b &amp;&amp; c``` it&#39;s &quot;so&quot;": '```a < b && c``` it\'s "so"',
    f'[[FIRING:1] a\\_b]({URL}_(1) "Title") ![chart]({URL}.png)': f"[FIRING:1] a_b ({URL}_(1)) chart ({URL}.png)",
    f"**[Build 7]({URL}?a=1&amp;b=2)** [{URL}]({URL})": f"*Build 7 ({URL}?a=1&b=2)* {URL}",
    f"[![CI]({URL}.svg)]({URL}) [Ann](mailto:ann@a.example)": f"CI ({URL}.svg) ({URL}) Ann (ann@a.example)",
    f"<{URL}|v1 -> v2> <{URL}|load > 5> <{URL}|free < 1>": f"v1 -> v2 ({URL}) load > 5 ({URL}) free < 1 ({URL})",
    f"<{URL}/My Job/7|Build> <{URL}/Inc.>": f"Build ({URL}/My%20Job/7) {URL}/Inc%2E",
    f"<{URL}?a=1 | the graph >": f"the graph ({URL}?a=1)",
    f"see<{URL}>now <{URL}><{URL}>.": f"see {URL} now {URL} {URL}.",
    f"<{URL}|`1a2b`> `<{URL}|3c4d>`": f"`1a2b` ({URL}) `3c4d` ({URL})",
    "lib&#x2F;a.js x&#x3D;1 03:10 &#43;0000": "lib/a.js x=1 03:10 +0000",
    "\x1b[1;31mFAILED\x1b[0m 3 tests": "FAILED 3 tests",
}


@pytest.fixture
async def group(shared_cluster: Cluster, unique: Callable[[str], str]) -> Group:
    group = await Group.create(shared_cluster, unique("ann"))
    group.hook = await group.change("POST", "/hooks", {"name": "Alerts"})
    return group


async def test_both_dialects_are_converted(group: Group) -> None:
    for text in CONVERSIONS:
        assert (await post(group.hook["url"], {"text": text}))[1] == b"ok"
    assert await texts(group) == [expected or text for text, expected in CONVERSIONS.items()]


async def test_blocks_and_attachments(group: Group) -> None:
    rich = [
        {
            "type": "rich_text_section",
            "elements": [{"type": "text", "text": "old ", "style": {"strike": True}}, {"type": "emoji", "name": "x"}],
        },
        {"type": "rich_text_preformatted", "elements": [{"type": "text", "text": "ls *a*"}]},
    ]
    blocks = [
        {"type": "header", "text": {"type": "plain_text", "text": ":tada: **1.2**"}},
        {"type": "markdown", "text": f"## Notes\n| [a]({URL}) | b |"},
        {"type": "rich_text", "elements": rich},
    ]
    fields = [{"title": "Hosts:", "value": ["db1", "db2"]}, {"title": "Labels", "value": {"job": "api"}}]
    for payload in [{"blocks": blocks}, {"attachments": [{"fields": fields}]}, {"text": "**a** :x:", "mrkdwn": False}]:
        assert (await post(group.hook["url"], payload))[1] == b"ok"
    assert await texts(group) == [
        f"🎉 **1.2**\n*Notes*\n| a ({URL}) | b |\n~old~ ❌\n```\nls *a*\n```",
        "Hosts: db1, db2\nLabels: job: api",
        "**a** :x:",
    ]


async def test_a_link_from_a_template_loses_the_space_around_it(group: Group) -> None:
    attachment = {"title": "Disk", "title_link": f" {URL}\n"}
    assert (await post(group.hook["url"], {"attachments": [attachment]}))[1] == b"ok"
    assert await texts(group) == [f"Disk ({URL})"]


async def test_mentions(shared_cluster: Cluster, unique: Callable[[str], str]) -> None:
    cluster, ann, bob, left, username = shared_cluster, unique("ann"), unique("bob"), unique("left"), unique("Cleo")
    cleo = (await sign_up(cluster, "C", username=username, password="a long phrase")).json["user_id"]
    group = await Group.create(cluster, ann, bob, left)
    await group.change("POST", "/members", {"user_ids": [cleo]})
    await cluster.rest(1, "DELETE", f"/v1/groups/{group.id}/members/{left}", user=ann)
    url = (await group.change("POST", "/hooks", {"name": "Alerts"}))["url"]
    everyone = sorted([ann, bob, cleo])
    cases = {
        f"<@{bob}> <@U0STRANGER> <@{left}>": [bob],
        f"<@U1|{username}>": [cleo],
        f"ask @{username.lower()} or @{bob}.": sorted([bob, cleo]),
        "<!channel> down": everyone,
        "<!here|here>": everyone,
        "@all down": everyone,
        f"`@channel` ```<!here>``` &lt;!channel&gt; ops@here.example {URL}/@{bob} @all/package <{URL}|@{bob}>": [],
    }
    for text in cases:
        assert (await post(url, {"text": text}))[1] == b"ok"
    messages = [m for m in await cluster.history(1, group.id, ann) if m.get("bot")]
    assert [sorted(m.get("mentions", [])) for m in messages] == list(cases.values())


async def test_text_that_would_be_garbled_is_refused(group: Group) -> None:
    for body, reason in [
        ('{"text":"Größe"}'.encode("latin-1"), "UTF-8"),
        ('{"text":"hi"}'.encode("utf-16"), "UTF-8"),
        (b"payload=%7B%22text%22%3A%22Gr%F6%DFe%22%7D", "UTF-8"),
        (b"text=%CF%F0%E8", "UTF-8"),
        (b'--b\r\nContent-Disposition: form-data; name="text"\r\n\r\nGr\xf6\xdfe\r\n--b--\r\n', "UTF-8"),
        (b"text=R&D", "not encoded"),
        (b"text=see https://a.example/?x=1&y=2", "not encoded"),
    ]:
        status, code, headers = await post(group.hook["url"], body)
        assert (status, code) == (400, b"invalid_payload") and reason in headers["martlet-error"], body
    assert await texts(group) == []


async def test_encodings(group: Group) -> None:
    url = group.hook["url"]
    for body in ['\ufeff{"text":"é"}'.encode(), b'payload={"text":"a;b"}', b"text=C++ is done&channel=ops"]:
        assert (await post(url, body))[1] == b"ok"
    for charset, text in [("ISO-8859-1", "Gr%F6%DFe"), ("windows-1252", "%80+5"), ("ISO-8859-1", "%C3%A9")]:
        header = f"content-type: application/x-www-form-urlencoded; charset={charset}"
        assert await curl("-H", header, "-d", f"text={text}", url) == b"ok"
    assert await texts(group) == ["é", "a;b", "C++ is done", "Größe", "€ 5", "é"]


async def test_a_long_code_block_is_a_block_in_every_part(group: Group) -> None:
    log = "".join(f"rm *{number}*\n" for number in range(8_000))
    assert (await post(group.hook["url"], {"text": f"```\n{log}```"}))[1] == b"ok"
    parts = await texts(group)
    assert len(parts) == 2 and all(part.startswith("```\n") and part.endswith("\n```") for part in parts)
    assert "".join(part[4:-3] for part in parts) == log


@pytest.mark.parametrize("unit", ["[a](", "<a|", "**a ", ":a", "@a ", "http://a/("])
async def test_repeated_markup_is_kept(group: Group, unit: str) -> None:
    text = unit * (60_000 // len(unit))
    assert (await post(group.hook["url"], json.dumps({"text": text}).encode()))[1] == b"ok"
    assert await texts(group) == [text]
