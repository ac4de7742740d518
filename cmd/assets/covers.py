"""Fits covers.json, the linear layer that tells a mask and dark glasses from MobileNetV3's features.

It draws masks, dark glasses, clear glasses, reflections and headscarves on the fitting half of FairFace. The other half, and the
plain shapes that `cmd/eval` draws, are left for the measurement.

    gatehouse face inspect --jsonl DATA/faces/fairface/*/*.jpg > faces.jsonl
    python cmd/assets/covers.py faces.jsonl build/assets/default.pack cmd/assets/covers.json

It needs numpy, pillow, scikit-learn, onnx and onnxruntime, and six minutes of one core.
Afterwards, record the new hash of visibility.onnx in assets.lock.
"""

import hashlib
import io
import json
import os
import pathlib
import sys
import zipfile
from collections.abc import Callable
from typing import NamedTuple, TypeAlias

import numpy as np
import onnx
from numpy.typing import NDArray
from PIL import Image, ImageChops, ImageDraw, ImageEnhance, ImageFilter
from sklearn.linear_model import LogisticRegression

os.environ["ORT_DISABLE_TELEMETRY"] = "1"
import onnxruntime

Array: TypeAlias = NDArray[np.float64]
Point = tuple[float, float]
# A Frame maps eye distances to the right, and eye-to-mouth distances down, from between the eyes to pixels.
Frame = Callable[[float, float], Point]

ALIGNED, SIDE = 112, 160  # as in engine/face, and the model's input
ARCFACE = np.array([38.2946 + 51.6963j, 73.5318 + 51.5014j, 56.0252 + 71.7366j, 41.5493 + 92.3655j, 70.7299 + 92.2041j])
CANVAS = 2 * ALIGNED
MEAN, STD = np.array([123.675, 116.28, 103.53]), np.array([58.395, 57.12, 57.375])
MASK_COLOURS = [(150, 195, 225), (235, 235, 235), (235, 235, 235), (25, 25, 28), (25, 25, 28), (120, 190, 170), (130, 130, 135)]
COATINGS = [(0.05, 0.2, 1), (0.15, 0.3, 1), (0.3, 0.6, 1), (0.5, 0.25, 1), (0.2, 0.8, 0.5), (0.7, 0.8, 0.9)]
LABELS = pathlib.Path(__file__).parent / "../eval/accuracy/fairface-labels.txt"
random = np.random.default_rng(1)


class Sitter(NamedTuple):
    file: str
    landmarks: list[list[float]]
    yaw: float


def between(low: float, high: float) -> float:
    return float(random.uniform(low, high))


def align(file: str, landmarks: list[list[float]]) -> tuple[Image.Image, Frame]:
    """Returns the aligned face, a little displaced, because covers move the landmarks."""
    points = np.array([complex(x, y) for x, y in landmarks])
    target = 2 * (ARCFACE + random.normal(0, 2.5, 5) + 1j * random.normal(0, 2.5, 5))
    scale = np.vdot(points - points.mean(), target - target.mean()) / np.vdot(points - points.mean(), points - points.mean())
    back = 1 / scale
    origin = points.mean() - back * target.mean()
    matrix = (back.real, -back.imag, origin.real, back.imag, back.real, origin.imag)
    face = Image.open(file).convert("RGB").transform((CANVAS, CANVAS), Image.Transform.AFFINE, matrix, Image.Resampling.BILINEAR)
    left, right, _, a, b = (points - origin) * scale
    eyes = (left + right) / 2

    def frame(x: float, y: float) -> Point:
        z = eyes + x * (right - left) + y * ((a + b) / 2 - eyes)
        return float(z.real), float(z.imag)

    return face, frame


def noise(cells: int) -> Array:
    """Returns smooth noise from -1 to 1."""
    coarse = Image.fromarray(random.integers(0, 256, (cells, cells), dtype=np.uint8))
    return np.asarray(coarse.resize((CANVAS, CANVAS), Image.Resampling.BICUBIC))[..., None] / 127.5 - 1


