/**
 * The server side of the object collection. The leaseholder of an object's head row garbage-collects the chunks of its
 * abandoned and replaced versions.
 */
import type { Bytes } from "../../kit/byte-string.ts";
import { RangesError } from "../errors.ts";
import { spanOf } from "../keys.ts";
import { checkInteger } from "../options.ts";
import { type Call, type Handler, type Service, scanPending, type LeasePeriod } from "../service.ts";
import { ORDINAL_MAX } from "./data.ts";
import {
  applyObjectCommand,
  CHUNK,
  chunkKey,
  HEAD,
  headOf,
  OBJECT_COMMAND,
  OBJECT_PROTOCOL,
  OBJECT_ROW,
  type ObjectChange,
  type ObjectCommand,
  type ObjectRequest,
  type ObjectResponse,
  type ObjectRow,
} from "./object-rows.ts";
import { prepareSweep, sweep, workThrough } from "./sweep.ts";

export type ObjectServiceOptions = {
  /** An upload that is not committed within this time is abandoned. Default: 10 minutes. */
  readonly uploadUs?: number;
  /**
   * How long the chunks of a replaced or deleted object are kept, so that reads in progress can finish. Default: 10 s.
   */
  readonly keepUs?: number;
};

type ObjectLeasePeriod = LeasePeriod<ObjectRow, ObjectResponse, ObjectCommand>;

export function objectService({
  uploadUs = 600_000_000,
  keepUs = 10_000_000,
}: ObjectServiceOptions = {}): Service<ObjectRow, ObjectRequest, ObjectResponse, ObjectCommand> {
  checkInteger("uploadUs", uploadUs, 1);
  checkInteger("keepUs", keepUs, 0);
  return {
    ...OBJECT_PROTOCOL,
    row: OBJECT_ROW,
    command: OBJECT_COMMAND,
    addsData: ({ kind }) => kind === "begin" || kind === "store" || kind === "commit",
    open: (period) => new ObjectHandler(period, { uploadUs, keepUs }),
    apply: applyObjectCommand,
    isPending,
  };
}

function isPending(row: ObjectRow): boolean {
  return row.kind === "head" && row.hidden.length > 0;
}

class ObjectHandler implements Handler<ObjectRequest, ObjectResponse> {
  readonly #period: ObjectLeasePeriod;
  readonly #options: Required<ObjectServiceOptions>;
  /** The keys of the objects that may have uploads or old versions to garbage-collect. */
  readonly #heads: Set<Bytes> = new Set();

  constructor(period: ObjectLeasePeriod, options: Required<ObjectServiceOptions>) {
    this.#period = period;
    this.#options = options;
    scanPending(period.rows, period.bounds, (key, row) => {
      if (isPending(row)) this.#heads.add(key);
      return true;
    });
  }

  async handle(request: ObjectRequest, call: Call): Promise<ObjectResponse> {
    const { key } = call;
    const isForChunks = request.kind === "store" || request.kind === "load" || request.kind === "sweep";
    if (key[0] !== (isForChunks ? CHUNK : HEAD) || (request.kind === "sweep" && request.end[0] !== CHUNK))
      throw new RangesError("invalid", `The key does not suit the request ${request.kind}.`);
    if (request.kind === "store") return this.#write(key, request, call);
    if (request.kind === "sweep") {
      prepareSweep(this.#period.clock, request);
      return this.#write(key, request);
    }
    if (request.kind === "find" || request.kind === "load") {
      const row = await this.#period.read([spanOf(key)], null, (rows) => rows.get(key));
      if (request.kind === "find") return { kind: "found", version: headOf(row).visible };
      return { kind: "loaded", bytes: row?.kind === "chunk" ? row.bytes : null };
    }
    const { uploadUs, keepUs } = this.#options;
    const change: ObjectChange = request.kind === "commit" ? { ...request, keepUs } : { kind: "begin", uploadUs };
    const response = await this.#write(key, change, call);
    this.#heads.add(key);
    return response;
  }

  tick(): Promise<void> {
    const hasHidden = (key: Bytes): boolean => headOf(this.#period.rows.get(key)).hidden.length > 0;
    return workThrough(this.#heads, hasHidden, (key) => this.#collect(key));
  }

  async #collect(key: Bytes): Promise<void> {
    const { rows, clock, router, host } = this.#period;
    for (const { id, isOpen, due } of headOf(rows.get(key)).hidden) {
      if (clock.now() <= due) continue;
      if (isOpen) {
        // The client may be committing this upload concurrently. The order in the Raft log decides whether the commit
        // or the abandonment wins.
        const { kind } = await this.#write(key, { kind: "abandon", id });
        host.sometimes(kind === "done", "objects: an upload is abandoned");
        host.sometimes(kind === "refused", "objects: a commit overtakes the collector");
        if (kind === "refused") continue;
      }
      const end = chunkKey(id, ORDINAL_MAX);
      await sweep(router, OBJECT_PROTOCOL, chunkKey(id, 0), { kind: "sweep", end, after: due });
      await this.#write(key, { kind: "forget", id });
    }
  }

  #write(key: Bytes, change: ObjectChange, call?: Call): Promise<ObjectResponse> {
    return this.#period.write([], () => ({ command: { key, change } }), call);
  }
}
