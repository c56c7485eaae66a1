"""Runs the Python blocks of the encryption protocol's specification against its vectors. Needs no cluster."""

import pickle
import re

import pytest

from protocol_vectors import PAGES, vectors

REDUCER, DECISIONS = vectors("reducer"), vectors("decisions")
MAPS = {"members", "admitted_in", "former", "left_at", "accounts"}
LISTS = {
    *"remove leave admit returned keep rejoined returns keys links known_links invites ended_tags revoked_tags".split(),
    *"added vouched removing opening ending revoking".split(),
}


class Record:
    def __init__(self, **values):
        self.__dict__.update(values)

    def __getattr__(self, name):
        if name.startswith("__"):
            raise AttributeError(name)
        return [] if name in LISTS else None


def fields(record):
    return {name: value for name, value in vars(record).items() if value is not None}


def specification():
    """The pages' functions, on top of the notation that reducer.md describes."""
    names = {
        "Record": Record,
        "fields": fields,
        "replace": lambda record, **changes: Record(**vars(record) | changes),
        "copy": lambda value: pickle.loads(pickle.dumps(value)),
        "unique": lambda items: list(dict.fromkeys(items)),
        "matches": lambda pattern, text: bool(re.fullmatch(pattern, text)),
    }
    for page in ["reducer.md", "decisions.md"]:
        for block in re.findall(r"```python\n(.*?)```", (PAGES / page).read_text(encoding="utf-8"), re.DOTALL):
            exec(compile(block, page, "exec"), names)
    return Record(**names)


SPECIFIED = specification()


def loaded(value):
    if isinstance(value, dict):
        return Record(**{name: dict(loaded(each)) if name in MAPS else loaded(each) for name, each in value.items()})
    return [loaded(each) for each in value] if isinstance(value, list) else value


def dumped(value):
    if isinstance(value, Record):
        return {name: dumped(each) for name, each in fields(value).items()}
    if isinstance(value, dict):
        return [[key, dumped(each)] for key, each in value.items()]
    return [dumped(each) for each in value] if isinstance(value, list) else value


@pytest.mark.parametrize("case", REDUCER["cases"], ids=lambda case: case["name"])
def test_reducer(case):
    initial = REDUCER["base"] | case.get("state", {})
    expected = initial | case["changes"]
    if awaited := expected.get("awaited"):
        expected["awaited"] = awaited | {"state": initial | awaited["state"]}
    state = loaded(initial)
    for event in case["events"]:
        state = SPECIFIED.reduce(state, REDUCER["me"], loaded(event))
    assert dumped(state) == dumped(loaded(expected))


@pytest.mark.parametrize("case", DECISIONS["due"], ids=lambda case: case["name"])
def test_restating(case):
    state, situation = DECISIONS["base"] | case.get("state", {}), DECISIONS["situation"] | case.get("situation", {})
    due = SPECIFIED.decisions_due(loaded(state), loaded(case.get("intents", {})), loaded(situation))
    assert dumped(due) == case["decisions"]
