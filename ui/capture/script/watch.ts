// Keeps the page in step with the session, which another tab, another device, the staff or the clock may change.

import { isFramed } from "./host";
import { request, showReachable } from "./navigation";
import { advance, element, follows, pageURL, recall, remember, state } from "./page";

const endings = ["expired", "used", "moved", "cancelled", "no_cookie", "done"];
const warningSeconds = 120;
/** So many checks in a row must fail before the page says so. One or two fail during an election. */
const toleratedFailures = 3;
const isFollowing = state === "tab" || (state === "moved" && follows !== "");
let failures = 0;

/** Loads the session's state if it is no longer the one shown. */
async function check(): Promise<void> {
  const response = await request(pageURL + location.search);
  const html = (await response?.text().catch(() => "")) ?? "";
  const [, current, followed] = /<body data-state="(\w+)"[^>]* data-follows="(\w*)"/.exec(html) ?? [];
  if (!current || current === "unavailable") {
    failures++;
    if (failures >= toleratedFailures && state !== "unavailable") showReachable(false);
    return;
  }
  failures = 0;
  showReachable(true);
  if (current === state && followed === follows) {
    if (document.querySelector("#qr") && !html.includes('id="qr"')) advance("?show=device"); // the code has expired
  } else if (state !== "device" || endings.includes(current)) {
    advance(state === "tab" ? location.search : "");
  }
}

/** Checks at growing intervals while the page is visible. */
function poll(milliseconds: number): void {
  setTimeout(async () => {
    if (!document.hidden) await check();
    poll(Math.min(milliseconds * 1.3, isFollowing ? 2000 : 10_000));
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

/** Starts everything in this file that the state needs. */
export function watch(): void {
  watchConnection();
  const back = document.querySelector<HTMLAnchorElement>("#return:not([hidden])");
  if (follows === "done" && back && !isFramed && !recall(`returned ${pageURL}`)) {
    remember(`returned ${pageURL}`, true); // only once, or the back button could not get past this page
    return location.replace(back.href); // the customer has already been thanked on the other device
  }
  // A page from the back-forward cache has lost its camera, and may be steps behind.
  addEventListener("pageshow", (event) => event.persisted && location.reload());
  if (isFollowing) return poll(1000);
  if (state === "unavailable") return poll(5000);
  if (state === "start" || (endings.includes(state) && state !== "done")) return;
  document.addEventListener("visibilitychange", () => document.hidden || check());
  const expiry = document.querySelector<HTMLFormElement>("#expiry");
  // Every request extends the token, so a page that polls needs no warning.
  if (state === "checking") poll(700);
  else if (document.querySelector("#qr")) poll(2000);
  else if (expiry && state !== "staff_asked") watchExpiry(expiry);
}
