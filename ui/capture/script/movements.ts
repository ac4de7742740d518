// The challenge as the customer sees it. challenge.ts records it and talks to the server.

import { runChallenge, type ChallengeView, type Instruction } from "./challenge";
import { advance, element, recall, remember, showProblem, text } from "./page";
import { Stage } from "./stage";

const icons: Partial<Record<Instruction, string>> = { turn_left: "left", turn_right: "right", look_up: "up", closer: "expand" };

/** Returns the view of a try. With noFlash it never paints, whatever step the server sends. */
function newView(stage: Stage, noFlash: boolean): ChallengeView {
  const [flash, ring] = [element("#flash"), element<SVGElement>("#ring")];
  return {
    instruct(instruction: Instruction): void {
      if (stage.box.dataset.instruction === instruction) return;
      const [words, icon] = [text(`instruction.${instruction}`), icons[instruction]];
      stage.box.dataset.instruction = instruction;
      element("#title").textContent = words;
      stage.hint(icon ? text("status.slowly") : "", icon);
      stage.say(words);
    },
    advise: (advice) => (advice ? stage.advise(advice) : stage.hint("")),
    progress: (fraction) => (ring.style.strokeDashoffset = fraction > 0 ? String(Math.min(0.999, fraction)) : ""),
    paint(colour: string | null): void {
      const wasHidden = flash.hidden;
      const hadFocus = flash.contains(document.activeElement);
      flash.hidden = noFlash || colour === null;
      flash.style.backgroundColor = flash.hidden ? "" : (colour ?? "");
      if (wasHidden && !flash.hidden) element("#stop").focus({ preventScroll: true });
      else if (hadFocus && flash.hidden) element("#title").focus({ preventScroll: true });
    },
  };
}

/** Runs the challenge step. Nothing flashes before the customer has seen the choice and pressed the button. */
export function runChallengeStep(): void {
  const [title, lead, begin] = [element("#title"), element("#lead"), element("#begin")];
  const heading = [title.textContent, lead.textContent];
  const noFlash = element<HTMLInputElement>("#no-flash");
  let running: AbortController | undefined;

  const stop = (problem: string | null): void => {
    if (!running) return;
    running.abort();
    running = undefined;
    [title.textContent, lead.textContent] = heading;
    delete stage.box.dataset.instruction;
    stage.say("");
    stage.enter("intro");
    showProblem(problem);
  };
  const stopColours = (): void => {
    remember("no-flash", (noFlash.checked = true));
    stop(null);
  };
  const stage = new Stage("face", (isLive) => (isLive ? stage.enter("intro") : stop(stage.camera.hasFrozen ? "frozen" : "interrupted")));

  const run = async (): Promise<void> => {
    const { signal } = (running = new AbortController());
    const view = newView(stage, noFlash.checked);
    signal.addEventListener("abort", () => view.paint(null));
    showProblem(null);
    stage.enter("running");
    view.progress(0);
    lead.textContent = text("status.in_oval");
    element(".heading").classList.add("steady");
    element(".heading").scrollIntoView({ block: "nearest" }); // on a small screen the button is far below
    const options = { url: begin.dataset.url ?? "", noFlash: noFlash.checked, detector: stage.detector, view, signal };
    const outcome = await runChallenge(stage.camera, options).catch(() => null);
    if (signal.aborted) return;
    if (outcome === "finished" || outcome === "refused") advance();
    else stop(outcome);
  };

  title.setAttribute("aria-live", "assertive");
  noFlash.checked = recall("no-flash") ?? matchMedia("(prefers-reduced-motion: reduce)").matches;
  noFlash.addEventListener("change", () => remember("no-flash", noFlash.checked));
  begin.addEventListener("click", () => stage.phase === "intro" && run());
  element("#cannot").addEventListener("click", () => stop("cannot"));
  element("#flash").addEventListener("click", stopColours); // anywhere, because the customer may have closed their eyes
  addEventListener("keydown", (event) => event.key === "Escape" && (element("#flash").hidden ? stop(null) : stopColours()));
  stage.start();
}
