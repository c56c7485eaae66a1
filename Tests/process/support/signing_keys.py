"""Keys, tokens and certificates made by PyJWT and cryptography, independently of Martlet's code."""

import datetime
import ipaddress
import time

import jwt
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec, ed25519, rsa


class SigningKey:
    def __init__(self, kid, algorithm="RS256", bits=2048):
        self.kid, self.algorithm = kid, algorithm
        if algorithm == "EdDSA":
            self.private = ed25519.Ed25519PrivateKey.generate()
        elif algorithm.startswith("ES"):
            curve = {"ES256": ec.SECP256R1, "ES384": ec.SECP384R1, "ES512": ec.SECP521R1}[algorithm]
            self.private = ec.generate_private_key(curve())
        else:
            self.private = rsa.generate_private_key(65537, bits)

    def jwk(self, **members):
        """The public key, without `alg` unless it is given. A member that is None is left out."""
        jwk = jwt.get_algorithm_by_name(self.algorithm).to_jwk(self.private.public_key(), as_dict=True)
        return {name: value for name, value in (jwk | {"kid": self.kid} | members).items() if value is not None}

    def token(self, algorithm=None, **claims):
        claims = {"sub": "ann", "exp": int(time.time()) + 3600} | claims
        return jwt.encode(claims, self.private, algorithm or self.algorithm, {"kid": self.kid} if self.kid else {})

    def certificate(self, encoding=serialization.Encoding.PEM, days=(-1, 1), name="CN=test"):
        """Self-signed, for 127.0.0.1, and valid between these days from now."""
        name = x509.Name.from_rfc4514_string(name)
        now = datetime.datetime.now(datetime.UTC)
        start, end = (now + datetime.timedelta(days=each) for each in days)
        builder = x509.CertificateBuilder(name, name, self.private.public_key(), 1, start, end)
        address = x509.SubjectAlternativeName([x509.IPAddress(ipaddress.ip_address("127.0.0.1"))])
        builder = builder.add_extension(address, False).add_extension(x509.BasicConstraints(True, None), True)
        return builder.sign(self.private, hashes.SHA256()).public_bytes(encoding)

    def pem(self):
        return self.private.private_bytes(
            serialization.Encoding.PEM, serialization.PrivateFormat.PKCS8, serialization.NoEncryption()
        )
