// The steps that take one picture: the document's sides and the selfie.

import { isBlurred } from "./advice";
import { guide } from "./guidance";
import { reportReachable } from "./host";
import { advance, element, showProblem, state, text } from "./page";
import { newCanvas, toGrey } from "./pixels";
import { Stage } from "./stage";
import { compress, rectify, upload } from "./upload";
import { sleep } from "./wait";
import { preload } from "./weights";

/** A scan of a whole A4 page at 300 dpi keeps its size, because the document fills only a part of it. */
const maxSide = { document: 3600, face: 2000 };
/** How long the shutter rests, so that the customer can turn the card over or correct what made them retake. */
const restMs = 2000;

/** Reports whether a loaded image is blurred, at the size at which the guidance looks at a document. */
function looksBlurred(image: HTMLImageElement): boolean {
  const scale = Math.min(1, 480 / Math.max(image.naturalWidth, image.naturalHeight));
  const [width, height] = [Math.ceil(scale * image.naturalWidth), Math.ceil(scale * image.naturalHeight)];
  const context = newCanvas(width, height);
  context.imageSmoothingQuality = "medium";
  context.drawImage(image, 0, 0, width, height);
  return isBlurred(toGrey(context.getImageData(0, 0, width, height)));
}

/** Returns a function that switches a button between its label and the one in data-other. */
function relabeller(button: HTMLElement): (isOther: boolean) => void {
  const label = button.textContent;
  return (isOther) => (button.textContent = isOther ? (button.dataset.other ?? label) : label);
}

/** Runs a photo step. */
export function runPhotoStep(): void {
  const subject = state === "selfie" ? "face" : "document";
  const input = document.querySelector<HTMLInputElement>("#picture"); // a bank may allow only the camera
  const form = element<HTMLFormElement>("#upload");
  const preview = element<HTMLImageElement>("#preview");
  const [relabelUse, relabelRetake] = [relabeller(element("#use")), relabeller(element("#retake"))];
  let picture: Blob | undefined;
  let needsRest = state === "document_back";
  let task = new AbortController();

  /** Ends the guidance or the upload, and returns the signal for what follows. */
  const nextTask = (): AbortSignal => {
    task.abort();
    return (task = new AbortController()).signal;
  };
  const run = (work: (signal: AbortSignal) => Promise<void>): void => {
    const signal = nextTask();
    work(signal).catch((error) => signal.aborted || console.warn(error)); // the buttons still work
  };

  const stage = new Stage(subject, (isLive) => {
    if (!isLive) return void nextTask();
    stage.enter("live");
    run(async (signal) => {
      if (needsRest) await sleep(restMs, signal);
      await guide(stage.camera, { detector: stage.detector, signal, advise: (advice) => stage.advise(advice) });
      show(await stage.camera.photograph());
    });
  });

  const show = (taken: Blob, name = ""): void => {
    nextTask();
    picture = taken;
    relabelUse(false);
    relabelRetake(taken instanceof File);
    stage.camera.stop();
    stage.enter("preview");
    element("#file bdi").textContent = name;
    URL.revokeObjectURL(preview.src);
    delete preview.dataset.isRectified;
    preview.src = URL.createObjectURL(taken);
    stage.hint(text(`status.check_${subject}`));
    stage.say(text(`status.check_${subject}`));
  };

  const send = async (taken: Blob, signal: AbortSignal): Promise<void> => {
    showProblem(null);
    stage.enter("sending");
    stage.hint(text("status.sending"), "upload");
    const result = await upload(form.action, await compress(taken, maxSide[subject]), signal, () => stage.hint(text("status.retrying"), "rotate", "warn"));
    reportReachable(result !== "offline" && result !== "busy");
    if (result === "next") return advance();
    if (result === "no_tries") return advance("?show=staff");
    if (result === "stale") return advance("?show=stale");
    if (result === "not_picture" || result === "too_large") {
      picture = undefined; // sending it again cannot help
      relabelUse(true);
    }
    stage.enter("preview");
    showProblem(result);
  };

  // A file that the browser cannot show, such as a PDF, is shown by its name.
  preview.addEventListener("error", () => {
    preview.removeAttribute("src");
    if (stage.phase === "preview") stage.hint("");
  });
  preview.addEventListener("load", () => {
    if (subject !== "document" || stage.phase !== "preview" || "isRectified" in preview.dataset) return;
    run(async (signal) => {
      const page = await rectify(form.dataset.preview, preview, signal);
      if (!page || signal.aborted) return;
      URL.revokeObjectURL(preview.src);
      preview.dataset.isRectified = "";
      preview.src = URL.createObjectURL(page);
    });
    if (!(picture instanceof File) || !looksBlurred(preview)) return;
    stage.hint(text("status.blurred"), "warning", "warn");
    stage.say(text("status.blurred"));
  });
  element("#shutter").addEventListener("click", () => stage.phase === "live" && run(async () => show(await stage.camera.photograph())));
  element("#use").addEventListener("click", () => {
    const taken = picture;
    if (!taken) element(input ? "#choose" : "#retake").click();
    else if (stage.phase === "preview") run((signal) => send(taken, signal));
  });
  element("#retake").addEventListener("click", () => {
    nextTask();
    needsRest = true;
    stage.start();
  });
  document.querySelector("#choose")?.addEventListener("click", () => {
    if (!input) return;
    input.value = ""; // so that the same file can be chosen again
    input.click();
  });
  input?.addEventListener("change", () => {
    const file = input.files?.[0];
    if (!file) return;
    showProblem(null);
    show(file, file.name);
  });
  stage.start();
  const { model, mesh } = stage.box.dataset;
  void preload(stage.detector ? [mesh] : [model, mesh]);
}
