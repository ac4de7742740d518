"""Prints each event that Gatehouse sends to a webhook, if its signature is right.

WEBHOOK_SECRET=whsec_… python3 receiver.py 127.0.0.1:9000
"""

import base64
import hmac
import json
import os
import sys
import time
from collections.abc import Iterator
from email.message import Message
from http.server import BaseHTTPRequestHandler, HTTPServer
from typing import Any

MAX_BODY = 1 << 20
MAX_AGE = 300  # seconds; an older request may be a replay


def is_signed(secret: str, headers: Message, body: bytes) -> bool:
    """Verifies a request as Standard Webhooks specifies it."""
    sent = headers.get("webhook-timestamp", "")
    key = base64.b64decode(secret.removeprefix("whsec_"))
    signed = f"{headers['webhook-id']}.{sent}.".encode() + body
    want = b"v1," + base64.b64encode(hmac.digest(key, signed, "sha256"))

    signatures = headers.get("webhook-signature", "").encode().split()
    if not any(hmac.compare_digest(want, signature) for signature in signatures):
        return False
    return abs(time.time() - int(sent)) < MAX_AGE


def events(address: str, secret: str) -> Iterator[dict[str, Any]]:
    """Yields the events that arrive at HOST:PORT. One can arrive twice."""
    received: list[dict[str, Any]] = []

    class Handler(BaseHTTPRequestHandler):
        timeout = 10

        def do_POST(self) -> None:
            length = int(self.headers.get("Content-Length", 0))
            body = self.rfile.read(max(0, min(length, MAX_BODY)))
            if not is_signed(secret, self.headers, body):
                self.send_error(401)
                return

            # A real system stores the event before it answers.
            received.append(json.loads(body))
            self.send_response_only(204)
            self.end_headers()

    host, port = address.rsplit(":", 1)
    with HTTPServer((host, int(port)), Handler) as server:
        while True:
            server.handle_request()
            if received:
                yield received.pop()


if __name__ == "__main__":
    if len(sys.argv) != 2 or not os.environ.get("WEBHOOK_SECRET"):
        sys.exit(__doc__)
    for event in events(sys.argv[1], os.environ["WEBHOOK_SECRET"]):
        print(json.dumps(event), flush=True)
