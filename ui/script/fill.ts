// A button with data-fills puts its value into the input that it names, and sends nothing. Without this, staff type the value.
import { say } from "./say";

addEventListener("click", (e: MouseEvent): void => {
  const button = e.target instanceof Element ? e.target.closest<HTMLButtonElement>("button[data-fills]") : null;
  const input = document.getElementById(button?.dataset.fills ?? "");
  if (!button || !(input instanceof HTMLInputElement)) return;
  input.closest("details")?.setAttribute("open", "");
  input.value = button.value;
  say(`Filled in ${button.value}. It is not saved yet.`);
});
