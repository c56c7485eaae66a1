"""Replaces the generated blocks of a Markdown page."""

import re

PAGES = ("docs/performance.md", "README.md")
BLOCK = re.compile(r"^<!-- figures: (\w+) -->\n.*?^<!-- /figures -->$", re.MULTILINE | re.DOTALL)


def filled(page: str, blocks: dict[str, str]) -> str:
    return BLOCK.sub(lambda found: f"<!-- figures: {found[1]} -->\n\n{blocks[found[1]]}\n\n<!-- /figures -->", page)
