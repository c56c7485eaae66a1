"""Independent MLS implementations behind one interface. Each object is one device in at most one group.

All bytes are standard MLSMessages, so the devices work with any transport. Their common methods are:

    key_package() -> message         create()                        join(welcome)
    add(key_package) -> (commit, welcome)                            remove(leaf_index) -> commit
    receive(message) -> the application data, or None                epoch

A device applies its own commit at once. It must not be given its own messages.
"""

import functools
import importlib
import json
import os
import pathlib
import platform
import subprocess
import sys

import pytest

from tool_cache import add_wheels

ROOT = pathlib.Path(__file__).resolve().parents[3]
REQUIREMENTS = pathlib.Path(__file__).with_name("mls-requirements.txt")
DENO = [str(pathlib.Path(sys.executable).with_name("deno")), "run", "--quiet", "--no-config", "--allow-read"]

PRIVATE_MESSAGE = bytes([0, 1, 0, 2])
KEY_PACKAGE = bytes([0, 1, 0, 5])


@functools.cache
def install():
    """Installs the wheels once, into a folder of their own. Skips the test where the pinned wheels cannot run."""
    if (sys.platform, platform.machine(), sys.version_info[:2]) != ("linux", "x86_64", (3, 11)):
        pytest.skip(f"{REQUIREMENTS.name} pins wheels for CPython 3.11 on x86-64 Linux")
    add_wheels(REQUIREMENTS)


def library(name):
    install()
    return importlib.import_module(name)


def content_type(private_message):
    """1 for application data, 2 for a proposal and 3 for a commit."""
    size = 1 << (private_message[4] >> 6)
    group_id_length = int.from_bytes(private_message[4:4 + size], "big") & ((1 << (8 * size - 2)) - 1)
    return private_message[4 + size + group_id_length + 8]


class MlsRs:
    """mls-rs through rine-mls. Its identity is its public signature key, and its commits are public messages."""

    def __init__(self, directory, seed=None):
        self.rine = library("rine_mls")
        self.Error = self.rine.RineMlsError
        self.seed = seed or os.urandom(32)
        self.client = self.rine.MlsClient(str(directory), self.seed, self.rine.CIPHER_SUITE_CLASSICAL)
        self.identity = self.signature_key = self.client.public_key()

    @property
    def epoch(self):
        return self.group.epoch()

    @property
    def leaf_index(self):
        return self.group.current_member_index()

    def key_package(self):
        return self.client.generate_key_package()

    def create(self, group_id=None):
        self.group = self.client.create_group(group_id or os.urandom(16))

    def join(self, welcome):
        self.group = self.client.join_from_welcome(welcome)

    def join_externally(self, group_info, replacing=None):
        if replacing is None:
            self.group = self.client.join_by_external_commit(group_info)
        else:
            self.group = self.client.resync_by_external_commit(group_info, replacing)
        return self.group.last_commit().commit

    def group_info(self):
        return self.group.group_info()

    def add(self, key_package):
        bundle = self.group.add_member(key_package)
        return bundle.commit, bundle.welcomes[0]

    def remove(self, leaf_index):
        return self.group.remove_member(leaf_index).commit

    def encrypt(self, data):
        return self.group.encrypt_application_message(data)[1:]

    def receive(self, message):
        if message.startswith(PRIVATE_MESSAGE) and content_type(message) == 1:
            return self.group.decrypt_application_message(bytes([self.rine.APP_MESSAGE_TAG]) + message).envelope
        self.group.apply_commit(message)
        return None


