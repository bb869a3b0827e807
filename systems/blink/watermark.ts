/**
 * The file `watermark` stores the address up to which the log has been synced. It lets recovery distinguish damage,
 * which is an error, from a write that a crash cut short. Two slots (u32 CRC-32, u48 address) are written alternately,
 * so that a crash always leaves one intact.
 */
import { getU48, setU48 } from "../storage/u48.ts";
import type { File } from "../../sim/host.ts";
import { getU32, setU32 } from "../kit/bytes.ts";
import type { Context } from "./context.ts";
import { corruption, readRange, replaceFile } from "./files.ts";

export const WATERMARK = "watermark";
const SLOT_BYTES = 10;
/** The distance in bytes between the two slots, which puts them in different disk sectors. */
const SLOT_DISTANCE = 4096;
export const WATERMARK_BYTES: number = SLOT_DISTANCE + SLOT_BYTES;

function encodeSlot(context: Context, address: number): Uint8Array {
  const slot = new Uint8Array(SLOT_BYTES);
  setU48(slot, 4, address);
  setU32(slot, 0, context.checksum(slot, 0));
  return slot;
}

export async function createWatermark(context: Context, address: number): Promise<void> {
  const bytes = new Uint8Array(WATERMARK_BYTES);
  for (const at of [0, SLOT_DISTANCE]) bytes.set(encodeSlot(context, address), at);
  await replaceFile(context, WATERMARK, bytes);
}

export class Watermark {
  readonly #context: Context;
  readonly #file: File;
  #next = 0;

  constructor(context: Context, file: File) {
    this.#context = context;
    this.#file = file;
  }

  /**
   * Returns the highest address in an intact slot. `isTorn` means that the other slot is damaged. Slots are written
   * after the log's sync, so recovery then assumes that the next sync after `address` also completed.
   */
  async read(): Promise<{ readonly address: number; readonly isTorn: boolean }> {
    // Sync first: the newer slot must be durable before the older slot is overwritten.
    await this.#file.sync();
    const addresses: number[] = [];
    for (const at of [0, SLOT_DISTANCE]) {
      const slot = await readRange(this.#file, at, SLOT_BYTES);
      const isIntact = slot.length === SLOT_BYTES && getU32(slot, 0) === this.#context.checksum(slot, 0);
      addresses.push(isIntact ? getU48(slot, 4) : 0);
    }
    const address = Math.max(...addresses);
    if (address === 0) throw corruption(`${this.#file.path} is damaged.`);
    this.#next = 1 - addresses.indexOf(address);
    return { address, isTorn: addresses.includes(0) };
  }

  async advance(address: number): Promise<void> {
    await this.#file.writeAndSync(this.#next * SLOT_DISTANCE, encodeSlot(this.#context, address));
    this.#next = 1 - this.#next;
  }

  close(): Promise<void> {
    return this.#file.close();
  }
}
