/** Notices when a callback's list of backends changes, so that the proxy validates and prepares each list only once. */
import { demand, discardPromise } from "../kit/demands.ts";
import type { ProxyBackend } from "./pool.ts";
import type { BackendFilter } from "./usable.ts";

/**
 * Returns a function that calls `backends`, and passes the valid ones to `onChange` unless the list is equal to the
 * previous one. If the call fails, there are no backends.
 */
export function followBackends(
  backends: () => readonly ProxyBackend[],
  filter: BackendFilter<ProxyBackend>,
  onChange: (valid: readonly ProxyBackend[]) => void,
): () => void {
  // The previous list, or null if there is none. It holds copies, because a program may change a backend in place.
  let last: readonly ProxyBackend[] | null = null;
  return () => {
    try {
      const all = backends();
      demand(!discardPromise(all) && Array.isArray(all), "backends()", "an array", all);
      if (all.length === last?.length && last.every((known, i) => isEqual(known, all[i]))) return;
      last = Array.from(all, copyOf);
      onChange(filter.usable(last));
    } catch (error) {
      last = null;
      filter.report(String(error));
      onChange([]);
    }
  };
}

function copyOf(backend: ProxyBackend | undefined): ProxyBackend {
  const { host, port, weight, isReachable } = backend ?? {};
  return { host, port, weight, isReachable } as ProxyBackend;
}

function isEqual({ host, port, weight, isReachable }: ProxyBackend, other: ProxyBackend | undefined): boolean {
  return host === other?.host && port === other?.port && weight === other?.weight && isReachable === other?.isReachable;
}
