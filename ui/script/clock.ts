import { say } from "./say";

const moment = new Intl.DateTimeFormat("en-US", { dateStyle: "medium", timeStyle: "long", hourCycle: "h23" });

/** Starts the clocks of a page that has just been shown. */
export function begin(): void {
  for (const e of document.querySelectorAll<HTMLElement>("[data-left]")) {
    e.dataset.end ??= String(performance.now() + 1000 * Number(e.dataset.left));
  }
  for (const e of document.querySelectorAll<HTMLTimeElement>("time[datetime]")) {
    e.title ||= e.textContent ?? "";
    const p = Object.fromEntries(moment.formatToParts(new Date(e.dateTime)).map((part) => [part.type, part.value]));
    e.textContent = `${p.day} ${p.month} ${p.year}, ${p.hour}:${p.minute} ${p.timeZoneName}`; // as package ui writes it, in the browser's zone
  }
  for (const e of document.querySelectorAll<HTMLElement>("[data-opens], [data-passkey]")) e.hidden = false; // which need this script
}

/** As package ui writes it. */
function text(seconds: number): string {
  const two = (n: number) => String(Math.floor(n)).padStart(2, "0");
  if (seconds >= 3600) return `${Math.floor(seconds / 3600)} h ${two((seconds % 3600) / 60)} min`;
  return `${Math.floor(seconds / 60)}:${two(seconds % 60)}`;
}

setInterval(() => {
  for (const e of document.querySelectorAll<HTMLElement>("[data-end]")) {
    const left = Math.max(0, (Number(e.dataset.end) - performance.now()) / 1000);
    e.textContent = text(left);
    if (left === 0 && e.dataset.over) {
      say(e.dataset.over);
      delete e.dataset.over;
    }
  }
}, 1000);
