// Enhances the page that the server rendered. Without this script, every step but the challenge works by upload.

import { runChallengeStep } from "./movements";
import { element, pageURL, state, text } from "./page";
import { runPhotoStep } from "./photo";
import { watch } from "./watch";

/** Lets the customer copy the link for another device. */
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
  // This page answers a POST, which a reload would offer to repeat.
  history.replaceState(null, "", `${pageURL}?show=device`);
}

watch();
if (state === "challenge") runChallengeStep();
else if (document.querySelector("#upload")) runPhotoStep();
const link = document.querySelector<HTMLInputElement>("#link");
if (link) offerCopy(link);
