"""A second implementation of the formats in docs/encryption-protocol, checked against the vectors. Needs no cluster.

It follows the text of those pages, and shares no code with the client. Change it only to follow a change of the text.
"""

import base64
import decimal
import hashlib
import hmac
import json
import re
import unicodedata
import uuid

from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey, Ed25519PublicKey
from cryptography.hazmat.primitives.asymmetric.x25519 import X25519PrivateKey, X25519PublicKey
from cryptography.hazmat.primitives.ciphers.aead import AESGCM

from protocol_vectors import vectors

FORMATS, DERIVED, CODES, SEALED = map(vectors, ["formats", "derivations", "codes", "sealing"])
DIGITS = "0123456789ABCDEFGHJKMNPQRSTVWXYZ"
ESCAPES = {'"': '\\"', "\\": "\\\\", "\b": "\\b", "\t": "\\t", "\n": "\\n", "\f": "\\f", "\r": "\\r"}


def encode(data):
    return base64.urlsafe_b64encode(data).decode().rstrip("=")


def decode(text):
    return base64.urlsafe_b64decode(text + "==")


def sha256(data):
    return hashlib.sha256(data).digest()


def mac(key, data):
    return hmac.digest(key, data, "sha256")


def canonical(value):
    if isinstance(value, list):
        return b"[" + b",".join(map(canonical, value)) + b"]"
    if isinstance(value, str):
        escaped = re.sub('["\\\\\0-\x1f\ud800-\udfff]', lambda c: ESCAPES.get(c[0], f"\\u{ord(c[0]):04x}"), value)
        return f'"{escaped}"'.encode()
    if isinstance(value, float):
        is_plain = value == 0 or 1e-6 <= abs(value) < 1e21
        return format(decimal.Decimal(repr(value + 0)).normalize(), "f" if is_plain else "e").encode()
    return json.dumps(value).encode()


def labeled(label, content):
    def vector(data):
        return (len(data).to_bytes(1) if len(data) < 64 else (0x4000 + len(data)).to_bytes(2)) + data

    return vector(f"MLS 1.0 {label}".encode()) + vector(content)


def expand(secret, label, context=""):
    return mac(secret, b"\x00\x20" + labeled(label, context.encode()) + b"\x01")


SECRET, ARCHIVE_KEY = decode(DERIVED["secret"]), decode(DERIVED["archive_key"])


def derive(label, secret=SECRET):
    return expand(secret, label, DERIVED["user_id"])


def public_key(seed):
    return encode(Ed25519PrivateKey.from_private_bytes(seed).public_key().public_bytes_raw())


def agree(private_key, public):
    return X25519PrivateKey.from_private_bytes(decode(private_key)).exchange(X25519PublicKey.from_public_bytes(public))


def decrypt(private_key, label, context, sealed):
    """Opens `kem ‖ ciphertext` with HPKE (RFC 9180)."""

    def extract(suite, salt, name, data):
        return mac(salt, b"HPKE-v1" + suite + name + data)

    def stretch(suite, secret, name, info, length):
        return mac(secret, length.to_bytes(2) + b"HPKE-v1" + suite + name + info + b"\x01")[:length]

    kem, suite = b"KEM\x00\x20", b"HPKE\x00\x20\x00\x01\x00\x01"
    own = X25519PrivateKey.from_private_bytes(decode(private_key)).public_key().public_bytes_raw()
    agreed = extract(kem, b"", b"eae_prk", agree(private_key, sealed[:32]))
    secret = extract(suite, stretch(kem, agreed, b"shared_secret", sealed[:32] + own, 32), b"secret", b"")
    info = extract(suite, b"", b"info_hash", labeled(label, context))
    schedule = b"\x00" + extract(suite, b"", b"psk_id_hash", b"") + info
    key, nonce = stretch(suite, secret, b"key", schedule, 16), stretch(suite, secret, b"base_nonce", schedule, 12)
    return AESGCM(key).decrypt(nonce, sealed[32:], None)


def open_record(key, name, data):
    return json.loads(AESGCM(key).decrypt(decode(data)[:12], decode(data)[12:], canonical(name)))


def code_of(data, length):
    bits = f"{int.from_bytes(data):0{8 * len(data)}b}"
    return "-".join(re.findall("....", "".join(DIGITS[int(bits[5 * at : 5 * at + 5], 2)] for at in range(length))))


def normalized(code):
    return re.sub("[^0-9A-Z]", "", unicodedata.normalize("NFKC", code).upper()).translate(str.maketrans("OIL", "011"))


def test_canonical_json():
    for case in FORMATS["canonical_json"]:
        assert canonical(json.loads(case["input"])) == case["canonical"].encode(), case["name"]


