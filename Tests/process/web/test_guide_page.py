"""The user guide, which every node serves. `tools/pictures --only guide` follows its steps."""

import json
import re

from cluster import ROOT
from page_users import PHONE, Stage

LINK = "[...document.links].find((e) => e.innerText === 'User guide')?.href"


def test_every_bold_text_is_a_label_of_the_page():
    labels = json.loads((ROOT / "Sources/Web/app/languages/de.json").read_text())
    bold = re.findall(r"\*\*(.+?)\*\*", " ".join((ROOT / "docs/guide.md").read_text().split()))
    assert bold
    assert set(bold) - set(labels) == set()


async def test_the_page_links_to_a_guide_that_needs_only_the_node(shared_cluster, browser):
    stage = Stage(shared_cluster, browser)
    page = await stage.open("/", **PHONE)
    url = await page.until("the welcome screen has the link", LINK)
    [ann] = await stage.users("Ann")
    await page.go(f"{stage.origin}/?again#token={shared_cluster.token(ann.id)}")
    await page.click("Settings")
    assert await page.until("the settings have the link", LINK) == url
    assert [each for each in page.requested.values() if "guide" in each] == []

    await page.go(url)
    await page.shows("Get back in after losing your phone", "h2")
    assert await page.run("document.images.length > 0 && [...document.images].every((e) => e.naturalWidth > 0)")
    broken = "[...document.querySelectorAll('main a')].filter((e) => !document.getElementById(e.hash.slice(1)))"
    assert await page.run(broken + ".map((e) => e.href)") == []
    assert await page.run("document.documentElement.scrollWidth") == PHONE["width"]
    await page.photograph("guide")
    await stage.close()
