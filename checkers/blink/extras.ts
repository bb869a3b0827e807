/**
 * Checks that the B-link tree's generated ids increase, even across crashes, and that each subscriber receives exactly
 * the committed writes to its key prefix.
 */
import type { Listeners, Monitor, Violation } from "../monitor.ts";
import { showBytes } from "../storage/describe.ts";
import type { CommitRecord, StorageRecords } from "../storage/record.ts";
import type { BlinkRecords, ExtraRecord, ExtraRecords } from "./record.ts";

/** Bytes that each queued event counts towards a subscriber's limit, in addition to its key and value. */
const EVENT_BYTES = 128;

type Event = { readonly key: string; readonly value: string | null };
type Subscription = {
  readonly space: string;
  readonly prefix: string;
  readonly queueBytes: number;
  readonly unread: Event[];
  /** True once the unread events have exceeded `queueBytes`. Only then may the subscriber report an overflow. */
  mayOverflow: boolean;
};

type Records = BlinkRecords & ExtraRecords & StorageRecords;

export class ExtrasMonitor implements Monitor<Records> {
  readonly name = "ids-and-subscribers";
  readonly violations: Violation[] = [];
  readonly #isTrusted: () => boolean;
  readonly #subscriptions: Map<number, Subscription> = new Map();
  #directory = "";
  #lastId = -1;
  #judged = 0;

  readonly listens: Listeners<Records> = {
    "blink-open": ({ directory }) => {
      if (directory !== this.#directory) this.#lastId = -1;
      this.#directory = directory;
      this.#subscriptions.clear();
    },
    "storage-commit": (record) => this.#commit(record),
    "blink-call": (record, { host, timeUs }) => {
      this.#judged++;
      const violation = record.type === "id" ? this.#id(record.value) : this.#subscriber(record);
      if (violation !== null) this.violations.push({ ...violation, host, timeUs });
    },
  };

  /** `isTrusted` returns false while an undetectable disk fault may have changed the stored data. */
  constructor(isTrusted: () => boolean) {
    this.#isTrusted = isTrusted;
  }

  judged(): number {
    return this.#judged;
  }

  #id(value: number): Violation | null {
    const last = this.#lastId;
    this.#lastId = value;
    if (value > last || !this.#isTrusted()) return null;
    return { property: "ids-never-repeat", message: `the id ${value} was generated after ${last}.` };
  }

  #commit({ changes }: CommitRecord): void {
    for (const subscription of this.#subscriptions.values()) {
      const { space, prefix, unread, queueBytes } = subscription;
      for (const change of changes)
        if (change.space === space && change.key.startsWith(prefix))
          unread.push({ key: change.key, value: change.type === "put" ? change.value : null });
      const bytes = unread.reduce((sum, { key, value }) => sum + EVENT_BYTES + key.length + (value?.length ?? 0), 0);
      subscription.mayOverflow ||= bytes > queueBytes;
    }
  }

  #subscriber(record: Exclude<ExtraRecord, { type: "id" }>): Violation | null {
    if (record.type === "subscribed") {
      this.#subscriptions.set(record.id, { ...record, unread: [], mayOverflow: false });
      return null;
    }
    const subscription = this.#subscriptions.get(record.id);
    if (subscription === undefined) return null;
    if (record.type !== "event") this.#subscriptions.delete(record.id);
    const next = subscription.unread.shift();
    const wrong = (message: string): Violation => ({
      property: "subscribers-get-every-write",
      message: `a subscriber ${message}.`,
    });
    if (record.type === "overflowed") return subscription.mayOverflow ? null : wrong("overflowed within its limit");
    if (record.type === "drained") return next === undefined ? null : wrong(`missed a write of ${showBytes(next.key)}`);
    if (next?.key === record.key && next.value === record.value) return null;
    return wrong(`got ${showBytes(record.key)} = ${showBytes(record.value)}, which is not the next write`);
  }
}
