/** A rectangle, in pixels unless stated otherwise. */
export interface Rect {
  x: number;
  y: number;
  width: number;
  height: number;
}

/** A picture's brightness, row by row. */
export interface Grey {
  width: number;
  height: number;
  luma: Uint8Array;
}

/** Returns a canvas that stays in main memory, because its pixels are read back. */
export function newCanvas(width: number, height: number): CanvasRenderingContext2D {
  const canvas = Object.assign(document.createElement("canvas"), { width, height });
  const context = canvas.getContext("2d", { willReadFrequently: true, alpha: false });
  if (!context) throw new Error("no memory for a canvas");
  return context;
}

/** Returns the brightness of an RGBA picture. */
export function toGrey({ width, height, data }: ImageData): Grey {
  const luma = new Uint8Array(width * height);
  for (let i = 0; i < luma.length; i++) luma[i] = (77 * data[4 * i] + 150 * data[4 * i + 1] + 29 * data[4 * i + 2]) >> 8;
  return { width, height, luma };
}

/**
 * Encodes a canvas as JPEG, at a lower quality if it would exceed maxBytes, and frees it. It avoids toBlob, which
 * Chromium runs only when idle: beside a live camera that can take seconds.
 */
export function toJPEG(canvas: HTMLCanvasElement, maxBytes: number): Blob {
  let text = "";
  for (const quality of [0.92, 0.8, 0.6, 0.4]) {
    const url = canvas.toDataURL("image/jpeg", quality);
    text = atob(url.slice(url.indexOf(",") + 1));
    if (text.length <= maxBytes) break;
  }
  canvas.width = canvas.height = 0; // Safari limits the memory of all canvases, and collects them late
  const bytes = new Uint8Array(text.length);
  for (let i = 0; i < bytes.length; i++) bytes[i] = text.charCodeAt(i);
  return new Blob([bytes], { type: "image/jpeg" });
}
