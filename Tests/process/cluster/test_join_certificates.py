"""Peer certificates: issued during a join, brought by the operator, and renewed."""

import datetime
import ipaddress
import pathlib

from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization

from join_steps import joins, launch, new_token, refusal
from signing_keys import SigningKey

DAY = datetime.timedelta(days=1)
ADDRESS = x509.SubjectAlternativeName([x509.IPAddress(ipaddress.ip_address("127.0.0.1"))])
SERVER_ONLY = x509.ExtendedKeyUsage([x509.ExtendedKeyUsageOID.SERVER_AUTH])


class Authority:
    def __init__(self, algorithm):
        self.key = SigningKey("authority", algorithm)
        name, now = x509.Name.from_rfc4514_string(f"CN={algorithm}"), datetime.datetime.now(datetime.UTC)
        builder = x509.CertificateBuilder(name, name, self.key.private.public_key(), 1, now - 99 * DAY, now + 999 * DAY)
        builder = builder.add_extension(x509.BasicConstraints(True, None), True)
        self.certificate = builder.sign(self.key.private, hashes.SHA256())
        self.pem = self.certificate.public_bytes(serialization.Encoding.PEM)

    def issue(self, servers, name, since, until, extension=ADDRESS):
        """Writes a certificate that is valid between these times from now, and its key."""
        key, now = SigningKey(name, "ES256"), datetime.datetime.now(datetime.UTC)
        subject = x509.Name.from_rfc4514_string(f"CN={name}")
        builder = x509.CertificateBuilder(
            self.certificate.subject, subject, key.private.public_key(), 2, now + since, now + until
        )
        certificate = builder.add_extension(extension, False).sign(self.key.private, hashes.SHA256())
        pem = certificate.public_bytes(serialization.Encoding.PEM)
        return servers.file(f"{name}.pem", pem), servers.file(f"{name}.key", key.pem())


def read(path):
    return x509.load_pem_x509_certificate(pathlib.Path(path).read_bytes())


def days_left(path):
    return round((read(path).not_valid_after_utc - datetime.datetime.now(datetime.UTC)) / DAY)


async def test_certificates_are_issued_where_the_cluster_has_the_key(servers):
    ours, other = Authority("RS256"), Authority("ES256")
    certificate, key = ours.issue(servers, "first", -DAY, 300 * DAY)
    bundle = servers.file("ca.pem", other.pem + ours.pem)
    servers.configure(1, {"seeds": None, "tls.peer.cert": certificate, "tls.peer.key": key, "tls.peer.ca": bundle})
    await servers.form(1)
    token = new_token(servers)["token"]
    assert "--peer-cert node.pem --peer-key node.key" in refusal(servers, 2, token)
    own, own_key = other.issue(servers, "second", -300 * DAY, 60 * DAY)
    for (cert_file, key_file), words in (
        ((own, key), "does not belong to the certificate"),
        ((own_key, own_key), "no PEM certificate"),
        (ours.issue(servers, "expired", -2 * DAY, -DAY), "valid only from"),
        (ours.issue(servers, "web", -DAY, DAY, SERVER_ONLY), "clientAuth"),
        (Authority("ES256").issue(servers, "foreign", -DAY, DAY), "not signed by the cluster's authority"),
    ):
        assert words in refusal(servers, 2, token, "--peer-cert", cert_file, "--peer-key", key_file)

    authority_key = servers.file("ca.key", ours.key.pem())
    await servers.restart(1, {"tls.peer.ca_key": authority_key})
    joins(servers, 2, token, "--peer-cert", own, "--peer-key", own_key)
    assert not list(servers.config(2).with_suffix(".secrets").rglob("ca.key"))
    launch(servers, 2)
    await servers.ready(2)
    await servers.settled()

    # The token's node lacks the key.
    joins(servers, 3, new_token(servers, 2)["token"])
    launch(servers, 3)
    await servers.ready(3)
    await servers.settled()
    await servers.warns(3)
    issued = servers.config(3).with_suffix(".secrets") / "peer/node.pem"
    read(issued).verify_directly_issued_by(ours.certificate)
    assert days_left(issued) == 365
    assert read(issued).extensions.get_extension_for_class(x509.SubjectAlternativeName).value == ADDRESS

    # The third node was off until its certificate had expired, and the first is gone.
    await servers.kill(1, 3)
    old, old_key = ours.issue(servers, "third", -400 * DAY, -35 * DAY)
    issued.write_bytes(pathlib.Path(old).read_bytes())
    issued.with_suffix(".key").write_bytes(pathlib.Path(old_key).read_bytes())
    launch(servers, 3)
    await servers.ready(3)
    await servers.delivers(3)
    assert days_left(issued) == 365 and read(issued).subject == read(old).subject


async def test_a_running_node_renews_only_what_its_authority_issued(servers):
    ours, other = Authority("ES256"), Authority("ES384")
    certificate, key = other.issue(servers, "foreign", -300 * DAY, 10 * DAY)
    settings = {
        "seeds": None,
        "tls.peer.cert": certificate,
        "tls.peer.key": key,
        "tls.peer.ca": servers.file("ca.pem", other.pem + ours.pem),
        "tls.peer.ca_key": servers.file("ca.key", ours.key.pem()),
    }
    servers.configure(1, settings)
    await servers.form(1)
    await servers.warns(1, "tls.peer.cert")
    assert days_left(certificate) == 10

    # A third of its life is left some seconds after the start.
    certificate, key = ours.issue(servers, "own", -200 * DAY + datetime.timedelta(seconds=15), 100 * DAY)
    await servers.restart(1, {"tls.peer.cert": certificate, "tls.peer.key": key})
    await servers.logs(1, "renewed the peer certificate")
    assert days_left(certificate) == 365
    read(certificate).verify_directly_issued_by(ours.certificate)
