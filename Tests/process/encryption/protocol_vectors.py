"""Reads the encryption protocol's test vectors. docs/encryption-protocol/test-vectors.md describes their format."""

import json
import pathlib

PAGES = pathlib.Path(__file__).resolve().parents[3] / "docs" / "encryption-protocol"


def vectors(name):
    """A file's content, with its abbreviations expanded."""
    file = json.loads((PAGES / "vectors" / f"{name}.json").read_text(encoding="utf-8"))

    def items(item):
        if not (isinstance(item, dict) and "repeat" in item):
            return [item]
        first, text = item.get("from", 0), json.dumps(item["item"])
        return [json.loads(text.replace("#", f"{number:04}")) for number in range(first, first + item["repeat"])]

    def expanded(value):
        if isinstance(value, list):
            return [expanded(each) for item in value for each in items(item)]
        if isinstance(value, dict):
            return {name: expanded(each) for name, each in value.items()}
        if isinstance(value, str) and value.startswith("$"):
            return expanded(file.get("values", {}).get(value[1:], value[1:].ljust(42, "_") + "A"))
        return value

    return expanded(file)
