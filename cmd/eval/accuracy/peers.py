"""Reads pictures with one program that others use; one line of JSON for each.

Usage: peers.py passporteye|fastmrz PICTURE...
"""

import json
import os
import sys
from collections.abc import Callable
from functools import partial

os.environ["ORT_DISABLE_TELEMETRY"] = "1"
os.environ["OMP_THREAD_LIMIT"] = "1"  # Tesseract's idle threads spin


def passporteye():
    from passporteye import read_mrz

    def read(picture):
        zone = read_mrz(picture)
        if not zone:
            return {}
        names = ("surname", "names", "date_of_birth", "number", "expiration_date")
        fields = [getattr(zone, name, "") for name in names]
        return {"fields": fields, "trusted": bool(zone.valid)}

    return read


def fastmrz() -> Callable[[str], dict[str, object]]:
    import pytesseract
    from fastmrz import FastMRZ

    # The package lacks its Tesseract model. Unless that is installed, the English one stands in.
    if "mrz" not in pytesseract.get_languages():
        english = partial(pytesseract.image_to_string, lang="eng")
        pytesseract.image_to_string = lambda image, lang, config: english(image, config=config)
    engine = FastMRZ()

    def read(picture: str) -> dict[str, object]:
        text = engine.get_details(picture, ignore_parse=True)
        try:
            zone = engine.get_details(text, input_type="text")
        except (ValueError, IndexError):  # a misread date, or a short line
            zone = {}
        names = ("surname", "given_name", "birth_date", "document_number", "expiry_date")
        fields = [zone.get(name, "") for name in names]
        return {"fields": fields, "trusted": zone.get("status") == "SUCCESS"}

    return read


read = {"passporteye": passporteye, "fastmrz": fastmrz}[sys.argv[1]]()
for picture in sys.argv[2:]:
    start = sum(os.times()[:4])  # this process and its children
    reading = read(picture)
    print(json.dumps({**reading, "cpu_ms": 1000 * (sum(os.times()[:4]) - start)}), flush=True)
