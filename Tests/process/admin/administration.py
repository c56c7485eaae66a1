"""Helpers for the tests of administration."""

import pathlib
import secrets
from urllib.parse import quote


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
    invite = await admin.ok("POST", "/invites?uses_max=1")
    body = {"request_id": secrets.token_hex(8), "name": name, "invite": invite["code"], **more}
    answer = await admin.cluster.rest(admin.number, "POST", "/v1/accounts", body, seconds=60)
    assert answer.status == 201, answer
    return answer.json


async def create_group(cluster, token, name, members):
    answer = await cluster.rest(1, "POST", "/v1/groups", {"name": name, "member_ids": members}, token=token)
    assert answer.status == 201, answer
    return answer.json["group_id"]


async def send(cluster, token, group, content):
    body = {
        "client_message_id": secrets.token_hex(8),
        "recipient_id": group,
        "recipient_type": "group",
        "message_type": "text",
        "content": content,
    }
    answer = await cluster.rest(1, "POST", "/v1/messages", body, token=token)
    assert answer.status < 300, answer
    return answer.json["message_id"]
