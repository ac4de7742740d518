"""Fits scenes.json, the linear layer that tells a person from a screen or a print of one, by MobileNetV3's view of the whole frame.

Only the faces are real: the fitting half of FairFace. Rooms, bodies and devices are drawn. Both kinds of scene get the same people, rooms
and cameras, so that the layer can learn only the border around the person. Honest people also stand before monitors, doors and picture
frames, and hold documents.

    python cmd/assets/scenes.py faces.jsonl build/assets/default.pack cmd/assets/scenes.json

covers.py says where faces.jsonl comes from, what must be installed, and what to do afterwards.
"""

import io
import sys
from collections.abc import Iterator
from typing import TypeAlias

import numpy as np
from covers import (
    Array,
    Sitter,
    between,
    fit,
    list_sitters,
    open_features,
    random,
    write_layer,
)
from PIL import Image, ImageChops, ImageDraw, ImageEnhance, ImageFilter, ImageOps

Size: TypeAlias = tuple[int, int]
Colour: TypeAlias = tuple[int, ...]

SCENES = 2400
CAMERAS = [(288, 216), (288, 216), (320, 180), (216, 288), (216, 288), (180, 320), (240, 240)]
BILINEAR = Image.Resampling.BILINEAR


def chance(p: float) -> bool:
    return bool(random.random() < p)


def colour(low: float = 15, high: float = 245, spread: float = 20) -> Colour:
    return tuple(int(v) for v in (between(low, high) + random.normal(0, between(0, spread), 3)).clip(0, 255))


def surface(size: Size, base: Colour, cells: Size, contrast: float) -> Image.Image:
    """Returns a colour with smooth shades."""
    shades = np.array(base) + random.normal(0, contrast, (cells[1], cells[0], 1))
    return Image.fromarray(shades.clip(0, 255).astype(np.uint8)).resize(size, Image.Resampling.BICUBIC)


def place(scene: Image.Image, thing: Image.Image, x: float, y: float, height: float, skew: float = 0) -> None:
    """Lays a thing on the scene, with its centre at x and y, a little rotated and in perspective."""
    thing = thing.convert("RGBA").resize((max(2, int(thing.width * height / thing.height)), max(2, int(height))), BILINEAR)
    corners = np.array([0, thing.height * 1j, thing.width + thing.height * 1j, thing.width])
    to = (corners - corners.mean()) * np.exp(1j * random.normal(0, 0.03 + 4 * skew)) + complex(x, y)
    to += min(thing.size) * (random.normal(0, skew, 4) + 1j * random.normal(0, skew, 4))
    rows = [[t.real, t.imag, 1, 0, 0, 0, -c.real * t.real, -c.real * t.imag] for c, t in zip(corners, to, strict=True)]
    rows += [[0, 0, 0, t.real, t.imag, 1, -c.imag * t.real, -c.imag * t.imag] for c, t in zip(corners, to, strict=True)]
    matrix = np.linalg.solve(np.array(rows), np.concatenate([corners.real, corners.imag]))
    seen = thing.transform(scene.size, Image.Transform.PERSPECTIVE, matrix.tolist(), BILINEAR)
    scene.paste(seen, mask=seen)


def draw_clutter(sitter: Sitter, size: Size) -> Image.Image:
    """Returns scraps from the corners of the sitter's photograph, which are as busy and colourful as a real background."""
    photo, clutter = Image.open(sitter.file).convert("RGB"), surface(size, colour(spread=70), (30, 3), 35)
    for _ in range(int(between(8, 40))):
        scrap = photo.rotate(90 * int(between(0, 4))).crop((0, 0, int(between(20, 60)), int(between(50, 224))))
        scrap = ImageOps.autocontrast(scrap) if chance(0.5) else ImageEnhance.Color(scrap).enhance(between(0, 2.5))
        place(clutter, scrap, between(0, size[0]), between(0, size[1]), size[1] * between(0.2, 1.2), 0.08)
    return clutter


