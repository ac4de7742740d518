// Help with a draft of rules or settings. The node checks all of this again: it publishes only what was previewed.

/** Adds line numbers, and rows where the browser does not size a text area by its content. */
function grow(editor: HTMLTextAreaElement): void {
  const gutter = editor.previousElementSibling;
  const lines = editor.value.split("\n").length;
  let numbers = "";
  for (let n = (gutter?.textContent ?? "").split("\n").length; n <= lines; n++) numbers += `${n}\n`;
  if (numbers) gutter?.append(numbers);
  editor.rows = Math.max(editor.rows, lines + 1);
}

addEventListener("input", (e: Event): void => {
  if (!(e.target instanceof HTMLElement) || !e.target.closest("#draft")) return;
  if (e.target instanceof HTMLTextAreaElement) grow(e.target);
  document.getElementById("current")?.setAttribute("hidden", "");
  document.getElementById("stale")?.removeAttribute("hidden");
  document.getElementById("publish")?.setAttribute("disabled", "");
});

// An error's link also selects its line.
addEventListener("click", (e: MouseEvent): void => {
  const line = Number(e.target instanceof HTMLElement && e.target.dataset.line);
  const editor = document.getElementById("document");
  if (!line || !(editor instanceof HTMLTextAreaElement)) return;
  e.preventDefault();
  const lines = editor.value.split("\n");
  const end = lines.slice(0, line).join("\n").length;
  editor.focus({ preventScroll: true });
  editor.setSelectionRange(end - (lines[line - 1]?.length ?? 0), end);
  document.getElementById(`line-${line}`)?.scrollIntoView({ block: "center" });
});
