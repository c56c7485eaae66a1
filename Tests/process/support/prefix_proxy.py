"""A reverse proxy that serves nodes under path prefixes and can lose a response. It tells the nodes nothing."""

import collections

from http_proxy import HTTPProxy, forward, page


class PrefixProxy(HTTPProxy):
    """`routes` maps a prefix such as "/chat" (or "" for the root) to a node's port on this host."""

    def __init__(self, routes):
        super().__init__(None)
        self.routes = dict(sorted(routes.items(), reverse=True))
        self.unrouted = []
        # The bytes of the response bodies for each path, as they were sent.
        self.downloaded = collections.Counter()
        # The response to the next request that starts with these bytes is dropped.
        self.lose_response_to = None

    async def respond(self, request):
        prefix = next((each for each in self.routes if request.target.startswith(each + "/")), None)
        if prefix is None:
            self.unrouted.append(request.target)
            return page(404, "text/plain", "")
        request.target = request.target.removeprefix(prefix)
        if self.lose_response_to and f"{request.method} {request.target} ".encode().startswith(self.lose_response_to):
            self.lose_response_to = None
            await forward(request, self.routes[prefix])
            return None
        response = await forward(request, self.routes[prefix])
        if response.body:
            self.downloaded[request.target] += len(response.body)
        return response
