import { begin } from "./clock";
import { hasFile, textOf } from "./forms";
import { say } from "./say";

const lost = "No node answers. What you see may have changed since.";

/**
 * Loads a page beside this one. The browser parses it, with its scripts off: no text is ever
 * made into HTML here, so that the policy can forbid it.
 */
function load(url: string, form?: URLSearchParams, refresh = false): Promise<XMLHttpRequest> {
  return new Promise((done, fail) => {
    const x = new XMLHttpRequest();
    x.open(form ? "POST" : "GET", url);
    if (refresh) x.setRequestHeader("Gatehouse-Refresh", "1"); // names that are still shown are not audited again
    x.responseType = "document";
    x.timeout = 40_000; // the node itself gives up after 30 seconds
    x.onload = () => (x.status !== 401 && x.response?.getElementById("main") ? done(x) : fail(x));
    x.onerror = x.ontimeout = fail;
    x.send(form);
  });
}

/** Shows a page that was loaded in place of this one. */
function show(x: XMLHttpRequest): void {
  document.title = x.response.title;
  document.body.replaceWith(document.adoptNode(x.response.body));
  const address = new URL(document.getElementById("main")?.dataset.address ?? x.responseURL, location.href).href;
  if (x.status < 400 && address !== location.href) history.pushState(null, "", address); // else it is this page again
  begin();
  scrollTo(0, 0);
  document.querySelector<HTMLElement>("#trouble, [autofocus], #main")?.focus({ preventScroll: true });
}

addEventListener("popstate", (e) => {
  if (!location.hash) location.reload();
});

addEventListener("submit", async (e) => {
  const form = e.target as HTMLFormElement;
  if (!("keep" in form.dataset) || hasFile(form)) return;
  e.preventDefault();
  if (form.ariaBusy) return; // pressed twice
  const button = (e as SubmitEvent).submitter;
  const data = new FormData(form, button);
  form.ariaBusy = "true";
  try {
    show(await load(button?.getAttribute("formaction") ?? form.action, textOf(data)));
  } catch (x) {
    form.ariaBusy = null;
    const out = (x as XMLHttpRequest).status === 401;
    say((out ? "You are signed out: sign in in another tab. " : "No node answers. ") + "Nothing that you typed is lost: try again.");
  }
});

let touched = performance.now();
for (const act of ["keydown", "pointerdown", "click"]) addEventListener(act, () => (touched = performance.now()));

/** Who has left must be signed out in the end: a page is kept fresh for these minutes. */
const attended = 5 * 60_000;
/** A refresh would close these controls, or lose what was typed or selected. */
const inUse = "select:focus, [form=bulk]:checked, [type=search]:is(:focus, :not(:placeholder-shown))";
let looked = performance.now();

/** A case that somebody works on stays theirs: it is claimed again in its last minute. */
setInterval(async () => {
  const form = document.querySelector<HTMLFormElement>("[data-renew]"), now = performance.now();
  const left = Number(form?.querySelector<HTMLElement>("[data-end]")?.dataset.end) - now;
  if (!form || form.ariaBusy || !(left > 0 && left < 60_000) || now - touched > 60_000) return;
  form.ariaBusy = "true";
  try {
    const x = await load(form.action, new URLSearchParams(new FormData(form) as unknown as Record<string, string>));
    const clock = document.getElementById("clock"), fresh = x.response.getElementById("clock");
    if (!clock?.contains(form) || !fresh) return; // another page by now
    clock.replaceWith(document.adoptNode(fresh));
    begin();
  } catch {
    say(lost);
    setTimeout(() => (form.ariaBusy = null), 5000);
  }
}, 1000);

/** A page that has missed its refreshes for this long says so. */
const stale: number = 30_000;

/** Says that the page is no longer current. Any key or click resumes an idle page, and the button also one that is in use. */
function sayStopped(): void {
  if (document.body.classList.contains("stopped")) return;
  document.body.classList.add("stopped");
  say("This page has stopped updating, and may be out of date.");
  const resume = Object.assign(document.createElement("button"), { className: "button compact", id: "resume", textContent: "Resume" });
  resume.onclick = (): void => location.reload();
  document.getElementById("status")?.append(resume);
}

setInterval(async () => {
  const live = document.getElementById("live"), now = performance.now();
  const isPaused: boolean = now - touched > attended || (!!live?.querySelector(inUse) && now - looked > stale);
  if (live && isPaused) sayStopped();
  if (!live || live.querySelector(inUse) || document.hidden || now - touched > attended || now - looked < 1000 * Number(live.dataset.every)) return;
  looked = now;
  const buttons = document.querySelectorAll<HTMLButtonElement>("main button");
  try {
    const x = await load(location.href, undefined, true);
    if (!live.isConnected || live.querySelector(inUse)) return;
    const fresh = x.response.getElementById("live");
    if (!fresh || fresh.dataset.shows !== live.dataset.shows) return location.reload(); // another page by now
    const seen: string | undefined = x.response.querySelector("[name=seen]")?.value; // the user sees the new state from now on
    if (seen) for (const field of document.querySelectorAll<HTMLInputElement>("[name=seen]")) field.value = seen;
    const at = document.activeElement?.id;
    live.replaceWith(document.adoptNode(fresh));
    if (at) document.getElementById(at)?.focus();
    begin();
    if (document.body.matches(".lost, .stopped")) say("");
    document.body.classList.replace("lost", "found");
    document.body.classList.remove("stopped");
    for (const b of buttons) b.disabled = false;
  } catch (x) {
    if ((x as XMLHttpRequest).status === 401) return location.reload();
    document.body.classList.add("lost");
    for (const b of buttons) b.disabled = true;
    say(lost);
  }
}, 1000);
