"""A sync with reassigned addresses, faulty exports and large files. ImportCandidateTests has the rules."""

import json
import os
import pathlib
import subprocess
import time
import uuid
from typing import Any

import pytest

from checks import poll
from cluster import BINARY
from mock_provider import MockProvider, Person
from people_commands import Commands
from released_data import PARTITIONS
from test_managed_accounts import me, sheet, suspended
from test_single_sign_on import Site

JON, JANA = uuid.UUID(int=1), uuid.UUID(int=2)
RELEASED = pathlib.Path(__file__).parents[1] / "compatibility" / "fixtures" / "d93cadf7.tar.xz"


@pytest.fixture
async def admin(start_cluster: Any) -> Commands:
    return Commands(await start_cluster(partitions=2))


def export(*rows: str) -> str:
    return "\n".join(["displayName,mail,groups,id,account", *rows, "Boss,boss@example.org"])


async def sync(admin: Commands, *rows: str) -> list[dict[str, str]]:
    return (await admin.imports(export(*rows), "--sync", "--force"))[:-1]


async def refusal(admin: Commands, *rows: str) -> str:
    return await admin.fails("user", "import", admin.file(export(*rows)), "--sync", "--force")


async def test_a_reassigned_address_needs_one_decision(admin: Commands) -> None:
    (jon,) = await sync(admin, "Jon Smit,jsmit@example.org,Sales")
    session = await admin.arrive(jon)
    assert (await me(admin, session, "PATCH", {"name": "Jonny"})).status == 200
    assert (await sync(admin, "Jon Smit,jsmit@example.org,Sales"))[0]["user_id"] == jon["user_id"]
    row = "Jana Smit,jsmit@example.org,Board"
    assert "another name" in await admin.fails("user", "import", admin.file(export(row)))
    await sync(admin)
    assert f"write {jon['user_id']} in a column 'account', and otherwise write 'new'" in await refusal(admin, row)

    (jana,) = await sync(admin, row + ",,new")
    for again in (row + ",,new", row):
        assert await sync(admin, again) == [jana | {"status": "waiting"}]
    assert await admin.members(await admin.group_named("Board")) == {jana["user_id"]: "owner"}
    assert await suspended(admin) == {"Jonny"}

    async def is_locked_out():
        return (await me(admin, session, "GET")).code == "suspended"

    await poll("the suspension takes effect", 20, is_locked_out)

    for changed in ("Jana Roe,jsmit@example.org,Board", "Jana Roe,jroe@example.org,Board"):
        assert f"write {jana['user_id']}" in await refusal(admin, changed)
        for again in (f"{changed},,{jana['user_id']}", changed):
            assert (await sync(admin, again))[0]["user_id"] == jana["user_id"]


async def test_an_erasure_does_not_return_the_address_to_a_namesake(admin: Commands) -> None:
    row = "Jon Smit,jsmit@example.org,Sales"
    await sync(admin, row)
    assert "after a sync without the row" in await refusal(admin, row + ",,new")
    await sync(admin)
    (second,) = await sync(admin, row + ",,new")
    await admin.run("user", "erase", second["user_id"])
    (third,) = await sync(admin, row)
    assert third["status"] == "new" and await sync(admin, row) == [third | {"status": "waiting"}]
    assert await suspended(admin) == {"Jon Smit"}


async def test_a_reassigned_username(admin: Commands) -> None:
    (jon,) = await admin.imports("Name,SamAccountName\nJon Smit,jsmit\n")
    await admin.arrive(jon)
    text = "Name,SamAccountName,account\nJana Smit,jsmit,"
    assert "another name" in await admin.fails("user", "import", admin.file(text))
    advice = await admin.fails("user", "import", admin.file(text + "new"))
    assert f"user rename {jon['user_id']} --username ''" in advice
    await admin.run("user", "rename", jon["user_id"], "--username", "")
    (jana,) = await admin.imports(text + "new")
    assert (await admin.imports(text))[0]["user_id"] == jana["user_id"] != jon["user_id"]


