// Reads instructions aloud, because a customer who turns their head cannot read the screen.

import { element, recall, remember } from "./page";

/** Returns a voice for the page's language. Only local ones qualify: the others send the text to a third party. */
function findVoice(): SpeechSynthesisVoice | undefined {
  return window.speechSynthesis?.getVoices().find((v) => v.localService && v.lang.startsWith(document.documentElement.lang));
}

/** Offers speech if the device has a voice, and returns a function that speaks while the customer wants it. */
export function offerVoice(): (words: string) => void {
  const button = element("#speak");
  let isOn = recall("speak") ?? false;
  let last = "";
  const say = (words: string): void => {
    last = words;
    const voice = findVoice();
    if (!voice) return;
    speechSynthesis.cancel();
    if (isOn && words) speechSynthesis.speak(Object.assign(new SpeechSynthesisUtterance(words), { voice, lang: voice.lang }));
  };
  const update = (): void => {
    button.hidden = !findVoice();
    button.setAttribute("aria-pressed", String(isOn));
  };
  button.addEventListener("click", () => {
    remember("speak", (isOn = !isOn));
    update();
    say(last || element("#title").textContent || "");
  });
  if (window.speechSynthesis) speechSynthesis.onvoiceschanged = update; // older Safari has no addEventListener here
  update();
  return say;
}
