// A fake camera. It replaces getUserMedia with the stream of a canvas, and watches the page as a customer would.
// A test changes the scene by storing a Scene as JSON in sessionStorage.scene, and reads a Log from sessionStorage.log.

interface Scene {
  /** The name of the error with which getUserMedia fails. */
  error?: string;
  /** Limits that error to requests for many pixels, or to the rear camera. */
  errorOnly?: "large" | "rear";
  fault?: "black" | "frozen" | "unplugged";
  /** The size of the document or face, where 1 is right and 0 leaves it out. */
  size?: number;
  /** Moves it sideways, in fractions of the picture's height. */
  shift?: number;
  /** A CSS filter for the picture. */
  filter?: string;
  hasGlare?: boolean;
  isShaking?: boolean;
  hasCompanion?: boolean;
  /** Adds somebody in the background, whose face is clearly smaller. */
  hasBystander?: boolean;
  /** Multiplies the front camera's width and height. It takes effect when the camera is opened. */
  resolution?: number;
  /** Takes effect when the next page loads. */
  hasNoWorkers?: boolean;
  /** Makes the customer ignore the challenge. */
  isStill?: boolean;
  /** Loses the answer to the first upload of every step. */
  losesAnswers?: boolean;
}

interface Log {
  /** The constraints of every request for a camera. */
  requests: MediaTrackConstraints[];
  /** The status of every answer to a step of the challenge, also of those that were lost. */
  steps: number[];
  /** The size of every selfie that was sent. */
  selfies: { width: number; height: number }[];
  /** The colours that the page has shown, with their times. */
  colours: { rgb: number[]; ms: number }[];
  /** Uncaught errors and violations of the CSP. */
  errors: string[];
}

const { fakeCameraSetup: setup } = globalThis as unknown as { fakeCameraSetup: { pictures: Record<string, string>; isPhone: boolean; poses: number } };
const devices = setup.isPhone ? ["user", "environment"] : ["webcam"];
const open = new Set<MediaStreamTrack>();

const scene = (): Scene => JSON.parse(sessionStorage.scene ?? "{}");

function note<K extends keyof Log>(key: K, value: Log[K][number]): void {
  const log = JSON.parse(sessionStorage.log ?? "{}");
  sessionStorage.log = JSON.stringify({ ...log, [key]: [...(log[key] ?? []), value] });
}

function newCanvas(width: number, height: number): CanvasRenderingContext2D {
  return Object.assign(document.createElement("canvas"), { width, height }).getContext("2d", { willReadFrequently: true })!;
}

async function decode(isWanted: (name: string) => boolean): Promise<Record<string, ImageBitmap>> {
  const all: Record<string, ImageBitmap> = {};
  for (const [name, base64] of Object.entries(setup.pictures)) {
    if (isWanted(name)) all[name] = await createImageBitmap(new Blob([Uint8Array.from(atob(base64), (c) => c.charCodeAt(0))]));
  }
  return all;
}

/** Returns the colour that fills the screen, if any. */
function screenColour(): number[] | undefined {
  const pixel = document.querySelector<HTMLCanvasElement>("[data-flash]:not([hidden]) canvas")?.getContext("2d")?.getImageData(0, 0, 1, 1);
  return pixel && [...pixel.data.subarray(0, 3)];
}

/** Returns a function that names the customer's picture at this moment. */
function newCustomer(): () => string {
  const [reactionMs, movementMs] = [500, 1300];
  let [instruction, since, lit] = ["", 0, "rest"];
  return () => {
    const shown = document.querySelector<HTMLElement>("[data-instruction]")?.dataset.instruction ?? "";
    if (shown !== instruction) [instruction, since] = [shown, performance.now()];
    const late = lit; // by one frame, as a real camera is
    const colour = screenColour();
    lit = colour ? `colour ${colour.reduce((mix, v, i) => mix | (Number(v > 160) << i), 0)}` : "rest";
    const pose = `${instruction} ${Math.min(setup.poses, Math.ceil((setup.poses * (performance.now() - since - reactionMs)) / movementMs))}`;
    return scene().isStill ? "rest" : pose in setup.pictures ? pose : late;
  };
}

function drawDocument(c: CanvasRenderingContext2D, picture: ImageBitmap, { size = 1, hasGlare }: Scene): void {
  const { width, height } = c.canvas;
  const { clientWidth, clientHeight } = document.querySelector("video")!;
  const w = 0.8 * size * (clientWidth ? Math.min(width / clientWidth, height / clientHeight) * Math.min(clientWidth, 1.4 * clientHeight) : width);
  const h = (w * picture.height) / picture.width;
  c.rotate(0.02);
  c.drawImage(picture, -w / 2, -h / 2, w, h);
  if (!hasGlare) return;
  c.fillStyle = "#fff";
  c.beginPath();
  c.arc(0.1 * w, 0, 0.13 * w, 0, 2 * Math.PI);
  c.fill();
}

function drawFace(c: CanvasRenderingContext2D, picture: ImageBitmap, { size = 1, hasCompanion, hasBystander }: Scene): void {
  const [w, h] = [1.02 * size * c.canvas.width, 1.02 * size * c.canvas.height]; // a little larger, so that swaying shows no border
  if (!hasCompanion) c.drawImage(picture, -w / 2, -h / 2, w, h);
  else for (const x of [-w / 2, 0]) c.drawImage(picture, picture.width / 4, 0, picture.width / 2, picture.height, x, -h / 2, w / 2, h);
  if (!hasBystander) return;
  const [left, top] = [-c.canvas.width / 2, -c.canvas.height / 2];
  c.drawImage(picture, picture.width / 4, picture.height / 4, picture.width / 2, picture.height / 2, left, top, w / 4, h / 4);
}

