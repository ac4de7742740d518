// The Worker that runs a model, so that the page never stalls. Its first message is the model's URL, and every later one
// a picture. It answers each with the detector's faces or the mesh's values, or with null if it has failed.
import { execute } from "./executor";
import { readGraph, type Graph } from "./onnx";
import type { Rect } from "./pixels";
import { loadWeights } from "./weights";

// These are the server's values (engine/face/detect.go), so that both see the same faces.
const [inputWidth, inputHeight] = [320, 240];
const minScore = 0.7;
const maxOverlap = 0.3;

function overlap(a: Rect, b: Rect): number {
  const width = Math.max(0, Math.min(a.x + a.width, b.x + b.width) - Math.max(a.x, b.x));
  const height = Math.max(0, Math.min(a.y + a.height, b.y + b.height) - Math.max(a.y, b.y));
  return (width * height) / (a.width * a.height + b.width * b.height - width * height);
}

/** Returns the faces in a picture that fits the model's input, largest first, in fractions of its sides. */
function detect(graph: Graph, { width, height, data: rgba }: ImageData): Rect[] {
  const [left, top, plane] = [(inputWidth - width) >> 1, (inputHeight - height) >> 1, inputWidth * inputHeight];
  const data = new Float32Array(3 * plane); // zero is grey
  for (let y = 0; y < height; y++) {
    for (let x = 0; x < width; x++) {
      for (let c = 0; c < 3; c++) data[c * plane + (top + y) * inputWidth + left + x] = (rgba[4 * (y * width + x) + c] - 127) / 128;
    }
  }
  const [scores, boxes] = execute(graph, { dims: [1, 3, inputHeight, inputWidth], data }, ["scores", "boxes"]);
  const found: [score: number, box: Rect][] = [];
  for (let i = 0; i < scores.dims[1]; i++) {
    if (scores.data[2 * i + 1] <= minScore) continue;
    const [x1, y1, x2, y2] = boxes.data.subarray(4 * i, 4 * i + 4).map((v, k) => (k % 2 ? (v * inputHeight - top) / height : (v * inputWidth - left) / width));
    found.push([scores.data[2 * i + 1], { x: x1, y: y1, width: x2 - x1, height: y2 - y1 }]);
  }
  const faces: Rect[] = [];
  for (const [, box] of found.sort(([a], [b]) => b - a)) {
    if (faces.every((face) => overlap(face, box) <= maxOverlap)) faces.push(box);
  }
  return faces.sort((a, b) => b.width * b.height - a.width * a.height);
}

/** Returns x, y and z of each point of the mesh in a square picture, and then the logit that it shows a face. */
function fitMesh(graph: Graph, { width, data: rgba }: ImageData): number[] {
  const data = new Float32Array(3 * width * width);
  for (let i = 0; i < data.length; i++) data[i] = rgba[i + Math.floor(i / 3)] / 255;
  const [points, presence] = execute(graph, { dims: [1, width, width, 3], data }, ["conv2d_21", "conv2d_31"]);
  return [...points.data, presence.data[0]];
}

async function load(url: string): Promise<Graph> {
  const weights = await loadWeights(url);
  return readGraph(new Uint8Array(await weights.arrayBuffer()));
}

let graph: Graph;

self.onmessage = async ({ data }: MessageEvent<string | ImageData>): Promise<void> => {
  try {
    if (typeof data === "string") graph = await load(data);
    const run = graph.operations.some((o) => o.output === "scores") ? detect : fitMesh;
    self.postMessage(typeof data === "string" ? [] : run(graph, data));
  } catch (error) {
    console.warn("The model has failed:", error);
    self.postMessage(null);
  }
};
