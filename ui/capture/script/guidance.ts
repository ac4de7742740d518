import { adviseOnDocument, adviseOnFace, type Advice } from "./advice";
import type { Camera } from "./camera";
import type { Detector } from "./detector";
import { toGrey, type Grey, type Rect } from "./pixels";
import { sleep } from "./wait";

export type { Advice };

const lookEveryMs = 150;
/** How long a picture must stay good before the shutter fires. */
const goodForMs = 800;
/** How long advice stays, so that it can be read, or spoken by a screen reader. */
const readingMs = 1000;
/** How long the customer hears only advice. After that, every other turn suggests the button. */
const patienceMs = 20_000;
const turnMs = 4000;
/** How long the detector may stay silent, while it loads or on a slow phone, before guidance goes on without it. */
const detectorMs = 3000;

export interface GuideOptions {
  detector?: Detector;
  signal: AbortSignal;
  /** Is called when the advice changes. */
  advise(advice: Advice): void;
}

/** Returns a function that looks at the current frame. That returns undefined while it waits for the detector. */
function newAdviser(camera: Camera, detector?: Detector): () => Advice | undefined {
  let before: Grey | undefined;
  let faces: Rect[] | undefined;
  let heardAt = performance.now();
  return () => {
    const part = camera.subject === "document" ? camera.visible : camera.frame;
    const [picture, old] = [toGrey(camera.sample(camera.subject === "document" ? 480 : 160, part)), before];
    before = picture;
    if (camera.subject === "document") return adviseOnDocument(picture, old);

    void detector?.detect(camera).then((found) => {
      if (found) [faces, heardAt] = [found, performance.now()];
    });
    if (!detector || detector.hasFailed || performance.now() - heardAt > detectorMs) return adviseOnFace(picture, undefined, old);
    const k = picture.width / part.width;
    const scaled = faces?.map((f) => ({ x: k * f.x, y: k * f.y, width: k * f.width, height: k * f.height }));
    return scaled && adviseOnFace(picture, scaled, old);
  };
}

/** Gives one advice at a time, and resolves when it is time for the shutter. It waits while the camera is not live. */
export async function guide(camera: Camera, { detector, signal, advise }: GuideOptions): Promise<void> {
  let adviser: (() => Advice | undefined) | undefined;
  let [current, shown]: (Advice | undefined)[] = [];
  let [startedAt, changedAt, shownAt] = [0, 0, -Infinity];
  for (;;) {
    await sleep(lookEveryMs, signal);
    const now = performance.now();
    if (camera.state !== "live" || camera.frame.width === 0) {
      adviser = current = undefined;
      continue;
    }
    if (!adviser) [adviser, startedAt] = [newAdviser(camera, detector), now];
    const advice = adviser();
    if (advice !== current) {
      [current, changedAt] = [advice, now]; // it is shown only if the next look agrees
      continue;
    }
    const waited = now - startedAt - patienceMs;
    const next = advice !== "good" && waited > 0 && waited % (2 * turnMs) < turnMs ? "manual" : advice;
    if (next && next !== shown && now - shownAt >= readingMs) {
      [shown, shownAt] = [next, now];
      advise(next);
    }
    if (advice === "good" && shown === "good" && now - changedAt >= goodForMs) return;
  }
}
