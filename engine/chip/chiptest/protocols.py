"""The parts of ICAO Doc 9303-11 that OpenPACE lacks: BAC, PACE-CAM, the keys of chip authentication, and active authentication."""

import hashlib
import os
from typing import Any

from cryptography.hazmat.primitives import cmac, hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec, rsa, utils
from cryptography.hazmat.primitives.ciphers import Cipher, algorithms, modes
from native import Curve


def tlv(tag: int, *parts: bytes) -> bytes:
    value = b"".join(parts)
    digits = len(value).to_bytes(max(1, (len(value).bit_length() + 7) // 8), "big")
    length = digits if len(value) < 0x80 else bytes([0x80 + len(digits)]) + digits
    return tag.to_bytes(1 + (tag > 0xFF), "big") + length + value


def parse(data: bytes) -> dict[int, bytes]:
    """Returns a row of objects whose tags have one byte."""
    objects = {}
    while data:
        start = 2 + max(0, data[1] - 0x80)
        end = start + int.from_bytes(data[2:start] or data[1:2], "big")
        objects[data[0]] = data[start:end]
        data = data[end:]
    return objects


def identifier(text: str) -> bytes:
    """Returns the content of an object identifier."""
    first, second, *rest = map(int, text.split("."))
    encoded = [40 * first + second]
    for arc in rest:
        encoded += [0x80 | ((arc >> shift) & 0x7F) for shift in (14, 7) if arc >> shift] + [arc & 0x7F]
    return bytes(encoded)


def pad(data: bytes, block: int) -> bytes:
    return data + b"\x80" + bytes(-(len(data) + 1) % block)


def block_size(cipher: str) -> int:
    return 8 if cipher == "3DES" else 16


def derive(secret: bytes, purpose: int, cipher: str) -> bytes:
    size = {"AES-192": 24, "AES-256": 32}.get(cipher, 16)
    return hashlib.new("sha1" if size == 16 else "sha256", secret + purpose.to_bytes(4, "big")).digest()[:size]


def cbc(cipher: str, key: bytes, iv: bytes = b"") -> Any:
    algorithm = algorithms.TripleDES((key * 3)[:24]) if cipher == "3DES" else algorithms.AES(key)
    return Cipher(algorithm, modes.CBC(iv or bytes(block_size(cipher))))


def mac(cipher: str, key: bytes, data: bytes) -> bytes:
    if cipher == "3DES":  # the retail MAC: single DES up to the last block
        chained = cbc(cipher, key[:8]).encryptor().update(data[:-8])[-8:]
        return bytes(cbc(cipher, key, chained).encryptor().update(data[-8:]))
    code = cmac.CMAC(algorithms.AES(key))
    code.update(data)
    return bytes(code.finalize()[:8])


class Keys:
    """Secure messaging after BAC, PACE-CAM or chip authentication."""

    def __init__(self, cipher: str, secret: bytes, counter: int = 0) -> None:
        self.cipher = cipher
        self.block = block_size(cipher)
        self.encryption = derive(secret, 1, cipher)
        self.integrity = derive(secret, 2, cipher)
        self.counter = counter

    def count(self) -> None:
        self.counter += 1

    def counter_block(self) -> bytes:
        return (self.counter % (1 << 8 * self.block)).to_bytes(self.block, "big")

    def mode(self) -> Any:
        iv = b"" if self.cipher == "3DES" else cbc(self.cipher, self.encryption).encryptor().update(self.counter_block())
        return cbc(self.cipher, self.encryption, iv)

    def encrypt(self, padded: bytes) -> bytes:
        return bytes(self.mode().encryptor().update(padded))

    def decrypt(self, cryptogram: bytes) -> bytes:
        return bytes(self.mode().decryptor().update(cryptogram))

    def authenticate(self, padded: bytes) -> bytes:
        return mac(self.cipher, self.integrity, self.counter_block() + padded)


def finish_bac(password: bytes, challenge: bytes, data: bytes) -> tuple[bytes, Keys]:
    access = Keys("3DES", password[:16])
    plain = access.decrypt(data[:32])
    if mac("3DES", access.integrity, pad(data[:32], 8)) != data[32:] or plain[8:16] != challenge:
        raise ValueError("the terminal does not know the MRZ")
    share = os.urandom(16)
    answer = access.encrypt(challenge + plain[:8] + share)
    seed = bytes(a ^ b for a, b in zip(share, plain[16:], strict=True))
    return answer + mac("3DES", access.integrity, pad(answer, 8)), Keys("3DES", seed, int.from_bytes(challenge[4:] + plain[4:8], "big"))


class MappedPace:
    """One run of PACE with the chip authentication mapping."""

    def __init__(self, protocol: str, curve: Curve, password: bytes, cipher: str, chip_key: int) -> None:
        self.protocol = protocol
        self.curve = curve
        self.password = password
        self.cipher = cipher
        self.chip_key = chip_key
        self.nonce = os.urandom(16)
        self.mapping_key = curve.new_key()
        self.generator = self.own = self.peer = self.secret = b""

    def encrypt_nonce(self) -> bytes:
        return bytes(cbc(self.cipher, derive(self.password, 3, self.cipher)).encryptor().update(self.nonce))

    def map_nonce(self, peer: bytes) -> bytes:
        self.generator = self.curve.multiply(int.from_bytes(self.nonce, "big"), self.mapping_key, peer)
        return self.curve.multiply(self.mapping_key)

    def agree(self, peer: bytes) -> bytes:
        key = self.curve.new_key()
        self.peer = peer
        self.own = self.curve.multiply(0, key, self.generator)
        self.secret = self.curve.shared_secret(key, peer)
        return self.own

    def token(self, point: bytes) -> bytes:
        return mac(self.cipher, self.keys().integrity, tlv(0x7F49, tlv(0x06, identifier(self.protocol)), tlv(0x86, point)))

    def confirm(self, token: bytes) -> dict[int, bytes]:
        if token != self.token(self.own):
            raise ValueError("the terminal does not know the password")
        proof = self.mapping_key * pow(self.chip_key, -1, self.curve.order) % self.curve.order
        encrypted = Keys(self.cipher, self.secret, -1).encrypt(pad(proof.to_bytes(self.curve.size, "big"), 16))
        return {0x86: self.token(self.peer), 0x8A: encrypted}

    def keys(self) -> Keys:
        return Keys(self.cipher, self.secret)


class ActiveKey:
    """A key for active authentication: ECDSA with SHA-256, or RSA with ISO 9796-2 and SHA-1."""

    def __init__(self, kind: str) -> None:
        self.key: Any = ec.generate_private_key(ec.BrainpoolP256R1()) if kind == "ECDSA" else rsa.generate_private_key(65537, int(kind[4:]))

    def public(self) -> bytes:
        return bytes(self.key.public_key().public_bytes(serialization.Encoding.DER, serialization.PublicFormat.SubjectPublicKeyInfo))

    def sign(self, nonce: bytes) -> bytes:
        if isinstance(self.key, ec.EllipticCurvePrivateKey):
            return b"".join(n.to_bytes(32, "big") for n in utils.decode_dss_signature(self.key.sign(nonce, ec.ECDSA(hashes.SHA256()))))
        size = self.key.key_size // 8
        own = os.urandom(size - 22)
        message = int.from_bytes(b"\x6a" + own + hashlib.sha1(own + nonce).digest() + b"\xbc", "big")
        numbers = self.key.private_numbers()
        return int(pow(message, numbers.d, numbers.public_numbers.n)).to_bytes(size, "big")
