/**
 * The `Atomics` of a guest that may start threads. All threads take turns on one real thread, so no thread can block
 * until another changes shared memory. Such waits are refused. Sleeping and `Atomics.waitAsync` work.
 */
import { types } from "node:util";
import type { Timer } from "../../../sim/host.ts";
import { eventHooks } from "../../engine/event-hooks.ts";
import { countStep, STEPS } from "../../guards/steps.ts";
import { GuestError } from "../errors.ts";
import type { Internal } from "../internals.ts";
import type { MachineProcess } from "../machines/process.ts";
import type { Realm } from "./types.ts";

type Cells = Int32Array<SharedArrayBuffer>;
type Waiter = { readonly offset: number; readonly thread: MachineProcess; readonly wake: () => void };

/** One block of shared memory. Each thread refers to the block through a SharedArrayBuffer object of its own. */
type Block = {
  readonly bytes: Uint8Array;
  readonly waiters: Set<Waiter>;
  /** True once this shared memory has been sent in a message, so that another thread may change it. */
  isSent: boolean;
  /** The simulated time of the last atomic operation on this shared memory, without any clock skew. */
  usedUs: number;
};

const OPERATIONS = ["load", "store", "add", "sub", "and", "or", "xor", "exchange", "compareExchange"] as const;
/** A thread counts as spinning once this many consecutive operations of one callback have read the same value. */
const SPINS_MAX = 100_000;
const NO_BLOCKING =
  'use messages or Atomics.waitAsync. Give piscina 5 the option atomics: "disabled", and older versions and tinypool useAtomics: false.';

/** The shared memory of one process. */
export class SharedMemory {
  readonly #blocks: Block[] = [];
  readonly #ofBuffers: WeakMap<SharedArrayBuffer, Block> = new WeakMap();

  blockOf(buffer: SharedArrayBuffer): Block {
    let block = this.#ofBuffers.get(buffer);
    if (block !== undefined) return block;
    const bytes = new Uint8Array(buffer);
    block = this.#blocks.findLast((each) => isSameMemory(each.bytes, bytes));
    if (block === undefined) this.#blocks.push((block = { bytes, waiters: new Set(), isSent: false, usedUs: 0 }));
    this.#ofBuffers.set(buffer, block);
    return block;
  }
}

/** Tests whether two arrays have the same memory, by changing one briefly. JavaScript offers no other way. */
function isSameMemory(one: Uint8Array, other: Uint8Array): boolean {
  if (one.length !== other.length || one.length === 0 || one[0] !== other[0]) return false;
  one[0]! ^= 1;
  const isSame = one[0] === other[0];
  one[0]! ^= 1;
  return isSame;
}

/** Returns the `Atomics` object for one guest thread. It must be called in the first event of the thread's boot. */
export function makeAtomics({ boot, self }: Pick<Realm, "boot" | "self">, memory: SharedMemory): Internal {
  const atomics: Internal = Object.create(Atomics);
  const define = (name: string, value: unknown): unknown =>
    Object.defineProperty(atomics, name, { value, writable: true, configurable: true });
  let spins = 0;
  let last: readonly unknown[] = [];
  eventHooks().afterEvent.push(() => void (spins = 0));

  /**
   * Returns the shared memory behind a typed array, or null if the array is not shared. Another thread may have used
   * the memory at a later simulated time, so the calling thread first waits until that time.
   */
  const use = ({ buffer }: Cells): Block | null => {
    if (!types.isSharedArrayBuffer(buffer)) return null;
    const block = memory.blockOf(buffer);
    self.waitUntil(block.usedUs);
    block.usedUs = self.nowUs;
    return block;
  };
  for (const name of OPERATIONS)
    define(name, (cells: Cells, index: number, ...values: unknown[]) => {
      const found: unknown = Reflect.apply(Atomics[name], Atomics, [cells, index, ...values]);
      if (use(cells)?.isSent !== true || name === "store") return found;
      spins = last[0] === cells && last[1] === index && last[2] === found ? spins + 1 : 0;
      last = [cells, index, found];
      if (spins < SPINS_MAX) return found;
      throw new GuestError(`A loop that waits for another thread with Atomics.${name}`, NO_BLOCKING);
    });

  /**
   * Validates the arguments of `wait` or `waitAsync`. Returns "not-equal" or "timed-out" if the wait ends immediately,
   * and otherwise its timeout in microseconds.
   */
  const begin = (cells: Cells, index: number, value: unknown, timeoutMs: unknown): string | number => {
    if (!types.isSharedArrayBuffer(cells?.buffer) || !(types.isInt32Array(cells) || types.isBigInt64Array(cells)))
      throw new TypeError("Atomics can wait only on an Int32Array or a BigInt64Array of a SharedArrayBuffer.");
    const expected = types.isInt32Array(cells) ? Number(value) | 0 : value;
    if (atomics["load"](cells, index) !== expected) return "not-equal";
    const timeoutUs = Math.ceil(Number(timeoutMs) * 1_000);
    return timeoutUs <= 0 ? "timed-out" : timeoutUs < Number.MAX_SAFE_INTEGER ? timeoutUs : Number.POSITIVE_INFINITY;
  };
  const offsetOf = (cells: Cells, index = 0): number => cells.byteOffset + index * cells.BYTES_PER_ELEMENT;

  define("wait", (cells: Cells, index: number, value: unknown, timeoutMs: unknown) => {
    countStep(STEPS.call);
    const timeoutUs = begin(cells, index, value, timeoutMs);
    if (typeof timeoutUs === "string") return timeoutUs;
    if (use(cells)!.isSent) throw new GuestError("Atomics.wait on memory that another thread has", NO_BLOCKING);
    if (timeoutUs === Number.POSITIVE_INFINITY) throw new GuestError("Atomics.wait without a timeout", NO_BLOCKING);
    self.waitUntil(self.nowUs + timeoutUs);
    return "timed-out";
  });
  define("waitAsync", (cells: Cells, index: number, value: unknown, timeoutMs: unknown) => {
    const timeoutUs = begin(cells, index, value, timeoutMs);
    if (typeof timeoutUs === "string") return { async: false, value: timeoutUs };
    const { waiters } = use(cells)!;
    const result = new Promise((resolve) => {
      const expire = (): void => void (waiters.delete(waiter) && resolve("timed-out"));
      const timer: Timer | null = Number.isFinite(timeoutUs) ? boot.host.timers.after(timeoutUs, expire) : null;
      const wake = (): void => {
        timer?.cancel();
        resolve("ok");
      };
      const waiter = { offset: offsetOf(cells, index), thread: self, wake };
      waiters.add(waiter);
    });
    return { async: true, value: result };
  });
  define("notify", (cells: Cells, index: number, count = Number.POSITIVE_INFINITY) => {
    Atomics.notify(cells, index, count); // Validates the arguments. No real thread waits.
    const waiters = use(cells)?.waiters ?? new Set<Waiter>();
    const woken = [...waiters]
      .filter(({ offset, thread }) => offset === offsetOf(cells, index) && !thread.hasEnded)
      .slice(0, Math.max(0, count));
    for (const waiter of woken) {
      waiters.delete(waiter);
      self.post(waiter.thread, waiter.wake);
    }
    return woken.length;
  });
  return atomics;
}
