/** The responses to applied writes, by request id, so that a retry is answered and not applied again. */
import type { Bytes } from "../kit/byte-string.ts";
import type { Timestamp } from "../kit/hybrid-clock.ts";

/** `key` is the whole key of the request: the result stays with the range that holds it. */
export type Result = {
  readonly id: string;
  readonly key: Bytes;
  readonly issued: Timestamp;
  readonly response: Uint8Array;
};

/** Beyond this size the oldest results expire early. */
const BYTES_MAX = 4_194_304;
/** More than the encoding of a result's numbers and lengths. */
const OVERHEAD_BYTES = 16;

function sizeOf({ id, key, response }: Result): number {
  return id.length + key.length + response.length + OVERHEAD_BYTES;
}

export class Results {
  /** In the order of application. */
  readonly #byId: Map<string, Result> = new Map();
  #horizon: Timestamp;
  #bytes = 0;

  constructor(horizon: Timestamp, results: Iterable<Result>) {
    this.#horizon = horizon;
    for (const result of results) this.add(result);
  }

  /** A request that was issued at or before this time may have been applied and forgotten. */
  get horizon(): Timestamp {
    return this.#horizon;
  }
  /** Of the result that expires next; Infinity if there is none. */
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

  /** Removes the results from a key on, and returns them. */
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
