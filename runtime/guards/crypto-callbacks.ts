/** What node:crypto leaves to the thread pool is computed at once, and its callback is an event of its own. */
import { behavioursOn } from "../../sim/behaviours.ts";
import type { HostGlobals } from "../../sim/engine.ts";
import { bindContext } from "./contexts.ts";
import { type AnyFunction, type Owner, perHost, type Replace, runAs, simulate } from "./kit.ts";

/** The callbacks of node:crypto that a boot still waits for. They keep a guest running. */
export const pendingJobsOf: (owner: HostGlobals) => { count: number } = perHost(() => ({ count: 0 }));

/** Calls back with the result in the next event, as a result of Node's thread pool would come at some later time. */
export function later(owner: HostGlobals, callback: unknown, ...results: unknown[]): void {
  const bound = bindContext(callback as (...args: unknown[]) => unknown);
  pendingJobsOf(owner).count++;
  owner.after(0, () => {
    pendingJobsOf(owner).count--;
    bound(...results);
  });
}

/** Computes at once what `real` would leave to the thread pool. The last of `args` is the callback. */
export function runJob(owner: HostGlobals, real: AnyFunction, args: unknown[], compute: () => unknown[]): void {
  try {
    later(owner, args.at(-1), null, ...compute());
  } catch (error) {
    const isRefusal = ["GuardError", "GuestError"].includes(Object(error).name);
    if (isRefusal || !behavioursOn(owner).containsCrypto) throw error;
    // Only Node knows which errors it throws before a job starts. If it starts this one, its result goes nowhere.
    runAs(null, () => real(...args.slice(0, -1), () => {}));
    later(owner, args.at(-1), error);
  }
}

/**
 * Functions whose result depends on their arguments alone, but comes from a thread: the synchronous twin computes it.
 */
export function guardThreads(replace: Replace, crypto: Owner): void {
  for (const name of ["pbkdf2", "scrypt", "hkdf", "checkPrime", "argon2"]) {
    const twin = crypto[`${name}Sync`] as AnyFunction;
    replace(
      crypto,
      name,
      simulate((owner, self, args, real) => {
        const callback = args.at(-1);
        if (typeof callback !== "function") return real.apply(self, args);
        return runJob(owner, real, args, () => [twin(...args.slice(0, -1))]);
      }),
    );
  }
  // The callback is the last declared parameter. Before Node 23.11, diffieHellman has none, and ignores one.
  const withOptionalCallback = simulate((owner, self, args, real) => {
    const declared = args.slice(0, real.length);
    if (typeof args[real.length - 1] !== "function" || !behavioursOn(owner).containsCrypto)
      return real.apply(self, args);
    return runJob(owner, real, declared, () => [real(...declared.slice(0, -1))]);
  });
  for (const name of ["diffieHellman", "decapsulate"]) replace(crypto, name, withOptionalCallback);
}
