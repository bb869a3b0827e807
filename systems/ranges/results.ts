/**
 * The stored responses of applied writes, by request id, so that a retry gets the same response instead of being
 * applied again.
 */
import type { Bytes } from "../kit/byte-string.ts";
import type { Timestamp } from "../kit/hybrid-clock.ts";

/**
 * The stored response to one write request. `key` is the request's key with its service prefix. After a split, the
 * result belongs to the range that holds that key.
 */
export type Result = {
  readonly id: string;
  readonly key: Bytes;
  readonly issued: Timestamp;
  readonly response: Uint8Array;
};

/** Maximum total size of a range's stored results. Beyond it, the oldest results expire early. */
const BYTES_MAX = 4_194_304;
/** An upper bound on the encoded size of a stored result's timestamp and length fields. */
const OVERHEAD_BYTES = 16;

function sizeOf({ id, key, response }: Result): number {
  return id.length + key.length + response.length + OVERHEAD_BYTES;
}

export class Results {
  /** The stored results by request id, in the order in which the writes were applied. */
  readonly #byId: Map<string, Result> = new Map();
  #horizon: Timestamp;
  #bytes = 0;

  constructor(horizon: Timestamp, results: Iterable<Result>) {
    this.#horizon = horizon;
    for (const result of results) this.add(result);
  }

  /**
   * The time up to which results may have expired. A request issued at or before it may have been applied and then
   * forgotten.
   */
  get horizon(): Timestamp {
    return this.#horizon;
  }
  /** The issue time of the request whose result expires next, or Infinity if no result is stored. */
  get oldestIssued(): Timestamp {
    return this.#byId.values().next().value?.issued ?? Infinity;
  }
  get all(): readonly Result[] {
    return [...this.#byId.values()];
  }

  responseTo(id: string): Uint8Array | undefined {
    return this.#byId.get(id)?.response;
  }

  add(result: Result): void {
    if (this.#byId.has(result.id)) return;
    this.#byId.set(result.id, result);
    this.#bytes += sizeOf(result);
    if (this.#bytes <= BYTES_MAX) return;
    for (const oldest of this.#byId.values()) {
      this.#forget(oldest);
      this.#horizon = Math.max(this.#horizon, oldest.issued);
      if (this.#bytes <= BYTES_MAX * 0.75) return;
    }
  }

  expire(horizon: Timestamp): void {
    this.#horizon = Math.max(this.#horizon, horizon);
    for (const oldest of this.#byId.values()) {
      if (oldest.issued > this.#horizon) return;
      this.#forget(oldest);
    }
  }

  /** Removes the results whose keys are at or after `key`, and returns them for the right half of a split. */
  cut(key: Bytes): Results {
    const right = this.all.filter((result) => result.key >= key);
    for (const result of right) this.#forget(result);
    return new Results(this.#horizon, right);
  }

  append(right: Results): void {
    this.expire(right.horizon);
    for (const result of right.all) this.add(result);
  }

  #forget(result: Result): void {
    this.#byId.delete(result.id);
    this.#bytes -= sizeOf(result);
  }
}
