/** The client of the log collection. */
import { refuseUnknown } from "../../../sim/unknown-options.ts";
import { arrayOfBytes, type Bytes } from "../../kit/byte-string.ts";
import { RangesError } from "../errors.ts";
import type { Router } from "../service.ts";
import { bytesOfData, bytesOfName, type Data, expectKind, ORDINAL_MAX, requireInteger, withoutEffect } from "./data.ts";
import {
  ARCHIVE,
  entryKey,
  LOG_NAME_BYTES_MAX,
  LOG_PROTOCOL,
  type LogRequest,
  type LogResponse,
  stemOfName,
  TAIL,
} from "./log-rows.ts";

export type LogEntry = { readonly offset: number; readonly value: Uint8Array };

/**
 * The result of a read: some entries, and the log's bounds at that time, from offset `first` up to but excluding
 * `next`.
 */
export type LogPage = { readonly first: number; readonly next: number; readonly entries: readonly LogEntry[] };

/** A subscription to a log, which delivers each entry once and in order. Use either `for await` or `poll`. */
export type Subscription = AsyncIterable<LogEntry> & {
  /**
   * Returns the next entries, or an empty list if none arrives within a short wait. The subscription stays usable after
   * a RangesError.
   */
  poll(): Promise<readonly LogEntry[]>;
  /** Ends the `for await` iteration, once the poll in progress has finished. */
  close(): void;
};

/**
 * A client of the log collection. Operations on one log are linearizable, and its offsets have no gaps. Every call may
 * reject with RangesError.
 */
export type LogCollection = {
  /** Appends an entry, and returns its offset. The first entry of a log has offset 0. */
  append(name: string, value: Data): Promise<number>;
  /**
   * Returns consecutive entries from offset `from`, or from the log's first offset if that is larger. The result has at
   * least one entry if any exists there, and at most `limit` (default: 1,000).
   */
  read(name: string, from: number, limit?: number): Promise<LogPage>;
  /**
   * Deletes the entries below the offset `before`, and returns the log's new first offset. The remaining entries keep
   * their offsets.
   */
  trim(name: string, before: number): Promise<number>;
  /** Subscribes to a log from an offset. The subscription rejects with TrimmedError rather than skip an entry. */
  subscribe(name: string, from: number): Subscription;
};

/** Thrown when the next entry that a subscription needs has been trimmed from the log. */
export class TrimmedError extends Error {
  /** The first offset that remains in the log. */
  readonly first: number;
  constructor(offset: number, first: number) {
    super(`The entry at offset ${offset} has been trimmed; the log starts at ${first}.`);
    this.name = "TrimmedError";
    this.first = first;
  }
}

const READ_LIMIT = 1_000;
/** Maximum attempts of one read. A read restarts if its entries are trimmed while it runs. */
const READS_MAX = 8;

type Send = (key: Bytes, request: LogRequest) => Promise<LogResponse>;

/**
 * Returns a client of the log collection. `waitUs` is how long a poll waits for an entry (default: 200 ms), and should
 * be below the router's `attemptUs`.
 */
export function logCollection(router: Router, options: { readonly waitUs?: number } = {}): LogCollection {
  refuseUnknown("logCollection", options, { names: "waitUs" });
  const waitUs = requireInteger("waitUs", options.waitUs ?? 200_000, 1, 1_000_000);
  const send: Send = async (key, request) => (await router.send(LOG_PROTOCOL, key, request)).response;
  const stemOf = (name: string): Bytes => stemOfName(bytesOfName(name, LOG_NAME_BYTES_MAX));
  const offsetOf = (offset: number): number => requireInteger("The offset", offset, 0, ORDINAL_MAX);
  const change = async (name: string, request: LogRequest): Promise<number> =>
    expectKind(await send(stemOf(name) + TAIL, request), "count").count;
  return {
    append: async (name, value) => change(name, { kind: "append", value: bytesOfData(value) }),
    trim: async (name, before) => change(name, { kind: "trim", before: offsetOf(before) }),
    read: async (name, from, limit = READ_LIMIT) =>
      withoutEffect(read(send, stemOf(name), offsetOf(from), requireInteger("limit", limit, 1), 0)),
    subscribe: (name, from) => {
      const stem = stemOf(name);
      return subscription(offsetOf(from), (offset) => withoutEffect(read(send, stem, offset, READ_LIMIT, waitUs)));
    },
  };
}

async function read(send: Send, stem: Bytes, from: number, limit: number, waitUs: number): Promise<LogPage> {
  let missing = -1;
  for (let i = 0; i < READS_MAX; i++) {
    const tail = expectKind(await send(stem + TAIL, { kind: "read", from, limit, waitUs }), "read");
    const { first, next } = tail;
    const start = Math.max(from, first);
    if (start === missing) throw new Error(`The log is damaged: it lacks the entry at offset ${start}.`);
    let { values } = tail;
    if (values.length === 0 && start < next) {
      const request = { kind: "load", limit: Math.min(limit, next - start) } as const;
      ({ values } = expectKind(await send(entryKey(stem, ARCHIVE, start), request), "loaded"));
    }
    if (values.length > 0 || start >= next)
      return { first, next, entries: values.map((value, at) => ({ offset: start + at, value: arrayOfBytes(value) })) };
    missing = start;
  }
  throw new RangesError("unavailable", `The log was trimmed ${READS_MAX} times while it was read.`);
}

function subscription(from: number, readFrom: (offset: number) => Promise<LogPage>): Subscription {
  let offset = from;
  let isClosed = false;
  const poll = async (): Promise<readonly LogEntry[]> => {
    const start = offset;
    const { first, entries } = await readFrom(start);
    // A concurrent poll has already delivered these entries.
    if (offset !== start) return [];
    if (first > offset) throw new TrimmedError(offset, first);
    offset += entries.length;
    return entries;
  };
  return {
    poll,
    close: () => {
      isClosed = true;
    },
    async *[Symbol.asyncIterator](): AsyncIterator<LogEntry> {
      while (!isClosed) yield* await poll();
    },
  };
}
