"""OpenPACE's side of the chip, and OpenSSL's curves."""

import ctypes
import secrets
from typing import Any

EAC = ctypes.CDLL("libeac.so.3")
SSL = ctypes.CDLL("libcrypto.so.3")
EAC.EAC_init()


class Buffer(ctypes.Structure):
    """OpenSSL's BUF_MEM."""

    _fields_ = [("length", ctypes.c_size_t), ("data", ctypes.c_char_p), ("max", ctypes.c_size_t), ("flags", ctypes.c_ulong)]


def pointer(function: Any, *arguments: Any) -> ctypes.c_void_p:
    """Calls a function that returns a pointer. Nothing is freed, because the program lives for one test."""
    function.restype = ctypes.c_void_p
    result = function(*arguments)
    if not result:
        raise ValueError(f"{function.__name__} has failed")
    return ctypes.c_void_p(result)


def check(result: int) -> None:
    if result != 1:
        raise ValueError("a native function has failed")


def buffer(data: bytes) -> Any:
    return ctypes.byref(Buffer(len(data), data, len(data), 0))


def contents(function: Any, *arguments: Any) -> bytes:
    """Calls a function that returns a BUF_MEM."""
    length, address = ctypes.cast(pointer(function, *arguments), ctypes.POINTER(ctypes.c_size_t * 2)).contents
    return ctypes.string_at(address, length)


class OpenPace:
    """One run of PACE with the generic mapping, and then its secure messaging."""

    def __init__(self, protocol: str, curve: int, password: bytes, block: int) -> None:
        raw_secret = 5
        self.block = block
        self.context = pointer(EAC.EAC_CTX_new)
        self.secret = pointer(EAC.PACE_SEC_new, password, ctypes.c_size_t(len(password)), raw_secret)
        self.peer = b""
        check(EAC.EAC_CTX_init_pace(self.context, SSL.OBJ_txt2nid(protocol.encode()), curve))

    def encrypt_nonce(self) -> bytes:
        return contents(EAC.PACE_STEP1_enc_nonce, self.context, self.secret)

    def map_nonce(self, peer: bytes) -> bytes:
        own = contents(EAC.PACE_STEP3A_generate_mapping_data, self.context)
        check(EAC.PACE_STEP3A_map_generator(self.context, buffer(peer)))
        return own

    def agree(self, peer: bytes) -> bytes:
        self.peer = peer
        own = contents(EAC.PACE_STEP3B_generate_ephemeral_key, self.context)
        check(EAC.PACE_STEP3B_compute_shared_secret(self.context, buffer(peer)))
        check(EAC.PACE_STEP3C_derive_keys(self.context))
        return own

    def confirm(self, token: bytes) -> dict[int, bytes]:
        check(EAC.PACE_STEP3D_verify_authentication_token(self.context, buffer(token)))
        own = contents(EAC.PACE_STEP3D_compute_authentication_token, self.context, buffer(self.peer))
        check(EAC.EAC_CTX_set_encryption_ctx(self.context, 0))
        return {0x86: own}

    def keys(self) -> "OpenPace":
        return self

    def count(self) -> None:
        check(EAC.EAC_increment_ssc(self.context))

    def encrypt(self, padded: bytes) -> bytes:
        return contents(EAC.EAC_encrypt, self.context, buffer(padded))

    def decrypt(self, cryptogram: bytes) -> bytes:
        return contents(EAC.EAC_decrypt, self.context, buffer(cryptogram))

    def authenticate(self, padded: bytes) -> bytes:
        return contents(EAC.EAC_authenticate, self.context, buffer(padded))


class Curve:
    """A named curve. Points are uncompressed."""

    def __init__(self, name: str) -> None:
        self.group = pointer(SSL.EC_GROUP_new_by_curve_name, SSL.OBJ_txt2nid(name.encode()))
        self.size = (SSL.EC_GROUP_get_degree(self.group) + 7) // 8
        digits = pointer(SSL.BN_bn2hex, pointer(SSL.EC_GROUP_get0_order, self.group))
        self.order = int(ctypes.string_at(digits), 16)

    def new_key(self) -> int:
        return 1 + secrets.randbelow(self.order - 1)

    def multiply(self, of_generator: int, factor: int = 0, point: bytes | None = None) -> bytes:
        """Returns a multiple of the generator plus a multiple of a point."""
        uncompressed = 4
        given = None
        if point is not None:
            given = pointer(SSL.EC_POINT_new, self.group)
            check(SSL.EC_POINT_oct2point(self.group, given, point, ctypes.c_size_t(len(point)), None))
        result = pointer(SSL.EC_POINT_new, self.group)
        check(SSL.EC_POINT_mul(self.group, result, self.number(of_generator), given, given and self.number(factor), None))
        out = ctypes.create_string_buffer(1 + 2 * self.size)
        SSL.EC_POINT_point2oct(self.group, result, uncompressed, out, ctypes.c_size_t(len(out)), None)
        return out.raw

    def shared_secret(self, key: int, point: bytes) -> bytes:
        return self.multiply(0, key, point)[1 : 1 + self.size]

    def number(self, value: int) -> ctypes.c_void_p:
        return pointer(SSL.BN_bin2bn, value.to_bytes(self.size, "big"), self.size, None)

    def parameters(self) -> bytes:
        """Returns the explicit parameters, as DG14 has them."""
        SSL.EC_GROUP_set_asn1_flag(self.group, 0)
        out = ctypes.c_void_p()
        length = SSL.i2d_ECPKParameters(self.group, ctypes.byref(out))
        return ctypes.string_at(out, length)
