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

/** Detector finds faces in a Worker. It never throws, because guidance can do without it. */
export class Detector {
  private worker?: Worker;
  private isBusy = true; // at first with loading the model
  private answer?: (faces: Rect[] | undefined) => void;

  constructor(workerURL: string, modelURL: string) {
    try {
      this.worker = new Worker(trust(workerURL));
    } catch {
      return;
    }
    this.worker.onerror = () => this.close();
    this.worker.onmessage = ({ data }: MessageEvent<Rect[] | null>) => {
      if (!data) return this.close();
      this.isBusy = false;
      this.answer?.(data);
    };
    this.worker.postMessage(new URL(modelURL, location.href).href);
  }

  get hasFailed(): boolean {
    return !this.worker;
  }

  /** Returns the faces in the current frame, largest first, in its pixels. It returns undefined if it is busy or has failed. */
  async detect(camera: Camera): Promise<Rect[] | undefined> {
    if (!this.worker || this.isBusy) return undefined;
    const { width, height } = camera.frame;
    const pixels = camera.sample(Math.max(width, height) * Math.min(inputWidth / width, inputHeight / height));
    this.isBusy = true;
    this.worker.postMessage(pixels, [pixels.data.buffer]);
    const faces = await new Promise<Rect[] | undefined>((resolve) => (this.answer = resolve));
    return faces?.map((f) => ({ x: f.x * width, y: f.y * height, width: f.width * width, height: f.height * height }));
  }

  /** Ends the Worker. */
  close(): void {
    this.worker?.terminate();
    this.worker = undefined;
    this.answer?.(undefined);
  }
}
