/**
 * Propagates AsyncLocalStorage contexts from where a callback is registered to where the simulator runs it.
 *
 * Capturing a context is expensive and few systems use them, so capturing starts only once an event of this process has
 * entered a context.
 */
import { AsyncLocalStorage, AsyncResource } from "node:async_hooks";
import { type AnyFunction, current, copyProperties, nodeRequire, type Owner, type Replace } from "./kit.ts";

let isUsed = false;
/** True once an AsyncLocalStorage store or an async hook has been used in this process, even outside of events. */
let mayHoldAnything = false;

/** True once any simulation event of this process has entered an asynchronous context. */
export function usesContexts(): boolean {
  return isUsed;
}

/** Binds a callback to the current asynchronous context. Returns it unchanged while no event has used a context. */
export function bindContext<F extends (...args: never[]) => unknown>(callback: F): F {
  if (!isUsed) return callback;
  // Use an AsyncResource directly. AsyncLocalStorage.snapshot() is equivalent, but costs twenty times as much as an
  // event.
  const resource = new AsyncResource("seedbed", { requireManualDestroy: true });
  return ((...args: never[]) => resource.runInAsyncScope(() => callback(...args))) as F;
}

export function guardContexts(replace: Replace): void {
  const noting = (real: AnyFunction, isSource = true): AnyFunction =>
    copyProperties(function (this: unknown, ...args: unknown[]) {
      mayHoldAnything ||= isSource;
      if (mayHoldAnything && current() !== null) isUsed = true;
      return real.apply(this, args);
    }, real);
  replace(AsyncLocalStorage.prototype, "run", noting);
  replace(AsyncLocalStorage.prototype, "enterWith", noting);
  // Node 26 can also enter a context through `withScope`.
  replace(AsyncLocalStorage.prototype, "withScope", noting);
  // `fetch` calls runInAsyncScope for each request. That counts as using contexts only if a store or a hook exists.
  replace(AsyncResource.prototype, "runInAsyncScope", (real) => noting(real, false));
  replace(nodeRequire("node:async_hooks") as Owner, "createHook", noting);
}
