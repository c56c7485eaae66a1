"""The page continues from the browser store of c03699b, whose page had no encryption.

That page wrote the fixture in Chromium, against a node of 0.6.0 and with the clocks of released_data.py. Ann chatted
with Bob, and closed the page with a draft and an unsent message.
"""

import pathlib
import subprocess

import pytest

import browser_store
from page_steps import shows_messages
from page_users import Page
from released_data import PARTITIONS

ARCHIVE = pathlib.Path(__file__).parent / "fixtures" / "c03699b-page.tar.xz"


@pytest.mark.packages("xz-utils")
async def test_the_session_the_draft_and_the_unsent_message_stay(start_cluster, browser, tmp_path):
    subprocess.run(["tar", "-xf", ARCHIVE, "-C", tmp_path, "--no-same-owner"], check=True)
    cluster = await start_cluster(partitions=PARTITIONS, directory=tmp_path)
    origin = f"http://127.0.0.1:{cluster.page_port(1)}"
    ann = await Page.open(browser, browser_store.idle_address(origin))
    await browser_store.write(ann, origin, (tmp_path / "Ann.json").read_text())
    await ann.go(origin)
    await ann.chat("Bob")
    await shows_messages(ann, "Hello, Ann", "Hello, Bob", "Written offline")
    await ann.tick("Written offline", "sent")
    await ann.until("the draft is in the field", "find('textbox', 'Message')?.value === 'Half a thought'")
    assert await ann.run("problems") == []
