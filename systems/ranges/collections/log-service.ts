/**
 * The server side of the log collection. The leaseholder of a log's tail moves old entries to the log's archive, and
 * deletes trimmed entries from the archive.
 */
import type { Bytes } from "../../kit/byte-string.ts";
import type { Timestamp } from "../../kit/hybrid-clock.ts";
import { RangesError, RetryError } from "../errors.ts";
import { intersection, type Span } from "../keys.ts";
import { checkInteger } from "../options.ts";
import { type Call, type Handler, type ReadRows, type Service, scanPending, type LeasePeriod } from "../service.ts";
import { expectKind, ORDINAL_MAX, ordinalOf, PAGE_BYTES, ROW_OVERHEAD_BYTES } from "./data.ts";
import {
  ARCHIVE,
  applyLogCommand,
  entryKey,
  LOG_COMMAND,
  LOG_PROTOCOL,
  LOG_ROW,
  type LogChange,
  type LogCommand,
  type LogRequest,
  type LogResponse,
  type LogRow,
  stemOf,
  TAIL,
  type Tail,
  tailOf,
} from "./log-rows.ts";
import { prepareSweep, sweep, workThrough } from "./sweep.ts";

export type LogServiceOptions = {
  /**
   * Size at which the entries in a log's tail are moved to its archive. Appends wait while the tail is 16 times this
   * size. Default: 64 KiB.
   */
  readonly tailBytes?: number;
  /**
   * How long a write to a log's archive may take. Trimmed entries are deleted only after this time has passed. Default:
   * 5 s.
   */
  readonly archiveUs?: number;
};

type LogLeasePeriod = LeasePeriod<LogRow, LogResponse, LogCommand>;

const BACKLOG_FACTOR = 16;
const WAIT_US_MAX = 1_000_000;

export function logService({
  tailBytes = 65_536,
  archiveUs = 5_000_000,
}: LogServiceOptions = {}): Service<LogRow, LogRequest, LogResponse, LogCommand> {
  checkInteger("tailBytes", tailBytes, 1);
  checkInteger("archiveUs", archiveUs, 1);
  return {
    ...LOG_PROTOCOL,
    row: LOG_ROW,
    command: LOG_COMMAND,
    addsData: ({ kind }) => kind === "append" || kind === "store",
    open: (period) => new LogHandler(period, { tailBytes, archiveUs }),
    apply: applyLogCommand,
    isPending: ({ kind }) => kind === "tail",
    boundaryOf: (key) => (key.startsWith(stemOf(key) + TAIL) ? stemOf(key) + TAIL : key),
  };
}

class LogHandler implements Handler<LogRequest, LogResponse> {
  readonly #period: LogLeasePeriod;
  readonly #options: Required<LogServiceOptions>;
  /** The keys of the log tails that may need archiving or cleanup. */
  readonly #tails: Set<Bytes> = new Set();
  /**
   * Planned deletions of trimmed entries, by tail key. Offsets below `before` may be deleted after the time `after`,
   * when no delayed write of them can still reach the archive.
   */
  readonly #sweeps: Map<Bytes, { readonly before: number; readonly after: Timestamp }> = new Map();
  /** The reads that are waiting for an append: each one's wake-up function, mapped to the key of its log's tail. */
  readonly #waiters: Map<() => void, Bytes> = new Map();

  constructor(period: LogLeasePeriod, options: Required<LogServiceOptions>) {
    this.#period = period;
    this.#options = options;
    scanPending(period.rows, period.bounds, (key, row) => {
      if (row.kind === "tail") this.#tails.add(key);
      return true;
    });
  }

  async handle(request: LogRequest, call: Call): Promise<LogResponse> {
    const { key } = call;
    if (!suits(request, key)) throw new RangesError("invalid", `The key does not suit the request ${request.kind}.`);
    if (request.kind === "sweep") prepareSweep(this.#period.clock, request);
    if (request.kind === "store" || request.kind === "sweep") return this.#write(key, request);
    if (request.kind === "read") return this.#read(key, request);
    if (request.kind === "load") {
      const span = intersection(this.#period.bounds, { start: key, end: entryKey(stemOf(key), ARCHIVE, ORDINAL_MAX) });
      return this.#period.read([span], null, (rows) => ({
        kind: "loaded",
        values: valuesFrom(rows, stemOf(key), ARCHIVE, ordinalOf(key), request.limit),
      }));
    }
    if (request.kind === "append" && this.#tailAt(key).bytes >= BACKLOG_FACTOR * this.#options.tailBytes) {
      this.#period.host.mark("logs.append-held");
      throw new RetryError("The log's tail is full.");
    }
    const response = await this.#write(key, request, call);
    this.#tails.add(key);
    for (const [wake, tail] of this.#waiters) if (tail === key) wake();
    return response;
  }

