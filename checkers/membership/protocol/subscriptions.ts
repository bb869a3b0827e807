/** A subscriber gets the existing keys at once, then every change after the batching delay, and nothing after it leaves. */
import type { Numbers } from "./boundary.ts";
import type { NodeModel } from "./node.ts";
import { sorted } from "./values.ts";

type Subscription = { readonly prefix: string; changed: Set<string> | null; sinceUs: number };

export function subscriptionRules(node: NodeModel, { flushUs }: Numbers<"flushUs">): void {
  const rules = node.rules("membership-subscriptions");
  const obligations = node.obligations("membership-subscriptions");
  const notify = rules.duties((id) => `notify subscriber ${id}`);
  const subscriptions = new Map<number, Subscription>();

  node.on("subscribed", ({ id, prefix }) => {
    subscriptions.set(id, { prefix, changed: null, sinceUs: 0 });
    notify.owe(0, `${id}`);
  });

  node.on("unsubscribed", ({ id }) => {
    subscriptions.delete(id);
    notify.settle(`${id}`);
  });

  node.on("taken", ({ key }) => {
    for (const [id, subscription] of subscriptions) {
      if (subscription.changed === null || !key.startsWith(subscription.prefix)) continue;
      if (subscription.changed.size === 0) subscription.sinceUs = node.nowUs;
      subscription.changed.add(key);
      notify.owe(flushUs, `${id}`);
    }
  });

  node.on("notified", ({ id, kind, entries }) => {
    const subscription = subscriptions.get(id);
    if (!notify.settle(`${id}`) || subscription === undefined) {
      if (subscription === undefined) obligations.fail(`notified subscriber ${id} after it had left`);
      else rules.fail(`notified subscriber ${id} without a reason`);
      return;
    }
    const { prefix, changed, sinceUs } = subscription;
    if (changed !== null) rules.notBefore(sinceUs, flushUs, `notified subscriber ${id}`);
    const keys = [...(changed ?? sorted(node.held.keys()).filter((key) => key.startsWith(prefix)))];
    const expected = {
      kind: changed === null ? "present" : "changed",
      entries: keys.map((key) => ({ key, clock: node.held.get(key) })),
    };
    rules.same({ kind, entries }, expected, `gave subscriber ${id} a wrong notice`);
    subscription.changed = new Set();
  });

  node.on("listed", ({ keys }) => obligations.equal(keys, sorted(node.held.keys()), "listed wrong keys"));
}
