// Enhances the page that the server rendered. Without this script, every step but the challenge works by upload.

import { element, pageURL, state, text } from "./page.ts";
import { watch } from "./watch.ts";

/** offerCopy lets the customer copy the link for another device. */
function offerCopy(link: HTMLInputElement): void {
  const button = element("#copy");
  link.addEventListener("focus", () => link.select());
  button.hidden = !navigator.clipboard;
  button.addEventListener("click", () =>
    navigator.clipboard.writeText(link.value).then(
      () => (button.textContent = text("status.copied")),
      () => link.focus(),
    ),
  );
  // This page answers a POST, which a reload must not repeat: it would revoke the link that is shown.
  history.replaceState(null, "", `${pageURL}?show=device`);
}

watch();
const link = document.querySelector<HTMLInputElement>("#link");
if (link) offerCopy(link);
