"""Reads pictures with zxing-cpp, and prints one line of JSON for each: the texts of its PDF417 and QR symbols.

Usage: barcodes.py PICTURE...
"""

import json
import sys

import zxingcpp
from PIL import Image


def read(path: str) -> list[str]:
    """Return the texts in a picture, with any transparency composited over white as Gatehouse does."""
    picture = Image.open(path).convert("RGBA")
    flat = Image.alpha_composite(Image.new("RGBA", picture.size, "white"), picture).convert("L")
    formats = (zxingcpp.BarcodeFormat.PDF417, zxingcpp.BarcodeFormat.QRCode)
    return [found.text for found in zxingcpp.read_barcodes(flat, formats=formats, text_mode=zxingcpp.TextMode.Plain)]


for name in sys.argv[1:]:
    print(json.dumps(read(name)))
