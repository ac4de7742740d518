// The script that a bank's own page loads from /capture/embed.js. It defines Gatehouse.open.

import { handlesExit, ping, type Report } from "./messages";

export interface Options {
  /** The session's capture link. */
  url: string;
  /** The element that gets the frame. The frame fills it, and is at least 560 pixels high, but never higher than the window. */
  container: Element;
  /** The frame's name for screen readers. */
  title?: string;
  /** Is called with the name of every page that the customer reaches. */
  onStep?(step: string, onOtherDevice: boolean): void;
  /** Is called once, when the customer has finished. It says nothing about the decision, which only the bank's server learns. */
  onComplete?(): void;
  /** Is called when the customer leaves without having finished. Without it, they go to the return address. */
  onExit?(reason: string): void;
  /** Is called when the customer cannot go on. After "unavailable", onStep is called as soon as they can. */
  onError?(code: string): void;
}

// A frame does not tell what it shows, so a proxy's error page is known only by its silence. These are numbers of unanswered pings,
// at one a second. They are counted instead of time, because a phone suspends the tab while its camera app runs.
const silenceWhileLoading = 20;
const silenceOnceLoaded = 3;
const longestRetry = 60;

function newFrame({ url, title = "Identity check", onExit }: Options): HTMLIFrameElement {
  const frame = Object.assign(document.createElement("iframe"), { src: url, title, allow: "camera; autoplay; clipboard-write" });
  if (onExit) frame.name = handlesExit;
  const screen = CSS.supports("height", "100svh") ? "100svh" : "100vh";
  Object.assign(frame.style, { display: "block", width: "100%", height: "100%", minHeight: `min(560px, ${screen})`, maxHeight: screen, border: "0" });
  return frame;
}

/** Shows the capture page in a frame. The page's origin must be in the setting capture.embed_origins. */
export function open(options: Options): { close(): void } {
  const { url, container, onStep, onComplete, onExit, onError } = options;
  const frame = newFrame(options);
  const { origin } = new URL(url);
  let lastStep = "";
  let lastError: string | undefined;
  let isComplete = false;
  let patience = silenceWhileLoading;
  let failures = 0;

  const setError = (code: string | undefined): void => {
    if (code === lastError) return;
    lastError = code;
    if (code) onError?.(code);
  };
  const listen = ({ source, origin: sender, data }: MessageEvent<Report | null>): void => {
    if (source !== frame.contentWindow || sender !== origin) return;
    if (data?.gatehouse === "exit") onExit?.(data.reason);
    if (data?.gatehouse === "reveal") frame.scrollIntoView({ block: "nearest" });
    if (data?.gatehouse !== "step") return;
    patience = data.answersPings ? silenceWhileLoading : Infinity;
    failures = 0;
    frame.style.visibility = "";
    const isNews = data.step !== lastStep || (lastError && !data.error);
    lastStep = data.step;
    if (isNews) onStep?.(data.step, data.onOtherDevice);
    setError(data.error);
    if (data.step !== "done" || isComplete) return;
    isComplete = true;
    onComplete?.();
  };
  const probe = (): void => {
    if (!frame.contentWindow || isComplete) return;
    frame.contentWindow.postMessage(ping, "*");
    patience--;
    if (patience > 0) return;
    // The first time, the page may only be busy, and loading it again would lose a photo.
    if (failures > 0) frame.contentWindow.location.replace(url);
    failures++;
    patience = Math.min(longestRetry, 5 * failures);
    if (onError) frame.style.visibility = "hidden";
    setError("unavailable");
  };

  frame.addEventListener("load", () => {
    if (failures === 0 && patience < Infinity) patience = silenceOnceLoaded;
  });
  const timer = setInterval(probe, 1000);
  addEventListener("message", listen);
  container.append(frame);
  return {
    close(): void {
      clearInterval(timer);
      removeEventListener("message", listen);
      frame.remove();
    },
  };
}
