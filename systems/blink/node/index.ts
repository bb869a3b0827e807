/** `seedbed/blink`: a persistent latch-free B-link tree. See systems/blink/docs/blink.md. */
import { nativeCrc32, openStore } from "../../storage/node/directory.ts";
import { openBlink } from "../database.ts";
import { type BlinkOptions, settingsOf } from "../options.ts";
import { FORMAT_VERSION } from "../snapshot.ts";
import type { Blink } from "../types.ts";
import { flushAtExit, forget } from "./flush-at-exit.ts";

export type { Cursor, Data, Entry, KeyRange, StorageErrorCode, Write, WriteOptions } from "../../storage/store.ts";
export { StorageError } from "../../storage/store.ts";
export type { BlinkHost } from "../context.ts";
export { openBlink } from "../database.ts";
export type { BlinkOptions, Limits } from "../options.ts";
export { SubscriberOverflow } from "../subscribers.ts";
export type {
  Blink,
  Statistics,
  SubscribeOptions,
  Subscriber,
  SwapResult,
  Tree,
  TreeEvent,
  TreeWrite,
} from "../types.ts";

/** Opens the database in a directory, or creates it. The directory is locked until `close`. */
export async function open(directory: string, options: BlinkOptions = {}): Promise<Blink> {
  settingsOf(options);
  return await openStore(directory, { name: "blink", version: FORMAT_VERSION }, async (opened) => {
    const release = (buffers: ArrayBuffer[]): Promise<unknown> => {
      forget(database);
      // Transfer the buffers to new, unreferenced objects, which are garbage-collected much sooner than the database.
      structuredClone(buffers, { transfer: buffers });
      return opened.close();
    };
    const database: Blink = await openBlink(opened.host, "/", options, { crc32: nativeCrc32, release });
    flushAtExit(database);
    return database;
  });
}