def pattern() -> Array:
    """Returns stripes, checks, dots or blotches, from -1 to 1."""
    y, x = np.mgrid[:CANVAS, :CANVAS][..., None]
    z = (x + 1j * y + 6 * noise(5)) * np.exp(1j * between(0, np.pi)) / between(1.5, 6)
    across, along = np.sin(z.real), np.sin(z.imag)
    patterns = [across, np.maximum(across, along) - 0.4, (across + along) / 2, noise(int(between(8, 20))), noise(int(between(20, 50)))]
    return np.asarray(patterns[random.integers(len(patterns))], dtype=np.float64)


def cloth(face: Image.Image, colour: Array) -> Array:
    """Returns cloth with folds, pleats or a pattern, in the face's light. Some is as flat as a drawing."""
    pixels = np.ones((CANVAS, CANVAS, 1)) * colour
    if random.random() < 0.15:
        return pixels
    for _ in range(random.choice(4, p=[0.55, 0.25, 0.1, 0.1])):
        pixels = np.where(pattern() > between(0, 0.6), between(0, 255) + random.normal(0, between(0, 70), 3), pixels)
    y, x = np.mgrid[:CANVAS, :CANVAS][..., None]
    pleats = ((y + between(-0.002, 0.002) * (x - ALIGNED) ** 2) / between(14, 30)) % 1 - 0.5
    light = np.asarray(face.convert("L").filter(ImageFilter.GaussianBlur(22)))[..., None] + 40.0
    shade = (light / light.mean()) ** between(0.3, 1) * (1 + between(0, 0.12) * noise(7) + max(0, between(-0.2, 0.3)) * pleats)
    return np.asarray((pixels + 10) * shade * between(0.7, 1), dtype=np.float64)


def paint(face: Image.Image, outline: list[Point], pixels: Array, opacity: float = 1, outside: bool = False) -> Image.Image:
    shape = Image.new("L", face.size, 255 * outside)
    ImageDraw.Draw(shape).polygon(outline, fill=0 if outside else int(255 * opacity))
    layer = Image.fromarray(np.broadcast_to(pixels, (CANVAS, CANVAS, 3)).clip(0, 255).astype(np.uint8))
    return Image.composite(layer, face, shape.filter(ImageFilter.GaussianBlur(between(0, 1.5))))


def oval(at: Frame, centre: Point, radii: Point, squareness: float) -> list[Point]:
    angles = np.linspace(0, 2 * np.pi, 40)
    x, y = (np.sign(v) * np.abs(v) ** (2 / squareness) for v in (np.cos(angles), np.sin(angles)))
    return [at(centre[0] + radii[0] * u, centre[1] + radii[1] * v) for u, v in zip(x, y, strict=True)]


def draw_mask(face: Image.Image, at: Frame) -> Image.Image:
    top, cheek, width, depth = between(0.15, 0.45), between(0.05, 0.4), between(0.9, 1.2), between(0.7, 1)
    edge = [at(width * x, top + cheek * abs(x) ** 1.3) for x in np.linspace(-1, 1, 11)]
    jaw = [at(width * np.cos(a), 0.9 + depth * np.sin(a)) for a in np.linspace(0, np.pi, 11)]
    colour = np.array(MASK_COLOURS[random.integers(len(MASK_COLOURS))]) if random.random() < 0.7 else random.uniform(0, 255, 3)
    if random.random() < 0.3:  # the wearer's own skin
        colour = np.median(np.asarray(face)[110:160, 70:154], (0, 1)) * between(0.9, 1.3)
    face = paint(face, edge + jaw, cloth(face, colour + random.normal(0, 8, 3)))
    if random.random() < 0.6:
        for side in -1, 1:
            ImageDraw.Draw(face).line([at(side * width, top + cheek), at(side * 1.3, 0.15)], fill=(220, 220, 220), width=2)
    return face


