"""Learns zone.onnx, the network that reads lines of machine-readable zones.

It sees only lines that this program draws, in the OCR-B of engine/document/mrzscan/ocrb.png:
whole and partly hidden ones, in the light, the distortion and the compression that
photographs have. A character that something covers is blank in the truth, so that the
network learns to say nothing instead of guessing.

    python cmd/assets/zone.py learn zone.pt     25 minutes of one core
    python cmd/assets/zone.py export zone.pt cmd/assets/zone.onnx

It needs torch, numpy, pillow and onnx. The seed is fixed.
"""

import math
import pathlib
import sys
import time

import numpy as np
import torch
import torch.nn.functional as F
from PIL import Image
from torch import nn

ALPHABET = "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZ<"
FILLER, PAPER = ALPHABET.index("<"), len(ALPHABET)
HEIGHT, WIDTH = 32, 320  # of a line, or a part of one, in pixels
STEP = 4  # pixels for each output
STEPS, BATCH, RATE, SEED = 5000, 48, 4e-3, 1

# How lines are drawn: a cell is PITCH wide and half as high again. Each character is
# there in so many weights, from light print to bold.
PITCH, WEIGHTS = 24, 9
CELL = PITCH * 3 // 2
MARGIN = 68  # above and below the line, for its neighbours


class Reader(nn.Module):
    """Convolutions alone, so that any width will do. Output 0 is blank."""

    def __init__(self):
        super().__init__()

        def conv(i, o, kernel, stride, pad):
            return [nn.Conv2d(i, o, kernel, stride, pad, bias=False), nn.BatchNorm2d(o), nn.ReLU()]

        self.body = nn.Sequential(
            *conv(1, 16, 3, 2, 1),
            *conv(16, 32, 3, 2, 1),
            *conv(32, 64, 3, 1, 1),
            *conv(64, 64, 3, (2, 1), 1),
            *conv(64, 96, 3, (2, 1), 1),
            *conv(96, 128, (2, 3), 1, (0, 1)),
            nn.Conv2d(128, 1 + len(ALPHABET), 1),
        )

    def forward(self, x):
        x = x - x.mean((2, 3), keepdim=True)
        x = x / (x.square().mean((2, 3), keepdim=True) + 1e-4).sqrt()
        return self.body(x.contiguous(memory_format=torch.channels_last))[:, :, 0]


# One random number for each of n lines, as n × 1 × 1.
def between(n, low, high):
    return low + (high - low) * torch.rand(n, 1, 1)


def some(n, share):
    return (torch.rand(n, 1, 1) < share).float()


def gauss(n, sigma):
    return sigma * torch.randn(n, 1, 1)


def smooth(n, h, w, down, across):
    """Noise that changes slowly: down × across random values, stretched."""
    return F.interpolate(torch.randn(n, 1, down, across), (h, w), mode="bilinear", align_corners=False)[:, 0]


def blur(x, sigma):
    r = torch.arange(-4, 5.0)
    k = torch.exp(-(r**2) / (2 * sigma.reshape(-1, 1) ** 2))
    k = k / k.sum(1, keepdim=True)
    x = F.conv2d(x[None], k[:, None, None, :], padding=(0, 4), groups=len(x))
    return F.conv2d(x, k[:, None, :, None], padding=(4, 0), groups=len(k))[0]


def characters():
    """The cells of all characters and of paper, in each weight."""
    image = Image.open(pathlib.Path(__file__).parents[2] / "engine/document/mrzscan/ocrb.png").convert("L")
    ink = 1 - torch.from_numpy(np.asarray(image, np.float32)) / 255
    ink = F.interpolate(ink[None, None], (CELL, PITCH * PAPER), mode="bilinear", antialias=True, align_corners=False)
    cells = ink[0, 0].reshape(CELL, PAPER, PITCH).permute(1, 0, 2)
    cells = torch.cat([cells, torch.zeros(1, CELL, PITCH)])
    return torch.stack([blur(cells, torch.full((len(cells), 1, 1), s)) for s in torch.linspace(0.4, 2, WEIGHTS).tolist()])


