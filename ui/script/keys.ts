// Keys do what a click would: an element names its own, so that nothing works by keys alone.

import { viewerKey } from "./viewer";

const off = "gatehouse.single-keys.off";
const single = () => localStorage.getItem(off) === null;

const typed = "input:not([type=radio], [type=checkbox])";

let go = false; // g was pressed: the next key names a page

/** The key as a Latin letter, also on a keyboard for Arabic or Greek. */
function latin(e: KeyboardEvent): string {
  return e.key.length === 1 && e.key > "~" && e.code.startsWith("Key") ? e.code.slice(3).toLowerCase() : e.key;
}

function press(selector: string): boolean {
  const all = [...document.querySelectorAll<HTMLElement>(selector)].filter((e) => e.offsetParent && !(e as HTMLButtonElement).disabled);
  const e = all.find((e) => e.matches(":indeterminate")) ?? all.find((e) => e.closest(".answers:focus-within")) ?? all[0]; // an open question first
  if (!e) return false;
  e.focus();
  if (!e.matches(`select, textarea, ${typed}`)) e.click();
  return true;
}

function row(step: number): boolean {
  const rows = [...document.querySelectorAll<HTMLElement>("[data-row]")];
  const next = rows[rows.indexOf(document.activeElement as HTMLElement) + step] ?? rows[step > 0 ? 0 : rows.length - 1];
  next?.focus();
  return !!next;
}

addEventListener("keydown", (e) => {
  const at = e.target as HTMLElement, key = latin(e);
  if (e.key === "Enter" && (e.ctrlKey || e.metaKey)) {
    if (press('[data-key="Ctrl+Enter"]')) e.preventDefault();
    return;
  }
  if (e.ctrlKey || e.metaKey || e.altKey || e.repeat || document.querySelector("dialog[open]")) return;
  const typing = at.matches(`select, textarea, ${typed}`);
  if (key === "Escape") return void viewerKey(key);
  if (typing || !single()) return;
  if (key === "Enter" && at.matches("a, button, summary, input")) return; // it has a meaning there
  let done: boolean;
  if (go) {
    const link = document.querySelector<HTMLElement>(`[data-go="${CSS.escape(key)}"]`); // in the closed dialog of shortcuts
    link?.click();
    done = !!link;
    go = false;
  } else {
    done = press(`[data-key="${CSS.escape(key)}"]`) || viewerKey(key) || (key === "j" && row(1)) || (key === "k" && row(-1));
    go = !done && key === "g";
  }
  if (done) e.preventDefault();
});

addEventListener("click", (e) => {
  const opens = (e.target as Element).closest<HTMLElement>("[data-opens]")?.dataset.opens;
  if (!opens) return;
  (document.getElementById("single") as HTMLInputElement).checked = single();
  (document.getElementById(opens) as HTMLDialogElement).showModal();
});

addEventListener("change", (e) => {
  const box = e.target as HTMLInputElement;
  if (box.id !== "single") return;
  if (box.checked) localStorage.removeItem(off);
  else localStorage.setItem(off, "1");
});