def draw_glasses(face: Image.Image, at: Frame, opacity: float) -> Image.Image:
    radii, squareness, down = (between(0.36, 0.47), between(0.2, 0.38)), between(2, 4.5), between(0, 0.1)
    tint = random.uniform(0, 35, 3) + between(0, 20) if random.random() < 0.85 else random.uniform(20, 200, 3)
    is_plain = opacity > 0.5 and random.random() < 0.25  # one dark shape, as of a visor or a frameless pair
    lens = tint if is_plain else tint + max(0, between(-60, 140)) * np.maximum(noise(int(between(6, 20))) - 0.3, 0)
    rim = tuple(int(v) for v in (random.uniform(0, 50, 3) if random.random() < 0.7 else random.uniform(60, 220, 3)))
    thickness = int(between(1, 8))
    for side in -1, 1:
        outline = oval(at, (side * 0.53, down), radii, squareness)
        if is_plain:
            corners = oval(at, (side * 0.5, down), (radii[0] + 0.1, radii[1]), squareness)
            face = paint(face, corners[:: int(between(1, 7))], lens)
            continue
        face = paint(face, outline, lens, opacity)
        for line in outline, [at(0, -0.08), at(side * (0.53 - radii[0]), -0.05)], [at(side * (0.53 + radii[0]), -0.05), at(side * 1.2, -0.1)]:
            ImageDraw.Draw(face).line(line, fill=rim, width=thickness, joint="curve")
    return face


def reflect(face: Image.Image, at: Frame) -> Image.Image:
    """Adds the image of a screen to both lenses. Coatings reflect blue, violet or green, and what lies behind still shows."""
    tint = np.array(COATINGS[random.integers(len(COATINGS))]) + random.normal(0, 0.08, 3)
    x, y, radii, squareness = between(-0.12, 0.12), between(-0.12, 0.12), (between(0.1, 0.4), between(0.07, 0.28)), between(2, 6)
    glow, light = Image.new("RGB", face.size), between(30, 170) * tint * (1 + between(0, 0.6) * noise(int(between(8, 40))))
    for side in -1, 1:
        glow = paint(glow, oval(at, (side * between(0.45, 0.6) + x, y), radii, squareness), light, between(0.5, 1))
    return ImageChops.add(face, glow.filter(ImageFilter.GaussianBlur(between(0, 4))))


def draw_headscarf(face: Image.Image, at: Frame) -> Image.Image:
    opening = oval(at, (0, between(0.4, 0.5)), (between(0.9, 1.1), between(1.05, 1.25)), 2.3)
    return paint(face, opening, cloth(face, random.uniform(0, 255, 3) * between(0.1, 1)), outside=True)


def photograph(face: Image.Image) -> Image.Image:
    """Returns the face as another camera would give it to the engine."""
    for enhance, low, high in (ImageEnhance.Brightness, 0.6, 1.3), (ImageEnhance.Color, 0.5, 1.3), (ImageEnhance.Sharpness, 0, 4):
        face = enhance(face).enhance(between(low, high))
    file = io.BytesIO()
    face.filter(ImageFilter.GaussianBlur(max(0, between(-1, 1.5)))).save(file, "JPEG", quality=int(between(40, 95)))
    return Image.open(file).resize((ALIGNED, ALIGNED), Image.Resampling.BILINEAR)


def open_features(pack: str, name: str) -> Callable[[Image.Image], Array]:
    model = onnx.load_from_string(zipfile.ZipFile(pack).read("visibility.onnx"))
    model.graph.output.append(onnx.ValueInfoProto(name=name))
    options = onnxruntime.SessionOptions()
    options.intra_op_num_threads = 1
    session = onnxruntime.InferenceSession(model.SerializeToString(), options)

    def features(picture: Image.Image) -> Array:
        pixels = (np.asarray(picture.resize((SIDE, SIDE), Image.Resampling.BILINEAR)) - MEAN) / STD
        return np.asarray(session.run([name], {"input": pixels.transpose(2, 0, 1)[None].astype(np.float32)})[0].ravel(), dtype=np.float64)

    return features


