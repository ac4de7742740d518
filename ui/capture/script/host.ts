// Talks to the bank's page that embeds this one. No message reveals a decision.

import { handlesExit, ping, type Report } from "./messages";
import { follows, state } from "./page";

export const isFramed: boolean = parent !== window;

const step = (): string => follows || state;
const ending = ["expired", "used", "moved", "cancelled", "no_cookie", "unavailable"].find((name) => name === step());
let error = ending;

/** Sends a message to the bank's page, if there is one. */
export function tell(report: Report): void {
  if (!isFramed) return;
  const known = location.ancestorOrigins?.[0]; // without it, the browser drops the messages to the other origins
  for (const origin of (document.body.dataset.origins ?? "").split(" ")) {
    if (origin && origin === (known ?? origin)) parent.postMessage(report, origin);
  }
}

function reportStep(): void {
  tell({ gatehouse: "step", step: step(), onOtherDevice: follows !== "", error, answersPings: true });
}

/** Tells the bank's page whether the server answers. */
export function reportReachable(isReachable: boolean): void {
  error = isReachable ? ending : "unavailable";
  reportStep();
}

/** Reports whether this frame may keep a cookie of the kind that the server sets. */
export function keepsCookies(): boolean {
  const probe = "__Secure-capture-probe=1";
  document.cookie = `${probe}; Max-Age=10; Secure; SameSite=None; Partitioned`;
  return document.cookie.includes(probe);
}

/** Reports this page's step, and hands over a customer who leaves. */
export function joinHost(): void {
  if (!isFramed) return;
  reportStep();
  addEventListener("message", ({ source, data }) => source === parent && data === ping && reportStep());
  if (window.name !== handlesExit) return;
  for (const link of Array.from(document.querySelectorAll<HTMLElement>("[data-exit]"))) {
    link.hidden = false;
    link.addEventListener("click", (event) => {
      event.preventDefault();
      tell({ gatehouse: "exit", reason: error ?? (step() === "declined" || step() === "staff_asked" ? step() : "left") });
    });
  }
}
