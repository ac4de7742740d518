// The script that a bank's own page loads from /capture/embed.js. It defines Gatehouse.open.

export interface Options {
  /** The session's capture link. */
  url: string;
  /** The element that gets the frame. The frame fills it, and is at least 560 pixels high. */
  container: Element;
  /** The frame's name for screen readers. */
  title?: string;
  /** Is called with the name of every page that the customer reaches. */
  onStep?(step: string, onOtherDevice: boolean): void;
  /** Is called once, when the customer has finished. It says nothing about the decision, which only the bank's server learns. */
  onComplete?(): void;
}

/** Shows the capture page in a frame. The page's origin must be in the setting capture.embed_origins. */
export function open({ url, container, title = "Identity check", onStep, onComplete }: Options): { close(): void } {
  const frame = Object.assign(document.createElement("iframe"), { src: url, title, allow: "camera; autoplay; clipboard-write" });
  Object.assign(frame.style, { display: "block", width: "100%", height: "100%", minHeight: "560px", border: "0" });
  const { origin } = new URL(url);
  let last = "";
  const listen = ({ source, origin: sender, data }: MessageEvent): void => {
    if (source !== frame.contentWindow || sender !== origin || data?.gatehouse !== "step" || data.step === last) return;
    last = data.step;
    onStep?.(last, data.onOtherDevice);
    if (last === "done") onComplete?.();
  };
  addEventListener("message", listen);
  container.append(frame);
  return {
    close(): void {
      removeEventListener("message", listen);
      frame.remove();
    },
  };
}
