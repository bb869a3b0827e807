/**
 * A backlog is a temporary file with the entries that a leader compacts while it sends a large snapshot. The follower
 * needs those entries afterwards, and keeping them in memory would use more memory the higher the load. The file is
 * never synced, and is removed at boot.
 */
import { DiskError, type File } from "../../sim/host.ts";
import { DecodeError } from "../kit/decode-error.ts";
import { type DiskHost, hasRoom, RESERVE_BYTES, readBlock, removeFile } from "../kit/files.ts";
import { raftCodec } from "./codec.ts";
import type { RaftCore } from "./core.ts";
import { batchAfter } from "./log.ts";
import type { AppendMessage } from "./message.ts";
import type { RaftOptions } from "./options.ts";

export const BACKLOG_PREFIX = "backlog-" as const;
/** Maximum size of a backlog file. No snapshot is larger, so beyond this size it is cheaper to send a new snapshot. */
const BYTES_MAX = 0xffff_ffff;

/** The location of one encoded append message in the file, and the index of its last entry. */
type Block = { readonly lastIndex: number; readonly start: number; readonly size: number };

export class Backlog {
  /** The backlog holds the entries after this index. */
  readonly baseIndex: number;
  readonly #host: DiskHost;
  readonly #path: string;
  readonly #blocks: Block[] = [];
  #bytes = 0;

  constructor(host: DiskHost, path: string, baseIndex: number) {
    this.#host = host;
    this.#path = path;
    this.baseIndex = baseIndex;
  }

  get lastIndex(): number {
    return this.#blocks.at(-1)?.lastIndex ?? this.baseIndex;
  }

  /** Copies the committed entries up to `index` from the log to the file. Returns false if they cannot be stored. */
  async extend(log: RaftCore["log"], index: number, options: RaftOptions): Promise<boolean> {
    const isDone = await this.#using(true, async (file) => {
      while (this.lastIndex < index) {
        const prevIndex = this.lastIndex;
        const entries = batchAfter(log, { prevIndex, lastIndex: index }, options);
        const lastIndex = prevIndex + entries.length;
        const rest = { prevIndex, prevTerm: log.termAt(prevIndex), commit: lastIndex, entries };
        const bytes = raftCodec.encode({ cluster: 0, message: { kind: "append", from: 0, to: 0, term: 0, ...rest } });
        if (this.#bytes > BYTES_MAX || !hasRoom(this.#host.disk, bytes.length + RESERVE_BYTES)) return false;
        await file.write(this.#bytes, bytes);
        this.#blocks.push({ lastIndex, start: this.#bytes, size: bytes.length });
        this.#bytes += bytes.length;
      }
      return true;
    });
    return isDone === true;
  }

  /**
   * Reads the append message that contains the entry after `index`. Its sender, receiver and term are 0. Returns null
   * if the file cannot be read.
   */
  read(index: number): Promise<AppendMessage | null> {
    const block = this.#blocks.find(({ lastIndex }) => lastIndex > index)!; // The caller checks `lastIndex`.
    return this.#using(false, async (file) => {
      const bytes = await readBlock(this.#host, file, { path: this.#path, ...block });
      return raftCodec.decode(bytes).message as AppendMessage;
    });
  }

  async remove(): Promise<void> {
    await removeFile(this.#host.disk, this.#path).catch(orNull);
  }

  async #using<T>(create: boolean, work: (file: File) => Promise<T>): Promise<T | null> {
    const file = await this.#host.disk.open(this.#path, { create }).catch(orNull);
    if (file === null) return null;
    const result = await work(file).catch(orNull);
    await file.close().catch(orNull);
    return result;
  }
}

function orNull(error: unknown): null {
  if (error instanceof DiskError || error instanceof DecodeError) return null;
  throw error;
}
