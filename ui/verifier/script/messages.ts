// The messages between the page, its worker and cmd/verifier.

/** Request holds the form's values, which are those of the flags of `gatehouse audit verify`. */
export interface Request {
  bundle: File;
  trust: File;
  state?: File;
  secret?: File;
  "sample-request"?: File;
  nonce: string;
  firstUse: boolean;
  acceptLoss: string;
  clockTolerance: string;
}

/** Job asks the worker for one verification. */
export interface Job {
  module: WebAssembly.Module;
  request: Request;
}

export type FileKind = "state" | "report" | "disclosed" | "evidence" | "verdict" | "sample" | "secret" | "recipient";

/** Outcome carries a verdict, and the files that the auditor can save. */
export interface Outcome {
  kind: "outcome";
  /** An Explained, as JSON. */
  explained: string;
  files: Partial<Record<FileKind, Uint8Array<ArrayBuffer>>>;
  /** The pictures and recordings of a sample, by the names that its page gives them. */
  evidence: Record<string, Blob>;
}

/** Explained has the parts of a verdict that the page shows. */
export interface Explained {
  headline: string;
  facts: { name: string; value: string }[];
  verdict: { good: boolean; origin?: string; to: number; root?: string; finding?: { meaning: string }; next?: string; proved?: string[]; notes?: string[] };
}

/** Failure means that there is no verdict. */
export interface Failure {
  kind: "error";
  message: string;
  /** The id of the input to correct. */
  field?: string;
}

export interface Progress {
  kind: "progress";
  read: number;
}

export type Answer = Outcome | Failure;
