// Adds the wheel, dragging and keys to the picture viewers. It only operates their controls, which work without it.

/** Returns the viewer that fills the window or has the focus, or else the first. */
function current(): Element | null {
  return document.querySelector(".pictures:has(.enlarge:checked)") ?? document.activeElement?.closest(".pictures") ?? document.querySelector(":not(details) > .pictures");
}

/** Zooms by one level, and keeps the point under the pointer, or else the centre, in place. It reports whether there was such a level. */
function zoom(card: Element, step: number, pointer?: MouseEvent): boolean {
  const levels = [...card.querySelectorAll<HTMLInputElement>(".zoom")];
  const at = levels.findIndex((l) => l.checked), from = levels[at], to = levels[at + step];
  const view = card.querySelector<HTMLElement>("label:has(:checked) + .viewer");
  if (!from || !to || !view) return false;
  const box = view.getBoundingClientRect(), factor = Number(to.value) / Number(from.value);
  const x = pointer ? pointer.clientX - box.left : box.width / 2, y = pointer ? pointer.clientY - box.top : box.height / 2;
  const left = (view.scrollLeft + x) * factor - x, top = (view.scrollTop + y) * factor - y;
  to.checked = true;
  view.scrollTo(left, top);
  if (!pointer) view.focus(); // the arrow keys then pan
  return true;
}

/** Carries out a viewer's key, and reports whether it is one. */
export function viewerKey(key: string): boolean {
  const card = current();
  if (!card) return false;
  const turn = card.querySelector<HTMLSelectElement>(".turn"), enlarge = card.querySelector<HTMLInputElement>(".enlarge");
  if (key === "+" || key === "=" || key === "-") zoom(card, key === "-" ? -1 : 1);
  else if (key === "t" && turn) turn.selectedIndex = (turn.selectedIndex + 1) % turn.length;
  else if (key === "u" && turn) turn.selectedIndex = (turn.selectedIndex + 2) % turn.length;
  else if (key === "i") card.querySelector<HTMLElement>(".invert")?.click();
  else if (key === "f" || (key === "Escape" && enlarge?.checked)) enlarge?.click();
  else return false;
  return true;
}

/** A touchpad sends many events for one gesture: those within this many milliseconds of a step are ignored. */
const wheelPause = 200;
let stepped = -wheelPause;

addEventListener("wheel", (e: WheelEvent): void => {
  const card = (e.target as Element).closest(".viewer")?.closest(".pictures");
  if (!card || e.deltaY === 0) return;
  if (e.timeStamp - stepped >= wheelPause) {
    if (!zoom(card, e.deltaY < 0 ? 1 : -1, e)) return; // the page scrolls on
    stepped = e.timeStamp;
  }
  e.preventDefault();
}, { passive: false });

addEventListener("pointerdown", (e: PointerEvent): void => {
  const at = e.target as Element;
  if (e.pointerType === "mouse" && e.button === 0 && at.matches(".viewer *")) at.setPointerCapture(e.pointerId);
});

addEventListener("pointermove", (e: PointerEvent): void => {
  const at = e.target as Element;
  if (e.pointerType === "mouse" && at.matches(".viewer *") && at.hasPointerCapture(e.pointerId)) at.closest(".viewer")?.scrollBy(-e.movementX, -e.movementY);
});
