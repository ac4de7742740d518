// Keeps unsent input: a form takes that of the page's other forms along, and leaving the page asks first.

type Control = HTMLInputElement | HTMLSelectElement | HTMLTextAreaElement;

/** Set from a submission until the next input, because a download leaves the page where it is. */
let sending = false;

function controls(form: HTMLFormElement): Control[] {
  return [...form.elements].filter((e: Element): e is Control => e.matches("input[name], select[name], textarea[name]"));
}

function isEdited(c: Control): boolean {
  if (c instanceof HTMLSelectElement) return c.selectedIndex !== Math.max(0, [...c.options].findIndex((o: HTMLOptionElement): boolean => o.defaultSelected));
  if (c instanceof HTMLInputElement && (c.type === "checkbox" || c.type === "radio")) return c.checked !== c.defaultChecked;
  return c.type !== "search" && c.value !== c.defaultValue;
}

/** Returns the forms whose input is not saved. Searches, filters and the sign-in have none worth keeping. */
function unsent(): HTMLFormElement[] {
  const all = document.querySelectorAll<HTMLFormElement>(".app main form[method=post]:not([role=search], .filters), form#again");
  return [...all].filter((f: HTMLFormElement): boolean => "unsent" in f.dataset || controls(f).some(isEdited));
}

export function hasFile(form: HTMLFormElement): boolean {
  return controls(form).some((c: Control): boolean => c.type === "file" ? !!c.value : c.name.startsWith("form.kept."));
}

export function textOf(data: FormData): URLSearchParams {
  const text = new URLSearchParams();
  data.forEach((value: FormDataEntryValue, name: string): void => {
    if (typeof value === "string") text.append(name, value);
  });
  return text;
}

/** Files and passwords cannot come back with another form, and a draft is rebuilt only from its own. */
function canTravel(form: HTMLFormElement): boolean {
  return !hasFile(form) && !form.matches("#draft") && !controls(form).some((c: Control): boolean => c.type === "password" && !!c.value);
}

addEventListener("submit", (e: SubmitEvent): void => {
  const form = e.target as HTMLFormElement;
  if (!form.matches("main [method=post]")) return;
  const others = "carries" in form.dataset ? [] : unsent().filter((f: HTMLFormElement): boolean => f !== form);
  for (const old of form.querySelectorAll("[data-other]")) old.remove();
  for (const other of others.filter(canTravel)) {
    const field = Object.assign(document.createElement("input"), { type: "hidden", name: "form.other", value: String(textOf(new FormData(other))) });
    field.dataset.other = "";
    form.prepend(field); // before any file
  }
  const staysHere = "keep" in form.dataset && !hasFile(form);
  sending = !staysHere && others.every(canTravel);
}, true);

addEventListener("input", (): void => {
  sending = false;
});

// A download leaves the page where it is, so the refusal of the last attempt must go now. If this one fails, too, a new page comes.
addEventListener("submit", (e: SubmitEvent): void => {
  if (!(e.target as HTMLFormElement).matches("main [method=post]:not([data-keep])")) return;
  for (const old of document.querySelectorAll("#trouble, .error[id^=error-]")) old.remove();
  for (const field of document.querySelectorAll("[aria-invalid]")) field.removeAttribute("aria-invalid");
});

// The field of an option that is not chosen does not count, but half a date in it would stop the form.
addEventListener("change", (): void => {
  for (const field of document.querySelectorAll<HTMLInputElement>(".option:not(:has(:checked)) + input:invalid")) field.value = "";
});

addEventListener("beforeunload", (e: BeforeUnloadEvent): void => {
  if (!sending && unsent().length > 0) e.preventDefault();
});

// In a part of a form that has a button of its own, Enter presses that one.
addEventListener("keydown", (e: KeyboardEvent): void => {
  if (e.key !== "Enter" || e.ctrlKey || e.metaKey || !(e.target instanceof HTMLInputElement) || e.target.type === "file") return;
  const button = e.target.closest("[data-part]")?.querySelector<HTMLButtonElement>("button[formaction]");
  if (!button) return;
  e.preventDefault();
  button.click();
});

// The answer to a form takes the address of its page, so that a reload opens that and sends nothing.
const address = document.getElementById("main")?.dataset.address;
if (address) history.replaceState(null, "", address);
document.querySelector<HTMLFormElement>("#pending-download")?.requestSubmit();
