(() => {
  // ui/verifier/script/dom.ts
  function byId(id, type) {
    const found = document.getElementById(id);
    if (!(found instanceof type)) throw new Error(`the page lacks #${id}`);
    return found;
  }
  function create(tag, ...children) {
    const element = document.createElement(tag);
    element.append(...children);
    return element;
  }

  // ui/verifier/script/sample.ts
  var form = byId("ask", HTMLFormElement);
  var value = (name) => String(new FormData(form).get(name));
  function offer(id, content) {
    const link = byId(id, HTMLAnchorElement);
    URL.revokeObjectURL(link.href);
    link.href = URL.createObjectURL(new Blob([content], { type: "application/octet-stream" }));
  }
  function newNonce() {
    return Array.from(crypto.getRandomValues(new Uint8Array(16)), (b) => b.toString(16).padStart(2, "0")).join("");
  }
  function offerSample({ origin, to, root }, files) {
    const { secret, recipient } = files;
    byId("asking", HTMLElement).hidden = !secret || !recipient;
    if (!secret || !recipient) return;
    const saves = byId("asked", HTMLElement);
    saves.hidden = true;
    form.oninput = () => void (saves.hidden = true);
    form.onsubmit = (event) => {
      event.preventDefault();
      const chosen = ["first_day", "last_day", "outcome", "customers"].map((name) => `${name} ${value(name)}`);
      offer("save-request", [`log ${origin}`, `events ${to}`, `root ${root}`, ...chosen, `nonce ${newNonce()}`, ""].join("\n"));
      offer("save-recipient", recipient);
      offer("save-secret", secret);
      saves.hidden = false;
      byId("save-request", HTMLAnchorElement).focus();
    };
  }

  // ui/verifier/script/outcome.ts
  var part = (id) => byId(id, HTMLElement);
  function clearOutcome() {
    part("outcome").hidden = true;
    for (const link of document.querySelectorAll("a[download]")) URL.revokeObjectURL(link.href);
    for (const id of ["explanation", "facts", "claims", "downloads", "report"]) part(id).replaceChildren();
  }
  function showOutcome(outcome, request) {
    const { headline, facts, verdict } = JSON.parse(outcome.explained);
    part("headline").textContent = headline;
    for (const { name, value: value2 } of [{ name: "file", value: request.bundle.name }, ...facts]) {
      part("facts").append(create("dt", name), create("dd", create("bdi", value2)));
    }
    if (verdict.good) {
      addClaims("What this proves", verdict.proved ?? []);
      addClaims("What this does not prove", [...verdict.notes ?? [], "no bundle shows that everything that happened was logged, and logged truthfully"]);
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
  function addClaims(heading, claims) {
    part("claims").append(create("h3", heading), create("ul", ...claims.map((claim) => create("li", claim))));
  }
  function addDownloads(files, { bundle }) {
    const base = bundle.name.replace(/\.ekab$/, "");
    const offers = [
      ["state", "Save the state file", `${base}.state`],
      ["evidence", "Save the evidence of the fork", `${bundle.name}.fork.json`],
      ["report", "Save the report", `${base}.report.html`],
      ["disclosed", "Save the disclosed personal data", `${base}.disclosed.jsonl`],
      ["verdict", "Save the verdict", `${base}.verdict.json`]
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
  function addReport(html, files) {
    const report = new DOMParser().parseFromString(new TextDecoder().decode(html), "text/html");
    for (const link of report.querySelectorAll("a[download]")) {
      link.href = URL.createObjectURL(files[link.download]);
      link.closest("figure")?.querySelector("img, video")?.setAttribute("src", link.href);
    }
    part("report").append(...report.querySelectorAll("header > .warning, main > *"));
  }

  // ui/verifier/script/runner.ts
  var embedded = (id) => byId(id, HTMLScriptElement).text;
  async function compile() {
    const text = atob(embedded("module"));
    const packed = new Uint8Array(text.length);
    for (let i = 0; i < text.length; i++) packed[i] = text.charCodeAt(i);
    const unpacked = new Blob([packed]).stream().pipeThrough(new DecompressionStream("gzip"));
    return WebAssembly.compile(await new Response(unpacked).arrayBuffer());
  }
  var Runner = class {
    module;
    source;
    worker;
    /** Resolves to the answer, or to undefined if the signal aborts first. */
    async verify(request, progress2, signal) {
      try {
        const module = await (this.module ??= compile());
        return signal.aborted ? void 0 : await this.ask({ module, request }, progress2, signal);
      } catch (error) {
        this.stop();
        return { kind: "error", message: `this browser cannot run the verifier (${String(error)}): use a current Chrome, Edge or Firefox with WebAssembly allowed` };
      }
    }
    ask(job, progress2, signal) {
      this.source ??= URL.createObjectURL(new Blob([embedded("worker")], { type: "text/javascript" }));
      const worker = this.worker ??= new Worker(this.source);
      return new Promise((resolve, reject) => {
        worker.onmessage = ({ data }) => data.kind === "progress" ? progress2(data.read) : resolve(data);
        worker.onerror = (event) => reject(new Error(event.message || "its worker did not start"));
        signal.onabort = () => {
          this.stop();
          resolve(void 0);
        };
        worker.postMessage(job);
      });
    }
    stop() {
      this.worker?.terminate();
      this.worker = void 0;
    }
  };

  // ui/verifier/script/page.ts
  var input = (id) => byId(id, HTMLInputElement);
  var form2 = byId("form", HTMLFormElement);
  var fields = byId("fields", HTMLFieldSetElement);
  var verifyButton = byId("verify", HTMLButtonElement);
  var cancelButton = byId("cancel", HTMLButtonElement);
  var progress = byId("progress", HTMLProgressElement);
  var problem = byId("problem", HTMLElement);
  var status = byId("status", HTMLElement);
  var runner = new Runner();
  function readForm() {
    const [bundle, trust, state, secret, sample] = ["bundle", "trust", "state", "secret", "sample-request"].map((id) => input(id).files?.[0]);
    if (!bundle) return { kind: "error", field: "bundle", message: "Choose the bundle that you want to verify." };
    if (!trust) return { kind: "error", field: "trust", message: "Choose your trust policy: without it, no signature can be checked." };
    const text = (id) => input(id).value.trim();
    return {
      bundle,
      trust,
      state,
      secret,
      "sample-request": sample,
      nonce: text("nonce"),
      firstUse: input("first-use").checked,
      acceptLoss: text("accept-loss"),
      clockTolerance: text("clock-tolerance")
    };
  }
  function clear() {
    clearOutcome();
    problem.hidden = true;
    status.textContent = "";
    for (const wrong of form2.querySelectorAll("[aria-invalid]")) wrong.removeAttribute("aria-invalid");
  }
  function showFailure({ message, field }) {
    problem.hidden = false;
    problem.textContent = message;
    if (!field) return;
    input(field).closest("details")?.setAttribute("open", "");
    input(field).setAttribute("aria-invalid", "true");
    input(field).focus();
  }
  function setBusy(busy) {
    fields.disabled = verifyButton.hidden = busy;
    cancelButton.hidden = progress.hidden = !busy;
    progress.removeAttribute("value");
    status.textContent = busy ? "Verifying\u2026" : "";
    (busy ? cancelButton : verifyButton).focus();
  }
  async function verify() {
    clear();
    const request = readForm();
    if ("kind" in request) return showFailure(request);
    const control = new AbortController();
    cancelButton.onclick = () => control.abort();
    setBusy(true);
    const answer = await runner.verify(request, (read) => progress.value = read / Math.max(request.bundle.size, 1), control.signal);
    setBusy(false);
    if (!answer) status.textContent = "Cancelled: the bundle is not verified.";
    else if (answer.kind === "error") showFailure(answer);
    else showOutcome(answer, request);
  }
  function enableDrop(remove) {
    const target = input(remove.dataset.for ?? "");
    const zone = target.parentElement;
    if (!zone) return;
    const choose = (file) => {
      const chosen = new DataTransfer();
      if (file) chosen.items.add(file);
      target.files = chosen.files;
      target.dispatchEvent(new Event("input", { bubbles: true }));
      target.focus();
    };
    remove.ariaLabel = `Remove the ${target.labels?.[0].textContent?.toLowerCase()}`;
    remove.onclick = () => choose();
    target.oninput = () => remove.hidden = !zone.classList.toggle("chosen", Boolean(target.files?.length));
    zone.ondragover = () => zone.classList.add("over");
    zone.ondragleave = () => zone.classList.remove("over");
    zone.ondrop = (event) => {
      zone.classList.remove("over");
      const file = event.dataTransfer?.files[0];
      if (file && !fields.disabled) choose(file);
    };
  }
  form2.querySelectorAll("button.remove").forEach(enableDrop);
  for (const type of ["dragover", "drop"]) addEventListener(type, (event) => event.preventDefault());
  form2.addEventListener("input", clear);
  form2.addEventListener("submit", (event) => {
    event.preventDefault();
    if (!fields.disabled) void verify();
  });
})();
