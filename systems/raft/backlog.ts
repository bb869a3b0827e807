/**
 * The entries that a leader compacts while it sends an image, in a scratch file. The follower needs them afterwards, and
 * in memory they would grow with the load. The file is never synced, and a boot removes it.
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
/** No image is larger, so beyond this a new one is cheaper. */
const BYTES_MAX = 0xffff_ffff;

/** An encoded append message. */
type Block = { readonly lastIndex: number; readonly start: number; readonly size: number };

export class Backlog {
  /** It holds the entries after this one. */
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

  /** Adds the committed entries up to `index`. False if they cannot be stored. */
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

  /** A message, without sender, receiver and term, that has the entry after `index`. Null if it cannot be read. */
  read(index: number): Promise<AppendMessage | null> {
    const block = this.#blocks.find(({ lastIndex }) => lastIndex > index)!; // the caller has checked `lastIndex`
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
