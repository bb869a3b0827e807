/** `seedbed/blink`: a persistent latch-free B-link tree. See docs/blink.md. */
import { nativeCrc32, openDirectory } from "../../storage/node/directory.ts";
import { openBlink } from "../database.ts";
import { type BlinkOptions, settingsOf } from "../options.ts";
import { FORMAT_VERSION } from "../snapshot.ts";
import type { Blink } from "../types.ts";

export type { Cursor, Data, Entry, KeyRange, StorageErrorCode, Write, WriteOptions } from "../../storage/store.ts";
export { StorageError } from "../../storage/store.ts";
export type { BlinkHost } from "../context.ts";
export { openBlink } from "../database.ts";
export { type BlinkOptions, LIMITS, type Limits } from "../options.ts";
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
  // The log awaits every operation that another depends on, so files need no order between them.
  const opened = await openDirectory(directory, { name: "blink", version: FORMAT_VERSION }, false);
  const release = (buffers: ArrayBuffer[]): Promise<unknown> => {
    // The new owners of the memory are young garbage, which is collected long before the database would be.
    structuredClone(buffers, { transfer: buffers });
    return opened.close();
  };
  try {
    return await openBlink(opened.host, "/", options, { crc32: nativeCrc32, release });
  } catch (error) {
    await opened.close();
    throw error;
  }
}
