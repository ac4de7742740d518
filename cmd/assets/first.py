"""Trains first.onnx, the small network that reads every printed line before the general recogniser does.

It sees only lines that this program draws: the layouts' captions, place names, dates and numbers. It drops accents, and
answers "?" for another script and for text that is upside down.

    python cmd/assets/first.py train /usr/share first.pt     35 minutes of one core
    python cmd/assets/first.py export first.pt engine/document/ocr/first.onnx

It needs torch, numpy, pillow and onnx, and Debian's iso-codes and the fonts in FAMILIES, whose licences allow any use of
what they draw. The seed is fixed.
"""

import datetime
import functools
import io
import json
import pathlib
import random
import re
import string
import sys
import time
import unicodedata
from typing import Any

import numpy as np
import torch
import torch.nn.functional as F
from PIL import Image, ImageDraw, ImageFilter, ImageFont
from torch import nn

ALPHABET = string.digits + string.ascii_letters + ".,-/:'()<? "  # class 0 is blank
HEIGHT, WIDTH, STEP = 24, 192, 4  # pixels of a line, and for each output
STRETCH = 1.4  # the engine widens a line by this factor, so that narrow letters get an output each
STEPS, BATCH, SEED = 12000, 32, 1
CAPITAL, BASELINE, PAGE = 20, 40, 60  # pixels of a drawn line: the height of an H, its foot, and the whole
FAMILIES = {  # file patterns, and how often each is drawn
    "LiberationSans-*": 8, "LiberationSerif-*": 2, "LiberationMono-*": 1, "OpenSans-*": 3, "Roboto*.ttf": 3, "Carlito-*": 1,
    "DejaVuSans*": 2, "Lato-*": 1, "PT[SNM]*": 1, "OCRB.otf": 2,
}
FOREIGN = "БГДЖЗИЛПФЦЧШЫЮЯАЕОРΔΛΣΩΘ"
MONTHS = "JAN FEB MAR APR MAY JUN JUL AUG SEP OCT NOV DEC FÉV AVR MAI JUIN JUIL AOÛT DÉC ENE AGO DIC OKT"

# Each convolution's outputs, kernel and stride. The rest add context along the line, at these dilations.
LAYERS = [(24, 3, (2, 2)), (48, 3, (2, 2)), (64, 3, (1, 1)), (96, 3, (2, 1)), (128, 3, (1, 1))]
DILATIONS = [1, 2, 3]


def new_reader() -> nn.ModuleList:
    """Returns convolutions alone, so that any width will do."""
    convolutions, channels = [], 1
    for i, (out, kernel, stride) in enumerate(LAYERS):
        convolutions.append(nn.Conv2d(channels, out, kernel, stride, (int(i < len(LAYERS) - 1), 1), bias=False))
        channels = out
    convolutions += [nn.Conv2d(channels, channels, (1, 3), 1, (0, d), (1, d), bias=False) for d in DILATIONS]
    blocks = [nn.Sequential(c, nn.BatchNorm2d(c.out_channels), nn.ReLU(inplace=True)) for c in convolutions]
    return nn.ModuleList([*blocks, nn.Conv2d(channels, 1 + len(ALPHABET), 1)])


def forward(reader: nn.ModuleList, x: torch.Tensor) -> torch.Tensor:
    x = x - x.mean((2, 3), keepdim=True)
    x = (x / (x.square().mean((2, 3), keepdim=True) + 1e-4).sqrt()).contiguous(memory_format=torch.channels_last)
    for i, block in enumerate(reader[:-1]):
        x = block(x) if i < len(LAYERS) else x + block(x)
    return reader[-1](x)[:, :, 0]


def chance(share: float) -> bool:
    return random.random() < share


@functools.cache
def label(char: str) -> str:
    base = unicodedata.normalize("NFD", char.translate(str.maketrans("ŁłØøĐđı°ºß’", "LlOoDdiooB'")))[0]
    return base if base in ALPHABET else "?"


@functools.cache
def typeface(file: str) -> ImageFont.FreeTypeFont:
    return ImageFont.truetype(file, -100 * CAPITAL / ImageFont.truetype(file, 100).getbbox("H", anchor="ls")[1])


