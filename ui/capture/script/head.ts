// Follows the customer's head during the challenge, to tell them how they are doing. The server alone decides what counts.
import type { Camera } from "./camera";
import { Model, type Detector } from "./detector";
import type { Rect } from "./pixels";
import { sleep } from "./wait";

export type Movement = "turn_left" | "turn_right" | "look_up" | "come_closer";
export type Feedback = "" | "further" | "other_way" | "done";

/** Pose is as in engine/challenge/movement.go, from which the limits below come too. */
export interface Pose {
  yaw: number;
  pitch: number;
  size: number;
}

const [minTurn, minLookUp, minApproach, restingYaw] = [12, 11, 1.15, 6];
const [inputSide, margin, minPresence] = [192, 1.5, 4];

function square(x: number, y: number, side: number): Rect {
  return { x: x - side / 2, y: y - side / 2, width: side, height: side };
}

/** Head runs the face mesh on the part of the frame where the face was last. */
export class Head extends Model<number[]> {
  private crop?: Rect;

  constructor(
    workerURL: string,
    modelURL: string,
    private readonly detector: Detector,
  ) {
    super(workerURL, modelURL);
  }

  /** Returns the pose in the current frame, or undefined if the model is not ready or has lost the face. */
  async look(camera: Camera): Promise<Pose | undefined> {
    const box = this.detector.last;
    const isNew = !this.crop;
    const crop = this.crop ?? (box && square(box.x + box.width / 2, box.y + box.height / 2, (margin * box.height) / 1.1));
    const values = crop && (await this.run(() => camera.sample(inputSide, crop, true)));
    if (!crop || !values) return undefined;
    if ((values.pop() ?? 0) < minPresence) {
      this.crop = undefined;
      await this.detector.detect(camera);
      return undefined;
    }
    const axes = [0, 1, 2].map((axis) => values.filter((_, i) => i % 3 === axis).map((v) => (v * crop.width) / inputSide));
    const [[left, right], [top, bottom]] = axes.map((v) => [Math.min(...v), Math.max(...v)]);
    this.crop = square(crop.x + (left + right) / 2, crop.y + (top + bottom) / 2, margin * Math.max(right - left, bottom - top));
    if (isNew) return this.look(camera); // the detector's box fits less well

    const mean = (v: number[]): number => v.reduce((a, b) => a + b) / v.length;
    /** Returns the angle by which the line between two groups of points runs away from the camera. */
    const recede = (from: number[], to: number[]): number => {
      const [x, y, z] = axes.map((v) => mean(to.map((i) => v[i])) - mean(from.map((i) => v[i])));
      return (180 / Math.PI) * Math.atan2(z, Math.hypot(x, y));
    };
    const size = Math.sqrt(axes.reduce((sum, v) => sum + mean(v.map((a) => a * a)) - mean(v) ** 2, 0));
    return { yaw: recede([33, 234], [263, 454]), pitch: recede([152], [10]), size };
  }
}

/** Returns how far a pose is into each movement. 1 is just enough. */
function extents(start: Pose, now: Pose): Record<Movement, number> {
  return {
    turn_left: (now.yaw - Math.max(start.yaw, -restingYaw)) / minTurn,
    turn_right: (Math.min(start.yaw, restingYaw) - now.yaw) / minTurn,
    look_up: (now.pitch - start.pitch) / minLookUp,
    come_closer: Math.log(now.size / start.size) / Math.log(minApproach),
  };
}

/** Yields how the customer is doing at a movement, until it is done or another one has spoilt the step. */
export async function* coach(
  camera: Camera,
  head: Head,
  asked: Movement,
  signal: AbortSignal,
): AsyncGenerator<{ feedback: Feedback; progress: number; isFinal: boolean }> {
  // The page asks for more than the server, which sees other frames. A timid movement is done if it is held.
  const [ample, enough, holdMs, patienceMs, latestStartMs] = [1.5, 1.15, 500, 1800, 700];
  const begun = performance.now();
  let [start, enoughSince, wasOtherWay]: [Pose | undefined, number, boolean] = [undefined, Infinity, false];
  while (start || performance.now() - begun < latestStartMs) {
    const pose = await head.look(camera);
    await sleep(40, signal);
    if (!pose) continue;
    const now = performance.now();
    const { [asked]: extent, ...others } = extents((start ??= pose), pose);
    enoughSince = extent >= enough ? Math.min(enoughSince, now) : Infinity;
    const isDone = extent >= ample || now - enoughSince >= holdMs;
    const isSpoilt = extent < 1 && Math.max(...Object.values<number>(others)) >= ample;
    const isOtherWay = extent <= -0.55 || isSpoilt;
    wasOtherWay ||= isOtherWay;
    const isShort = extent >= 0.3 && (wasOtherWay || now - begun > patienceMs);
    const feedback = isDone ? "done" : isOtherWay ? "other_way" : isShort ? "further" : "";
    yield { feedback, progress: isDone ? 1 : extent / ample, isFinal: isDone || isSpoilt };
    if (isDone || isSpoilt) return;
  }
}

/** Waits until the head is back near its rest and has stopped, but for at most ms milliseconds. */
export async function settle(camera: Camera, head: Head, rest: Pose, ms: number, signal: AbortSignal): Promise<void> {
  const leastMs = 600; // to notice that the step is over
  let before: Pose | undefined;
  for (const begun = performance.now(); performance.now() - begun < ms; ) {
    await sleep(150, signal);
    const pose = await head.look(camera);
    const isWithin = (from: Pose | undefined, extent: number): boolean =>
      !!from && !!pose && [extents(from, pose), extents(pose, from)].every((e) => Math.max(...Object.values(e)) < extent);
    if (isWithin(rest, 0.6) && isWithin(before, 0.2) && performance.now() - begun >= leastMs) return;
    before = pose;
  }
}
