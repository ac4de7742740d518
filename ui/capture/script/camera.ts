import { findNearLens, setUp, switchTorch } from "./lens";
import { recall, remember } from "./page";
import { newCanvas, toGrey, toJPEG, type Rect } from "./pixels";

export type Subject = "document" | "face";
export type Trouble = "unsupported" | "denied" | "silent" | "missing" | "busy" | "black" | "frozen" | "unplugged";
/** The camera is paused while the tab is hidden, and starts again by itself. */
export type CameraState = "starting" | "live" | "paused" | Trouble;

/** A document needs many pixels for its small print. A face needs few, and a high frame rate. */
const ideal: Record<Subject, MediaTrackConstraints> = {
  document: { facingMode: "environment", width: { ideal: 2560 }, height: { ideal: 1920 } },
  face: { facingMode: "user", width: { ideal: 1280 }, height: { ideal: 960 }, frameRate: { ideal: 30 } },
};
const modest: MediaTrackConstraints = { width: { ideal: 640 }, height: { ideal: 480 } };

// The watchdog counts its checks instead of time, so that a page that was stalled does not blame the camera.
const checkMs = 250;
const checksUntilTrouble = 8;
const checksUntilFirstFrame = 24;
const checksUntilTrusted = 40;
const blackLevel = 8;
/** After this time, a request for the camera gets advice. Some apps never answer it. */
const checksUntilSilent = 40;

const photoSide = 2560;
const photoBytes = 3 << 20;

/** Camera shows a camera in a video element and keeps it running, or says why it cannot. */
export class Camera {
  state: CameraState = "paused";
  /** Whether switchDevice has another camera to offer. */
  hasOthers = false;
  hasTorch = false;
  /** Whether the preview should be mirrored. Photographs and frames never are. */
  isMirrored = false;
  /** Whether the camera ceased to be live because its picture stood still. It holds during the restart that follows. */
  hasFrozen = false;

  private stream?: MediaStream;
  private chosenDevice?: string;
  private lastDevice?: string;
  private watchdog?: number;
  private listening?: AbortController;
  /** Increases on every release, so that an opening that was overtaken can tell. */
  private generation = 0;
  private mayRestart = true;

  constructor(
    private readonly video: HTMLVideoElement,
    readonly subject: Subject,
    private readonly onState: (state: CameraState) => void,
  ) {
    this.chosenDevice = recall<string>(`camera-${subject}`) ?? undefined;
  }

  /** Opens the camera, also after trouble. It reports through onState and never rejects. */
  async start(): Promise<void> {
    if (!navigator.mediaDevices?.getUserMedia) return this.report("unsupported");
    this.listen();
    this.mayRestart = true;
    await this.open("missing");
  }

  /** Opens the next camera. */
  async switchDevice(): Promise<void> {
    const all = await deviceIDs();
    this.choose(all[(all.indexOf(this.lastDevice ?? "") + 1) % all.length]);
    await this.start();
  }

  /** Switches the torch on or off. It goes out with the camera. */
  light(isOn: boolean): void {
    for (const track of this.stream?.getVideoTracks() ?? []) switchTorch(track, isOn);
  }

  /** Switches the camera off until the next start. */
  stop(): void {
    this.listening?.abort();
    this.listening = undefined;
    this.release();
    this.state = "paused";
  }

  /** Returns the current frame as JPEG. */
  async photograph(): Promise<Blob> {
    if (this.state !== "live") throw new Error(`the camera is ${this.state}`);
    return toJPEG(this.draw(photoSide).canvas, photoBytes);
  }

  /** The whole frame. */
  get frame(): Rect {
    return { x: 0, y: 0, width: this.video.videoWidth, height: this.video.videoHeight };
  }