def texts(n, length):
    """Digits, letters, both, runs of one character, and fillers at the end."""
    t = torch.randint(0, len(ALPHABET), (n, length))
    kind = torch.rand(n, 1)
    t = torch.where(kind < 0.25, torch.randint(0, 10, (n, length)), t)
    t = torch.where((kind >= 0.25) & (kind < 0.45), torch.randint(10, FILLER, (n, length)), t)
    again = torch.rand(n, length) < 0.25
    for i in range(1, length):
        t[:, i] = torch.where(again[:, i], t[:, i - 1], t[:, i])
    end = torch.randint(0, 2 * length, (n, 1))
    rest = (torch.arange(length)[None] >= end) & (torch.rand(n, length) < 0.6)
    return torch.where(rest, FILLER, t)


COSINES = torch.tensor(
    [[math.sqrt((1 if i == 0 else 2) / 8) * math.cos((2 * j + 1) * i * math.pi / 16) for j in range(8)] for i in range(8)]
)


def compress(x, step):
    """What JPEG does to a picture: rounded waves in squares of 8 × 8."""
    n, h, w = x.shape
    waves = COSINES @ x.reshape(n, h // 8, 8, w // 8, 8).transpose(2, 3) @ COSINES.T
    q = step[:, :, :, None, None] * (1 + torch.arange(8.0)[:, None] + torch.arange(8.0)[None])
    return (COSINES.T @ (torch.round(waves / q) * q) @ COSINES).transpose(2, 3).reshape(n, h, w)


def lines(cells, n):
    """Draws n lines. Returns the pictures, and for each output the character (0: blank),
    where it must be read, where it may be, and which outputs count."""
    length = WIDTH // 12  # as many as fit when they are small
    text = texts(n, length)
    at = torch.arange(length)[None]
    begin = (torch.rand(n, 1) < 0.3).long()
    end = torch.randint(length // 3, 3 * length, (n, 1))
    text = torch.where((at >= end) | (at < begin), PAPER, text)

    # The printed page: the line, and often its neighbours.
    weight = torch.randint(0, WEIGHTS, (n, 1))

    def strip(t):
        return cells[weight, t].permute(0, 2, 1, 3).reshape(n, CELL, -1)

    page = torch.zeros(n, 2 * MARGIN + CELL, length * PITCH)
    page[:, MARGIN : MARGIN + CELL] = strip(text)
    gap = int(PITCH * (2.2 + 0.6 * torch.rand(())))
    near = some(n, 0.7)
    for top in (MARGIN - gap, MARGIN + gap):
        page[:, top : top + CELL] = strip(texts(n, length)) * near

    # Where the camera sees it: size, place, slant, waves of the paper.
    high = torch.where(torch.rand(n, 1, 1) < 0.75, between(n, 16, 23), between(n, 13, 31))  # of a capital, in pixels
    ky = PITCH * 0.98 / high
    kx = ky * torch.exp(gauss(n, 0.12)).clamp(0.7, 1.35)
    u = torch.arange(WIDTH, dtype=torch.float)[None, None]
    v = (torch.arange(HEIGHT, dtype=torch.float) - HEIGHT / 2 + 0.5)[None, :, None]
    bend = between(n, -1, 1) * 0.12 * kx * u * (u - WIDTH) / WIDTH
    left = between(n, -0.5, 0.9) * PITCH
    x = left + kx * u + bend + v * gauss(n, 0.08)
    slack = (HEIGHT - high).clamp(min=1.5) / 2
    curve = between(n, -1, 1) * 1.5 * ((u / WIDTH * 2 - 1) ** 2 - 0.5)
    y = MARGIN + CELL / 2 + ky * (v + between(n, -0.8, 0.8) * slack + gauss(n, 0.012) * (u - WIDTH / 2) + curve)
    x = x + smooth(n, HEIGHT, WIDTH, 3, 40) * 0.05 * PITCH * some(n, 0.6)
    y = y + smooth(n, HEIGHT, WIDTH, 3, 40) * 0.05 * PITCH * some(n, 0.6)
    grid = torch.stack([(2 * x + 1) / page.shape[2] - 1, (2 * y + 1) / page.shape[1] - 1], -1)
    soft = F.grid_sample(page[:, None], grid, align_corners=False)[:, 0]
    ink = torch.sigmoid((soft - between(n, 0.22, 0.62)) * between(n, 6, 25))

    # Paper, its pattern, the light, faded ink.
    paper = between(n, 0.55, 1) * (1 + 0.12 * smooth(n, HEIGHT, WIDTH, 2, 6) * some(n, 0.5))
    paper = paper + 0.07 * smooth(n, HEIGHT, WIDTH, 16, 160) * some(n, 0.5)
    waves = torch.sin(gauss(n, 0.5) * u + gauss(n, 0.5) * v + 3 * smooth(n, HEIGHT, WIDTH, 2, 8))
    paper = paper + between(n, 0, 0.12) * some(n, 0.5) * waves
    dark = between(n, 0, 0.45) * paper.mean((1, 2), keepdim=True)
    faded = (1 + 0.35 * smooth(n, HEIGHT, WIDTH, 4, 60) * some(n, 0.3)).clamp(0.4, 1)
    image = paper + (dark - paper) * ink * faded

    # Something covers a few characters.
    centre, half, hidden = between(n, 0, WIDTH), between(n, 0.3, 2.2) * PITCH / kx, some(n, 0.2)
    cover = hidden * ((u - centre).abs() < half).float()
    image = image * (1 - cover) + cover * (between(n, 0, 1.1) + 0.05 * smooth(n, HEIGHT, WIDTH, 8, 80))

    # The camera and the file.
    image = blur(image, torch.where(torch.rand(n, 1, 1) < 0.6, between(n, 0.2, 0.8), between(n, 0.6, 1.9)))
    image = image + torch.randn_like(image) * between(n, 0, 0.07) * some(n, 0.7)
    image = torch.where(some(n, 0.4) > 0, compress(image, between(n, 0.01, 0.12)), image)
    threshold = image.mean((1, 2), keepdim=True) * between(n, 0.75, 1.0)
    image = torch.where(some(n, 0.15) > 0, (image > threshold).float(), image)
    image = torch.where(some(n, 0.03) > 0, 1 - image, image)

    # The truth at each output.
    middle = torch.arange(WIDTH // STEP, dtype=torch.float) * STEP + (STEP - 1) / 2
    cell = (left + kx * middle + bend[:, :, (STEP - 1) // 2 :: STEP])[:, 0] / PITCH - 0.5
    wide = PITCH / kx[:, 0]  # of a cell, in pixels
    nearest = cell.round().long()
    off = (cell - nearest).abs() * wide / STEP
    inside = (nearest >= 0) & (nearest < length)
    char = torch.where(inside, torch.gather(text, 1, nearest.clamp(0, length - 1)), PAPER)
    label = torch.where(char == PAPER, 0, char + 1)
    beyond = (middle[None] - centre[:, 0]).abs() - half[:, 0]  # the cover's edge
    covered = hidden[:, 0] > 0
    label = torch.where(covered & (beyond < 0), 0, label)
    must = (off <= 0.6) & (label > 0)
    may = (off <= 1.0) & (label > 0) & ~must
    cut = (covered & (beyond.abs() < 0.8 * wide)) | (middle[None] < 0.45 * wide) | (middle[None] > WIDTH - 0.45 * wide)
    return image[:, None].clamp(-0.2, 1.3), label, must, may, ~cut


def loss(out, label, must, may, counts):
    p = out.log_softmax(1)
    blank, char = p[:, 0], p.gather(1, label[:, None])[:, 0]
    each = torch.where(must, char, torch.where(may, torch.logaddexp(char, blank), blank))
    return -(each * counts).sum() / (must & counts).sum().clamp(min=1)


def learn(path):
    torch.manual_seed(SEED)
    torch.set_num_threads(1)
    cells, reader = characters(), Reader().to(memory_format=torch.channels_last)
    optimiser = torch.optim.AdamW(reader.parameters(), RATE, weight_decay=1e-2)

    def rate(i):  # it rises at first, then falls as a cosine does
        return min(1, (i + 1) / 100) * 0.5 * (1 + math.cos(math.pi * i / STEPS)) + 0.002

    schedule = torch.optim.lr_scheduler.LambdaLR(optimiser, rate)
    mean = 0
    for i in range(STEPS):
        with torch.no_grad():
            images, *truth = lines(cells, BATCH)
        error = loss(reader(images), *truth)
        optimiser.zero_grad()
        error.backward()
        nn.utils.clip_grad_norm_(reader.parameters(), 2.0)
        optimiser.step()
        schedule.step()
        mean = 0.98 * mean + 0.02 * error.item()
        if (i + 1) % 100 == 0:
            print(f"{i + 1} of {STEPS}: loss {mean / (1 - 0.98 ** (i + 1)):.4f}, {time.process_time():.0f} s", flush=True)
            torch.save(reader.state_dict(), path)


def export(path, out):
    """Writes what the engine runs: weights as half floats, norms folded into them."""
    from onnx import TensorProto, helper, numpy_helper, save

    reader = Reader()
    reader.load_state_dict(torch.load(path))
    reader.eval()
    nodes, tensors = [], []

    def weights(name, value):
        tensors.append(numpy_helper.from_array(value.numpy().astype(np.float16), name + "/half"))
        nodes.append(helper.make_node("Cast", [name + "/half"], [name], to=TensorProto.FLOAT))
        return name

    def node(op, inputs, out, **attributes):
        nodes.append(helper.make_node(op, inputs, [out], name=out, **attributes))
        return out

    tensors.append(numpy_helper.from_array(np.float32(1e-4), "least"))
    tensors.append(numpy_helper.from_array(np.array([2], np.int64), "rows"))
    node("ReduceMean", ["x"], "mean", axes=[2, 3])
    node("Sub", ["x", "mean"], "centred")
    node("Mul", ["centred", "centred"], "squares")
    node("ReduceMean", ["squares"], "variance", axes=[2, 3])
    node("Add", ["variance", "least"], "above")
    node("Sqrt", ["above"], "spread")
    at = node("Div", ["centred", "spread"], "even")
    layers = list(reader.body)
    for i, layer in enumerate(layers):
        if not isinstance(layer, nn.Conv2d):
            continue
        w, name = layer.weight.detach().double(), f"conv{i // 3}"
        if last := i == len(layers) - 1:
            # The dictionary ends with a space, which is never read.
            w = torch.cat([w, torch.zeros(1, *w.shape[1:])])
            b = torch.cat([layer.bias.detach().double(), torch.tensor([-60.0])])
        else:
            norm = layers[i + 1]
            scale = norm.weight.detach().double() / (norm.running_var.double() + norm.eps).sqrt()
            w, b = w * scale[:, None, None, None], norm.bias.detach().double() - norm.running_mean.double() * scale
        pads = [*layer.padding, *layer.padding]
        at = node("Conv", [at, weights(name + "/w", w), weights(name + "/b", b)], name, kernel_shape=[*layer.kernel_size], strides=[*layer.stride], pads=pads)
        if not last:
            at = node("Relu", [at], name + "/relu")
    node("Squeeze", [at, "rows"], "flat")
    node("Transpose", ["flat"], "steps", perm=[0, 2, 1])
    node("Softmax", ["steps"], "y", axis=-1)
    x = helper.make_tensor_value_info("x", TensorProto.FLOAT, [1, 1, HEIGHT, "width"])
    y = helper.make_tensor_value_info("y", TensorProto.FLOAT, [1, "steps", len(ALPHABET) + 2])
    model = helper.make_model(helper.make_graph(nodes, "zone", [x], [y], tensors), opset_imports=[helper.make_opsetid("", 17)], ir_version=8, producer_name="gatehouse")
    helper.set_model_props(model, {"character": "\n".join(ALPHABET)})
    save(model, out)


if __name__ == "__main__":
    match sys.argv[1:]:
        case ["learn", path]:
            learn(path)
        case ["export", path, out]:
            export(path, out)
        case _:
            sys.exit(__doc__)
