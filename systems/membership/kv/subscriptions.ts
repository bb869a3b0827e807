/**
 * Subscriptions to the replicated map. A subscriber first gets all existing keys with its prefix, and then batches of
 * changes.
 *
 * A notification carries the values at the time of delivery, so the last one always shows the final value, however many
 * changes it covers.
 */
import type { Host } from "../../../sim/host.ts";
import type { KvNotice, KvReading } from "../membership.ts";

type Subscription = {
  readonly prefix: string;
  readonly listener: (notice: KvNotice) => void;
  readonly changed: Set<string>;
  hasNotified: boolean;
  isTimed: boolean;
  isCancelled: boolean;
};

export type SubscriptionsParts = {
  readonly host: Host;
  readonly flushUs: number;
  readonly keys: (prefix: string) => readonly string[];
  readonly read: (key: string) => KvReading;
};

export class Subscriptions {
  readonly #parts: SubscriptionsParts;
  #subscriptions: Subscription[] = [];

  constructor(parts: SubscriptionsParts) {
    this.#parts = parts;
  }

  add(prefix: string, listener: (notice: KvNotice) => void): () => void {
    const subscription: Subscription = {
      prefix,
      listener,
      changed: new Set(),
      hasNotified: false,
      isTimed: true,
      isCancelled: false,
    };
    this.#subscriptions.push(subscription);
    this.#parts.host.timers.after(0, () => this.#flush(subscription));
    return () => {
      subscription.isCancelled = true;
      this.#subscriptions = this.#subscriptions.filter((other) => other !== subscription);
    };
  }

  changed(key: string): void {
    for (const subscription of this.#subscriptions) {
      if (!key.startsWith(subscription.prefix)) continue;
      subscription.changed.add(key);
      if (subscription.isTimed) continue;
      subscription.isTimed = true;
      this.#parts.host.timers.after(this.#parts.flushUs, () => this.#flush(subscription));
    }
  }

  #flush(subscription: Subscription): void {
    const { prefix, listener, changed, hasNotified, isCancelled } = subscription;
    subscription.isTimed = false;
    if (isCancelled) return;
    const { keys, read } = this.#parts;
    const notifiedKeys = hasNotified ? [...changed] : keys(prefix);
    subscription.hasNotified = true;
    changed.clear();
    listener({ kind: hasNotified ? "changed" : "present", entries: notifiedKeys.map(read) });
  }
}