async def test_the_directory_id_decides_also_for_single_sign_on(start_cluster: Any, tmp_path: Any) -> None:
    provider = MockProvider(tmp_path)
    try:
        site = Site(await start_cluster(partitions=2, config=provider.config), provider)
        admin = Commands(site.cluster)

        async def signs_in(login: str) -> str:
            return (await site.sign_in(Person(email=f"{login}@example.org", email_verified=True)))["user_id"]

        (jon,) = await sync(admin, "Jon Roe,jroe@example.org")
        for row in (f"Jon Roe,jroe@example.org,,{JON}", f"Jon Smit,jsmit@example.org,,{JON}"):
            assert (await sync(admin, row))[0]["user_id"] == jon["user_id"]
        assert await signs_in("jroe") != jon["user_id"] == await signs_in("jsmit")
        assert "another directory ID" in await refusal(admin, f"Jon Smit,jsmit@example.org,,{JANA}")

        row = f"Jana Smit,jsmit@example.org,,{JANA}"
        (jana,) = await sync(admin, row)
        assert jana["status"] == "new" and len(await suspended(admin)) == 1
        assert await signs_in("jsmit") == jana["user_id"]
        both = await sync(admin, row, f"Jon Smit,jon@example.org,,{JON}")
        assert [each["user_id"] for each in both] == [jana["user_id"], jon["user_id"]] and not await suspended(admin)
        await admin.run("user", "erase", jana["user_id"])
        assert (await sync(admin, row))[0]["status"] == "new"
    finally:
        provider.stop()


async def test_blank_groups_need_force_and_the_group_is_used_again(admin: Commands) -> None:
    right, blank = (sheet({f"p{number}": groups for number in range(20)}) for groups in ("Sales", ""))
    await admin.imports(right)
    group = await admin.group_named("Sales")
    members = await admin.members(group)
    assert "remove 20 of 20" in await admin.fails("user", "import", admin.file(blank), "--sync")
    assert await admin.members(group) == members
    await admin.run("group", "rename", group, "Revenue")
    for flags in (["--sync"], []):
        await admin.imports(blank, "--sync", "--force")
        assert await admin.members(group) == {}
        await admin.imports(right, *flags)
        assert await admin.members(group) == members and len(await admin.all("/groups", "groups")) == 1


@pytest.mark.slow
async def test_a_large_directory(admin: Commands) -> None:
    count = int(os.environ.get("MARTLET_TEST_PEOPLE", 2_100))
    rows = [f"Worker {n},w{n}@example.org,Team {n % 600},{uuid.UUID(int=n + 1)}" for n in range(count)]
    for listed, status, leavers in ((rows, "new", 0), (rows[10:], "waiting", 10)):
        start = time.monotonic()
        command = [BINARY, "user", "import", admin.file(export(*listed)), "--sync", "--json", *admin.options]
        result = subprocess.run(command, capture_output=True, text=True, timeout=1_200, check=False)
        print(f"{count} people, {status}: {time.monotonic() - start:.0f} s")
        assert result.returncode == 0, result.stderr[-2_000:]
        outcome = json.loads(result.stdout)
        assert [each["status"] for each in outcome["people"]] == [status] * (len(listed) + 1)
        assert len(outcome["sync"]["suspended"]) == leavers
        # A small import may end before its first report.
        assert count < 50_000 or f" of {len(listed) + 1}\n" in result.stderr


@pytest.mark.packages("xz-utils")
async def test_accounts_in_the_data_of_an_earlier_release(start_cluster: Any, tmp_path: Any) -> None:
    subprocess.run(["tar", "-xf", RELEASED, "-C", tmp_path, "--no-same-owner"], check=True)
    admin = Commands(await start_cluster(partitions=PARTITIONS, directory=tmp_path))
    (jon,) = await sync(admin, "Jon Smit,jsmit@example.org")
    session = await admin.arrive(jon)
    for name in ("Jonny", "Jana Smit"):
        assert (await me(admin, session, "PATCH", {"name": name})).status == 200
    assert "another name" in await refusal(admin, "Jana Smit,jsmit@example.org")
    await sync(admin)
    assert "another name" in await refusal(admin, "Jana Smit,jsmit@example.org")
    for row in (f"Jon Smit,jsmit@example.org,,{JON}", f"Jon Roe,jroe@example.org,,{JON}"):
        assert (await sync(admin, row))[0]["user_id"] == jon["user_id"]