@functools.cache
def glyph(file: str, char: str) -> tuple[np.ndarray, float]:
    """Returns a character's ink, which begins 8 pixels before its place, and its advance."""
    image = Image.new("L", (48, PAGE))
    ImageDraw.Draw(image).text((8, BASELINE), char, 255, typeface(file), anchor="ls")
    return np.asarray(image), typeface(file).getlength(char)


class Printer:
    """Draws lines such as the text detector cuts out of a photograph."""

    def __init__(self, share: pathlib.Path) -> None:
        self.fonts = [sorted(str(f) for f in (share / "fonts").rglob(p) if not re.search("Thin|Hair|Light", f.name)) for p in FAMILIES]
        layouts = sorted((pathlib.Path(__file__).parents[2] / "engine/document/layout/builtin").glob("*.yaml"))
        lists = re.findall(r"\[([^\[\]\\{]+)\]", re.sub("#.*", "", "".join(f.read_text() for f in layouts)))
        phrases = [[p.strip(" \n'") for p in each.split(",") if p.strip(" \n'")] for each in lists]
        self.captions: list[str] = [p for each in phrases for p in each]
        self.common: list[str] = [p for each in phrases if len(each) > 25 for p in each[:3] * 3 + each[3:12]]
        parts = [json.loads((share / f"iso-codes/json/iso_{part}.json").read_text())[part] for part in ("3166-2", "639-3")]
        self.names: list[str] = [row["name"] for part in parts for row in part]
        self.noise = np.random.default_rng(SEED).standard_normal((1024, 1024), np.float32)

    def phrase(self, kind: str) -> str:
        if kind == "caption":
            text = random.choice(self.common if chance(0.4) else self.captions)
            return text.upper() if chance(0.25) else text
        if kind == "name":
            text = random.choice(self.names) if chance(0.8) else "".join(random.choices(string.ascii_letters, k=random.randint(1, 8))).title()
            return text.upper() if chance(0.65) else text
        if kind == "date":
            day = datetime.date(1930, 1, 1) + datetime.timedelta(random.randrange(44000))
            month = "/".join(random.choices(MONTHS.split(), k=random.choice([1, 1, 2])))
            form = random.choice(["%d.%m.%Y"] * 3 + ["%m.%d.%Y", "%Y.%m.%d", "%d.%m.%y", f"%d {month} %Y", f"%d {month} %y"])
            return day.strftime(form).replace(".", random.choice("...//- "))
        if kind == "foreign":
            return "".join(random.choices(FOREIGN if chance(0.5) else FOREIGN.lower(), k=random.randint(3, 10)))
        letters = random.choice(["", "", string.ascii_uppercase, string.ascii_uppercase + "<" * 30, "0000--./"])
        return "".join(random.choices(string.ascii_uppercase, k=random.choice([0, 0, 1, 2])) + random.choices(string.digits * 3 + letters, k=random.randint(1, 13)))

    def text(self, kind: str) -> str:
        text = self.phrase(kind)
        if kind != "foreign" and chance(0.12):
            text = random.choice("123445789") + random.choice(["", "", "a", "b", "c", "d"]) + random.choice([".", ". ", " "]) + text
        while len(text) < 30 and chance(0.85):
            text += random.choice([" / ", "/", "/ ", " ", ": "] if kind == "caption" else [" "] * 6 + [", ", "-"]) + self.phrase(kind)
        return text[random.randrange(len(text) // 2 + 1) :] if chance(0.2) else text

    def field(self, down: int, across: int) -> np.ndarray:
        """Returns noise that changes slowly: down × across random values, stretched."""
        y, x = random.randrange(990), random.randrange(800)
        return np.asarray(Image.fromarray(self.noise[y : y + down, x : x + across]).resize((WIDTH, HEIGHT), Image.Resampling.BILINEAR))

    def ink(self, kind: str) -> tuple[np.ndarray, str]:
        family = random.choices(self.fonts[:5], k=1)[0] if kind == "foreign" else random.choices(self.fonts, list(FAMILIES.values()))[0]
        font = random.choices(family, [0.3 if re.search("Ital|Obli", f) else 1 for f in family])[0]
        high = CAPITAL / random.uniform(0.4, 0.82)
        wide = int(WIDTH / HEIGHT / STRETCH * high * min(random.lognormvariate(0.05, 0.16), 54 / high))
        page, x, truth = np.zeros((PAGE, wide + 56), np.uint8), random.uniform(0, 0.45) * high, ""
        spacing, gap = random.uniform(-0.8, 1.5) if chance(0.85) else random.uniform(1, 6), random.uniform(1, 1.5) if chance(0.8) else 3
        for char in self.text(kind):
            shape, advance = glyph(font, label(char) if "OCRB" in font else char)
            if x + advance > wide:
                break
            place = page[:, round(x) : round(x) + 48]
            np.maximum(place, shape, out=place)
            x += advance * gap + 2 * spacing if char == " " else max(advance + spacing, 0)
            truth += "?" if kind == "foreign" and char.isalpha() else label(char)
        for side in (slice(None), slice(None, None, -1)):  # the lines above and below
            if chance(0.25):
                rows = random.randint(9, 16)
                page[side][:rows] |= np.roll(page[side][BASELINE - rows : BASELINE], random.randrange(wide), 1)
        image = Image.fromarray(page).filter(ImageFilter.GaussianBlur(random.uniform(0.4, 1.3) if chance(0.6) else random.uniform(1.2, 2.7)))
        tilt, slant = random.gauss(0, 1.5) / WIDTH, random.gauss(0, 0.08)
        top = BASELINE - CAPITAL / 2 + 1 - high / 2 + random.gauss(0, 0.12) * (high - CAPITAL) - tilt * WIDTH / 2
        matrix = (wide / WIDTH, slant, 8 - slant * HEIGHT / 2, tilt, high / HEIGHT, top)
        ink = np.asarray(image.transform((WIDTH, HEIGHT), Image.Transform.AFFINE, matrix, Image.Resampling.BILINEAR), np.float32) / 255
        if kind in ("caption", "name") and chance(0.05):
            ink, truth = ink[::-1, ::-1], re.sub(r"\S", "?", truth[::-1])
        return np.minimum(ink ** random.uniform(0.7, 1.4) * random.uniform(1, 1.6), 1), " ".join(truth.split())

    def line(self) -> tuple[np.ndarray, str]:
        ink, truth = self.ink(random.choices(["caption", "name", "date", "number", "foreign"], [38, 30, 13, 16, 3])[0])
        paper = 0.7 + random.uniform(0, 0.06) * self.field(2, 4) + random.uniform(0, 0.04) * self.field(random.randint(4, 16), random.randint(16, 90))
        if chance(0.35):  # a guilloche
            waves = np.sin(random.gauss(0, 0.4) * np.arange(WIDTH) + random.gauss(0, 0.8) * np.arange(HEIGHT)[:, None] + 3 * self.field(2, 6))
            paper = paper - random.uniform(0, 0.14) * np.maximum(waves, 0) ** 2
        worn = 1 + random.uniform(0, 0.22) * self.field(random.randint(3, 14), random.randint(8, 70))
        image = paper * (1 - random.uniform(0.4, 0.9) * ink * worn) + random.uniform(0, 0.025) * self.field(HEIGHT, WIDTH // 2)
        if chance(0.15):  # a shaking hand
            image = (image + np.roll(image, (random.randint(-1, 1), random.randint(1, 3)), (0, 1))) / 2
        scale, file = random.uniform(0.5, 1.3), io.BytesIO()
        taken = Image.fromarray((255 * (1 - image if chance(0.04) else image)).clip(0, 255).astype(np.uint8))
        taken.resize((int(WIDTH * scale / STRETCH * 1.15), int(HEIGHT * scale)), Image.Resampling.LANCZOS).save(file, "JPEG", quality=random.randint(45, 95))
        return np.asarray(Image.open(file).resize((WIDTH, HEIGHT), Image.Resampling.BILINEAR), np.float32) / 255, truth


def orthogonal(update: torch.Tensor) -> torch.Tensor:
    """Evens out the singular values of an update, as the Muon optimiser does (Jordan 2024)."""
    x = update.flatten(1) / (update.norm() + 1e-7)
    for _ in range(5):
        square = x @ x.T
        x = 3.4445 * x + (2.0315 * square @ square - 4.775 * square) @ x
    return x.reshape(update.shape)


def train(share: str, path: str) -> None:
    random.seed(SEED)
    torch.manual_seed(SEED)
    torch.set_num_threads(1)
    torch.set_flush_denormal(True)
    printer, reader = Printer(pathlib.Path(share)), new_reader().to(memory_format=torch.channels_last)
    momenta = {block[0].weight: torch.zeros_like(block[0].weight) for block in reader[1:-1]}
    adam, mean = torch.optim.Adam([p for p in reader.parameters() if p not in momenta]), 0.0
    for i in range(1, STEPS + 1):
        images, texts = zip(*(printer.line() for _ in range(BATCH)))
        out = forward(reader, torch.from_numpy(np.stack(images))[:, None]).permute(2, 0, 1).log_softmax(2)
        classes = torch.tensor([1 + ALPHABET.index(c) for c in "".join(texts)])
        error = F.ctc_loss(out, classes, [WIDTH // STEP] * BATCH, [len(t) for t in texts], reduction="sum", zero_infinity=True) / len(classes)
        reader.zero_grad()
        error.backward()
        rate = min(i / 50, 1.01 - i / STEPS)
        adam.param_groups[0]["lr"] = 3e-3 * rate
        adam.step()
        with torch.no_grad():
            for weight, momentum in momenta.items():
                momentum.lerp_(weight.grad, 0.05)
                weight -= 0.015 * rate * (orthogonal(weight.grad.lerp(momentum, 0.95)) + 0.02 * weight)
        mean += error.item() / 200
        if i % 200 == 0:
            print(f"{i} of {STEPS}: loss {mean:.4f}, {time.process_time():.0f} s", flush=True)
            torch.save(reader.state_dict(), path)
            mean = 0


def export(path: str, out: str) -> None:
    """Writes what the engine runs: weights as bytes with a scale for each channel, and norms folded into them."""
    from onnx import TensorProto, helper, numpy_helper, save

    reader = new_reader()
    reader.load_state_dict(torch.load(path))
    reader.eval()
    nodes: list[Any] = []
    tensors: list[Any] = []

    def constant(value: np.ndarray) -> str:
        name = f"w{len(tensors)}"
        tensors.append(numpy_helper.from_array(value, name))
        return name

    def node(op: str, *inputs: str, **attributes: Any) -> str:
        name = "y" if op == "Softmax" else f"{op}{len(nodes)}"
        nodes.append(helper.make_node(op, inputs, [name], name=name, **attributes))
        return name

    def convolve(x: str, c: nn.Conv2d) -> str:
        w = c.weight.detach().numpy()
        scale = np.abs(w).max((1, 2, 3), keepdims=True) / 127
        weights = node("Mul", node("Cast", constant(np.round(w / scale).astype(np.int8)), to=TensorProto.FLOAT), constant(scale))
        return node("Conv", x, weights, constant(c.bias.detach().numpy()), kernel_shape=c.kernel_size, strides=c.stride, pads=c.padding * 2, dilations=c.dilation)

    at = node("Sub", "x", node("ReduceMean", "x", axes=[2, 3]))
    variance = node("ReduceMean", node("Mul", at, at), axes=[2, 3])
    at = node("Div", at, node("Sqrt", node("Add", variance, constant(np.array(1e-4, np.float32)))))
    for i, block in enumerate(reader[:-1]):
        made = node("Relu", convolve(at, nn.utils.fuse_conv_bn_eval(block[0], block[1])))
        at = made if i < len(LAYERS) else node("Add", at, made)
    at = node("Squeeze", convolve(at, reader[-1]), constant(np.array([2], np.int64)))
    node("Softmax", node("Transpose", at, perm=[0, 2, 1]), axis=-1)
    x = helper.make_tensor_value_info("x", TensorProto.FLOAT, ["lines", 1, HEIGHT, "width"])
    y = helper.make_tensor_value_info("y", TensorProto.FLOAT, ["lines", "steps", 1 + len(ALPHABET)])
    model = helper.make_model(helper.make_graph(nodes, "first", [x], [y], tensors), opset_imports=[helper.make_opsetid("", 17)], ir_version=8)
    helper.set_model_props(model, {"character": "\n".join(ALPHABET[:-1])})  # The engine adds the space.
    save(model, out)


if __name__ == "__main__":
    match sys.argv[1:]:
        case ["train", share, path]:
            train(share, path)
        case ["export", path, out]:
            export(path, out)
        case _:
            sys.exit(__doc__)
