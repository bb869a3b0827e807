/**
 * Executes the puts and deletes of one command or transaction. It builds their responses and updates the keys' leases.
 */
import type { Work } from "./engine.ts";
import type { Lessor } from "./lessor.ts";
import { headerAt, type Message } from "./messages.ts";
import type { MvccWriter } from "./mvcc.ts";

export class StoreWriter {
  readonly #changes: MvccWriter;
  readonly #lessor: Lessor;

  constructor(changes: MvccWriter, lessor: Lessor) {
    this.#changes = changes;
    this.#lessor = lessor;
  }

  /** Executes a put. The caller must have validated the request against the store. */
  *put(request: Message<"PutRequest">): Work<Message<"PutResponse">> {
    const { key, prev_kv: wantsPrevious, ignore_value: keepsValue, ignore_lease: keepsLease } = request;
    const needsPrevious = wantsPrevious || keepsValue || keepsLease;
    const { kvs } = needsPrevious ? yield* this.#changes.range({ key, range_end: "" }) : { kvs: [] };
    const previous = kvs[0] ?? null;
    const value = keepsValue && previous !== null ? previous.value : request.value;
    const lease = keepsLease && previous !== null ? previous.lease : request.lease;
    this.#changes.put(key, value, lease);
    this.#lessor.attach(key, lease);
    return { header: this.#header(), prev_kv: wantsPrevious ? previous : null };
  }

  *deleteRange(request: Message<"DeleteRangeRequest">): Work<Message<"DeleteRangeResponse">> {
    const { kvs } = request.prev_kv ? yield* this.#changes.range(request) : { kvs: [] };
    const keys = this.#changes.delete(request);
    for (const key of keys) this.#lessor.detach(key);
    return { header: this.#header(), deleted: keys.length, prev_kvs: kvs };
  }

  #header(): Message<"ResponseHeader"> {
    return headerAt(this.#changes.revision);
  }
}
