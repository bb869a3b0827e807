/**
 * node:async_hooks for one boot. Node keeps enabled hooks and storages in process-wide lists, where they would survive
 * a kill, retain the boot's memory, and observe other hosts. So they are confined to their boot, and disabled when it
 * ends.
 */
import real from "node:async_hooks";
import { eventHooks } from "../../engine/event-hooks.ts";
import { type AnyFunction, current } from "../../guards/kit.ts";
import type { Internal } from "../internals.ts";

const CALLBACKS = ["init", "before", "after", "destroy", "promiseResolve"];

/** Returns the boot's node:async_hooks. Must be called in the first event of the boot. */
export function makeAsyncHooks(): Internal {
  const owner = current();
  const { afterBoot } = eventHooks();
  const inOwnEvents = (callback: AnyFunction): AnyFunction =>
    function (...args) {
      if (current() === owner) callback.apply(this, args);
    };
  class AsyncLocalStorage extends real.AsyncLocalStorage<unknown> {
    constructor(...args: []) {
      super(...args);
      afterBoot.push(() => this.disable());
    }
  }
  const createHook = (options: Internal): object => {
    const own = { ...options };
    for (const name of CALLBACKS) if (typeof options[name] === "function") own[name] = inOwnEvents(options[name]);
    const hook = real.createHook(own);
    afterBoot.push(() => hook.disable());
    return hook;
  };
  return { ...real, AsyncLocalStorage, createHook };
}