/** Returns a tile of faint noise, so that no two frames are the same. */
function newNoise(): HTMLCanvasElement {
  const c = newCanvas(128, 128);
  const pixels = c.createImageData(128, 128);
  pixels.data.forEach((_, i) => (pixels.data[i] = i % 4 === 3 ? 6 : 255 * Math.random()));
  c.putImageData(pixels, 0, 0);
  return c.canvas;
}

async function film(device: string, isDocument: boolean): Promise<MediaStream> {
  const pictures = await decode((name) => isDocument === (name === "document"));
  const { resolution = 1 } = scene();
  const [width, height] = !isDocument ? [resolution * pictures.rest.width, resolution * pictures.rest.height] : setup.isPhone ? [1200, 1600] : [1600, 1200];
  const c = newCanvas(width, height);
  const noise = c.createPattern(newNoise(), "repeat")!;
  const customer = newCustomer();
  const stream = c.canvas.captureStream();
  const [track] = stream.getVideoTracks();
  track.getSettings = () => ({ width, height, deviceId: device, facingMode: setup.isPhone ? device : undefined });
  open.add(track);

  let hasDrawn = false;
  const draw = (): void => {
    const now = scene();
    if (track.readyState === "ended") return void open.delete(track);
    setTimeout(draw, isDocument ? 200 : 50);
    if (now.fault === "unplugged") {
      track.stop();
      track.dispatchEvent(new Event("ended"));
    }
    if (now.fault === "frozen" && hasDrawn) return;
    hasDrawn = true;
    c.reset();
    c.fillStyle = now.fault === "black" ? "#000" : "#6b5d50";
    c.fillRect(0, 0, width, height);
    if (now.fault === "black") return;
    const sway = (periodMs: number): number => 2 * Math.sin((2 * Math.PI * performance.now()) / periodMs);
    const shake = now.isShaking ? 0.05 * height * (Math.random() - 0.5) : 0;
    c.translate(width / 2 + (now.shift ?? 0) * height + sway(3100) + shake, height / 2 + sway(4300) + shake);
    c.filter = now.filter ?? "none";
    if (isDocument) drawDocument(c, pictures.document, now);
    else drawFace(c, pictures[customer()], now);
    c.filter = "none";
    c.setTransform(1, 0, 0, 1, -Math.floor(128 * Math.random()), -Math.floor(128 * Math.random()));
    c.fillStyle = noise;
    c.fillRect(0, 0, width + 128, (isDocument ? 0 : height) + 160); // of a document's many pixels, a strip is enough
  };
  draw();
  return stream;
}

async function getUserMedia(constraints?: MediaStreamConstraints): Promise<MediaStream> {
  const wanted = typeof constraints?.video === "object" ? constraints.video : {};
  note("requests", wanted);
  const { error, errorOnly, fault } = scene();
  const device = String((wanted.deviceId as ConstrainDOMStringParameters | undefined)?.exact ?? (setup.isPhone ? (wanted.facingMode ?? "user") : "webcam"));
  const applies = { large: ((wanted.width as ConstrainULongRange | undefined)?.ideal ?? 0) > 640, rear: device === "environment" };
  if (error && (!errorOnly || applies[errorOnly])) throw new DOMException("refused by the fake camera", error);
  if (fault === "unplugged") throw new DOMException("no camera", "NotFoundError");
  return film(device, document.body.dataset.state?.startsWith("document") ?? false);
}

function watchRequests(): void {
  const send = fetch.bind(window);
  let lost: unknown;
  window.fetch = async (url, init) => {
    if (String(url).endsWith("/evidence/selfie")) {
      const { width, height } = await createImageBitmap((init?.body as FormData).get("file") as Blob);
      note("selfies", { width, height });
    }
    const response = await send(url, init);
    if (!String(url).endsWith("/steps")) return response;
    note("steps", response.status);
    if (!scene().losesAnswers || lost === init?.body) return response;
    lost = init?.body;
    throw new TypeError("the connection was cut");
  };
}

function watchColours(): void {
  let before = "";
  new MutationObserver(() => {
    const rgb = screenColour();
    if (rgb && String(rgb) !== before) note("colours", { rgb, ms: performance.timeOrigin + performance.now() });
    before = String(rgb);
  }).observe(document, { subtree: true, attributeFilter: ["style"] });
}

if (navigator.mediaDevices) {
  navigator.mediaDevices.getUserMedia = getUserMedia;
  navigator.mediaDevices.enumerateDevices = async () => devices.map((deviceId) => ({ kind: "videoinput", deviceId }) as MediaDeviceInfo);
  Object.assign(window, { openCameras: () => [...open].filter((track) => track.readyState === "live").map((track) => track.getSettings().deviceId) });
  if (scene().hasNoWorkers) Object.assign(window, { Worker: undefined });
  watchRequests();
  watchColours();
  addEventListener("error", (e) => note("errors", e.message));
  addEventListener("unhandledrejection", (e) => note("errors", String(e.reason)));
  addEventListener("securitypolicyviolation", (e) => note("errors", `${e.violatedDirective} ${e.blockedURI}`));
}

export {};
