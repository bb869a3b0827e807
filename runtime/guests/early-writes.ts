/**
 * Attributes a write on a socket that is still connecting to the code that wrote, for traces with contents. Node
 * repeats such a write when the connection opens, on the stack of the call of `connect`.
 */
import { eventHooks, type HeldStack } from "../engine/event-hooks.ts";
import type { Internal } from "./internals.ts";

/** Saves the stack of each early write, and restores it when Node repeats the write. `prototype` is that of Socket. */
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
