// Starts and stops the worker.
import { byId } from "./dom.ts";
import type { Answer, Job, Progress, Request } from "./messages.ts";

const embedded = (id: string): string => byId(id, HTMLScriptElement).text;

async function compile(): Promise<WebAssembly.Module> {
  const text = atob(embedded("module"));
  const packed = new Uint8Array(text.length);
  for (let i = 0; i < text.length; i++) packed[i] = text.charCodeAt(i);
  const unpacked = new Blob([packed]).stream().pipeThrough(new DecompressionStream("gzip"));
  return WebAssembly.compile(await new Response(unpacked).arrayBuffer());
}

/** Runner verifies one bundle at a time. */
export class Runner {
  private module?: Promise<WebAssembly.Module>;
  private source?: string;
  private worker?: Worker;

  /** Resolves to the answer, or to undefined if the signal aborts first. */
  async verify(request: Request, progress: (read: number) => void, signal: AbortSignal): Promise<Answer | undefined> {
    try {
      const module = await (this.module ??= compile());
      return signal.aborted ? undefined : await this.ask({ module, request }, progress, signal);
    } catch (error) {
      this.stop();
      return { kind: "error", message: `this browser cannot run the verifier (${String(error)}): use a current Chrome, Edge or Firefox with WebAssembly allowed` };
    }
  }

  private ask(job: Job, progress: (read: number) => void, signal: AbortSignal): Promise<Answer | undefined> {
    this.source ??= URL.createObjectURL(new Blob([embedded("worker")], { type: "text/javascript" }));
    const worker = (this.worker ??= new Worker(this.source));
    return new Promise((resolve, reject) => {
      worker.onmessage = ({ data }: MessageEvent<Answer | Progress>) => (data.kind === "progress" ? progress(data.read) : resolve(data));
      worker.onerror = (event) => reject(new Error(event.message || "its worker did not start"));
      signal.onabort = () => {
        this.stop(); // a busy worker reads no messages
        resolve(undefined);
      };
      worker.postMessage(job);
    });
  }

  private stop(): void {
    this.worker?.terminate();
    this.worker = undefined;
  }
}
