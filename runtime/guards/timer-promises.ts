/** Simulates node:timers/promises with the host's timers. The option `signal` is supported, and `ref` has no effect. */
import type { HostGlobals } from "../../sim/engine.ts";
import { type AnyFunction, current, copyProperties, nodeRequire, type Owner, type Replace, simulate } from "./kit.ts";
import { startImmediate, startInterval, startTimeout } from "./timers.ts";

type Options = { readonly signal?: AbortSignal; readonly ref?: boolean } | undefined;

/** A copy of Node's AbortError, which Node does not export. */
class AbortError extends Error {
  readonly code: string = "ABORT_ERR";

  constructor(cause: unknown) {
    super("The operation was aborted", { cause });
    this.name = "AbortError";
  }
}

function isValid(options: unknown): options is Options {
  if (options === undefined) return true;
  if (options === null || typeof options !== "object" || Array.isArray(options)) return false;
  const { signal, ref } = options as { signal?: unknown; ref?: unknown };
  if (signal !== undefined && (signal === null || typeof signal !== "object" || !("aborted" in signal))) return false;
  return ref === undefined || typeof ref === "boolean";
}

/**
 * Returns a promise that resolves with `value` when the timer fires. If the signal aborts first, it clears the timer
 * and rejects.
 */
function sleep(
  value: unknown,
  options: Options,
  start: (callback: AnyFunction) => { clear(): void },
): Promise<unknown> {
  const signal = options?.signal;
  if (signal?.aborted === true) return Promise.reject(new AbortError(signal.reason));
  return new Promise((resolve, reject) => {
    const onAbort = (): void => {
      timer.clear();
      reject(new AbortError(signal!.reason));
    };
    const timer = start(() => {
      signal?.removeEventListener("abort", onAbort);
      resolve(value);
    });
    signal?.addEventListener("abort", onAbort, { once: true });
  });
}

function timeout(owner: HostGlobals, args: unknown[], real: AnyFunction): Promise<unknown> {
  const [delay, value, options] = args;
  if (!isValid(options)) return real(...args) as Promise<unknown>;
  const start = (): Promise<unknown> => sleep(value, options, (fire) => startTimeout(owner, fire, delay));
  if (delay === undefined || typeof delay === "number") return start();
  // Which delays are invalid depends on the Node version. Let Node validate this one: with an aborted signal, it starts
  // no timer.
  return refusal(real(delay, value, { signal: AbortSignal.abort() })).then((error) => {
    if (error !== null) throw error;
    return start();
  });
}

/**
 * Awaits a timer call that was given an aborted signal. Returns Node's error for an invalid argument, or null if the
 * call was only aborted.
 */
async function refusal(asked: unknown): Promise<unknown> {
  try {
    await asked;
  } catch (error) {
    return (error as { code?: unknown }).code === "ABORT_ERR" ? null : error;
  }
  return null;
}

function immediate(owner: HostGlobals, args: unknown[], real: AnyFunction): Promise<unknown> {
  const [value, options] = args;
  if (!isValid(options)) return real(...args) as Promise<unknown>;
  return sleep(value, options, (fire) => startImmediate(owner, fire));
}

/**
 * Simulates `setInterval` of node:timers/promises. As in Node, ticks that the consumer has missed are yielded without
 * waiting.
 */
async function* interval(args: unknown[], real: AnyFunction): AsyncGenerator<unknown> {
  const [delay, value, options] = args;
  const owner = current();
  if (owner === null || !isValid(options)) return yield* real(...args) as AsyncGenerator<unknown>;
  const signal = options?.signal;
  const isAborted = (): boolean => signal?.aborted === true;
  if (isAborted()) throw new AbortError(signal?.reason);
  let ticks = 0;
  let wake = (): void => {};
  const timer = startInterval(
    owner,
    () => {
      ticks++;
      wake();
    },
    delay,
  );
  const onAbort = (): void => {
    timer.clear();
    wake();
  };
  signal?.addEventListener("abort", onAbort, { once: true });
  try {
    while (!isAborted()) {
      if (ticks === 0)
        await new Promise<void>((resolve) => {
          wake = resolve;
        });
      for (; ticks > 0; ticks--) yield value;
    }
    throw new AbortError(signal?.reason);
  } finally {
    timer.clear();
    signal?.removeEventListener("abort", onAbort);
  }
}

/**
 * Guards the functions of node:timers/promises. Returns getters for the promisified `setTimeout` and `setImmediate`,
 * which util.promisify uses.
 */
export function guardTimerPromises(replace: Replace): { readonly [name: string]: () => unknown } {
  const promises = nodeRequire("node:timers/promises") as Owner;
  replace(
    promises,
    "setTimeout",
    simulate((owner, _self, args, real) => timeout(owner, args, real)),
  );
  replace(
    promises,
    "setImmediate",
    simulate((owner, _self, args, real) => immediate(owner, args, real)),
  );
  // A generator starts at its first `next` call, so `interval` itself looks up the current host.
  replace(promises, "setInterval", (real) => copyProperties((...args: unknown[]) => interval(args, real), real));
  const scheduler = promises["scheduler"] as object;
  const realWait = Object.getPrototypeOf(scheduler) as object;
  replace(
    realWait,
    "wait",
    simulate((owner, self, args, real) => {
      if (self !== scheduler) return real.apply(self, args);
      return timeout(owner, [args[0], undefined, args[1]], (delay, _value, options) => real.call(self, delay, options));
    }),
  );
  replace(
    realWait,
    "yield",
    simulate((owner, self, args, real) => {
      if (self !== scheduler) return real.apply(self, args);
      return immediate(owner, [], real);
    }),
  );
  return { setTimeout: () => promises["setTimeout"], setImmediate: () => promises["setImmediate"] };
}
