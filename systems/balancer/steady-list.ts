/** Notices when a callback's list of backends changes, so that the proxy validates and prepares each list only once. */
import type { ProxyBackend } from "./pool.ts";

/**
 * Wraps a callback so that it returns the same array for as long as the backends are equal. The array holds copies,
 * because a program may change its list or a backend in place. A result that is not an array is passed on.
 */
export function steadyList(backends: () => readonly ProxyBackend[]): () => readonly ProxyBackend[] {
  let last: readonly ProxyBackend[] = [];
  return () => {
    const all = backends();
    if (!Array.isArray(all)) return all;
    if (all.length !== last.length || !last.every((known, i) => isEqual(known, all[i]))) last = Array.from(all, copyOf);
    return last;
  };
}

function copyOf(backend: ProxyBackend | undefined): ProxyBackend {
  const { host, port, weight, isReachable } = backend ?? {};
  return { host, port, weight, isReachable } as ProxyBackend;
}

function isEqual({ host, port, weight, isReachable }: ProxyBackend, other: ProxyBackend | undefined): boolean {
  return host === other?.host && port === other?.port && weight === other?.weight && isReachable === other?.isReachable;
}
