// Adds a Copy button to a text that staff pass on. Without this, they select the text.
import { say } from "./say";

for (const text of document.querySelectorAll<HTMLElement>(".copyable > code")) {
  const button = document.createElement("button");
  button.type = "button";
  button.className = "button compact";
  button.textContent = "Copy";
  button.addEventListener("click", async (): Promise<void> => {
    try {
      await navigator.clipboard.writeText(text.textContent ?? "");
      say("Copied.");
    } catch {
      getSelection()?.selectAllChildren(text);
      say("The browser does not allow copying. The text is selected: copy it with the keyboard.");
    }
  });
  text.after(button);
}
