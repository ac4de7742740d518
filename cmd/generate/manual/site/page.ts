// Runs on every page: follows a former address to today's, and gives each code block a copy button.

const confirmationTime = 2000; // milliseconds

// followMove replaces the address, so that Back does not return to the note.
function followMove(): void {
  const link = document.querySelector<HTMLAnchorElement>(".moved:target a") ?? document.querySelector<HTMLAnchorElement>(".moved-page a");
  if (link) location.replace(link.href);
}

function addCopyButton(block: HTMLPreElement): void {
  const button = document.createElement("button");
  button.textContent = "Copy";
  button.ariaLive = "polite";
  const confirm = (text: string): void => {
    button.textContent = text;
    setTimeout(() => (button.textContent = "Copy"), confirmationTime);
  };
  button.addEventListener("click", () => {
    // Without the final line feed, a pasted command waits for Enter.
    navigator.clipboard.writeText((block.textContent ?? "").trimEnd()).then(
      () => confirm("Copied"),
      () => confirm("Not copied"),
    );
  });
  const frame = document.createElement("div");
  frame.className = "code";
  block.replaceWith(frame);
  frame.append(button, block);
}

// The browser has found the address's target only once the page has loaded.
addEventListener("load", followMove);
addEventListener("hashchange", followMove);
// Only secure contexts have a clipboard.
if (isSecureContext) document.querySelectorAll("pre").forEach(addCopyButton);

export {};
