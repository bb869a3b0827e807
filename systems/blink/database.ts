/** Opens a B-link database, and implements its public interface. */
import { invalid } from "../storage/arguments.ts";
import { bytesOf } from "./arguments.ts";
import { type BlinkHost, Context, type Crc32 } from "./context.ts";
import { TreeCursor } from "./cursor.ts";
import { CATALOGUE, DEFAULT_TREE, Engine } from "./engine.ts";
import { storageErrorOf } from "./files.ts";
import { Gate } from "./gate.ts";
import { type BlinkOptions, LIMITS, settingsOf } from "./options.ts";
import { recover } from "./recovery.ts";
import { TreeHandle } from "./tree.ts";
import type { Blink, Statistics, Tree } from "./types.ts";
import { verifyTrees } from "./verify.ts";
import { WATERMARK_BYTES } from "./watermark.ts";

const DEFAULT_NAME = "default";
const DECODER = new TextDecoder("utf-8", { ignoreBOM: true });

/** Optional hooks that the Node.js entry point supplies outside the simulator. */
export type Platform = {
  /** A faster CRC-32 implementation to use instead of the portable one. */
  readonly crc32?: Crc32 | undefined;
  /** Called once, when the database has been closed, with the large buffers that it has used. */
  readonly release?: (buffers: ArrayBuffer[]) => unknown;
};

/**
 * Opens or creates the database in a directory, given as an absolute path. The caller must ensure that nothing else
 * uses the directory while the database is open.
 */
export async function openBlink(
  host: BlinkHost,
  directory: string,
  options: BlinkOptions = {},
  platform: Platform = {},
): Promise<Blink> {
  if (typeof directory !== "string" || !directory.startsWith("/"))
    throw invalid("The directory must be an absolute path.");
  const context = new Context(host, directory.replace(/(?<=.)\/+$/, ""), settingsOf(options), platform.crc32);
  try {
    return new Database(new Engine(context, await recover(context)), new Gate(), platform);
  } catch (error) {
    throw storageErrorOf(error);
  }
}

class Database extends TreeHandle implements Blink {
  readonly #engine: Engine;
  readonly #gate: Gate;
  readonly #platform: Platform;
  #closing: Promise<void> | null = null;

  constructor(engine: Engine, gate: Gate, platform: Platform) {
    super(engine, gate, { name: DEFAULT_NAME, root: DEFAULT_TREE });
    this.#engine = engine;
    this.#gate = gate;
    this.#platform = platform;
  }

  openTree(name: string): Promise<Tree> {
    return this.#gate.pass(async () => {
      if (typeof name !== "string") throw invalid("The name of a tree must be a string.");
      if (name === DEFAULT_NAME) return this;
      const root = await this.#engine.openTree(bytesOf(name, "The name of a tree", LIMITS.keyBytes));
      return new TreeHandle(this.#engine, this.#gate, { name, root });
    });
  }

  async treeNames(): Promise<string[]> {
    const names = [DEFAULT_NAME];
    for await (const [name] of new TreeCursor(this.#engine, this.#gate, CATALOGUE, {}))
      names.push(DECODER.decode(name));
    return names;
  }

  generateId(): Promise<number> {
    return this.#gate.pass(() => this.#engine.generateId());
  }

  flush(): Promise<void> {
    return this.#gate.pass(() => this.#engine.pages.log.sync());
  }

  compact(): Promise<void> {
    return this.#gate.pass(() => this.#engine.cleaner.compact());
  }

  verify(): Promise<void> {
    const { pages } = this.#engine;
    return this.#gate.pass(async () => {
      const changes = pages.changes;
      const failure = await verifyTrees(pages).then(undefined, (error: unknown) => error);
      if (pages.changes !== changes) throw invalid("Another operation changed the database while it was verified.");
      if (failure !== undefined) throw failure;
    });
  }

  statistics(): Statistics {
    const { table, log } = this.#engine.pages;
    const pages = table.head.reduce((count, head) => count + (head === 0 ? 0 : 1), 0);
    return { pages, liveBytes: table.liveBytes, writtenBytes: log.end - 1 };
  }

  sizeOnDisk(): number {
    return this.#engine.pages.log.size + this.#engine.cleaner.snapshotBytes + WATERMARK_BYTES;
  }

  close(): Promise<void> {
    this.#closing ??= this.#gate
      .close()
      .then(() => this.#engine.close())
      .finally(() => this.#platform.release?.(this.#engine.buffers()));
    return this.#closing;
  }
}
