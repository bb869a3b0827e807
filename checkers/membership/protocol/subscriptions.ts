/**
 * Rules for subscriptions to the replicated map. A subscriber is notified of the existing keys with its prefix, then of
 * their changes in batches, and of nothing after it unsubscribes.
 */
import type { Numbers } from "./boundary.ts";
import type { NodeModel } from "./node.ts";
import { equalClocks, sorted } from "./values.ts";

export type SubscriptionLimits = Numbers<"flushUs">;

type Subscription = {
  readonly prefix: string;
  /** The keys that the next notification may contain. */
  readonly pending: Set<string>;
  /** The time at which this subscriber was last notified of a change of each key. */
  readonly notifiedUs: Map<string, number>;
};

export function subscriptionRules(node: NodeModel, { flushUs }: SubscriptionLimits): void {
  const obligations = node.obligations("membership-subscriptions");
  const notify = obligations.deadlines((name) => `notify ${name}`);
  const subscriptions = new Map<number, Subscription>();
  const nameOf = (id: number, key: string): string => `subscriber ${id} of ${key}`;

  const expect = (id: number, { prefix, pending }: Subscription, key: string): void => {
    if (!key.startsWith(prefix)) return;
    pending.add(key);
    notify.expect(flushUs, nameOf(id, key));
  };

  node.on("subscribed", ({ id, prefix }) => {
    const subscription: Subscription = { prefix, pending: new Set(), notifiedUs: new Map() };
    subscriptions.set(id, subscription);
    for (const key of node.held.keys()) expect(id, subscription, key);
  });

  node.on("taken", ({ key }) => {
    for (const [id, subscription] of subscriptions) expect(id, subscription, key);
  });

  node.on("unsubscribed", ({ id }) => {
    for (const key of subscriptions.get(id)?.pending ?? []) notify.remove(nameOf(id, key));
    subscriptions.delete(id);
  });

  node.on("notified", ({ id, kind, entries }) => {
    const subscription = subscriptions.get(id);
    if (subscription === undefined) obligations.fail(`notified subscriber ${id} after it had left`);
    if (subscription === undefined) return;
    const { pending, notifiedUs } = subscription;
    for (const { key, clock } of entries) {
      const name = nameOf(id, key);
      // Check for needless and unbatched notifications here, because cost measurements do not count calls of listeners.
      const gapUs = node.nowUs - (notifiedUs.get(key) ?? Number.NEGATIVE_INFINITY);
      if (!pending.has(key)) obligations.fail(`notified ${name}, which has not changed or lacks its prefix`);
      else if (gapUs < flushUs / 2)
        obligations.fail(`notified ${name} again after ${gapUs} us, but changes are gathered for ${flushUs} us`);
      if (kind === "changed") notifiedUs.set(key, node.nowUs);
      if (!equalClocks(clock, node.held.get(key) ?? {})) continue;
      // Only a "changed" notification clears the key: a change just before the initial notification may be reported
      // again.
      if (kind === "changed") pending.delete(key);
      notify.remove(name);
    }
  });

  node.on("listed", ({ keys }) => obligations.equal(keys, sorted(node.held.keys()), "listed wrong keys"));
}
