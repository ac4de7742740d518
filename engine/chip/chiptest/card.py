"""A passport's chip. It reads and writes one line of JSON for each message of chiptest.go."""

import base64
import hashlib
import json
import os
import sys
from typing import Any

from native import Curve, OpenPace
from protocols import (
    ActiveKey,
    Keys,
    MappedPace,
    block_size,
    finish_bac,
    identifier,
    pad,
    parse,
    tlv,
)

BSI = "0.4.0.127.0.7."
CIPHERS = {"3DES": 1, "AES-128": 2, "AES-192": 3, "AES-256": 4}
# In the order of Doc 9303-11, section 9.5.1, whose numbers begin at 8.
CURVES = [
    *("prime192v1", "brainpoolP192r1", "secp224r1", "brainpoolP224r1", "prime256v1", "brainpoolP256r1"),
    *("brainpoolP320r1", "secp384r1", "brainpoolP384r1", "brainpoolP512r1", "secp521r1"),
]
APPLICATION = bytes.fromhex("a0000002471001")
CARD_ACCESS = 0x011C
OK = b"\x90\x00"


class StatusError(Exception):
    """Ends a command with a status word."""


def info(protocol: str, *parts: bytes | int) -> bytes:
    return tlv(0x30, tlv(0x06, identifier(protocol)), *(tlv(0x02, bytes([p])) if isinstance(p, int) else p for p in parts))


def key_info(algorithm: bytes, point: bytes) -> bytes:
    return tlv(0x30, algorithm, tlv(0x03, b"\0", point))


class Identity:
    """The chip's keys, and what it announces of them."""

    def __init__(self, options: dict[str, Any]) -> None:
        self.pace: dict[bytes, str] = {}  # the protocols by their encoding
        self.card_access: list[bytes] = []
        self.card_security: list[bytes] = []
        self.dg14: list[bytes] = []
        self.dg15 = b""
        if options["pace"]["curve"]:
            self.add_pace(options)
        if options["chip_authentication"]["curve"]:
            self.add_chip_authentication(options)
        if options["active"]:
            self.active = ActiveKey(options["active"])
            self.dg15 = tlv(0x6F, self.active.public())
            if options["clone"]:
                self.active = ActiveKey(options["active"])
        if options["active"] == "ECDSA":
            self.dg14.append(info("2.23.136.1.1.5", 1, tlv(0x06, identifier(BSI + "1.1.4.1.3"))))

    def add_pace(self, options: dict[str, Any]) -> None:
        self.pace_curve = Curve(options["pace"]["curve"])
        self.curve_number = 8 + CURVES.index(options["pace"]["curve"])
        for mapping in (2, 6) if options["cam"] else (2,):
            protocol = f"{BSI}2.2.4.{mapping}.{CIPHERS[options['pace']['cipher']]}"
            self.pace[identifier(protocol)] = protocol
            self.card_access.append(info(protocol, 2, self.curve_number))
        self.dg14 += self.card_access
        key = self.pace_curve.new_key()
        public = key_info(info(BSI + "1.2", self.curve_number), self.pace_curve.multiply(key))
        self.card_security = [*self.card_access, info(BSI + "2.2.1.2", public, self.curve_number)]
        self.mapping_key = key + options["clone"]

    def add_chip_authentication(self, options: dict[str, Any]) -> None:
        suite = options["chip_authentication"]
        if suite["curve"] == "DH":
            public = key_info(info("1.2.840.113549.1.3.1", tlv(0x30, tlv(0x02, b"\x17"), tlv(0x02, b"\x05"))), tlv(0x02, b"\x08"))
            self.dg14 += [info(f"{BSI}2.2.3.1.{CIPHERS[suite['cipher']]}", 1), info(BSI + "2.2.1.1", public)]
            return
        self.curve = Curve(suite["curve"])
        key = self.curve.new_key()
        public = key_info(info("1.2.840.10045.2.1", self.curve.parameters()), self.curve.multiply(key))
        self.protocol = f"{BSI}2.2.3.2.{CIPHERS[suite['cipher']]}"
        self.dg14 += [info(self.protocol, 1), info(BSI + "2.2.1.2", public)]
        self.key = key + options["clone"]


