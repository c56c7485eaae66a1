"""The Swift and JavaScript implementations of MLS share groups, and agree on which commits are valid."""

import contextlib
import json
import os
import pathlib
import random
import subprocess

import pytest

from mls_partners import DENO, ROOT, Martlet, Program

KIT = pathlib.Path(os.environ.get("MARTLET_KITS", ROOT / ".build" / "release")) / "MLSPartnerKit"
SEEDS = [0, *(pytest.param(seed, marks=pytest.mark.slow) for seed in range(1, 5))]


@pytest.fixture
def devices():
    source = ROOT / "Sources" / "Web" / "mls" / "mls.js"
    started = [Program([KIT]) for _ in range(6)] + [Martlet(source, bytes([number])) for number in range(3)]
    yield started
    for device in started:
        device.close()


class Story:
    """The seed decides who does what. Keys stay random."""

    def __init__(self, devices, seed):
        self.devices, self.random = devices, random.Random(seed)
        self.members = [self.random.choice(devices)]
        self.members[0].create()

    def some(self, devices, share):
        return [device for device in devices if self.random.random() < share]

    def others(self, actor):
        return [member for member in self.members if member is not actor]

    def deliver(self, actor, message, data=None):
        for member in self.others(actor):
            assert member.receive(message) == data

    def commit(self, actor):
        removed = self.some(self.others(actor), self.random.choice([0, 0, 0.2, 0.8]))
        staying = [member for member in self.members if member not in removed]
        added = self.some([device for device in self.devices if device not in staying], 0.4)
        with_path, is_public, last_resort = (self.random.random() < 0.5 for _ in range(3))
        packages = [device.key_package(last_resort) for device in added]
        leaves = [member.leaf_index for member in removed]
        commit, welcome = actor.call("commit", packages, leaves, with_path, is_public)
        self.deliver(actor, commit)
        assert not any(member.is_member for member in removed)
        for device in added:
            device.join(welcome)
        self.members = staying + added

    def commit_proposals(self, actor):
        for member in self.others(actor):
            if isinstance(member, Martlet):
                self.deliver(member, member.propose_update())
        self.commit(actor)

    def let_join(self, actor):
        joiner = self.random.choice(self.devices)
        self.deliver(joiner, joiner.join_externally(actor.group_info()))
        self.members = [*self.others(joiner), joiner]

    def send(self, actor):
        texts = [self.random.randbytes(size) for size in (0, 63, 300)]
        for message, text in self.random.sample([(actor.encrypt(text), text) for text in texts], len(texts)):
            self.deliver(actor, message, text)


@pytest.mark.parametrize("seed", SEEDS)
def test_members_agree_after_every_step(devices, seed):
    story = Story(devices, seed)
    for _ in range(150 if seed else 30):
        step = story.random.choice([story.commit, story.commit, story.commit_proposals, story.let_join, story.send])
        step(story.random.choice(story.members))
        assert len({(member.epoch, member.export_secret("label")) for member in story.members}) == 1


def is_valid(verdict):
    """A forged commit has no valid confirmation tag, which both implementations check last."""
    return verdict in ("accepted", "confirmation_tag", 'invalid("wrong confirmation tag")')


@pytest.mark.parametrize("seed", SEEDS)
def test_forgeries_get_the_same_verdicts(seed):
    script = [*DENO, ROOT / "Tests" / "mls" / "verdicts.js", str(seed), "600" if seed else "30"]
    forged = json.loads(subprocess.check_output(script))
    assert {is_valid(case["verdicts"][-1]) for case in forged["cases"]} == {True, False}
    differences = []
    with contextlib.closing(Program([KIT])) as swift:
        swift.call("importKeyPackage", *forged["keyPackage"])
        swift.join(forged["welcome"])
        for commit in forged["history"]:
            swift.receive(commit)
        for case in forged["cases"]:
            verdicts = swift.call("judge", *case["messages"])
            if list(map(is_valid, verdicts)) != list(map(is_valid, case["verdicts"])):
                differences.append(f"{case['name']}: JavaScript {case['verdicts']}, Swift {verdicts}")
    assert not differences, "\n".join(differences)
