/**
 * Keeps a set of immutable objects on disk. Like RabbitMQ, it writes in batches: at once if a reply or a confirm waits
 * for a change, and otherwise after a delay. A crash loses the latest batches, each as a whole.
 */
import type { Host, Timer } from "../../../sim/host.ts";
import { Journal } from "../../../systems/kit/journal.ts";

/** The objects that must be durable now, each with the value to store for it. */
type Contents<Value> = () => ReadonlyMap<object, Value>;
/** A snapshot has no `removed`, and replaces all earlier batches. */
type Batch<Value> = { readonly added: readonly (readonly [id: number, Value])[]; readonly removed?: readonly number[] };

const BATCH_US = 200_000;

export class Storage<Value> {
  readonly #host: Host;
  readonly #contents: Contents<Value>;
  /** The objects that the journal has been given. */
  readonly #ids: Map<object, number> = new Map();
  #lastId = 0;
  #journal: Journal | null = null;
  #timer: Timer | null = null;
  #written: Promise<void> | null = null;

  constructor(host: Host, contents: Contents<Value>) {
    this.#host = host;
    this.#contents = contents;
  }

  /** Calls `restore` with the stored values, in the order in which they were added. */
  async open(restore: (values: readonly Value[]) => void): Promise<void> {
    const loaded = new Map<number, Value>();
    const absorb = (record: Uint8Array): boolean => {
      const { added, removed }: Batch<Value> = JSON.parse(Buffer.from(record).toString());
      for (const id of removed ?? loaded.keys()) loaded.delete(id);
      for (const [id, value] of added) loaded.set(id, value);
      return true;
    };
    const snapshot = (): Uint8Array[] => {
      // The first snapshot is taken when loading has ended.
      if (loaded.size > 0) restore([...loaded.values()]);
      loaded.clear();
      this.#ids.clear();
      return [Buffer.from(JSON.stringify({ added: this.#changes().added }))];
    };
    const options = { folder: "/rabbitmq", name: "rabbitmq", bytesMax: 1 << 20, absorb, snapshot };
    this.#journal = await Journal.open(this.#host, options);
  }

  /** To be called when the contents may have changed. */
  syncLater(): void {
    if (this.#journal !== null) this.#timer ??= this.#host.timers.after(BATCH_US, () => void this.sync());
  }

  /** Resolves once the present contents are durable. Null if they are already. */
  sync(): Promise<void> | null {
    this.#timer?.cancel();
    this.#timer = null;
    const batch = this.#journal && this.#changes();
    if (batch === null || batch.added.length + batch.removed.length === 0) return this.#written;
    const written: Promise<void> = this.#journal!.append(Buffer.from(JSON.stringify(batch))).then(() => {
      if (this.#written === written) this.#written = null;
    });
    this.#written = written;
    return written;
  }

  #changes(): Required<Batch<Value>> {
    const contents = this.#contents();
    const gone = [...this.#ids].filter(([object]) => !contents.has(object));
    for (const [object] of gone) this.#ids.delete(object);
    const fresh = [...contents].filter(([object]) => !this.#ids.has(object));
    for (const [object] of fresh) this.#ids.set(object, ++this.#lastId);
    return {
      added: fresh.map(([object, value]) => [this.#ids.get(object)!, value]),
      removed: gone.map(([, id]) => id),
    };
  }
}
