// Loads a model in parts. The browser caches each, so a download that one page has begun continues on the next.

/** Returns a model's bytes. */
export async function loadWeights(url: string): Promise<Blob> {
  const parts: Blob[] = [];
  for (;;) {
    const response = await fetch(`${url}?part=${parts.length}`, { priority: "low" });
    if (!response.ok) throw new Error(`the model: status ${response.status}`);
    const count = Number(response.headers.get("Gatehouse-Parts"));
    parts.push(await response.blob());
    if (parts.length >= count) return new Blob(parts);
  }
}

/** Brings the models of later steps into the cache, one after the other. */
export async function preload(urls: (string | undefined)[]): Promise<void> {
  for (const url of urls) {
    if (url) await loadWeights(url).catch(() => {}); // the step that needs it tries again
  }
}
