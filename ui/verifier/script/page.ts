// Connects the form to the verifier.
import { byId } from "./dom.ts";
import type { Failure, Request } from "./messages.ts";
import { clearOutcome, showOutcome } from "./outcome.ts";
import { Runner } from "./runner.ts";

const input = (id: string): HTMLInputElement => byId(id, HTMLInputElement);
const form = byId("form", HTMLFormElement);
const fields = byId("fields", HTMLFieldSetElement);
const verifyButton = byId("verify", HTMLButtonElement);
const cancelButton = byId("cancel", HTMLButtonElement);
const progress = byId("progress", HTMLProgressElement);
const problem = byId("problem", HTMLElement);
const status = byId("status", HTMLElement);
const runner = new Runner();

function readForm(): Request | Failure {
  const [bundle, trust, state, secret, sample] = ["bundle", "trust", "state", "secret", "sample-request"].map((id) => input(id).files?.[0]);
  if (!bundle) return { kind: "error", field: "bundle", message: "Choose the bundle that you want to verify." };
  if (!trust) return { kind: "error", field: "trust", message: "Choose your trust policy: without it, no signature can be checked." };
  const text = (id: string): string => input(id).value.trim();
  return { bundle, trust, state, secret, "sample-request": sample, nonce: text("nonce"), firstUse: input("first-use").checked,
    acceptLoss: text("accept-loss"), clockTolerance: text("clock-tolerance") };
}

function clear(): void {
  clearOutcome();
  problem.hidden = true;
  status.textContent = "";
  for (const wrong of form.querySelectorAll("[aria-invalid]")) wrong.removeAttribute("aria-invalid");
}

function showFailure({ message, field }: Failure): void {
  problem.hidden = false;
  problem.textContent = message;
  if (!field) return;
  input(field).closest("details")?.setAttribute("open", "");
  input(field).setAttribute("aria-invalid", "true");
  input(field).focus();
}

function setBusy(busy: boolean): void {
  fields.disabled = verifyButton.hidden = busy;
  cancelButton.hidden = progress.hidden = !busy;
  progress.removeAttribute("value");
  status.textContent = busy ? "Verifying…" : "";
  (busy ? cancelButton : verifyButton).focus();
}

async function verify(): Promise<void> {
  clear();
  const request = readForm();
  if ("kind" in request) return showFailure(request);
  const control = new AbortController();
  cancelButton.onclick = () => control.abort();
  setBusy(true);
  const answer = await runner.verify(request, (read) => (progress.value = read / Math.max(request.bundle.size, 1)), control.signal);
  setBusy(false);
  if (!answer) status.textContent = "Cancelled: the bundle is not verified.";
  else if (answer.kind === "error") showFailure(answer);
  else showOutcome(answer, request);
}

/** Lets a file input take a dropped file, and give up its file again. */
function enableDrop(remove: HTMLButtonElement): void {
  const target = input(remove.dataset.for ?? "");
  const zone = target.parentElement;
  if (!zone) return;
  const choose = (file?: File): void => {
    const chosen = new DataTransfer();
    if (file) chosen.items.add(file);
    target.files = chosen.files;
    target.dispatchEvent(new Event("input", { bubbles: true }));
    target.focus();
  };
  remove.ariaLabel = `Remove the ${target.labels?.[0].textContent?.toLowerCase()}`;
  remove.onclick = () => choose();
  target.oninput = () => (remove.hidden = !zone.classList.toggle("chosen", Boolean(target.files?.length)));
  zone.ondragover = () => zone.classList.add("over");
  zone.ondragleave = () => zone.classList.remove("over");
  zone.ondrop = (event) => {
    zone.classList.remove("over");
    const file = event.dataTransfer?.files[0];
    if (file && !fields.disabled) choose(file);
  };
}

form.querySelectorAll<HTMLButtonElement>("button.remove").forEach(enableDrop);
// The browser would leave the page to open a file that is dropped beside an input.
for (const type of ["dragover", "drop"]) addEventListener(type, (event) => event.preventDefault());
form.addEventListener("input", clear);
form.addEventListener("submit", (event) => {
  event.preventDefault();
  if (!fields.disabled) void verify();
});
