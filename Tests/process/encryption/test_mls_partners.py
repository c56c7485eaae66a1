"""martlet-mls.js shares groups with mls-rs and OpenMLS, in memory."""

import itertools

import pytest

from javascript import bundle
from mls_partners import Martlet, MlsRs, MlsRsUniffi, OpenMls


@pytest.fixture
def device(tmp_path):
    """`device(kind)` returns a new device of that implementation."""
    numbers, ours = itertools.count(), []

    def create(kind):
        name = f"device{next(numbers)}"
        if kind is Martlet:
            ours.append(Martlet(bundle().with_name("martlet-mls.js"), name.encode()))
            return ours[-1]
        return MlsRs(tmp_path / name) if kind is MlsRs else kind(name.encode())

    yield create
    for member in ours:
        member.close()


def deliver(message, *members):
    for member in members:
        assert member.receive(message) is None


def add(adder, joiner, *others, **options):
    commit, welcome = adder.add(joiner.key_package(**options))
    deliver(commit, *others)
    joiner.join(welcome)


def converse(*members):
    assert len({member.epoch for member in members if hasattr(member, "epoch")}) == 1
    for sender in (member for member in members if hasattr(member, "encrypt")):
        data = b"from " + sender.identity
        message = sender.encrypt(data)
        for reader in members:
            if reader is not sender:
                assert reader.receive(message) == getattr(reader, "DECRYPTED", data)


@pytest.mark.parametrize("kind", [MlsRs, OpenMls])
@pytest.mark.parametrize("we_create", [True, False])
def test_each_side_adds_removes_and_decrypts(device, kind, we_create):
    ours, theirs, our_second, their_second = device(Martlet), device(kind), device(Martlet), device(kind)
    creator, joiner = (ours, theirs) if we_create else (theirs, ours)
    creator.create()
    add(creator, joiner)
    converse(ours, theirs)
    add(theirs, our_second, ours, last_resort=True)
    add(ours, their_second, theirs, our_second)
    converse(ours, theirs, our_second, their_second)

    deliver(theirs.remove(our_second.leaf_index), ours, our_second, their_second)
    assert not our_second.is_member
    converse(ours, theirs, their_second)
    deliver(ours.remove(3), theirs, their_second)
    converse(ours, theirs)
    with pytest.raises(their_second.Error):
        their_second.receive(ours.encrypt(b"after the removal"))


def test_external_commits_and_resyncs_pass_in_both_directions(device):
    ours, open_mls, mls_rs, our_second = device(Martlet), device(OpenMls), device(MlsRs), device(Martlet)
    ours.create()
    add(ours, open_mls)
    deliver(mls_rs.join_externally(ours.group_info()), ours, open_mls)
    deliver(our_second.join_externally(mls_rs.group_info()), ours, open_mls, mls_rs)
    converse(ours, open_mls, mls_rs, our_second)
    deliver(ours.join_externally(mls_rs.group_info()), open_mls, mls_rs, our_second)
    deliver(mls_rs.join_externally(ours.group_info(), replacing=mls_rs.leaf_index), ours, open_mls, our_second)
    converse(ours, open_mls, mls_rs, our_second)
    assert len(mls_rs.group.member_identities()) == 4


def test_proposals_are_committed_by_reference_and_exported_secrets_agree(device):
    ours, theirs, third = device(Martlet), device(MlsRsUniffi), device(MlsRsUniffi)
    theirs.create()
    add(theirs, ours)
    deliver(ours.propose_update(), theirs)
    deliver(theirs.commit(), ours)
    deliver(theirs.propose_add(third.key_package()), ours)
    commit, welcome = ours.add(device(MlsRsUniffi).key_package())
    deliver(commit, theirs)
    third.join(welcome)
    converse(ours, theirs, third)
    assert ours.export_secret("label") == theirs.export_secret("label") == third.export_secret("label")
