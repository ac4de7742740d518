// Writes an auditor's request for a sample, from the verdict on a good bundle.
import { byId } from "./dom.ts";
import type { Explained, Outcome } from "./messages.ts";

const form = byId("ask", HTMLFormElement);
const value = (name: string): string => String(new FormData(form).get(name));

function offer(id: string, content: BlobPart): void {
  const link = byId(id, HTMLAnchorElement);
  URL.revokeObjectURL(link.href);
  link.href = URL.createObjectURL(new Blob([content], { type: "application/octet-stream" }));
}

function newNonce(): string {
  return Array.from(crypto.getRandomValues(new Uint8Array(16)), (b: number): string => b.toString(16).padStart(2, "0")).join("");
}

/** Offers the form if the outcome has a key. The nonce is made up only now, so that the bank could not arrange its log for it. */
export function offerSample({ origin, to, root }: Explained["verdict"], files: Outcome["files"]): void {
  const { secret, recipient } = files;
  byId("asking", HTMLElement).hidden = !secret || !recipient;
  if (!secret || !recipient) return;
  const saves = byId("asked", HTMLElement);
  saves.hidden = true;
  form.oninput = (): void => void (saves.hidden = true);
  form.onsubmit = (event: SubmitEvent): void => {
    event.preventDefault();
    const chosen = ["first_day", "last_day", "outcome", "customers"].map((name: string): string => `${name} ${value(name)}`);
    offer("save-request", [`log ${origin}`, `events ${to}`, `root ${root}`, ...chosen, `nonce ${newNonce()}`, ""].join("\n"));
    offer("save-recipient", recipient);
    offer("save-secret", secret);
    saves.hidden = false;
    byId("save-request", HTMLAnchorElement).focus();
  };
}
