// What every part of the script needs from the page that the server rendered.

const texts: Record<string, string> = JSON.parse(document.body.dataset.texts ?? "{}");

/** state names the state that the server rendered. */
export const state: string = document.body.dataset.state ?? "";

/** pageURL shows the session's current state. */
export const pageURL: string = document.body.dataset.page || location.pathname;

/** text returns a text in the page's language. */
export function text(key: string): string {
  return texts[key] ?? "";
}

/** element returns an element that the state's template is known to have. */
export function element<T extends Element = HTMLElement>(selector: string): T {
  const found = document.querySelector<T>(selector);
  if (!found) throw new Error(`the page has no ${selector}`);
  return found;
}

/** showProblem says what the customer must correct, or clears the message. */
export function showProblem(problem: string | null): void {
  element("#problem").hidden = problem === null;
  element("#problem span").textContent = problem && text(`problem.${problem}`);
}

/** advance loads whatever the server says comes next. */
export function advance(): void {
  location.replace(pageURL);
}

/** recall returns a choice made earlier in this tab. Storage can be blocked, which only loses the choice. */
export function recall(key: string): boolean | null {
  try {
    const value = sessionStorage.getItem(key);
    return value === null ? null : value === "true";
  } catch {
    return null;
  }
}

/** remember keeps a choice for the next pages in this tab. */
export function remember(key: string, value: boolean): void {
  try {
    sessionStorage.setItem(key, String(value));
  } catch {
    // See recall.
  }
}