class Card:
    """The chip from the moment at which it enters the field."""

    def __init__(self, options: dict[str, Any], identity: Identity, files: dict[str, bytes], card_security: bytes) -> None:
        self.options = options
        self.identity = identity
        self.master = {CARD_ACCESS: tlv(0x31, *identity.card_access)} if identity.pace else {}
        if options["cam"]:
            self.master[0x011D] = card_security
        self.application = {0x0100 + n: files[f"DG{n}"] for n in range(1, 17) if f"DG{n}" in files and n not in (options["withhold"] or [])}
        self.application[0x011D] = files["SOD"]
        line = files["DG1"][-44:]
        self.passwords = {1: hashlib.sha1(line[:10] + line[13:20] + line[21:28]).digest()}
        if options["can"]:
            self.passwords[2] = options["can"].encode()
        self.directory = self.master
        self.selected = 0
        self.challenge = b""
        self.run: OpenPace | MappedPace | None = None
        self.keys: OpenPace | Keys | None = None
        self.next_keys: OpenPace | Keys | None = None

    def transmit(self, command: bytes) -> bytes:
        try:
            data, expected, extended = self.split(command[4:])
            if command[0] & 0x0C:
                answer = self.protected(command[:4], data)
            else:
                self.keys = None
                answer = self.execute(command[:4], data, expected)
            if len(answer) > 258 and not extended:
                raise StatusError("6700")
        except StatusError as status:
            self.keys = self.next_keys = None
            return bytes.fromhex(str(status))
        self.keys = self.next_keys or self.keys
        self.next_keys = None
        return answer

    def split(self, body: bytes) -> tuple[bytes, int, bool]:
        extended = len(body) > 2 and body[0] == 0
        width = 1 + extended
        body = body[extended:]
        end = width + int.from_bytes(body[:width], "big") if len(body) > width else 0
        if len(body) - end not in (0, width) or (extended and not self.options["extended"]):
            raise StatusError("6700")
        return body[width:end], self.length(body[end:]), extended

    @staticmethod
    def length(field: bytes) -> int:
        return (int.from_bytes(field, "big") or 1 << 8 * len(field)) if field else 0

    def protected(self, header: bytes, message: bytes) -> bytes:
        keys = self.keys
        if keys is None:
            raise StatusError("6988")
        keys.count()
        objects = parse(message)
        if keys.authenticate(pad(pad(header, keys.block) + message[:-10], keys.block)) != objects.get(0x8E):
            raise StatusError("6988")
        tag, indicator = (0x85, b"") if header[1] % 2 else (0x87, b"\x01")
        data = keys.decrypt(objects[tag][len(indicator) :]).rstrip(b"\0")[:-1] if tag in objects else b""
        answer = self.execute(header, data, self.length(objects.get(0x97, b"")))
        keys.count()
        body = tlv(tag, indicator, keys.encrypt(pad(answer[:-2], keys.block))) if answer[:-2] else b""
        body += tlv(0x99, answer[-2:])
        return body + tlv(0x8E, keys.authenticate(pad(body, keys.block))) + answer[-2:]

    def execute(self, header: bytes, data: bytes, expected: int) -> bytes:
        try:
            return self.dispatch(header[1], header[2:], data, expected) + OK
        except StatusError as status:
            return bytes.fromhex(str(status))
        except ValueError:
            self.run = None
            return bytes.fromhex("6300")

    def dispatch(self, instruction: int, parameters: bytes, data: bytes, expected: int) -> bytes:
        match instruction:
            case 0xA4:
                self.select(parameters[0], data)
                return b""
            case 0xB0 if parameters[0] < 0x80:
                return self.read(int.from_bytes(parameters, "big"), expected)
            case 0xB1:
                overhead = next(n for n in (2, 3, 4) if expected - n < (0x80, 0x100, 0x10000)[n - 2])
                return tlv(0x53, self.read(int.from_bytes(parse(data)[0x54], "big"), expected - overhead))
            case 0x84 if self.directory is self.application and not self.identity.pace:
                self.challenge = os.urandom(8)
                return self.challenge
            case 0x82:
                answer, self.next_keys = finish_bac(self.passwords[1], self.challenge, data)
                return answer
            case 0x22:
                self.prepare(parameters.hex(), parse(data))
                return b""
            case 0x86:
                return tlv(0x7C, *(tlv(*item) for item in self.authenticate(parse(parse(data)[0x7C])).items()))
            case 0x88 if self.keys and self.options["active"]:
                return self.identity.active.sign(data)[:expected]
        raise StatusError("6d00")

    def select(self, how: int, name: bytes) -> None:
        self.selected = 0
        if how == 0 and name in (b"", b"\x3f\x00"):
            self.directory = self.master
        elif how == 4 and name == APPLICATION:
            self.directory = self.application
        elif how == 2 and int.from_bytes(name, "big") in self.directory:
            self.selected = int.from_bytes(name, "big")
        else:
            raise StatusError("6a82")

    def read(self, offset: int, length: int) -> bytes:
        if not self.selected:
            raise StatusError("6986")
        if self.keys is None and self.selected != CARD_ACCESS:
            raise StatusError("6982")
        file = self.directory[self.selected]
        if offset + length > len(file):  # The strictest chips do not answer beyond the end.
            raise StatusError("6b00")
        return file[offset : offset + min(length, self.options["max_piece"] or length)]

    def prepare(self, purpose: str, objects: dict[int, bytes]) -> None:
        self.run = None
        cipher = self.options["chip_authentication"]["cipher"]
        has_one_step = cipher == "3DES" and not self.options["two_steps"]
        if purpose == "c1a4" and objects[0x80] in self.identity.pace and objects[0x83][0] in self.passwords:
            self.start_pace(self.identity.pace[objects[0x80]], self.passwords[objects[0x83][0]])
        elif purpose == "41a6" and has_one_step:
            self.agree(objects[0x91])
        elif purpose != "41a4" or not cipher or has_one_step or objects[0x80] != identifier(self.identity.protocol):
            raise StatusError("6a80")

    def start_pace(self, protocol: str, password: bytes) -> None:
        cipher = self.options["pace"]["cipher"]
        if protocol.split(".")[-2] == "6":
            self.run = MappedPace(protocol, self.identity.pace_curve, password, cipher, self.identity.mapping_key)
        else:
            self.run = OpenPace(protocol, self.identity.curve_number, password, block_size(cipher))

    def agree(self, point: bytes) -> None:
        if self.keys is None:
            raise StatusError("6982")
        self.next_keys = Keys(self.options["chip_authentication"]["cipher"], self.identity.curve.shared_secret(self.identity.key, point))

    def authenticate(self, objects: dict[int, bytes]) -> dict[int, bytes]:
        run = self.run
        if 0x80 in objects:
            self.agree(objects[0x80])
            return {}
        if run is None:
            raise StatusError("6985")
        if 0x81 in objects:
            return {0x82: run.map_nonce(objects[0x81])}
        if 0x83 in objects:
            return {0x84: run.agree(objects[0x83])}
        if 0x85 in objects:
            answer = run.confirm(objects[0x85])
            self.next_keys = run.keys()
            return answer
        return {0x80: run.encrypt_nonce()}


def say(message: dict[str, Any]) -> None:
    print(json.dumps(message, default=lambda data: base64.b64encode(data).decode()), flush=True)


def main() -> None:
    options = json.loads(input())["options"]
    identity = Identity(options)
    groups = {"DG14": tlv(0x6E, tlv(0x31, *identity.dg14)) if identity.dg14 else None, "DG15": identity.dg15 or None}
    say({"files": groups, "card_security": tlv(0x31, *identity.card_security)})
    signed = json.loads(input())
    files = {name: base64.b64decode(data) for name, data in signed["files"].items()}
    card_security = base64.b64decode(signed["card_security"])
    card = Card(options, identity, files, card_security)
    say({})
    for line in sys.stdin:
        if command := json.loads(line).get("apdu"):
            say({"apdu": card.transmit(base64.b64decode(command))})
        else:
            card = Card(options, identity, files, card_security)
            say({})


if __name__ == "__main__":
    main()