def draw_room(size: Size) -> Image.Image:
    """Returns a wall with curtains, furniture, shelves and lamps, or a bare one."""
    room = surface(size, colour(60, 240, 30), (int(between(20, 60)), 2) if chance(0.15) else (3, 3), between(2, 28))
    pen = ImageDraw.Draw(room)
    for _ in range(int(between(-3, 16))):
        x, y, w, h = between(-30, size[0]), between(-60, size[1]), between(3, 90), between(3, 170)
        if chance(0.35):
            room.paste(surface((int(w), int(h)), colour(), (int(between(1, 16)), int(between(1, 12))), between(3, 55)), (int(x), int(y)))
        elif chance(0.4):
            pen.rectangle((x, y, x + w, y + h), colour() if chance(0.6) else None, colour(), int(between(0, 6)))
        elif chance(0.7):
            pen.line((x, y, x + between(-200, 200), y + between(-60, 60)), colour(), int(between(1, 7)))
        else:
            pen.ellipse((x, y, x + w / 2, y + h / 4), colour(spread=60))
    return room.filter(ImageFilter.GaussianBlur(between(0.3, 1.6)))


def draw_bust(sitter: Sitter) -> Image.Image:
    """Returns the face with hair, neck and shoulders. The face is at the centre, and an eighth of the picture high."""
    face = Image.open(sitter.file).convert("RGB").resize((112, 112), BILINEAR)
    skin = tuple(int(v) for v in np.median(np.asarray(face)[45:75, 35:77], (0, 1)) * between(0.65, 0.95))
    bust = Image.new("RGBA", (400, 800))

    def add(box: tuple[float, float, float, float], base: Colour, cells: Size, contrast: float, radius: float) -> None:
        size = int(box[2] - box[0]), int(box[3] - box[1])
        shape = Image.new("L", size)
        ImageDraw.Draw(shape).rounded_rectangle((0, 0, *size), radius, 255)
        bust.paste(surface(size, base, cells, contrast), (int(box[0]), int(box[1])), shape)

    shoulders, hair = between(95, 135), between(44, 57)
    add((200 - shoulders, between(450, 470), 200 + shoulders, 900), colour(spread=50), (int(between(3, 40)), int(between(3, 40))), between(3, 28), 85)
    hair_colour = colour(8, 50, 5) if chance(0.75) else colour(spread=40)
    add((200 - hair, between(316, 336), 200 + hair, between(450, 510) if chance(0.4) else 420), hair_colour, (25, 7), between(3, 14), 48)
    add((172, 420, 228, between(472, 495)), skin, (3, 4), 8, 26)
    if chance(0.3):  # an open jacket
        ImageDraw.Draw(bust).polygon([(170, 466), (200, 485), (230, 466), (200, between(540, 700))], colour(150, 250))
    outline = Image.new("L", face.size)
    ImageDraw.Draw(outline).ellipse((12, 2, 100, 109), 255)
    face.putalpha(outline.filter(ImageFilter.GaussianBlur(2)))
    bust.alpha_composite(face, (144, 342))
    return bust


def add_border(content: Image.Image, border: Colour, sides: float, ends: float, radius: float) -> Image.Image:
    framed = ImageOps.expand(content, (int(sides), int(ends)), border)
    box, shape = (0, 0, framed.width - 1, framed.height - 1), Image.new("L", framed.size)
    if chance(0.4):
        ImageDraw.Draw(framed).rounded_rectangle(box, radius, outline=colour(40, 200, 40), width=int(between(1, 4)))
    ImageDraw.Draw(shape).rounded_rectangle(box, radius, 255)
    framed.putalpha(shape)
    return framed


