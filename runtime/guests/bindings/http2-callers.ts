/**
 * Attributes HTTP/2 frames to the code that wrote them, for traces with contents. Native code writes the frames to the
 * socket, so the stack of each write is saved with its stream.
 */
import { eventHooks, type HeldStack } from "../../engine/event-hooks.ts";
import type { Internal } from "../internals.ts";
import { hidden } from "./http2-cleanup.ts";

const PREFACE_BYTES = 24;
const HEADER_BYTES = 9;
/**
 * Frame type of HEADERS. Types up to it (DATA is 0) come from a program's write; the session sends the others itself.
 */
const HEADERS = 1;

const writers = new WeakMap<object, readonly HeldStack[]>();
/** Maps a socket to the open streams of its HTTP/2 session, keyed by stream ID. */
const streamsOf = new WeakMap<object, ReadonlyMap<number, object>>();

/** Saves the caller's stack on each `write` and `end`. `prototype` is that of this boot's Http2Stream class. */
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

/**
 * Calls `write` with the saved stack of the code that produced the HTTP/2 frames in `chunks`. If the frames come from
 * different stacks, none is used.
 */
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
