// Keeps the page in step with the session, which another tab, another device, the staff or the clock may change.

import { advance, element, pageURL, state } from "./page";

const endings = ["expired", "used", "moved", "cancelled", "no_cookie", "done"];
const warningSeconds = 120;
/** The state of the device to which the customer has moved from this one, if any. */
const follows = document.body.dataset.follows ?? "";
const origins = document.body.dataset.origins ?? "";

/** Loads the session's state if it is no longer the one shown. It ignores failures, because it runs again. */
async function check(): Promise<void> {
  try {
    const response = await fetch(pageURL + location.search, { headers: { Accept: "text/html" }, cache: "no-store" });
    const [, current, followed] = /<body data-state="(\w+)"[^>]* data-follows="(\w*)"/.exec(await response.text()) ?? [];
    if (!current || (current === state && followed === follows) || current === "unavailable") return;
    if (state !== "device" || endings.includes(current)) advance();
  } catch {
    // Offline.
  }
}

/** Checks at growing intervals while the page is visible. */
function poll(milliseconds: number): void {
  setTimeout(async () => {
    if (!document.hidden) await check();
    poll(Math.min(milliseconds * 1.3, follows ? 2000 : 10_000));
  }, milliseconds);
}

/** Says when the device is offline, and then holds back what would end on the browser's error page. */
function watchConnection(): void {
  const notice = element("#offline");
  addEventListener("offline", () => (notice.hidden = false));
  addEventListener("online", () => (notice.hidden = true));
  const holdBack = (event: Event): void => {
    // Some systems wrongly claim to be offline all the time, so only a change counts.
    if (notice.hidden) return;
    event.preventDefault();
    notice.scrollIntoView({ block: "nearest" });
  };
  addEventListener("submit", holdBack);
  for (const link of Array.from(document.links)) link.addEventListener("click", holdBack);
}

/** Warns before the token expires, and extends it without losing a photo that was not sent yet. */
function watchExpiry(form: HTMLFormElement): void {
  let timer = 0;
  const schedule = (seconds: number): void => {
    clearTimeout(timer);
    form.hidden = true;
    // Longer delays overflow, and the timer would fire at once.
    const delay = Math.min(Math.max(0, seconds - warningSeconds), 86_400);
    timer = setTimeout(() => {
      form.hidden = false;
      form.scrollIntoView({ block: "nearest" });
      timer = setTimeout(check, (seconds - delay + 2) * 1000);
    }, delay * 1000);
  };
  form.addEventListener("submit", async (event) => {
    event.preventDefault();
    try {
      const response = await fetch(form.action, { method: "POST", headers: { Accept: "application/json" } });
      if (!response.ok) return await check();
      const answer: { expires_at: string } = await response.json();
      // The device's clock may be wrong, so the time left is measured by the server's.
      const now = Date.parse(response.headers.get("Date") ?? "") || Date.now();
      schedule((Date.parse(answer.expires_at) - now) / 1000);
      document.querySelector<HTMLElement>("#title")?.focus();
    } catch {
      // The warning stays, and with it the button.
    }
  });
  schedule(Number(form.dataset.seconds));
}

/** Tells a bank's page that embeds this one how far the customer has come. No state reveals a decision. */
function report(): void {
  if (parent === window) return;
  const step = state === "moved" && follows ? follows : state;
  const known = location.ancestorOrigins?.[0]; // without it, the browser drops the messages to the other origins
  for (const origin of origins.split(" ").filter((o) => o && o === (known ?? o))) parent.postMessage({ gatehouse: "step", step, onOtherDevice: follows !== "" }, origin);
}

/** Starts everything in this file that the state needs. */
export function watch(): void {
  watchConnection();
  report();
  const back = document.querySelector<HTMLAnchorElement>("#return");
  if (follows && back && parent === window) return location.replace(back.href); // the customer has already been thanked on the other device
  if (follows && state === "moved") return poll(1000);
  // A page from the back-forward cache has lost its camera, and may be steps behind.
  addEventListener("pageshow", (event) => event.persisted && location.reload());
  if (state === "start" || (endings.includes(state) && state !== "done")) return;
  document.addEventListener("visibilitychange", () => document.hidden || check());
  const expiry = document.querySelector<HTMLFormElement>("#expiry");
  // Every request extends the token, so a page that polls needs no warning.
  if (state === "checking") poll(700);
  else if (document.querySelector("#qr")) poll(2000);
  else if (expiry && state !== "staff_asked") watchExpiry(expiry);
}
