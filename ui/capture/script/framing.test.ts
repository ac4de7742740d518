import { equal, ok } from "node:assert/strict";
import { test } from "node:test";
import { checkFraming, ovalIn, previewScale, type Size } from "./framing";
import type { Rect } from "./pixels";

const phone: Size = { width: 960, height: 1280 };
const frames: Size[] = [phone, { width: 720, height: 1280 }, { width: 1280, height: 960 }, { width: 1280, height: 720 }];

/** Returns a face in the middle of a frame, whose size is relative to the oval's. */
function faceIn(frame: Size, size: number): Rect {
  const oval = ovalIn(frame);
  const [width, height] = [size * oval.width, size * oval.height];
  return { x: (frame.width - width) / 2, y: (frame.height - height) / 2, width, height };
}

test("a face that fits the oval needs no advice", () => {
  for (const frame of frames) {
    for (const size of [0.7, 1, 1.15]) equal(checkFraming(frame, [faceIn(frame, size)]), undefined, `${size} of the oval in ${JSON.stringify(frame)}`);
  }
});

test("a face that does not fit gets its advice", () => {
  for (const frame of frames) {
    equal(checkFraming(frame, []), "no_face");
    equal(checkFraming(frame, [faceIn(frame, 1.3)]), "face_back");
    equal(checkFraming(frame, [faceIn(frame, 0.5)]), "face_closer");
    equal(checkFraming(frame, [{ ...faceIn(frame, 1), x: 0 }]), "face_centre");
    equal(checkFraming(frame, [{ ...faceIn(frame, 1), y: 0 }]), "face_centre");
  }
});

test("the largest face that passes leaves the surroundings that liveness needs", () => {
  for (const frame of frames) {
    const { width, height } = faceIn(frame, 1.26);
    equal(checkFraming(frame, [faceIn(frame, 1.26)]), "face_back");
    ok(width <= 0.55 * frame.width && height <= 0.55 * frame.height, `${width} by ${height} in ${JSON.stringify(frame)}`);
  }
});

test("a bystander is judged by the square root of the area", () => {
  const face = faceIn(phone, 1);
  const beside = (wide: number, high: number): Rect => ({ x: 0, y: 0, width: wide * face.width, height: high * face.height });
  equal(checkFraming(phone, [face, beside(0.59, 0.59)]), undefined);
  equal(checkFraming(phone, [face, beside(0.4, 0.8)]), undefined, "a face in profile is high, but small");
  equal(checkFraming(phone, [face, beside(0.61, 0.61)]), "several_faces");
});

test("every preview shows the whole oval", () => {
  const previews: Size[] = [{ width: 350, height: 208 }, { width: 504, height: 208 }, { width: 310, height: 272 }, { width: 280, height: 640 }];
  for (const frame of frames) {
    for (const preview of previews) {
      const [oval, scale] = [ovalIn(frame), previewScale(frame, preview)];
      ok(scale * oval.width < preview.width && scale * oval.height < preview.height, JSON.stringify({ frame, preview }));
    }
  }
});

test("the frame covers a preview that has room for the oval", () => {
  equal(previewScale(phone, { width: 480, height: 400 }), 0.5);
});
