"""A sign-up returns 201 only with its username stored, also in a race and during an outage."""

import asyncio

from administration import Operator
from api_steps import sign_up
from checks import poll
from cluster import Answer, Cluster


async def username_of(cluster: Cluster, session: Answer) -> str | None:
    async def read() -> Answer | None:
        answer = await cluster.rest(1, "GET", "/v1/users/me/account", token=session.json["token"])
        return answer if answer.status != 503 else None

    account = await poll("the account's partition responds", 30, read)
    assert account.status == 200
    return account.json.get("username")


async def test_the_losers_of_a_race_keep_their_invites(start_cluster) -> None:
    cluster = await start_cluster(partitions=4, config={"accounts.sign_up": "invite"})
    admin = Operator(cluster)
    codes = [(await admin.ok("POST", "/invites", body={"uses_max": 1}))["code"] for _ in range(8)]
    answers = await asyncio.gather(*(sign_up(cluster, username="kim", invite=code) for code in codes))
    assert sorted(answer.status for answer in answers) == [201] + [409] * 7
    assert len(await admin.all("/users?query=ann", "users")) == 1
    for number, (answer, code) in enumerate(zip(answers, codes, strict=True)):
        if answer.status == 201:
            assert await username_of(cluster, answer) == "kim"
        else:
            assert (answer.code, answer.json["error"]["field"]) == ("user_exists", "username")
            assert (await sign_up(cluster, username=f"kim{number}", invite=code)).status == 201


async def test_a_retry_completes_after_an_outage(start_cluster) -> None:
    config = {"cluster.replication_factor": 1, "limits.send_hold_ms": 1000}
    cluster = await start_cluster(nodes=2, partitions=4, config=config)
    names = [f"{letter}name" for letter in "abcdefghijklmnopqrstuvwxyz"]
    await cluster.kill(2)
    answers = await asyncio.gather(*(sign_up(cluster, request_id=name, username=name) for name in names))
    assert {503} <= {answer.status for answer in answers} <= {201, 503, 504}
    for name, answer in zip(names, answers, strict=True):
        if answer.status == 201:
            assert await username_of(cluster, answer) == name

    await cluster.start(2)
    for name in names:
        async def retry(name: str = name) -> Answer | None:
            answer = await sign_up(cluster, request_id=name, username=name)
            return answer if answer.status < 500 else None

        answer = await poll(f"{name} signs up", 60, retry)
        assert answer.status == 201
        assert await username_of(cluster, answer) == name