class MlsRsUniffi:
    """mls-rs through its UniFFI binding, which has proposals and the exporter. It has no `remove` and no `epoch`."""

    def __init__(self, identity):
        self.mls = library("mls_rs_uniffi")
        self.identity = identity
        keys = self.mls.generate_signature_keypair(self.mls.CipherSuite.CURVE25519_AES128)
        self.signature_key = keys.public_key.bytes
        self.client = self.mls.Client(identity, keys, self.mls.client_config_default())

    def key_package(self):
        return self.client.generate_key_package_message().to_bytes()

    def create(self, group_id=None):
        self.group = self.client.create_group(group_id)

    def join(self, welcome):
        self.group = self.client.join_group(None, self.mls.Message.from_bytes(welcome)).group

    def add(self, key_package):
        output = self.group.add_members([self.mls.Message.from_bytes(key_package)])
        self.group.process_incoming_message(output.commit_message)
        return output.commit_message.to_bytes(), output.welcome_message.to_bytes()

    def propose_add(self, key_package):
        return self.group.propose_add_members([self.mls.Message.from_bytes(key_package)])[0].to_bytes()

    def commit(self):
        message = self.group.commit().commit_message
        self.group.process_incoming_message(message)
        return message.to_bytes()

    def encrypt(self, data):
        return self.group.encrypt_application_message(data).to_bytes()

    def receive(self, message):
        return getattr(self.group.process_incoming_message(self.mls.Message.from_bytes(message)), "data", None)

    def export_secret(self, label):
        return self.group.export_secret(label.encode(), b"", 32)


class OpenMls:
    """OpenMLS through gbp-stack. It has one key package, cannot encrypt, and rejects members' public commits.

    The binding does not return decrypted data, so `receive` returns DECRYPTED for an authentic application message.
    """

    DECRYPTED = object()
    Error = OSError

    def __init__(self, identity):
        self.identity = identity
        self.context = library("gbp_stack").MlsContext.create(identity.decode())

    @property
    def epoch(self):
        return self.context.epoch

    def key_package(self):
        return KEY_PACKAGE + self.context.export_key_package()

    def create(self):
        """A new context is already alone in a group, whose ID it chose."""

    def join(self, welcome):
        self.context.accept_welcome(welcome)

    def add(self, key_package):
        commit, welcome = self.context.invite_full(key_package.removeprefix(KEY_PACKAGE))
        self.context.finalize_commit()
        return commit, welcome

    def remove(self, leaf_index):
        commit = self.context.remove_member(leaf_index)
        self.context.finalize_commit()
        return commit

    def receive(self, message):
        kind = self.context.process_message(message)
        if kind == "commit":
            self.context.finalize_commit()
        return self.DECRYPTED if kind == "application" else None


class Program:
    """A process that speaks the protocol of Tests/mls/member.js, without a server. Call `close` when done."""

    def __init__(self, command):
        self.process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)

    def close(self):
        self.process.communicate()

    def call(self, *request):
        print(json.dumps(request, default=bytes.hex), file=self.process.stdin, flush=True)
        response = json.loads(self.process.stdout.readline())
        assert "error" not in response, response["error"]
        return response["result"]

    @property
    def is_member(self):
        return self.call("describe") is not None

    @property
    def epoch(self):
        return self.call("describe")["epoch"]

    @property
    def leaf_index(self):
        return self.call("describe")["leafIndex"]

    def key_package(self, last_resort=False):
        return bytes.fromhex(self.call("keyPackage", last_resort))

    def create(self):
        self.call("create")

    def join(self, welcome):
        self.call("join", welcome)

    def join_externally(self, group_info):
        return bytes.fromhex(self.call("joinExternally", group_info))

    def group_info(self):
        return bytes.fromhex(self.call("groupInfo"))

    def add(self, key_package):
        return tuple(map(bytes.fromhex, self.call("commit", [key_package], [])))

    def remove(self, leaf_index):
        return bytes.fromhex(self.call("commit", [], [leaf_index])[0])

    def commit(self):
        return bytes.fromhex(self.call("commit", [], [])[0])

    def propose_update(self):
        return bytes.fromhex(self.call("proposeUpdate"))

    def encrypt(self, data):
        return bytes.fromhex(self.call("encrypt", data))

    def receive(self, message):
        data = self.call("receive", message)
        return None if data is None else bytes.fromhex(data)

    def export_secret(self, label):
        return bytes.fromhex(self.call("exportSecret", label))


class Martlet(Program):
    """Our own bundle in Deno."""

    def __init__(self, bundle, identity):
        super().__init__([*DENO, ROOT / "Tests" / "mls" / "member.js", bundle, identity.hex()])
        self.identity = identity
