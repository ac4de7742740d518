import type { Camera } from "./camera";
import type { Rect } from "./pixels";

const [inputWidth, inputHeight] = [320, 240];

interface TrustedTypes {
  createPolicy(name: string, rules: { createScriptURL(): string }): { createScriptURL(url: string): string };
}

let trustedURL: string | undefined;

/** Returns the Worker's URL in the form that the CSP demands. The CSP allows one policy, and it yields only this URL. */
function trust(url: string): string {
  const { trustedTypes } = globalThis as { trustedTypes?: TrustedTypes };
  return (trustedURL ??= trustedTypes?.createPolicy("gatehouse-worker", { createScriptURL: () => url }).createScriptURL(url) ?? url);
}

/** Model runs a model in a Worker. It never throws, because guidance can do without it. */
export class Model<T> {
  private worker?: Worker;
  private isBusy = true; // at first with loading the model
  private answer?: (result: T | undefined) => void;

  constructor(workerURL: string, modelURL: string) {
    try {
      this.worker = new Worker(trust(workerURL));
    } catch {
      return;
    }
    this.worker.onerror = () => this.close();
    this.worker.onmessage = ({ data }: MessageEvent<T | null>) => {
      if (!data) return this.close();
      this.isBusy = false;
      this.answer?.(data);
    };
    this.worker.postMessage(new URL(modelURL, location.href).href);
  }

  get hasFailed(): boolean {
    return !this.worker;
  }

  /** Returns the model's result for a picture, or undefined if it is busy or has failed. */
  protected async run(picture: () => ImageData): Promise<T | undefined> {
    if (!this.worker || this.isBusy) return undefined;
    const pixels = picture();
    this.isBusy = true;
    this.worker.postMessage(pixels, [pixels.data.buffer]);
    return new Promise<T | undefined>((resolve) => (this.answer = resolve));
  }

  /** Ends the Worker. */
  close(): void {
    this.worker?.terminate();
    this.worker = undefined;
    this.answer?.(undefined);
  }
}

/** Detector finds faces. */
export class Detector extends Model<Rect[]> {
  /** The largest face that was found last. */
  last?: Rect;

  /** Returns the faces in the current frame, largest first, in its pixels. It returns undefined if it is busy or has failed. */
  async detect(camera: Camera): Promise<Rect[] | undefined> {
    const { width, height } = camera.frame;
    const found = await this.run(() => camera.sample(Math.max(width, height) * Math.min(inputWidth / width, inputHeight / height)));
    const faces = found?.map((f) => ({ x: f.x * width, y: f.y * height, width: f.width * width, height: f.height * height }));
    this.last = faces?.[0] ?? this.last;
    return faces;
  }
}
