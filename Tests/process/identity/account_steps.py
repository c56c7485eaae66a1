"""Steps that the tests of account recovery and single sign-on share."""

import json
import pathlib


async def operator(cluster, method, path, body=None):
    """A request to the first node's admin port, with its cookie."""
    cookie = next((pathlib.Path(cluster.directory) / "node1").glob("**/admin.cookie")).read_text()
    answer = await cluster.http(cluster.admin_port(1), method, path, body, cookie)
    assert answer.status < 300, answer
    return answer.json


async def shows(window, text):
    await window.until(f"the page shows {text!r}", f"document.body.innerText.includes({json.dumps(text)})", 60)


async def open_account_settings(window):
    await window.click("Settings")
    await window.until(
        "the section opens",
        """(e => e && (e.click(), true))([...document.querySelectorAll('summary')]
             .find((each) => each.innerText.includes('Username and password')))""",
    )
