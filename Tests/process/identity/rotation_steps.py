"""Steps that the tests of replacing secrets share."""

import json
import signal
from dataclasses import dataclass
from urllib.parse import urlsplit

from administration import Operator
from checks import poll
from configured_cluster import PATIENCE, ConfiguredCluster

PASSWORD = "correct horse battery"


async def reload(servers: ConfiguredCluster, *numbers: int) -> None:
    """Sends SIGHUP, and waits until these nodes have read their files."""
    for number in numbers:
        before = servers.log(number).count("gossip keys reloaded")
        servers.processes[number].process.send_signal(signal.SIGHUP)

        async def probe(number: int = number, before: int = before) -> bool:
            return servers.log(number).count("gossip keys reloaded") > before

        await poll(f"node {number} has reloaded", PATIENCE, probe)


async def created(servers: ConfiguredCluster, path: str, body: dict, token: str | None = None) -> dict:
    answer = await servers.rest(1, "POST", path, body, token=token)
    assert answer.status < 300, answer
    return answer.json


async def status_of(servers: ConfiguredCluster, token: str, number: int = 1) -> int:
    return (await servers.rest(number, "GET", "/v1/users/me", token=token)).status


@dataclass
class Credentials:
    """One of each kind of credential that the account key signs."""

    session: dict
    operator_token: str
    bot: dict
    hook: str
    file_link: str

    @classmethod
    async def issue(cls, servers: ConfiguredCluster, session: dict, name: str) -> "Credentials":
        token = session["token"]
        group = await created(servers, "/v1/groups", {"name": "Alerts", "member_ids": []}, token)
        hook = await created(servers, f"/v1/groups/{group['group_id']}/hooks", {"name": name}, token)
        file = await created(servers, "/v1/media?name=a.txt", {"text": name}, token)
        link = (await servers.rest(1, "GET", f"/v1/media/{file['media_id']}/link", token=token)).json["url"]
        return cls(
            session,
            (await servers.succeed(1, "token", session["user_id"], "--account")).strip(),
            json.loads(await servers.succeed(1, "bot", "create", name, "--json")),
            urlsplit(hook["url"]).path,
            link[link.index("/v1/") :],
        )

    async def accepted(self, servers: ConfiguredCluster, number: int = 1) -> set[bool]:
        """`{True}` if all work, and `{False}` if all are refused."""
        refresh = {"refresh_token": self.session["refresh_token"]}
        tokens = (self.session["token"], self.operator_token, self.bot["token"])
        statuses = [await status_of(servers, token, number) for token in tokens] + [
            (await servers.rest(number, "POST", "/v1/sessions/refresh", refresh)).status,
            (await servers.rest(number, "POST", self.hook, {"text": "hello"})).status,
            (await servers.rest(number, "GET", self.file_link)).status,
        ]
        assert set(statuses) <= {200, 401, 404}, statuses
        return {status == 200 for status in statuses}


async def rotate(servers: ConfiguredCluster, grace_ms: int) -> dict:
    """The command takes whole days."""
    return await Operator(servers).ok("POST", "/account-key", body={"grace_ms": grace_ms})
