"""Reads the files of an unencrypted backup."""

import json


def unpacked(piece):
    """A piece's content. Searching the compressed bytes would miss text that LZ4 has shortened."""
    if piece[:4] != b"MRP1":
        return piece
    if not piece[5]:
        return piece[10:]
    out, data = bytearray(), iter(piece[10:])

    def length(start):
        more = 255 if start == 15 else 0
        while more == 255:
            more = next(data)
            start += more
        return start

    for token in data:
        out += bytes(next(data) for _ in range(length(token >> 4)))
        if (low := next(data, None)) is None:
            break
        distance = low | next(data) << 8
        for _ in range(length(token & 15) + 4):
            out.append(out[-distance])
    return bytes(out)


def holds(folder, text):
    return any(text.encode() in unpacked(path.read_bytes()) for path in folder.rglob("*") if path.is_file())


def piece(name):
    return f"pieces/{name[:2]}/{name}"


def listings(folder, root="manifest.json"):
    partitions = json.loads((folder / root).read_text())["partitions"]
    return [json.loads(unpacked((folder / piece(each["hashes"][0])).read_bytes())) for each in partitions]


def needed(folder, root):
    """The files of one generation."""
    manifest = json.loads((folder / root).read_text())
    parts = [each for listing in listings(folder, root) for each in (listing, *listing["media"])]
    names = [name for part in manifest["partitions"] + parts for name in part["hashes"]]
    return {root, *map(piece, names), *(piece(each["hash"]) for each in (manifest["settings"], *manifest["changes"]))}


def history_rows(folder):
    """The keys and values of the newest generation's history tables."""
    fields = []
    for listing in listings(folder):
        for each in listing.get("history", {"pieces": []})["pieces"]:
            content, place, length, shift = unpacked((folder / piece(each["hash"])).read_bytes()), 0, 0, 0
            while place < len(content):
                length |= (content[place] & 127) << shift
                place, shift = place + 1, shift + 7
                if content[place - 1] < 128:
                    fields.append(content[place : place + length])
                    place, length, shift = place + length, 0, 0
    return sorted(zip(fields[::2], fields[1::2], strict=True))