  /** The part of the frame that the customer sees, given `object-fit: cover`. */
  get visible(): Rect {
    const { videoWidth, videoHeight, clientWidth, clientHeight } = this.video;
    if (!clientWidth || !clientHeight) return this.frame;
    const scale = Math.min(videoWidth / clientWidth, videoHeight / clientHeight);
    const [width, height] = [scale * clientWidth, scale * clientHeight];
    return { x: (videoWidth - width) / 2, y: (videoHeight - height) / 2, width, height };
  }

  /** Copies a part of the current frame to a new canvas whose sides are at most maxSide. It enlarges a small part only if asked to. */
  draw(maxSide: number, part: Rect = this.frame, enlarges = false): CanvasRenderingContext2D {
    const scale = Math.min(enlarges ? Infinity : 1, maxSide / Math.max(part.width, part.height));
    const context = newCanvas(Math.max(1, Math.round(scale * part.width)), Math.max(1, Math.round(scale * part.height)));
    context.imageSmoothingQuality = "medium";
    context.drawImage(this.video, part.x, part.y, part.width, part.height, 0, 0, context.canvas.width, context.canvas.height);
    return context;
  }

  /** Is like draw, but returns the pixels. */
  sample(maxSide: number, part?: Rect, enlarges = false): ImageData {
    const context = this.draw(maxSide, part, enlarges);
    const pixels = context.getImageData(0, 0, context.canvas.width, context.canvas.height);
    context.canvas.width = context.canvas.height = 0;
    return pixels;
  }

  /** Waits at most ms milliseconds for a new frame, and reports whether one came. Older browsers cannot tell, and say yes. */
  nextFrame(ms: number): Promise<boolean> {
    return new Promise((resolve) => {
      if (!this.video.requestVideoFrameCallback) return void setTimeout(() => resolve(true), Math.min(ms, 40));
      const request = this.video.requestVideoFrameCallback(() => {
        clearTimeout(timer);
        resolve(true);
      });
      const timer = setTimeout(() => {
        this.video.cancelVideoFrameCallback(request);
        resolve(false);
      }, ms);
    });
  }

  /** Keeps a camera for the other side of the document, and for a retake. */
  private choose(device: string): void {
    remember(`camera-${this.subject}`, (this.chosenDevice = device));
  }

  private report(state: CameraState): void {
    if (state === this.state) return;
    this.state = state;
    if (state === "live") this.hasFrozen = false;
    this.onState(state);
  }

  private listen(): void {
    if (this.listening) return;
    this.listening = new AbortController();
    const options = { signal: this.listening.signal };
    const followTab = (): void => {
      if (this.state !== "denied") void this.start();
    };
    const followDevices = (): void => {
      if (this.state === "missing" || this.state === "unplugged") void this.start();
    };
    document.addEventListener("visibilitychange", followTab, options);
    navigator.mediaDevices.addEventListener("devicechange", followDevices, options);
  }

  private release(): void {
    this.generation++;
    clearInterval(this.watchdog);
    if (this.stream) stopTracks(this.stream);
    this.stream = undefined;
    this.video.srcObject = null;
  }

  private async open(ifMissing: Trouble): Promise<void> {
    this.release();
    if (document.hidden) return this.report("paused");
    const generation = this.generation;
    const isOvertaken = (): boolean => generation !== this.generation;
    this.report("starting");
    let checks = 0;
    this.watchdog = setInterval(() => ++checks === checksUntilSilent && this.report("silent"), checkMs); // the request stays open
    const stream = await this.request(isOvertaken);
    const devices = await deviceIDs(); // complete only once the customer has allowed the camera
    if (isOvertaken()) return typeof stream === "string" ? undefined : stopTracks(stream);
    clearInterval(this.watchdog);
    this.hasOthers = devices.length > 1;
    if (typeof stream === "string") return this.report(stream === "missing" ? ifMissing : stream);

    const [track] = stream.getVideoTracks();
    const { deviceId, facingMode } = track.getSettings();
    this.stream = stream;
    if (this.subject === "document" && !this.chosenDevice && deviceId) {
      this.choose((await findNearLens(track)) ?? deviceId);
      if (isOvertaken()) return;
      if (track.readyState === "ended") return this.open(ifMissing);
    }
    this.lastDevice = deviceId;
    // A webcam names no direction. It faces the customer, but mirrored print would look like a mistake.
    this.isMirrored = this.subject === "face" && facingMode !== "environment";
    track.addEventListener("ended", () => isOvertaken() || this.recover("unplugged"));
    this.hasTorch = this.subject === "document" && setUp(track).hasTorch;
    Object.assign(this.video, { muted: true, playsInline: true, srcObject: stream });
    this.video.play().catch(() => {}); // the watchdog notices if no frames come
    this.watch();
  }

