"""Prints a new capture link, and then the decision that the webhook receives for it. It needs receiver.py.

WEBHOOK_SECRET=whsec_… python3 link.py branch.json 127.0.0.1:9000
"""

import json
import os
import ssl
import sys
import urllib.error
import urllib.request
import uuid
from pathlib import Path
from typing import Any

from receiver import events


def create_session(profile: dict[str, str]) -> Any:
    request = urllib.request.Request(
        profile["server"] + "/v1/sessions",
        json.dumps({"kind": "identity", "subject_ref": "customer 4712", "capture": {}}).encode(),
        {
            "Authorization": "Bearer " + profile["key"],
            "Gatehouse-Version": "3",
            "Content-Type": "application/json",
            "Idempotency-Key": str(uuid.uuid4()),
        },
    )
    tls = ssl.create_default_context(cadata=profile["ca"])
    try:
        with urllib.request.urlopen(request, context=tls, timeout=30) as response:
            return json.load(response)
    except urllib.error.HTTPError as problem:
        sys.exit(problem.read().decode())


def main() -> None:
    if len(sys.argv) != 3 or not os.environ.get("WEBHOOK_SECRET"):
        sys.exit(__doc__)

    session = create_session(json.loads(Path(sys.argv[1]).read_bytes()))
    print(session["capture_link"]["url"], flush=True)

    for event in events(sys.argv[2], os.environ["WEBHOOK_SECRET"]):
        if event["type"] == "session.decided" and event["data"]["session"] == session["id"]:
            print(session["id"], event["data"]["state"])
            return


if __name__ == "__main__":
    main()
