/**
 * Makes traces attribute a write on a socket that is still connecting to the code that called `write`. Node repeats
 * such a write when the connection opens, so its stack would otherwise be that of the call of `connect`.
 */
import { eventHooks, type HeldStack } from "../engine/event-hooks.ts";
import type { Internal } from "./internals.ts";

/**
 * Saves the stack of each write on a socket that is still connecting, and restores that stack when Node repeats the
 * write. `prototype` is `net.Socket.prototype`.
 */
export function followEarlyWrites(prototype: Internal): void {
  const { holdStack } = eventHooks();
  if (holdStack === undefined) return;
  const writers = new WeakMap<object, HeldStack>();
  prototype["_writeGeneric"] = new Proxy(prototype["_writeGeneric"], {
    apply: (target, socket, args) => {
      const write = (): unknown => Reflect.apply(target, socket, args);
      const writer = writers.get(socket);
      if (socket.connecting) writers.set(socket, holdStack());
      else writers.delete(socket);
      return writer === undefined ? write() : writer.resume(write);
    },
  });
}
