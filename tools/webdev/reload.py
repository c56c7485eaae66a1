"""Tells open pages about every build. reload.js is the page's side."""

import asyncio
import base64
import hashlib
import json
import pathlib
import struct

from .bundler import Bundler
from .messages import Head

SCRIPT_NAME = "_dev/reload.js"
SOCKET_NAME = "_dev/builds"
SCRIPT = pathlib.Path(__file__).with_name("reload.js").read_bytes()
# Stands in for the page until the first build succeeds.
EMPTY_PAGE = b"<!doctype html><head><title>Martlet</title></head><body></body>"
# From RFC 6455, section 1.3.
WEBSOCKET_GUID = "258EAFA5-E914-47DA-95CA-C5AB0DC85B11"


def with_script(page: bytes, version: str) -> bytes:
    """The page names its version, because the service worker may serve it long after this build."""
    tag = f'<script type="module" src="/{SCRIPT_NAME}?{version}"></script>\n'
    return page.replace(b"</head>", tag.encode() + b"</head>")


def text_frame(text: str) -> bytes:
    data = text.encode()
    if len(data) < 126:
        return struct.pack("!BB", 0x81, len(data)) + data
    if len(data) < 65_536:
        return struct.pack("!BBH", 0x81, 126, len(data)) + data
    return struct.pack("!BBQ", 0x81, 127, len(data)) + data


async def report_builds(
    bundler: Bundler, request: Head, reader: asyncio.StreamReader, writer: asyncio.StreamWriter
) -> None:
    """Uses a WebSocket, because six tabs with event streams would take all of a browser's connections to one host."""
    digest = hashlib.sha1((request.get("sec-websocket-key") + WEBSOCKET_GUID).encode()).digest()
    accept = ("sec-websocket-accept", base64.b64encode(digest).decode())
    headers = [("upgrade", "websocket"), ("connection", "upgrade"), accept]
    writer.write(Head("HTTP/1.1 101 Switching Protocols", headers).encode())

    async def report() -> None:
        while True:
            writer.write(text_frame(json.dumps({"version": bundler.version, "error": bundler.error})))
            await bundler.built.wait()

    reporting = asyncio.create_task(report())
    try:
        # The page sends nothing except its closing frame.
        await reader.read(1)
    finally:
        reporting.cancel()
