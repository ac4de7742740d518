// What the capture page and the embedding script tell each other. During an upgrade, either may be of an earlier release.

/** Report is a message from the page. */
export type Report =
  | { gatehouse: "step"; step: string; onOtherDevice: boolean; error?: string; answersPings?: boolean }
  | { gatehouse: "exit"; reason: string }
  | { gatehouse: "reveal" };

/** The message that asks the page to report its step again. */
export const ping = "gatehouse-ping";

/** The frame's name if the bank's page takes back a customer who leaves. Unlike a query, a name outlasts navigations. */
export const handlesExit = "gatehouse-handles-exit";
