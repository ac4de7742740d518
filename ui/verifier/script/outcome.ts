// Shows a verdict, its report and the files to save.
import { byId, create } from "./dom.ts";
import type { Explained, FileKind, Outcome, Request } from "./messages.ts";
import { offerSample } from "./sample.ts";

const part = (id: string): HTMLElement => byId(id, HTMLElement);

/** Removes the verdict, so that it is never shown next to other inputs than it was reached with. */
export function clearOutcome(): void {
  part("outcome").hidden = true;
  for (const link of document.querySelectorAll<HTMLAnchorElement>("a[download]")) URL.revokeObjectURL(link.href);
  for (const id of ["explanation", "facts", "claims", "downloads", "report"]) part(id).replaceChildren();
}

export function showOutcome(outcome: Outcome, request: Request): void {
  const { headline, facts, verdict } = JSON.parse(outcome.explained) as Explained;
  part("headline").textContent = headline;
  for (const { name, value } of [{ name: "file", value: request.bundle.name }, ...facts]) {
    part("facts").append(create("dt", name), create("dd", create("bdi", value)));
  }
  if (verdict.good) {
    addClaims("What this proves", verdict.proved ?? []);
    addClaims("What this does not prove", [...(verdict.notes ?? []), "no bundle shows that everything that happened was logged, and logged truthfully"]);
    if (outcome.files.state) {
      part("claims").append(create("p", create("strong", "Save the state file now."), " You need it for the next bundle, and this page keeps nothing."));
    }
  } else {
    part("explanation").append(create("p", verdict.finding?.meaning ?? ""), create("p", create("strong", "What to do: "), verdict.next ?? ""));
    if (!outcome.files.sample) part("claims").append(create("p", "Rely on nothing in this bundle. Keep your state file as it is."));
  }
  addDownloads(outcome.files, request);
  offerSample(verdict, outcome.files);
  if (outcome.files.report) addReport(outcome.files.report, {});
  if (outcome.files.sample) addReport(outcome.files.sample, outcome.evidence);
  part("outcome").className = verdict.good ? "good" : "bad";
  part("outcome").hidden = false;
  part("headline").focus();
  part("outcome").scrollIntoView();
}

function addClaims(heading: string, claims: string[]): void {
  part("claims").append(create("h3", heading), create("ul", ...claims.map((claim) => create("li", claim))));
}

function addDownloads(files: Outcome["files"], { bundle }: Request): void {
  const base = bundle.name.replace(/\.ekab$/, "");
  const offers: [FileKind, string, string][] = [
    ["state", "Save the state file", `${base}.state`],
    ["evidence", "Save the evidence of the fork", `${bundle.name}.fork.json`],
    ["report", "Save the report", `${base}.report.html`],
    ["disclosed", "Save the disclosed personal data", `${base}.disclosed.jsonl`],
    ["verdict", "Save the verdict", `${base}.verdict.json`],
  ];
  for (const [kind, label, name] of offers) {
    const content = files[kind];
    if (!content) continue;
    const link = create("a", label);
    link.id = `save-${kind}`;
    link.download = name;
    link.href = URL.createObjectURL(new Blob([content], { type: "application/octet-stream" }));
    link.classList.toggle("primary", kind === "state" || kind === "evidence");
    part("downloads").append(link);
  }
}

/** Shows a page that the verifier has written, with the files that it names. Its template escapes all text, and the bundle's own report is never parsed. */
function addReport(html: Uint8Array, files: Record<string, Blob>): void {
  const report = new DOMParser().parseFromString(new TextDecoder().decode(html), "text/html");
  for (const link of report.querySelectorAll<HTMLAnchorElement>("a[download]")) {
    link.href = URL.createObjectURL(files[link.download]);
    link.closest("figure")?.querySelector("img, video")?.setAttribute("src", link.href);
  }
  part("report").append(...report.querySelectorAll("header > .warning, main > *"));
}
