// Says where a face belongs in the camera's frame. The server gets the whole frame, however little of it the preview shows.
import type { Rect } from "./pixels";

export interface Size {
  width: number;
  height: number;
}

export type Framing = "no_face" | "several_faces" | "face_back" | "face_centre" | "face_closer";

/** This is face.BystanderSize in engine/face, and a test compares the two. */
const bystanderSize = 0.6;
/** The oval's width over its height, as the page draws it. The detector's boxes have about the same shape. */
const ovalShape = 216 / 280;
/** The most of the frame's width and height that the oval takes. Passive liveness looks at a square twice as large as the face. */
const ovalShare = 0.4;
/** The range of a face's height, from brow to chin, relative to the oval's. It allows for fitting either the face or the whole head. */
const [smallestFace, largestFace] = [0.6, 1.25];
/** How far a face may be from the oval's centre, relative to the oval's height. */
const largestOffset = 0.25;
/** The most of the preview's width and height that the oval may take. The rest is for the challenge's arrows. */
const largestOval = 0.78;

/** Returns the size of the oval, which lies in the middle of the frame. */
export function ovalIn(frame: Size): Size {
  const height = ovalShare * Math.min(frame.height, frame.width / ovalShape);
  return { width: ovalShape * height, height };
}

/** Returns the scale at which a preview shows the frame. The frame covers the preview, unless that would cut off the oval. */
export function previewScale(frame: Size, preview: Size): number {
  const oval = ovalIn(frame);
  const covering = Math.max(preview.width / frame.width, preview.height / frame.height);
  return Math.min(covering, (largestOval * preview.width) / oval.width, (largestOval * preview.height) / oval.height);
}

/** Returns the main face, which is the first and largest, with those that are not clearly smaller, as face.Foreground does. */
function foreground(faces: Rect[]): Rect[] {
  const size = ({ width, height }: Rect): number => Math.sqrt(width * height);
  return faces.filter((face) => size(face) >= bystanderSize * size(faces[0]));
}

/** Returns what is wrong with the faces in a frame, if anything. They are in its pixels, largest first. */
export function checkFraming(frame: Size, faces: Rect[]): Framing | undefined {
  const [face, other] = foreground(faces);
  if (!face) return "no_face";
  if (other) return "several_faces";

  const oval = ovalIn(frame);
  const across = Math.abs(face.x + face.width / 2 - frame.width / 2);
  const down = Math.abs(face.y + face.height / 2 - frame.height / 2);
  if (face.height > largestFace * oval.height) return "face_back";
  if (Math.max(across, down) > largestOffset * oval.height) return "face_centre";
  return face.height < smallestFace * oval.height ? "face_closer" : undefined;
}
