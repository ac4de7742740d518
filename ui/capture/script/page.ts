// What every part of the script needs from the page that the server rendered.

const texts: Record<string, string> = JSON.parse(document.body.dataset.texts ?? "{}");

/** The state that the server rendered, or that the session has reached since on the same page. */
export let state: string = document.body.dataset.state ?? "";

/** Notes that the session has reached a state which needs no other page. */
export function enterState(reached: string): void {
  document.body.dataset.state = state = reached;
}

/** The URL that shows the session's current state. */
export const pageURL: string = document.body.dataset.page || location.pathname;

/** The state of the device or tab to which the customer has moved from this one, if any. */
export const follows: string = document.body.dataset.follows ?? "";

/** The URL for a frame that cannot keep cookies. Only the pages of a link have one. */
export const tabURL: string = document.body.dataset.tab ?? "";

/** Returns a text in the page's language. */
export function text(key: string): string {
  return texts[key] ?? "";
}

/** Returns an element that the state's template is known to have. */
export function element<T extends Element = HTMLElement>(selector: string): T {
  const found = document.querySelector<T>(selector);
  if (!found) throw new Error(`the page has no ${selector}`);
  return found;
}

/** Says what the customer must correct, or clears the message. */
export function showProblem(problem: string | null): void {
  element("#problem").hidden = problem === null;
  element("#problem span").textContent = problem && text(`problem.${problem}`);
  if (problem) element("#problem").scrollIntoView({ block: "nearest" });
}

/** Loads whatever the server says comes next. While the device is offline it waits, or the browser would show an error of its own. */
export function advance(query = ""): void {
  if (element("#offline").hidden) location.replace(pageURL + query);
  else addEventListener("online", () => location.replace(pageURL + query), { once: true });
}

/** Returns a choice made earlier in this tab. Storage can be blocked, which only loses the choice. */
export function recall<T = boolean>(key: string): T | null {
  try {
    return JSON.parse(sessionStorage.getItem(key) ?? "null");
  } catch {
    return null;
  }
}

/** Keeps a choice for the next pages in this tab. */
export function remember(key: string, value: boolean | string): void {
  try {
    sessionStorage.setItem(key, JSON.stringify(value));
  } catch {
    // See recall.
  }
}
