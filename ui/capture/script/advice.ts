// Says what would improve a picture. This is only advice: the server decides whether a picture will do.
import { checkFraming, ovalIn } from "./framing";
import type { Grey, Rect } from "./pixels";

export type Advice =
  | "dark" | "bright" | "glare" | "blurred" | "steady"
  | "no_document" | "document_closer" | "document_back"
  | "no_face" | "several_faces" | "face_closer" | "face_back" | "face_centre"
  | "manual" | "good";

/** The brightness from which a pixel has lost its detail. */
const clippedLevel = 250;
/** The step in brightness that counts as an edge, and not as noise. */
const edgeStep = 14;

/** The sharpness below which print is blurred, in a picture whose longer side has about 480 pixels. */
const leastSharpness = 0.25;

interface Look {
  mean: number;
  /** The fraction of clipped pixels. */
  clipped: number;
  /** The fraction of pixels on an edge. */
  detail: number;
  /** The energy of the Laplacian over that of the gradient, on edges. Unlike the Laplacian alone, it does not depend on contrast. */
  sharpness: number;
  /** The mean change since the picture before. */
  motion: number;
}

function look({ width, height, luma }: Grey, part: Rect, before?: Grey): Look {
  const old = before?.width === width && before.height === height ? before.luma : luma;
  let [n, sum, clipped, edges, gradients, laplacians, change] = [0, 0, 0, 0, 0, 0, 0];
  for (let y = Math.max(1, Math.round(part.y)); y < Math.min(height - 1, part.y + part.height); y++) {
    for (let x = Math.max(1, Math.round(part.x)); x < Math.min(width - 1, part.x + part.width); x++) {
      const i = y * width + x;
      const gradient = (luma[i + 1] - luma[i - 1]) ** 2 + (luma[i + width] - luma[i - width]) ** 2;
      n++;
      sum += luma[i];
      change += Math.abs(luma[i] - old[i]);
      if (luma[i] >= clippedLevel) clipped++;
      if (gradient < edgeStep ** 2) continue;
      edges++;
      gradients += gradient;
      laplacians += (4 * luma[i] - luma[i - 1] - luma[i + 1] - luma[i - width] - luma[i + width]) ** 2;
    }
  }
  n ||= 1;
  return { mean: sum / n, clipped: clipped / n, detail: edges / n, sharpness: laplacians / (gradients || 1), motion: change / n };
}

function centred({ width, height }: Grey, partWidth: number, partHeight: number): Rect {
  return { x: (width - partWidth) / 2, y: (height - partHeight) / 2, width: partWidth, height: partHeight };
}

/**
 * Returns the distance from the centre to the outermost straight edge in the direction (dx, dy), or 0 if there is none.
 * The edge must be about `length` long, and may be tilted by 9 degrees.
 */
function outermostEdge({ width, height, luma }: Grey, dx: number, dy: number, length: number): number {
  const [samples, reach] = [24, 2];
  const at = (out: number, along: number): number => luma[Math.round(height / 2 + dy * out + dx * along) * width + Math.round(width / 2 + dx * out + dy * along)];
  const limit = (dx ? width : height) / 2 - reach - 1;
  for (let distance = Math.floor(limit); distance > length / 4; distance--) {
    for (let slope = -0.16; slope < 0.17; slope += 0.04) {
      let steps = 0; // up counts against down, so that print and texture cancel out
      for (let i = 0; i < samples; i++) {
        const along = length * (i / (samples - 1) - 0.5);
        const out = distance + slope * along;
        const step = out > limit ? 0 : at(out + reach, along) - at(out - reach, along);
        if (Math.abs(step) >= edgeStep) steps += Math.sign(step);
      }
      if (Math.abs(steps) >= 0.8 * samples) return distance;
    }
  }
  return 0;
}

/** Compares a document's edges with the guide that the page draws. */
function documentFit(picture: Grey, guide: Rect): Advice | undefined {
  const [left, right] = [-1, 1].map((dx) => outermostEdge(picture, dx, 0, 0.35 * guide.height) / (guide.width / 2));
  const [top, bottom] = [-1, 1].map((dy) => outermostEdge(picture, 0, dy, 0.35 * guide.width) / (guide.height / 2));
  const filled = 0.7;
  // The top edge may be missing, because there a passport has its fold.
  if (Math.min(left, right, bottom) > 0.5 && left + right >= 2 * filled) return undefined;
  const margin = (picture.width - guide.width) / 2;
  const isPrintedAt = (x: number): boolean => look(picture, { ...guide, x, width: margin }).detail > 0.05;
  if (Math.max(top, bottom) > 1 && isPrintedAt(0) && isPrintedAt(picture.width - margin)) return "document_back";
  return Math.min(left, right, top, bottom) > 0 && Math.max(left, right, top, bottom) < filled + 0.1 ? "document_closer" : "no_document";
}

/** Reports whether a whole picture is blurred, wherever in it the document lies. */
export function isBlurred(picture: Grey): boolean {
  return look(picture, centred(picture, 0.9 * picture.width, 0.9 * picture.height)).sharpness < leastSharpness;
}

/** Returns the most urgent advice on the visible part of a frame that should show a document. */
export function adviseOnDocument(picture: Grey, before?: Grey): Advice {
  const ratio = 1.5;
  const width = 0.85 * Math.min(picture.width, ratio * picture.height);
  const guide = centred(picture, width, width / ratio);
  // The middle of the guide, so that neither a dark table nor a lamp behind the document counts.
  const { mean, clipped, detail, sharpness, motion } = look(picture, centred(picture, 0.7 * guide.width, 0.7 * guide.height), before);
  if (clipped > 0.5) return "bright";
  const fit = documentFit(picture, guide);
  if (mean < 80 && fit !== "document_closer") return "dark";
  if (fit) return fit;
  if (clipped > 0.05) return "glare";
  if (motion > 14) return "steady";
  return detail < 0.02 || sharpness < leastSharpness ? "blurred" : "good";
}

/**
 * Returns the most urgent advice on a whole frame that should show a face. The faces are in the picture's
 * pixels, largest first. Without them it can only advise on light.
 */
export function adviseOnFace(picture: Grey, faces: Rect[] | undefined, before?: Grey): Advice {
  const oval = ovalIn(picture);
  const { mean, clipped, motion } = look(picture, faces?.[0] ?? centred(picture, oval.width, oval.height), before);
  if (mean < 35) return "dark"; // far lower than for paper, so that dark skin in good light passes
  if (clipped > 0.25) return "bright";
  if (!faces) return "manual";
  return checkFraming(picture, faces) ?? (motion > 12 ? "steady" : "good");
}
