"""`server.title` and `server.logo_file` in the page and its manifest, and the page of an invite."""

import html
import json

import pytest

import page_steps
from administration import Operator, sign_up
from api_steps import create_group
from cluster import ROOT, martlet
from mock_provider import request
from page_users import PHONE, Page

TITLE = 'Müller & Söhne "</title><script>alert(1)</script>" 株式会社'
PICTURES = ROOT / "Sources/Web/app/public"
LOGO = PICTURES / "icon-192.png"


@pytest.mark.cluster(nodes=3, partitions=4, config={"server.title": TITLE, "server.logo_file": LOGO})
async def test_an_invite_page_names_the_server_the_group_and_the_inviter(cluster, browser):
    await cluster.kill(3)
    operator = Operator(cluster)
    ann = await sign_up(operator, "Ann <b>Lee</b>")
    group = await create_group(cluster, ann["token"], "<i>Sales</i> {name}", [])
    invite = await cluster.rest(1, "POST", f"/v1/groups/{group}/invites", {"uses_max": 1}, token=ann["token"])
    code = invite.json["code"]

    about = (await cluster.rest(2, "GET", "/v1/server")).json
    assert (about["title"], about["name"]) == (TITLE, "local") and about["logo_url"].endswith("/logo")
    manifest = (await cluster.rest(2, "GET", "/martlet.webmanifest")).json
    assert (manifest["name"], manifest["short_name"], manifest["start_url"]) == (TITLE, TITLE, "./")
    logo = await request(cluster.client_port(2), "GET", "/" + manifest["icons"][0]["src"])
    assert (logo.headers["content-type"], int(logo.headers["content-length"])) == ("image/png", LOGO.stat().st_size)
    assert logo.headers["content-security-policy"].startswith("sandbox")
    for path in ("/", "/admin"):
        source = (await cluster.rest(2, "GET", path)).text
        assert f"<title>{html.escape(TITLE)}</title>" in source and "logo.svg" not in source

    page = await Page.open(browser, f"http://127.0.0.1:{cluster.page_port(2)}/?invite={code}", **PHONE)
    await page.shows("Ann <b>Lee</b> invites you to the group <i>Sales</i> {name}.")
    await page.shows(TITLE, "h1")
    await page.until("the logo is drawn", "document.querySelector('.mark img')?.naturalWidth === 192")
    assert await page.run("document.documentElement.scrollWidth <= innerWidth")
    await page.photograph("invite")
    await page_steps.sign_up(page, "Ben")
    await page.shows("<i>Sales</i>", ".about-talk")
    await page.until("the tab has the title", f"document.title.endsWith({json.dumps(TITLE)})")
    await page.has(".brand img")
    assert await page.run("problems") == []

    # The page used the invite up, and looking at it did not.
    for text, status in ((code, 410), (code[:30] + "A" * 13, 404), ("x", 404)):
        assert (await cluster.rest(1, "GET", "/v1/invites/" + text)).status == status


@pytest.mark.parametrize(
    ("title", "logo", "problem"),
    [
        ("2024", LOGO.read_bytes(), None),
        ("'Ünï: \"x\" #1'", b"\xef\xbb\xbf" + (PICTURES / "logo.svg").read_bytes(), None),
        ("x" * 201, LOGO.read_bytes(), "more than 200 characters"),
        ("Club", b"%PDF-1.7", "not a PNG, JPEG, GIF, WebP or SVG"),
        ("Club", b"", "not a PNG"),
        ("Club", LOGO.read_bytes() + bytes(1 << 20), "more than 1048576 bytes"),
        ("Club", None, "no such file"),
    ],
    ids=["number", "svg", "long title", "pdf", "empty", "large", "missing"],
)
def test_the_configuration_is_checked(tmp_path, title, logo, problem):
    if logo is not None:
        (tmp_path / "our logo").write_bytes(logo)
    file = tmp_path / "martlet.yaml"
    settings = "data_dir: data\ninsecure: true\naccounts:\n  sign_up: invite\n"
    file.write_text(f"{settings}server:\n  title: {title}\n  logo_file: our logo\n")
    result = martlet("check-config", str(file), "--files")
    assert result.returncode == (78 if problem else 0), result
    assert not problem or problem in result.stderr
