/** Parses backends in the text form that the balancer's observations use: `agent/host:port*weight`. */

/** Returns a backend's agent, which is the node that runs it: the text before the first slash. */
export function agentOf(backend: string): string {
  return backend.slice(0, backend.indexOf("/"));
}

/** Splits `agent/host:port*weight` into the backend and its numeric weight. */
export function splitBackend(text: string): readonly [backend: string, weight: number] {
  const place = text.lastIndexOf("*");
  return [text.slice(0, place), Number(text.slice(place + 1))];
}

/** Returns the `backend*weight` entries sorted, with one entry per backend. Of duplicates, the smallest weight wins. */
export function withoutDoubles(entries: readonly string[]): readonly string[] {
  const weights = new Map<string, number>();
  for (const entry of entries) {
    const [backend, weight] = splitBackend(entry);
    weights.set(backend, Math.min(weight, weights.get(backend) ?? weight));
  }
  return [...weights].map(([backend, weight]) => `${backend}*${weight}`).sort(byText);
}

export function byText(x: string, y: string): number {
  return x < y ? -1 : x > y ? 1 : 0;
}
