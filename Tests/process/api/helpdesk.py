"""The manual's helpdesk bot."""

import pathlib
import re

MANUAL = pathlib.Path(__file__).resolve().parents[3] / "docs" / "integrations.md"


def program(port: int = 8080) -> str:
    """The program as the manual prints it, on another port."""
    found = re.search(r"`helpdesk\.py`.*?^```python\n(.*?)^```$", MANUAL.read_text(), re.MULTILINE | re.DOTALL)
    assert found and len(found[1].splitlines()) <= 22
    return found[1].replace("8080", str(port))