def hold(thing: Image.Image) -> Image.Image:
    """Returns the thing in a hand, on a canvas of twice its size."""
    w, h = thing.size
    held = Image.new("RGBA", (2 * w, 2 * h))
    pen, skin, finger = ImageDraw.Draw(held), np.array([215, 160, 135]) * between(0.25, 1.1), max(w, h) * between(0.04, 0.065)

    def limb(x: float, y: float, length: float, thickness: float) -> None:
        for k in 1, 0.85, 0.65, 0.4:
            pen.ellipse((x - k * length, y - k * thickness, x + k * length, y + k * thickness), tuple(int(v) for v in skin * (1.15 - 0.4 * k * k)))

    if chance(0.6):
        limb(1.5 * w, 1.4 * h, 3 * finger, 7 * finger)
    held.paste(thing, (w // 2, h // 2), thing)
    top = between(0.7, 1.1) * h
    for i in range(int(between(1, 5))):
        limb(w / 2 - between(0, 1) * finger, top + 2.1 * i * finger, 1.8 * finger, finger)
    if chance(0.6):
        limb(1.5 * w, top, 1.1 * finger, 2.5 * finger)
    return ImageOps.mirror(held) if chance(0.5) else held


def draw_document(sitter: Sitter) -> Image.Image:
    card = surface((128, 82), colour(170, 240), (6, 4), 10)
    card.paste(Image.open(sitter.file).resize((34, 44)), (6, 20))
    for y in range(10, 78, 9):
        ImageDraw.Draw(card).line((46, y, between(70, 122), y), colour(30, 130), 2)
    return add_border(card, colour(170, 240), 1, 1, 6)


def draw_person(sitter: Sitter, size: Size, is_live: bool) -> Image.Image:
    w, h = size
    if chance(0.04 if is_live else 0.3):  # nothing in it is drawn, and that must not come to mean a live person
        return ImageOps.fit(Image.open(sitter.file).convert("RGB"), size)
    scene = draw_clutter(sitter, size) if chance(0.35) else draw_room(size)
    face = min(w, h) * (between(0.17, 0.65) if is_live else between(0.25, 0.8))
    x, y = w * random.normal(0.5, 0.08 if is_live else 0.04), max(h * between(0.3, 0.58), h - 3.7 * face)
    if is_live and chance(0.35):  # a monitor, a door or a picture frame behind the head
        shape, height = [((160, 95), 0.45), ((80, 190), 1.1), ((100, 125), 0.45)][random.integers(3)]
        content, edge = draw_room(shape) if chance(0.6) else surface(shape, colour(), (2, 2), 12), between(3, 9)
        behind = add_border(content, colour(5, 50) if chance(0.6) else colour(), edge, edge, 0)
        place(scene, behind, random.normal(x, w / 4), random.normal(y, h / 8), h * height * between(0.6, 1.5), 0.01)
    place(scene, draw_bust(sitter), x, y, 8 * face)
    if is_live and chance(0.15):
        document = hold(draw_document(sitter))
        place(scene, document, x + random.choice([-1, 1]) * face * between(0.8, 1.1), y + face * between(0, 1), face * between(0.8, 1.4), 0.03)
    return scene


def draw_display(sitter: Sitter, size: Size) -> Image.Image:
    """Returns a person as a screen shows them: often too bright and bluish, with glare, and with bars and buttons."""
    w, h = size
    inner = size if chance(0.55) else (w, int(h * between(0.6, 0.9))) if h > w else (int(w * between(0.45, 0.9)), h)
    display = Image.new("RGB", size, colour(5, 50, 8) if chance(0.7) else colour(200, 255, 8))
    if inner != size and chance(0.5):
        for x in range(12, w - 12, 26):
            ImageDraw.Draw(display).ellipse((x, h - 14, x + 7, h - 7), (140, 140, 140))
    display.paste(draw_person(sitter, inner, is_live=False), ((w - inner[0]) // 2, (h - inner[1]) // 2))
    glare = tuple(int(v) for v in between(0, 45) * np.array([between(0.4, 1), 1, between(1, 1.6)]))
    return ImageChops.add(ImageEnhance.Brightness(display).enhance(between(0.8, 1.6)), surface(size, glare, (3, 3), between(0, 20)))


def draw_attack(sitter: Sitter, holder: Sitter, size: Size) -> Image.Image:
    w, h = size
    scene = draw_clutter(holder, size) if chance(0.25) else draw_room(size)
    x, y = w * random.normal(0.5, 0.07), h * random.normal(0.5, 0.06)
    if chance(0.35):
        place(scene, draw_bust(holder), random.normal(x, w / 4), h * between(0.2, 0.5), h * between(2, 3.5))
    scene = ImageEnhance.Brightness(scene).enhance(min(1, between(0.35, 1.4)))
    kind, edge = random.choice(["phone", "monitor", "print"], p=[0.5, 0.25, 0.25]), between(3, 12)
    bezel = colour(3, 45, 6) if chance(0.9) else colour(170, 240, 6)
    if kind == "phone":
        shape = (int(between(108, 165)), 230) if chance(0.85) else (230, 120)
        thing = add_border(draw_display(sitter, shape), bezel, edge, edge + max(0, between(-20, 22)), between(8, 22))
    elif kind == "monitor":
        thing = add_border(draw_display(sitter, (int(between(220, 290)), 165)), bezel, edge, edge + between(0, 4), 3)
        ImageDraw.Draw(scene).rectangle((0, h * between(0.8, 0.99), w, h), colour())
        ImageDraw.Draw(scene).rectangle((x - w / 18, y, x + w / 18, h * 0.95), bezel)
    else:
        photograph = ImageEnhance.Contrast(draw_person(sitter, (int(between(140, 220)), 200), is_live=False)).enhance(between(0.6, 1.1))
        thing = add_border(photograph, colour(175, 255, 8), edge * between(0.3, 2.5), edge * between(0.3, 2.5), 0)
    # A device may overflow the frame one way, as long as its border shows the other way.
    fits, fills = sorted([h, w * thing.height / thing.width])
    height = between(0.6 * fits, min(1.5 * fits, 0.95 * fills))
    if kind != "monitor" and chance(0.7):
        thing, height = hold(thing), 2 * height
    place(scene, thing, x, y, height, between(0, 0.035))
    return scene


def photograph(scene: Image.Image) -> Image.Image:
    if chance(0.04):  # some cameras pad their picture
        scene = ImageOps.pad(scene, CAMERAS[random.integers(len(CAMERAS))])
    scene = ImageEnhance.Color(scene.filter(ImageFilter.GaussianBlur(between(0, 1.1)))).enhance(between(0.5, 1.3))
    pixels = np.asarray(scene) * between(0.5, 1.25) * random.normal(1, 0.06, 3) + between(0, 20)
    pixels += random.normal(0, between(0, 4), (scene.height, scene.width, 1))
    file = io.BytesIO()
    Image.fromarray(pixels.clip(0, 255).astype(np.uint8)).save(file, "JPEG", quality=int(between(55, 95)))
    return Image.open(file)


def draw_scenes(sitters: list[Sitter], count: int) -> Iterator[Image.Image]:
    """Yields an honest scene and an attack in turn."""
    for _ in range(count // 2):
        sitter, holder = (sitters[i] for i in random.integers(len(sitters), size=2))
        size = CAMERAS[random.integers(len(CAMERAS))]
        yield photograph(draw_person(sitter, size, is_live=True))
        yield photograph(draw_attack(sitter, holder, size))


def fit_scenes(x: Array) -> tuple[Array, float]:
    """Returns a layer that leaves nine in ten honest drawings alone, and gives the median attack over twice the logit that fails any face."""
    # A closer fit learns the drawings' own edges, and then misses a real phone.
    weight, _ = fit(x, np.resize([1.0, 0.0], len(x)), np.ones(len(x)), freedom=1e-4)
    honest, attack = np.percentile(x[::2] @ weight, 10), np.median(x[1::2] @ weight)
    gain = 12 / float(honest - attack)
    return gain * weight, -gain * float(honest)


def main(inspected: str, pack: str, out: str) -> None:
    features, sitters = open_features(pack, "pool"), [s for s in list_sitters(inspected) if abs(s.yaw) < 25]
    x = np.array([features(scene) for scene in draw_scenes(sitters, SCENES)])
    write_layer(out, [fit_scenes(x)])


if __name__ == "__main__":
    main(*sys.argv[1:])
