"""A WebAuthn authenticator in software, whose output a test can vary."""

import base64
import hashlib
import json
import secrets

from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric import ec, ed25519, padding, rsa

ORIGIN = "https://chat.example.org"
PRESENT, VERIFIED, HAS_CREDENTIAL = 0x01, 0x04, 0x40


def encode(data):
    return base64.urlsafe_b64encode(data).decode().rstrip("=")


def cbor(value):
    def head(major, number):
        return bytes([major << 5 | number]) if number < 24 else bytes([major << 5 | 25]) + number.to_bytes(2)

    if isinstance(value, int):
        return head(0, value) if value >= 0 else head(1, -1 - value)
    if isinstance(value, bytes):
        return head(2, len(value)) + value
    if isinstance(value, str):
        return head(3, len(value)) + value.encode()
    return head(5, len(value)) + b"".join(cbor(key) + cbor(each) for key, each in value.items())


class Authenticator:
    def __init__(self, algorithm="ES256", rsa_bits=2048, secret=None):
        """The same integer `secret` gives the same ES256 key."""
        self.id, self.counter = secrets.token_bytes(20), 0
        if algorithm == "ES256":
            key = ec.derive_private_key(secret or secrets.randbits(250) + 1, ec.SECP256R1())
            point = key.public_key().public_numbers()
            self.cose = {1: 2, 3: -7, -1: 1, -2: point.x.to_bytes(32), -3: point.y.to_bytes(32)}
            self.sign = lambda data: key.sign(data, ec.ECDSA(hashes.SHA256()))
        elif algorithm == "EdDSA":
            key = ed25519.Ed25519PrivateKey.generate()
            self.cose = {1: 1, 3: -8, -1: 6, -2: key.public_key().public_bytes_raw()}
            self.sign = key.sign
        else:
            key = rsa.generate_private_key(65537, rsa_bits)
            self.cose = {1: 3, 3: -257, -1: key.public_key().public_numbers().n.to_bytes(rsa_bits // 8), -2: b"\1\0\1"}
            self.sign = lambda data: key.sign(data, padding.PKCS1v15(), hashes.SHA256())

    def _data(self, kind, challenge, host="chat.example.org", flags=PRESENT | VERIFIED, counter=None, **client):
        self.counter += 1
        client_data = json.dumps({"type": kind, "challenge": challenge, "origin": ORIGIN} | client).encode()
        flags |= HAS_CREDENTIAL if kind == "webauthn.create" else 0
        count = self.counter if counter is None else counter
        return client_data, hashlib.sha256(host.encode()).digest() + bytes([flags]) + count.to_bytes(4)

    def create(self, challenge, attestation="none", signer=None, **changes):
        """With `signer`, the attestation has that authenticator's signature."""
        client_data, data = self._data("webauthn.create", challenge, **changes)
        data += bytes(16) + len(self.id).to_bytes(2) + self.id + cbor(self.cose)
        signed = data + hashlib.sha256(client_data).digest()
        statement = {"alg": signer.cose[3], "sig": signer.sign(signed)} if signer else {}
        attestation_object = cbor({"fmt": attestation, "attStmt": statement, "authData": data})
        return {"client_data": encode(client_data), "attestation_object": encode(attestation_object), "name": "Phone"}

    def get(self, challenge, user_id, **changes):
        client_data, data = self._data("webauthn.get", challenge, **changes)
        return {
            "user_id": user_id,
            "passkey_id": encode(self.id),
            "client_data": encode(client_data),
            "authenticator_data": encode(data),
            "signature": encode(self.sign(data + hashlib.sha256(client_data).digest())),
        }
