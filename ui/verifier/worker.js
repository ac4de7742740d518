(() => {
  // ui/verifier/script/worker.ts
  function readSlice(file, at, length) {
    try {
      return new Uint8Array(new FileReaderSync().readAsArrayBuffer(file.slice(at, at + length)));
    } catch {
      return null;
    }
  }
  async function start(module) {
    const go = new Go();
    void go.run(await WebAssembly.instantiate(module, go.importObject));
  }
  var started;
  async function answer({ module, request }) {
    try {
      await (started ??= start(module));
      const given = verifyBundle(request, readSlice, (read) => postMessage({ kind: "progress", read }));
      if (!given) throw new Error("the program ended, probably for lack of memory");
      return given;
    } catch (error) {
      started = void 0;
      return { kind: "error", message: `the verifier failed (${String(error)}): use the command gatehouse audit verify` };
    }
  }
  addEventListener("message", (event) => void answer(event.data).then((a) => postMessage(a)));
})();