  async #read(key: Bytes, { from, limit, waitUs }: LogRequest & { kind: "read" }): Promise<LogResponse> {
    if (waitUs > 0 && this.#tailAt(key).next <= from) {
      await new Promise<void>((resolve) => {
        const wake = (): void => {
          timer.cancel();
          this.#waiters.delete(wake);
          resolve();
        };
        const timer = this.#period.host.timers.after(Math.min(waitUs, WAIT_US_MAX), wake);
        this.#waiters.set(wake, key);
      });
      this.#period.host.sometimes(!this.#period.isOpen(), "logs: a tenure ends while a subscriber waits");
    }
    return this.#period.read([tailSpan(key)], null, (rows) => {
      const { first, next } = tailOf(rows.get(key));
      return { kind: "read", first, next, values: valuesFrom(rows, stemOf(key), TAIL, Math.max(from, first), limit) };
    });
  }

  tick(): Promise<void> {
    const needsWork = (key: Bytes): boolean => this.#isFull(key) || this.#tailAt(key).swept < this.#tailAt(key).first;
    return workThrough(this.#tails, needsWork, async (key) => {
      for (let i = 0; i < BACKLOG_FACTOR && this.#isFull(key); i++) await this.#archive(key);
      await this.#sweep(key);
    });
  }

  close(): void {
    for (const wake of this.#waiters.keys()) wake();
  }

  async #archive(key: Bytes): Promise<void> {
    const stem = stemOf(key);
    const { recent, values, deadline } = await this.#period.read([tailSpan(key)], null, (rows) => {
      const { recent } = tailOf(rows.get(key));
      return { recent, values: valuesFrom(rows, stem, TAIL, recent, Infinity), deadline: this.#deadline() };
    });
    if (values.length === 0) return;
    const request = { kind: "store", values, deadline } as const;
    const { response } = await this.#period.router.send(LOG_PROTOCOL, entryKey(stem, ARCHIVE, recent), request);
    await this.#write(key, { kind: "archived", before: recent + expectKind(response, "count").count });
  }

  async #sweep(key: Bytes): Promise<void> {
    const { clock, router } = this.#period;
    const planned = this.#sweeps.get(key);
    if (planned === undefined) {
      const { swept, first } = this.#tailAt(key);
      // Schedule the deletion for after a new deadline. Any write of these entries to the archive began before the
      // trim, so its deadline is earlier.
      if (swept < first) this.#sweeps.set(key, { before: first, after: this.#deadline() });
    } else if (clock.now() > planned.after) {
      const { before, after } = planned;
      const [start, end] = [this.#tailAt(key).swept, before].map((offset) => entryKey(stemOf(key), ARCHIVE, offset));
      await sweep(router, LOG_PROTOCOL, start!, { kind: "sweep", end: end!, after });
      await this.#write(key, { kind: "swept", before });
      this.#sweeps.delete(key);
    }
  }

  #deadline(): Timestamp {
    const { clock } = this.#period;
    return Math.min(clock.now() + clock.offsetUsMax + this.#options.archiveUs, Number.MAX_SAFE_INTEGER);
  }

  #tailAt(key: Bytes): Tail {
    return tailOf(this.#period.rows.get(key));
  }

  #isFull(key: Bytes): boolean {
    return this.#tailAt(key).bytes >= this.#options.tailBytes;
  }

  #write(key: Bytes, change: LogChange, call?: Call): Promise<LogResponse> {
    return this.#period.write([], () => ({ command: { key, change } }), call);
  }
}

/** True if the key is of the kind that the request needs: a log's tail key, or a key in its archive. */
function suits(request: LogRequest, key: Bytes): boolean {
  const stem = stemOf(key);
  const isArchived = (each: Bytes): boolean => each === entryKey(stem, ARCHIVE, ordinalOf(each));
  if (stem.length !== 1 + key.charCodeAt(0)) return false;
  if (request.kind === "sweep") return isArchived(key) && isArchived(request.end);
  return request.kind === "store" || request.kind === "load" ? isArchived(key) : key === stem + TAIL;
}

function tailSpan(key: Bytes): Span {
  return { start: key, end: entryKey(stemOf(key), TAIL, ORDINAL_MAX) };
}

/** Returns one page of a log's consecutive entries from offset `from`, as far as this range holds them. */
function valuesFrom(
  rows: ReadRows<LogRow>,
  stem: Bytes,
  area: typeof ARCHIVE | typeof TAIL,
  from: number,
  limit: number,
): Bytes[] {
  const values: Bytes[] = [];
  for (let bytes = 0; values.length < limit && bytes < PAGE_BYTES; ) {
    const row = rows.get(entryKey(stem, area, from + values.length));
    if (row?.kind !== "entry") break;
    values.push(row.value);
    bytes += row.value.length + ROW_OVERHEAD_BYTES;
  }
  return values;
}
