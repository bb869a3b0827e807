/**
 * Filters invalid entries out of lists of backends. The lists come from callbacks, so there is no caller to throw an
 * error to, and one bad entry must not affect the others.
 */
import type { Address, Host } from "../../sim/host.ts";
import { demand, discardPromise, isPort, mismatch } from "../kit/demands.ts";

/**
 * Returns a filter that drops backends with a bad address or another flaw, and logs the flaws when they change. For the
 * same array as in the previous call, it returns the same result without checking it again.
 */
export function usableOnly<T extends Address>(
  host: Host,
  flawOf: (backend: T) => string | null,
): (list: () => readonly T[]) => T[] {
  let logged = "";
  let last: { readonly all: readonly T[]; readonly usable: T[] } | null = null;
  const report = (text: string): void => {
    if (text !== logged && text !== "") host.log(`Invalid backends are left out. ${text}`, undefined, "warn");
    logged = text;
  };
  return (list) => {
    try {
      const all = list();
      if (last !== null && all === last.all) return last.usable;
      demand(!discardPromise(all) && Array.isArray(all), "backends()", "an array", all);
      const flaws = all.map((it) => {
        if (typeof it?.host !== "string" || it.host === "") return mismatch("host", "a name or an address", it?.host);
        return isPort(it.port) ? flawOf(it) : mismatch("port", "an integer from 1 to 65535", it.port);
      });
      report(flaws.filter((flaw) => flaw !== null).join(" "));
      last = { all, usable: all.filter((_, i) => flaws[i] === null) };
      return last.usable;
    } catch (error) {
      last = null;
      report(String(error));
      return [];
    }
  };
}
