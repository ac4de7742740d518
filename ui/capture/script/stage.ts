// The camera's box and the buttons below it, which the photo steps and the challenge share.

import { Camera, type CameraState, type Subject } from "./camera";
import { Detector } from "./detector";
import { ovalIn, previewScale } from "./framing";
import type { Advice } from "./guidance";
import { element, text } from "./page";
import { offerVoice } from "./voice";

export type Phase = "starting" | "live" | "fault" | "preview" | "sending" | "intro" | "running";
type Tone = "info" | "good" | "warn";

const adviceIcons: Partial<Record<Advice, string>> = {
  dark: "glare",
  bright: "glare",
  glare: "glare",
  no_document: "id",
  document_closer: "expand",
  no_face: "face",
  face_centre: "face",
  face_closer: "expand",
  manual: "camera",
  good: "check",
};

/** Stage runs the camera, and shows the elements that belong to the current phase. */
export class Stage {
  readonly box = element("#camera");
  readonly camera: Camera;
  readonly detector?: Detector;
  readonly say = offerVoice();
  phase: Phase = "starting";

  /** onLive is called whenever the camera begins or ceases to deliver pictures. */
  constructor(
    subject: Subject,
    private readonly onLive: (isLive: boolean) => void,
  ) {
    this.camera = new Camera(element("video"), subject, (state) => this.follow(state));
    const { worker, model } = this.box.dataset;
    if (worker && model) this.detector = new Detector(worker, model);
    element("#restart").addEventListener("click", () => this.start());
    element("#other-camera").addEventListener("click", () => this.camera.switchDevice());
    const torch = element("#torch");
    torch.addEventListener("click", () => {
      const isOn = torch.getAttribute("aria-pressed") !== "true";
      torch.setAttribute("aria-pressed", String(isOn));
      this.camera.light(isOn);
    });
    addEventListener("pagehide", () => this.camera.stop());
    if (subject !== "face") return;
    element("video").addEventListener("resize", () => this.fitOval());
    if (window.ResizeObserver) new ResizeObserver(() => this.fitOval()).observe(this.box);
  }

  /** Switches the camera on. */
  start(): void {
    this.camera.stop(); // so that the same trouble is reported again
    this.enter("starting");
    void this.camera.start();
  }

  /** Shows a phase. If that hides the focused button, the focus moves to the main one. */
  enter(phase: Phase): void {
    const focused = document.activeElement;
    this.box.dataset.phase = this.phase = phase;
    for (const e of Array.from(document.querySelectorAll<HTMLElement>("[data-in]"))) e.hidden = !e.dataset.in?.split(" ").includes(phase);
    const buttons = Array.from(document.querySelectorAll<HTMLElement>(".actions .primary"));
    for (const b of buttons) b.setAttribute("aria-disabled", String(phase === "starting" || phase === "sending"));
    if (focused?.closest("[hidden]")) (buttons.find((b) => !b.closest("[hidden]")) ?? element<HTMLElement>("#title")).focus({ preventScroll: true });
    delete this.box.dataset.advice;
    this.hint("");
  }

  /** Shows one line below the picture, or none. */
  hint(words: string, icon = "info", tone: Tone = "info"): void {
    element("#hint span").textContent = words;
    element("#hint use").setAttribute("href", `#i-${icon}`);
    if (words) this.box.dataset.tone = tone;
    else delete this.box.dataset.tone;
  }

  /** Shows and speaks the guidance's advice. */
  advise(advice: Advice): void {
    this.box.dataset.advice = advice;
    this.hint(text(`advice.${advice}`), adviceIcons[advice], advice === "good" ? "good" : advice === "manual" ? "info" : "warn");
    this.say(text(`advice.${advice}`));
  }

  /** Draws the oval around the part of the frame that a face should fill. */
  private fitOval(): void {
    const { frame } = this.camera;
    if (frame.width === 0) return;
    const scale = previewScale(frame, { width: this.box.clientWidth, height: this.box.clientHeight });
    const oval = ovalIn(frame);
    const pixels = (length: number): string => `${scale * length}px`;
    Object.assign(element("video").style, { maxWidth: pixels(frame.width), maxHeight: pixels(frame.height) });
    Object.assign(element(".guide").style, { width: pixels(oval.width), height: pixels(oval.height) });
  }

  private follow(state: CameraState): void {
    this.box.dataset.camera = state;
    element("video").classList.toggle("mirrored", this.camera.isMirrored);
    element("#other-camera").hidden = !this.camera.hasOthers;
    element("#torch").hidden = !this.camera.hasTorch;
    element("#torch").setAttribute("aria-pressed", "false");
    this.onLive(state === "live");
    if (state === "starting" || state === "paused") {
      this.enter("starting");
      this.hint(text(`camera.${state}`), "camera");
    } else if (state !== "live") {
      element("#fault").textContent = text(`camera.${state}`);
      element("#remedy").textContent = text(`camera.${state}_remedy`);
      this.enter("fault");
    }
  }
}
