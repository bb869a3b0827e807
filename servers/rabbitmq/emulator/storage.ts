/**
 * Counts the memory of all that clients make the broker hold, and keeps the durable part on disk. Like RabbitMQ, it
 * writes in batches: at once if a reply or a confirm waits for a change, and otherwise after a delay. A crash loses the
 * latest batches, each as a whole.
 */
import type { Host, Timer } from "../../../sim/host.ts";
import { Journal } from "../../../systems/kit/journal.ts";
import { unsupported } from "./errors.ts";

/** Null removes a value. A snapshot replaces all earlier batches. */
type Batch<Value> = { readonly isSnapshot?: true; readonly changes: readonly (readonly [id: number, Value | null])[] };
/** `value` is null unless the object is durable. */
type Held<Value> = { readonly id: number; readonly bytes: number; readonly value: Value | null };

const BATCH_US = 200_000;
/** An estimate of what each object occupies beyond its data. */
const OBJECT_BYTES = 512;
/** Declarations have a higher limit, so that a consumer can still connect and drain a queue. */
const MEBIBYTES_MAX = { message: 128, declaration: 144 };

export class Storage<Value> {
  readonly #host: Host;
  readonly #held: Map<object, Held<Value>> = new Map();
  /** By id, what the journal has not been given. */
  readonly #changes: Map<number, Value | null> = new Map();
  #bytes = 0;
  #lastId = 0;
  #journal: Journal | null = null;
  #timer: Timer | null = null;
  #written: Promise<void> | null = null;

  constructor(host: Host) {
    this.#host = host;
  }

  /** Calls `restore` with the stored values, in the order in which they were added. It must add those that remain. */
  async open(restore: (values: readonly Value[]) => void): Promise<void> {
    const loaded = new Map<number, Value>();
    const absorb = (record: Uint8Array): boolean => {
      const { isSnapshot, changes }: Batch<Value> = JSON.parse(Buffer.from(record).toString());
      if (isSnapshot) loaded.clear();
      for (const [id, value] of changes)
        if (value === null) loaded.delete(id);
        else loaded.set(id, value);
      return true;
    };
    const snapshot = (): Uint8Array[] => {
      // The first snapshot is taken when loading has ended.
      if (loaded.size > 0) restore([...loaded.values()]);
      loaded.clear();
      this.#changes.clear();
      const durable = [...this.#held.values()].filter(({ value }) => value !== null);
      return [Buffer.from(JSON.stringify({ isSnapshot: true, changes: durable.map(({ id, value }) => [id, value]) }))];
    };
    const options = { folder: "/rabbitmq", name: "rabbitmq", bytesMax: 1 << 20, absorb, snapshot };
    this.#journal = await Journal.open(this.#host, options);
  }

  /** Throws AmqpError unless these bytes fit into the memory. RabbitMQ would block its publishers instead. */
  requireRoom(bytes: number, purpose: keyof typeof MEBIBYTES_MAX): void {
    if (this.#bytes + bytes > MEBIBYTES_MAX[purpose] << 20)
      throw unsupported(`more than ${MEBIBYTES_MAX[purpose]} MiB of messages and declarations`);
  }

  /** The object must be new. With a `value`, it is durable. */
  add(object: object, dataBytes: number, value: Value | null = null): void {
    const held = { id: ++this.#lastId, bytes: dataBytes + OBJECT_BYTES, value };
    this.#held.set(object, held);
    this.#bytes += held.bytes;
    if (value !== null) this.#change(held.id, value);
  }

  remove(object: object): void {
    const { id, bytes, value } = this.#held.get(object)!;
    this.#held.delete(object);
    this.#bytes -= bytes;
    if (value !== null && !this.#changes.delete(id)) this.#change(id, null);
  }

  /** Resolves once all changes so far are durable. Null if they are already. */
  sync(): Promise<void> | null {
    this.#timer?.cancel();
    this.#timer = null;
    if (this.#journal === null || this.#changes.size === 0) return this.#written;
    const record = Buffer.from(JSON.stringify({ changes: [...this.#changes] }));
    this.#changes.clear();
    const written: Promise<void> = this.#journal.append(record).then(() => {
      if (this.#written === written) this.#written = null;
    });
    this.#written = written;
    return written;
  }

  #change(id: number, value: Value | null): void {
    this.#changes.set(id, value);
    if (this.#journal !== null) this.#timer ??= this.#host.timers.after(BATCH_US, () => void this.sync());
  }
}