def test_ids():
    def conversation(parts, version, shift):
        digest = sha256("\0".join(parts).encode())
        high, low = int.from_bytes(digest[:8]), int.from_bytes(digest[8:16])
        return str(uuid.UUID(int=(high & ~0xF000 | version << 12) << 64 | (low >> shift) % 2**62 | 2**63))

    for case in FORMATS["direct_conversations"]:
        assert conversation(["martlet/direct-conversation/1", *sorted(case["users"])], 8, 0) == case["id"]
    for case in FORMATS["groups"]:
        assert conversation(["martlet/group/1", case["creator"], case["request_id"]], 4, 2) == case["id"]
    for case in FORMATS["message_ids"]:
        assert uuid.UUID(case["id"]).int % 2**64 == 2**63 | case["seq"] << 14 | case["restore_number"]
    for case in FORMATS["fingerprints"]:
        payload = case["payload"]
        named = [case["conversation_id"], case["sender_id"], payload["client_message_id"], payload.get("timestamp")]
        assert sha256(canonical(named)).hex()[:32] == case["fingerprint"]
    for poll in FORMATS["polls"]:
        assert sha256(canonical([poll["question"], poll["options"], poll["multiple"]])).hex()[:32] == poll["hash"]


def test_keys_of_an_account():
    assert encode(derive("martlet account")) == DERIVED["account_seed"]
    assert public_key(derive("martlet account")) == DERIVED["account_key"]
    assert derive("martlet archive") == ARCHIVE_KEY
    assert encode(expand(SECRET, "martlet lookup")) == DERIVED["lookup"]
    assert public_key(expand(ARCHIVE_KEY, "martlet standby")) == DERIVED["standby_key"]
    assert encode(derive("martlet passkey key", decode(DERIVED["passkey"]["output"]))) == DERIVED["passkey"]["key"]


def test_record_ids():
    link, spare, succession = DERIVED["link"], DERIVED["spare"], DERIVED["succession"]
    assert encode(derive("martlet marker")) == DERIVED["marker_id"]
    assert encode(derive("martlet replaced id")) == DERIVED["farewell"]["id"]
    assert encode(derive("martlet replaced")) == DERIVED["farewell"]["data"]
    assert encode(expand(SECRET, "martlet succession id", succession["heir"])) == succession["id"]
    assert encode(expand(SECRET, "martlet succession", succession["heir"])) == succession["context"]
    assert encode(sha256(canonical(["martlet link", link["link_key"]]))) == link["id"]
    assert encode(expand(ARCHIVE_KEY, "martlet spare", f"{spare['hash']} {spare['sender']}")) == spare["id"]
    for choice in DERIVED["choices"]:
        assert encode(derive("martlet " + choice["name"])) == choice["id"]
    for block in DERIVED["blocks"]:
        context = f"{block['conversation_id']} {block['position'] // 8}"
        assert encode(expand(ARCHIVE_KEY, "martlet block", context)) == block["id"]


def test_request_for_the_secret():
    label, request = "martlet key request", DERIVED["key_request"]
    salt = canonical([label, DERIVED["user_id"], request["device_id"], request["link_key"], request["expires_at"]])
    stretched = hashlib.pbkdf2_hmac("sha256", normalized(request["code"]).encode(), salt, 250_000)
    assert encode(mac(expand(stretched, "martlet tag"), label.encode())) == request["tag"]
    assert encode(expand(stretched, "martlet answer")) == request["context"]
    assert encode(sha256(canonical([label, request["device_id"]]))) == request["id"]


def test_invite_links():
    for link in DERIVED["invites"]:
        name = f"martlet invite {link['conversation_id']} {link['code']}"
        secret = derive(name + "".join(f" {part}" for part in (link.get("salt"), link["version"]) if part))[:16]
        assert encode(secret) == link["secret"]
        assert public_key(expand(secret, "martlet invite key")) == link["key"]
        assert encode(sha256(name.encode())[:16]) == link["tag"]


def test_codes():
    def secret_of(typed):
        text = normalized(typed)
        if len(text) != 56 or "U" in text:
            return None
        data = int("".join(f"{DIGITS.index(digit):05b}" for digit in text), 2).to_bytes(35)
        return encode(data[:32]) if data[32:] == sha256(data[:32])[:3] else None

    def half(account):
        digest = sha256(canonical(["martlet safety number", *account]))
        return " ".join(f"{int.from_bytes(digest[at : at + 5]) % 100_000:05}" for at in range(0, 30, 5))

    for case in CODES["recovery_codes"]:
        secret = decode(case["secret"])
        assert (code_of(secret + sha256(secret)[:3], 56), code_of(secret, 8)) == (case["code"], case["check"])
    for case in CODES["typed_codes"]:
        assert secret_of(case["typed"]) == case["secret"], case["name"]
    for case in CODES["safety_numbers"]:
        assert " ".join(sorted(map(half, case["accounts"]))) == case["number"]
    for case in CODES["confirmation_codes"]:
        assert code_of(sha256(canonical(["martlet confirmation", case["link_key"]]))[:5], 8) == case["code"]
    for case in CODES["request_codes"]:
        assert code_of(decode(case["random"]), 12) == case["code"]