  /** Asks for the best camera, then for less of it, then for every other one. */
  private async request(isOvertaken: () => boolean): Promise<MediaStream | Trouble> {
    const device = (id: string): MediaTrackConstraints => ({ deviceId: { exact: id } });
    const first = this.chosenDevice ? device(this.chosenDevice) : {};
    const best = ideal[this.subject];
    const others = (await deviceIDs()).flatMap((id) => [{ ...best, ...device(id) }, { ...modest, ...device(id) }]);
    let trouble: Trouble = "missing";
    for (const video of [{ ...best, ...first }, { ...modest, facingMode: best.facingMode, ...first }, ...others, true]) {
      if (isOvertaken()) break;
      try {
        return await navigator.mediaDevices.getUserMedia({ video, audio: false });
      } catch (error) {
        const { name } = error as Error;
        if (name === "NotAllowedError" || name === "SecurityError") return "denied"; // asking again would only annoy
        if (name === "NotSupportedError") return "unsupported";
        if (name === "NotReadableError" || name === "AbortError") trouble = "busy";
      }
    }
    return trouble;
  }

  /** Reports the camera live while it delivers pictures. A black or frozen one stays open, because it may come back. */
  private watch(): void {
    const probe = newCanvas(32, 32);
    probe.imageSmoothingEnabled = false; // keeps the sensor's noise, which proves that frames arrive
    let before: Uint8Array | undefined;
    let [good, bad, isNew] = [0, 0, false];
    this.watchdog = setInterval(() => {
      let trouble: Trouble | undefined = "frozen";
      if (this.video.readyState >= HTMLMediaElement.HAVE_CURRENT_DATA && this.video.videoWidth > 0) {
        probe.drawImage(this.video, 0, 0, 32, 32);
        const { luma } = toGrey(probe.getImageData(0, 0, 32, 32));
        if (luma.every((v) => v < blackLevel)) trouble = "black";
        else if (isNew || before?.some((v, i) => v !== luma[i])) trouble = undefined;
        before = luma;
      }
      isNew = false;
      if ("requestVideoFrameCallback" in this.video) void this.nextFrame(checkMs).then((came) => (isNew ||= came));
      [good, bad] = trouble ? [0, bad + 1] : [good + 1, 0];
      if (good === checksUntilTrusted) this.mayRestart = true;
      if (!trouble) this.report("live");
      else if (bad >= (before ? checksUntilTrouble : checksUntilFirstFrame)) this.recover(trouble);
    }, checkMs);
  }

  /** Restarts the camera once, which cures most drivers, before it troubles the customer. */
  private recover(trouble: Trouble): void {
    this.hasFrozen = trouble === "frozen";
    if (this.mayRestart) {
      this.mayRestart = false;
      return void this.open("unplugged");
    }
    if (trouble === "unplugged") this.release();
    this.report(trouble);
  }
}

function stopTracks(stream: MediaStream): void {
  for (const track of stream.getTracks()) track.stop();
}

async function deviceIDs(): Promise<string[]> {
  const all = await navigator.mediaDevices?.enumerateDevices().catch(() => []);
  return (all ?? []).filter((d) => d.kind === "videoinput" && d.deviceId).map((d) => d.deviceId);
}
