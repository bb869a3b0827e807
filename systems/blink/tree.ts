/**
 * The public handle of one named tree. It validates and copies the caller's arguments, and passes them to the engine.
 */
import { asksForSync, checkFields, invalid } from "../storage/arguments.ts";
import type { Cursor, Data, KeyRange, WriteOptions } from "../storage/store.ts";
import { bytesOf } from "./arguments.ts";
import { TreeCursor } from "./cursor.ts";
import type { Engine, Space, Update } from "./engine.ts";
import type { Gate } from "./gate.ts";
import { LIMITS } from "./options.ts";
import { KEY_AT, newDelta } from "./record.ts";
import type { SubscribeOptions, Subscriber, SwapResult, Tree, TreeWrite } from "./types.ts";

/** Bytes that each pending write counts towards `LIMITS.waitingBytes`, in addition to its deltas. */
const CALL_BYTES = 512;
const WRITE_FIELDS = ["key", "value", "tree"];

export class TreeHandle implements Tree {
  readonly name: string;
  readonly #engine: Engine;
  readonly #gate: Gate;
  readonly #space: Space;

  constructor(engine: Engine, gate: Gate, space: Space) {
    this.name = space.name;
    this.#engine = engine;
    this.#gate = gate;
    this.#space = space;
  }

  async get(key: Data): Promise<Uint8Array | undefined> {
    this.#gate.enter();
    try {
      const result = this.#engine.get(this.#space.root, bytesOf(key, "A key", LIMITS.keyBytes));
      return result instanceof Uint8Array || result === undefined ? result : await result;
    } finally {
      this.#gate.leave();
    }
  }

  async insert(key: Data, value: Data, options?: WriteOptions): Promise<void> {
    await this.write([{ key, value: bytesOf(value, "A value") }], options);
  }

  remove(key: Data, options?: WriteOptions): Promise<void> {
    return this.write([{ key, value: null }], options);
  }

  async compareAndSwap(
    key: Data,
    expected: Data | null | undefined,
    value: Data | null | undefined,
    options?: WriteOptions,
  ): Promise<SwapResult> {
    const engine = this.#engine;
    const update = this.#updateOf({ key, value: value ?? null });
    const isAbsent = expected === null || expected === undefined;
    const old = isAbsent ? undefined : engine.context.scratch.copy(bytesOf(expected, "A value", LIMITS.valueBytes));
    const isSync = asksForSync(options);
    const swap = async (): Promise<SwapResult> => {
      const result = await engine.swap(update, old);
      if (isSync) await engine.pages.log.sync();
      else if (engine.context.settings.writeThrough) await engine.pages.log.writeUpTo(engine.pages.log.end);
      return result;
    };
    return await this.#gate.pass(swap, CALL_BYTES + update.delta.length + (old?.length ?? 0));
  }

  async write(batch: readonly TreeWrite[], options?: WriteOptions): Promise<void> {
    if (!Array.isArray(batch) || batch.length > LIMITS.batchWrites)
      throw invalid(`A batch must be an array of at most ${LIMITS.batchWrites} writes.`);
    const updates: Update[] = [];
    let bytes = 0;
    for (const write of batch) {
      const update = this.#updateOf(write);
      updates.push(update);
      bytes += update.delta.length - KEY_AT;
      if (bytes > LIMITS.batchBytes) throw invalid(`A batch holds at most ${LIMITS.batchBytes} bytes.`);
    }
    const isSync = asksForSync(options);
    const held = CALL_BYTES + bytes + KEY_AT * updates.length;
    this.#gate.enter(held);
    try {
      await this.#engine.write(updates);
      const { log, context } = this.#engine.pages;
      if (isSync) await log.sync();
      else if (context.settings.writeThrough) await log.writeUpTo(log.end);
    } finally {
      this.#gate.leave(held);
    }
  }

  iterator(range: KeyRange = {}): Cursor {
    this.#gate.check();
    return new TreeCursor(this.#engine, this.#gate, this.#space.root, range);
  }

  subscribe(prefix: Data = "", options: SubscribeOptions = {}): Subscriber {
    this.#gate.check();
    checkFields(options, ["queueBytes"], "The options of a subscriber");
    const bytes = new Uint8Array(bytesOf(prefix, "A prefix", LIMITS.keyBytes));
    return this.#engine.subscribers.add(this.#space.root, bytes, options);
  }

  #updateOf(write: TreeWrite): Update {
    checkFields(write, WRITE_FIELDS, "A write");
    const { key, value, tree = this } = write;
    if (!(tree instanceof TreeHandle) || tree.#engine !== this.#engine)
      throw invalid("A write names a tree that is not of this database.");
    const bytes = value === null ? null : bytesOf(value, "A value", LIMITS.valueBytes);
    const delta = newDelta(this.#engine.context, 0, bytesOf(key, "A key", LIMITS.keyBytes), bytes);
    return { space: tree.#space, delta, stamp: 0 };
  }
}
