"""Replaces the generated blocks of a Markdown page."""

import re

PAGES = ("docs/performance.md", "docs/availability.md", "README.md")
BLOCK = re.compile(r"^<!-- figures: (\w+) -->\n.*?^<!-- /figures -->$", re.MULTILINE | re.DOTALL)


def filled(page: str, blocks: dict[str, str]) -> str:
    """Blocks that are not given stay as they are."""
    marked = {name: f"<!-- figures: {name} -->\n\n{text}\n\n<!-- /figures -->" for name, text in blocks.items()}
    return BLOCK.sub(lambda found: marked.get(found[1], found[0]), page)
