"""A proxy that responds with pages of its own, as load balancers, gateways and captive portals do."""

import re

import pytest

from http_proxy import HTTPProxy, error_page, page, without_nodes

PAGES = {
    "401 like ours": error_page(401, "unauthenticated", "this device is signed out"),
    "404 text": page(404, "text/plain", "no backend"),
    "200 portal": page(200, "text/html", "<h1>Sign in to this network</h1>"),
    "403 other code": error_page(403, "AccessDenied"),
    "200 other JSON": page(200, "application/json", '{"captive": true}'),
    "410 like ours": error_page(410, "gone"),
    "401 HTML": page(401, "text/html", "<h1>Who are you?</h1>", 'www-authenticate: Basic realm="staff"'),
    "403 like ours": error_page(403, "suspended"),
    "400 other JSON": page(400, "application/json", '{"error": "invalid_request"}'),
    "408 text": page(408, "text/plain", "Request Timeout"),
    "500 other code": error_page(500, "Internal"),
    "302": page(302, "text/html", "", "location: /v1/server"),
    "303": page(303, "text/html", "", "location: /v1/server"),
}


class PageProxy(HTTPProxy):
    def __init__(self, port):
        super().__init__(port)
        # While it is set, every request gets this page.
        self.page = None
        self.refused_upgrades = 0
        # If it is set, `page` ends at the first upgrade after that many refused ones.
        self.upgrades_to_refuse = None
        self._scripts = {}

    async def serve(self, pattern, pages, during):
        """Awaits `during`, while the next requests whose "METHOD path" matches get these pages, one each."""
        script = self._scripts[pattern] = list(pages)
        result = await during
        assert not script, f"{len(script)} pages for {pattern} were not requested"
        return result

    def cut(self, code=None, reason=""):
        """Ends the WebSockets, with or without a close frame."""
        for socket in self.sockets:
            socket.close(code, reason)

    async def respond(self, request):
        if request.is_upgrade and self.refused_upgrades == self.upgrades_to_refuse:
            self.page = self.upgrades_to_refuse = None
        line = f"{request.method} {request.target}"
        scripts = (pages for pattern, pages in self._scripts.items() if re.match(pattern, line))
        if response := self.page or next((pages.pop(0) for pages in scripts if pages), None):
            self.refused_upgrades += request.is_upgrade
            return response
        return await super().respond(request)

    def to_client(self, socket, text):
        return without_nodes(text)


@pytest.fixture
async def proxy(shared_cluster):
    async with PageProxy(shared_cluster.client_port(1)) as proxy:
        yield proxy
