"""A proxy in front of one node that alters responses, injects frames, and records what its clients send."""

import asyncio
import contextlib
import json
import re
import urllib.parse

from checks import poll
from http_proxy import HTTPProxy, Response, encode_json


def as_node(response):
    """The liar is the cluster itself, and so has its header. Only HTML is a proxy's page."""
    if response.headers.get_content_type() != "text/html":
        response.headers["Martlet-Cluster"] = "the liar"
    return response


class LyingProxy(HTTPProxy):
    def __init__(self, node_url):
        super().__init__(urllib.parse.urlsplit(node_url).port)
        self.node_url = node_url
        # The client's requests and frames, as (path, body).
        self.requests = []
        # The node's frames, before `alter_frame`. That returns the frame to pass on, or None.
        self.frames = []
        self.alter_frame = lambda frame: frame
        self._lies = {}
        self._ignored = {}
        self._held = None

    @contextlib.contextmanager
    def lying(self, pattern, alter, must_be_told=True):
        """For matching paths, `alter` gets the true JSON or bytes, and returns others or a whole response."""
        told = []
        self._lies[pattern] = (alter, told)
        try:
            yield told
        finally:
            del self._lies[pattern]
        assert told or not must_be_told, f"no request matched {pattern}"

    @contextlib.contextmanager
    def holding(self, pattern, text=""):
        """Holds the next response to a matching path whose request has `text`. Yields a future for its arrival."""
        loop = asyncio.get_running_loop()
        arrival, release = loop.create_future(), loop.create_future()
        self._held = (pattern, text.encode(), arrival, release)
        try:
            yield asyncio.wait_for(arrival, 30)
        finally:
            self._held = None
            release.set_result(None)

    @contextlib.contextmanager
    def ignoring(self, pattern, respond):
        """Requests whose "METHOD path" matches never reach the node, and get the response of `respond`."""
        self._ignored[pattern] = respond
        try:
            yield
        finally:
            del self._ignored[pattern]

    def bodies(self, suffix):
        return [json.loads(body) for path, body in self.requests if path.endswith(suffix)]

    def has_seen(self, text):
        return any(text.encode() in body for _, body in self.requests)

    def inject(self, *frames):
        """Sends frames on the latest connection."""
        for frame in frames:
            self.sockets[-1].send(frame)

    async def frame(self, of_type, sent):
        """Waits for the node's frame about a message."""
        wanted = {"type": of_type, "message_id": sent["message_id"]}

        async def find():
            return next((frame for frame in self.frames if wanted.items() <= frame.items()), None)

        return await poll(f"the frame {wanted}", 30, find, every=0.02)

    async def respond(self, request):
        if request.is_upgrade:
            return await super().respond(request)
        self.requests.append((request.path, request.body))
        for pattern, respond in self._ignored.items():
            if re.search(pattern, f"{request.method} {request.path}"):
                return as_node(respond())
        del request.headers["accept-encoding"]
        response = await super().respond(request)
        if self._held and re.search(self._held[0], request.path) and self._held[1] in request.body:
            (*_, arrival, release), self._held = self._held, None
            arrival.set_result(None)
            await asyncio.shield(release)
        for pattern, (alter, told) in self._lies.items():
            if re.search(pattern, request.path):
                is_json = response.body and response.headers.get_content_type() == "application/json"
                lie = alter(json.loads(response.body) if is_json else response.body)
                told.append(lie)
                if isinstance(lie, Response):
                    return as_node(lie)
                response.body = lie if isinstance(lie, bytes) else json.dumps(lie).encode()
        return response

    def to_node(self, socket, text):
        self.requests.append(("/v1/ws", text))
        return text

    def to_client(self, socket, text):
        self.frames.append(json.loads(text))
        frame = self.alter_frame(json.loads(text))
        return encode_json(frame) if frame else None
