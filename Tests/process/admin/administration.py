"""Helpers for the tests of administration."""

import pathlib
from urllib.parse import quote

from api_steps import new_account


class Operator:
    """Calls one node's admin port with its cookie."""

    def __init__(self, cluster, number=1):
        self.cluster, self.number = cluster, number

    @property
    def cookie(self):
        return (pathlib.Path(self.cluster.directory) / f"node{self.number}" / "admin.cookie").read_text()

    async def call(self, method, path, *ids, body=None):
        path = path.format(*(quote(each, safe="") for each in ids))
        return await self.cluster.http(
            self.cluster.admin_port(self.number), method, path, body, self.cookie, seconds=60
        )

    async def ok(self, method, path, *ids, body=None):
        answer = await self.call(method, path, *ids, body=body)
        assert answer.status == 200, (path, answer)
        return answer.json

    async def all(self, path, field, limit=1000):
        items, cursor = [], ""
        while cursor is not None:
            page = await self.ok("GET", f"{path}{'&' if '?' in path else '?'}limit={limit}&cursor={cursor}")
            items += page[field]
            cursor = page["next_cursor"]
        return items


async def sign_up(admin, name, **more):
    """Signs up with an invite from the operator, and returns the session."""
    invite = await admin.ok("POST", "/invites?uses_max=1")
    return await new_account(admin.cluster, name, admin.number, **{"invite": invite["code"]} | more)
