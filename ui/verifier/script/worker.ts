// Runs cmd/verifier off the page's thread. The toolchain's wasm_exec.js precedes this script.
import type { Answer, Job, Progress, Request } from "./messages.ts";

declare class Go {
  importObject: WebAssembly.Imports;
  run(instance: WebAssembly.Instance): Promise<void>;
}
declare class FileReaderSync {
  readAsArrayBuffer(blob: Blob): ArrayBuffer;
}
declare function verifyBundle(request: Request, read: typeof readSlice, progress: (read: number) => void): Answer | undefined;

/** Returns a part of a file, or null if the file can no longer be read. */
function readSlice(file: File, at: number, length: number): Uint8Array | null {
  try {
    return new Uint8Array(new FileReaderSync().readAsArrayBuffer(file.slice(at, at + length)));
  } catch {
    return null;
  }
}

async function start(module: WebAssembly.Module): Promise<void> {
  const go = new Go();
  void go.run(await WebAssembly.instantiate(module, go.importObject)); // runs until it waits for calls
}

let started: Promise<void> | undefined;

async function answer({ module, request }: Job): Promise<Answer> {
  try {
    await (started ??= start(module));
    const given = verifyBundle(request, readSlice, (read) => postMessage({ kind: "progress", read } satisfies Progress));
    if (!given) throw new Error("the program ended, probably for lack of memory");
    return given;
  } catch (error) {
    started = undefined;
    return { kind: "error", message: `the verifier failed (${String(error)}): use the command gatehouse audit verify` };
  }
}

addEventListener("message", (event: MessageEvent<Job>) => void answer(event.data).then((a) => postMessage(a)));