def test_statements():
    forms = {
        "certificate": ("martlet device", "user_id device_id signature_key"),
        "sign_in": ("martlet sign-in", "challenge user_id"),
        "absent": ("martlet absent", "conversation_id generation epoch users"),
        "invite": ("martlet invite", "conversation_id user_id account_key"),
        "decisions": ("martlet decisions", "conversation_id generation epoch user_id text"),
        "share": ("martlet share", "conversation_id user_id signature_key recipient reference kem ciphertext"),
        "call": ("martlet call", "conversation_id call_id session_id user_id key time"),
    }
    statements = vectors("statements")
    assert statements.keys() == forms.keys()
    for name, (label, order) in forms.items():
        case = statements[name]
        values = [case["fields"][field] for field in order.split()]
        signed = labeled(label, " ".join(values).encode() if name == "sign_in" else canonical(values))
        assert (encode(signed), public_key(decode(case["seed"]))) == (case["signed"], case["key"]), name
        Ed25519PublicKey.from_public_bytes(decode(case["key"])).verify(decode(case["signature"]), signed)
    text = statements["decisions"]["fields"]["text"]
    assert statements["decisions"]["authenticated_data"] == "martlet decisions " + encode(sha256(text.encode()))


def test_bodies():
    for case in SEALED["bodies"]:
        body, context = decode(case["body"]), canonical([case["conversation_id"], case["sender_id"]])
        assert json.loads(AESGCM(decode(case["key"])).decrypt(bytes(12), body, context)) == case["payload"]
        assert encode(sha256(body)) == case["hash"]
    for case in SEALED["padding"]:
        step = max(112, 2 ** (case["length"].bit_length() - 1 - 3))
        assert case["length"] + -case["length"] % step == case["padded"]


def test_files():
    for file in SEALED["files"]:
        plaintext = (bytes(range(251)) * (file["size"] // 251 + 1))[: file["size"]]
        parts = [plaintext[at : at + 2**20] for at in range(0, file["size"], 2**20)] or [b""]
        nonces = [bytes(7) + index.to_bytes(4) + bytes([index == len(parts) - 1]) for index in range(len(parts))]
        cipher = AESGCM(decode(file["key"]))
        chunks = b"".join(sha256(cipher.encrypt(nonce, part, None)) for nonce, part in zip(nonces, parts, strict=True))
        assert (encode(chunks), encode(sha256(chunks))) == (file["chunks"], file["hash"])


def test_records_and_blocks():
    for record in SEALED["records"].values():
        assert open_record(decode(record["key"]), record["record_name"], record["data"]) == record["value"]
    block, keys = SEALED["block"], []
    for fields, text in open_record(ARCHIVE_KEY, block["id"], block["data"]):
        for row in re.findall(b".{65}", decode(text), re.DOTALL):
            position = 8 * block["number"] + row[0]
            keys.append(fields | {"position": position, "id": encode(row[1:33]), "key": encode(row[33:])})
    assert keys == block["keys"]


def test_parcels_and_shares():
    link, heir, user = SEALED["link"], SEALED["succession"], DERIVED["user_id"]
    assert decrypt(link["private_key"], "martlet link", user.encode(), decode(link["data"])) == SECRET
    context = decode(DERIVED["succession"]["context"])
    opened = decrypt(heir["init_private_key"], "martlet succession", context, decode(heir["data"])[32:])
    assert opened == b"".join(map(decode, [heir["secret"], *heir["revoked"]]))

    share, note = SEALED["share"], SEALED["share"]["note"]
    _, init_key, _ = open_record(ARCHIVE_KEY, "standby " + note["reference"], SEALED["records"]["standby"]["data"])
    context = canonical([share["conversation_id"], note["signer"]["user_id"], note["signer"]["signature_key"], user])
    sealed = decode(note["kem"]) + decode(note["ciphertext"])
    assert json.loads(decrypt(init_key, "martlet share", context, sealed)) == share["share"]


def test_call_signals():
    call = SEALED["call"]
    sender, receiver = call["seats"]
    statements = [
        [call["conversation_id"], call["call_id"], seat["session_id"], seat["user_id"], seat["key"], seat["time"]]
        for seat in (sender, receiver)
    ]
    secret = mac(canonical("martlet call signals"), agree(receiver["private_key"], decode(sender["key"])))
    key = mac(secret, canonical(statements) + b"\x01")[:16]
    assert AESGCM(key).decrypt(call["n"].to_bytes(12), decode(call["box"]), None).decode() == call["signals"]
