/**
 * Filters invalid entries out of lists of backends. The lists come from callbacks, so there is no caller to throw an
 * error to, and one bad entry must not affect the others.
 */
import type { Address, Host } from "../../sim/host.ts";
import { isPort, mismatch } from "../kit/demands.ts";

export type BackendFilter<T> = {
  /** Returns the backends that have no flaw, and reports the flaws of the others. */
  usable(all: readonly T[]): T[];
  /** Logs why backends are left out, unless the previous report had the same text. */
  report(text: string): void;
};

/** Returns a filter that drops backends with a bad address, or with a flaw that `flawOf` describes. */
export function backendFilter<T extends Address>(host: Host, flawOf: (backend: T) => string | null): BackendFilter<T> {
  let logged = "";
  const report = (text: string): void => {
    if (text !== logged && text !== "") host.log(`Invalid backends are left out. ${text}`, undefined, "warn");
    logged = text;
  };
  const usable = (all: readonly T[]): T[] => {
    const flaws = all.map((it) => {
      if (typeof it.host !== "string" || it.host === "") return mismatch("host", "a name or an address", it.host);
      return isPort(it.port) ? flawOf(it) : mismatch("port", "an integer from 1 to 65535", it.port);
    });
    report(flaws.filter((flaw) => flaw !== null).join(" "));
    return all.filter((_, i) => flaws[i] === null);
  };
  return { usable, report };
}
