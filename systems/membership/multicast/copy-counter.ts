/**
 * Counts the copies of each multicast packet that a node has received, so that subscribers get no more copies than
 * allowed.
 *
 * For each boot of an origin, a window of recent packet numbers is remembered. A packet below the window cannot be
 * distinguished from a duplicate, and is dropped.
 */
import type { PacketName } from "./message.ts";

export type CopyCounterOptions = { readonly windowMax: number; readonly forgetUs: number };

type Window = {
  /** The number of copies received, by packet number. It has at most `windowMax` entries, oldest first. */
  readonly copies: Map<number, number>;
  /** The highest packet number that has left the window. Packets up to this number are dropped as too old. */
  low: number;
  lastUs: number;
};

export class CopyCounter {
  readonly #options: CopyCounterOptions;
  readonly #windows: Map<string, Window> = new Map();

  constructor(options: CopyCounterOptions) {
    this.#options = options;
  }

  /** True if the packet has been received, or is too old for the window to tell. */
  has(name: PacketName): boolean {
    const window = this.#windows.get(keyOf(name));
    return window !== undefined && (name.number <= window.low || window.copies.has(name.number));
  }

  /**
   * Counts a received copy of a packet. Returns the number of earlier copies, or null if the packet is too old for the
   * window.
   */
  count(name: PacketName, nowUs: number): number | null {
    const key = keyOf(name);
    let window = this.#windows.get(key);
    if (window === undefined) this.#windows.set(key, (window = { copies: new Map(), low: 0, lastUs: nowUs }));
    window.lastUs = nowUs;
    const { number } = name;
    if (number <= window.low) return null;
    const before = window.copies.get(number) ?? 0;
    window.copies.set(number, before + 1);
    if (window.copies.size > this.#options.windowMax) {
      const oldest = window.copies.keys().next().value!; // the map is not empty
      window.copies.delete(oldest);
      window.low = Math.max(window.low, oldest);
    }
    return before;
  }

  /** Discards the windows of origins from which no packet has arrived for `forgetUs`. */
  forget(nowUs: number): void {
    for (const [key, { lastUs }] of this.#windows) {
      if (nowUs - lastUs > this.#options.forgetUs) this.#windows.delete(key);
    }
  }
}

function keyOf({ origin, boot }: PacketName): string {
  return `${origin}#${boot}`;
}
