/** For traces with contents. HTTP/2 writes to its socket from native code, so each stream keeps the stacks of its writers. */
import { eventHooks, type HeldStack } from "../../engine/event-hooks.ts";
import type { Internal } from "../internals.ts";
import { hidden } from "./http2-remains.ts";

const PREFACE_BYTES = 24;
const HEADER_BYTES = 9;
/** DATA and HEADERS have the lowest types. The session sends the other frames by itself. */
const HEADERS = 1;

const writers = new WeakMap<object, readonly HeldStack[]>();
/** By socket, the open streams of its session. */
const streamsOf = new WeakMap<object, ReadonlyMap<number, object>>();

/** `prototype`: that of this boot's Http2Stream. */
export function followWriters(prototype: Internal): void {
  const { holdStack } = eventHooks();
  if (holdStack === undefined) return;
  for (const name of ["write", "end"])
    prototype[name] = new Proxy(prototype[name], {
      apply: (target, stream, args) => {
        const socket = hidden(stream.session, "socket");
        if (socket !== undefined && (args[0]?.length > 0 || !writers.has(stream))) {
          streamsOf.set(socket, hidden(stream.session, "state")?.["streams"]);
          writers.set(stream, [...(stream.writableLength > 0 ? (writers.get(stream) ?? []) : []), holdStack()]);
        }
        return Reflect.apply(target, stream, args);
      },
    });
}

/** Calls `write` under the stack that these frames came from. A write has one stack, so frames of several get none. */
export function asWriter<T>(socket: object, chunks: readonly Uint8Array[], write: () => T): T {
  const streams = streamsOf.get(socket);
  if (streams === undefined) return write();
  const bytes = Buffer.concat(chunks);
  const stacks: HeldStack[] = [];
  let at = bytes.toString("latin1", 0, 4) === "PRI " ? PREFACE_BYTES : 0;
  for (; at + HEADER_BYTES <= bytes.length; at += HEADER_BYTES + bytes.readUIntBE(at, 3))
    if (bytes[at + 3]! <= HEADERS) stacks.push(...(writers.get(streams.get(bytes.readUInt32BE(at + 5)) ?? {}) ?? []));
  return new Set(stacks.map(({ key }) => key)).size === 1 ? stacks[0]!.resume(write) : write();
}