def is_for_fitting(file: str) -> bool:
    """Halves the people as calibrate.Split does."""
    return hashlib.sha256(f"faces/{pathlib.Path(file).stem}".encode()).digest()[0] < 128


def list_sitters(inspected: str) -> list[Sitter]:
    """Returns the usable faces of the fitting half."""
    sitters = []
    for line in pathlib.Path(inspected).read_text().splitlines():
        picture = json.loads(line)
        if not picture.get("faces") or not is_for_fitting(picture["file"]):
            continue
        face = picture["faces"][0]
        if face["liveness"].get("obstacle") not in ("small", "blurred", "dark", "bright", "not human"):
            sitters.append(Sitter(picture["file"], face["landmarks"], face["quality"]["pose_yaw"]["value"]))
    return sitters


def draw_example(sitter: Sitter, kind: str, mask: bool) -> Image.Image:
    face, at = align(sitter.file, sitter.landmarks)
    if kind != "plain" and random.random() < 0.3:
        face = draw_headscarf(face, at)
    if mask:
        face = draw_mask(face, at)
    if kind == "glasses":
        face = draw_glasses(face, at, min(1, between(0.8, 1.1)))
    elif random.random() < {"plain": 0, "harmless": 0.6, "reflecting": 0.85, "mask": 0.15}[kind]:
        face = draw_glasses(face, at, between(0, 0.15))
    if random.random() < 0.4:  # a dim room, in which a screen is as bright as ever
        face = ImageEnhance.Brightness(face).enhance(between(0.5, 0.9))
    if random.random() < {"reflecting": 1, "glasses": 0.15, "mask": 0.1}.get(kind, 0):
        face = reflect(face, at)
    return photograph(face)


def draw_examples(sitters: list[Sitter], features: Callable[[Image.Image], Array]) -> tuple[Array, Array]:
    """Returns the features of five pictures of each person, and whether each has a mask, drawn dark glasses, and real ones."""
    x, y, real = [], [], [line.split()[0] for line in LABELS.read_text().splitlines() if line.endswith(" dark-glasses")]
    for sitter in sitters:
        is_real = pathlib.Path(sitter.file).stem in real
        for kind in "plain", "harmless", "plain" if is_real else "reflecting", "mask", "glasses":
            mask = kind == "mask" or (kind == "glasses" and random.random() < 0.15)
            x.append(features(draw_example(sitter, kind, mask)))
            y.append([mask, kind == "glasses", is_real])
    return np.array(x), np.array(y, dtype=np.float64)


def fit(x: Array, y: Array, weights: Array, freedom: float = 0.005) -> tuple[Array, float]:
    mean, deviation = x.mean(0), x.std(0) + 0.05
    model = LogisticRegression(C=freedom, max_iter=500).fit((x - mean) / deviation, y, sample_weight=weights)
    weight = model.coef_[0] / deviation
    return weight, float(model.intercept_[0] - weight @ mean)


def write_layer(out: str, rows: list[tuple[Array, float]]) -> None:
    weights, biases = zip(*rows, strict=True)
    layer = {"weight": np.round(weights, 4).tolist(), "bias": np.round(biases, 4).tolist()}
    pathlib.Path(out).write_text(json.dumps(layer, separators=(",", ":")) + "\n")


def main(inspected: str, pack: str, out: str) -> None:
    x, y = draw_examples(list_sitters(inspected), open_features(pack, "features"))
    mask, drawn, real = y.T
    # Real glasses are rare, and look different from drawn ones.
    write_layer(out, [fit(x, mask, np.ones(len(x))), fit(x, np.maximum(drawn, real), 1 + 5 * real)])


if __name__ == "__main__":
    main(*sys.argv[1:])
