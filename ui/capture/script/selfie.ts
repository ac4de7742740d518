// The selfie that the page takes by itself before the challenge. It uses one try at most: the server offers it only for the first.

import type { Camera } from "./camera";
import { upload, type Result } from "./upload";

/** The query of the selfie's own step, with the shutter button, the preview and the choice of a file. */
export const selfieStep = "?step=selfie";

/** Selfie is a picture that is due at a URL. */
export class Selfie {
  /** Whether the server has answered. If it has refused the picture, it refuses the challenge too. */
  isSent = false;
  private picture?: Blob;

  constructor(private readonly url: string) {}

  /** Sends the current frame. After a failure it sends the same one again, which may have arrived, and then counts once. */
  async send(camera: Camera, signal: AbortSignal, onRetry: () => void): Promise<Result> {
    this.picture ??= await camera.photograph();
    const result = await upload(this.url, this.picture, signal, onRetry);
    this.isSent = result === "next" || result === "stale";
    return result;
  }
}
