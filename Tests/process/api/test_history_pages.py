"""Paging through history, over REST and the WebSocket."""

import pytest

from api_steps import new_users


@pytest.fixture(scope="module")
async def chat(shared_cluster):
    """The recipient of twelve messages, and the last of them."""
    ann, bob = await new_users(shared_cluster, "ann", "bob")
    for number in range(1, 13):
        last = await ann.send(bob, f"line {number}")
    return bob, last


async def read(chat, query):
    user, last = chat
    return await user.call("GET", f"/conversations/{last['conversation_id']}/messages?{query}")


def seqs(page):
    return [message["seq"] for message in page["messages"]]


async def test_a_page_around_a_seq_continues_in_both_directions(chat):
    page = (await read(chat, "limit=3&order=asc&around=6")).json
    assert seqs(page) == [5, 6, 7]
    assert seqs((await read(chat, f"limit=3&order=asc&cursor={page['next_cursor']}")).json) == [8, 9, 10]
    assert seqs((await read(chat, f"limit=3&cursor={page['prev_cursor']}")).json) == [4, 3, 2]


async def test_a_page_around_a_message_id(chat):
    _, last = chat
    assert seqs((await read(chat, f"limit=3&around={last['message_id']}")).json) == [12, 11, 10]


async def test_the_websocket_has_the_same_pages_and_cursors(chat):
    user, last = chat
    cursor = (await read(chat, "limit=3&order=asc&around=6")).json["next_cursor"]
    request = {"type": "history", "conversation_id": last["conversation_id"], "limit": 3, "order": "asc"}
    async with user.connect() as client:
        assert seqs(await client.ask(request | {"around": 6})) == [5, 6, 7]
        assert seqs(await client.ask(request | {"cursor": cursor})) == [8, 9, 10]


@pytest.mark.parametrize("query", ["limit=0", "limit=101", "around=x", "order=up", "cursor=%21", "min_seq=-1"])
async def test_a_bad_parameter_is_refused(chat, query):
    assert (await read(chat, query)).status == 400
