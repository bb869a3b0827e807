/**
 * The map and its service: a node merges every value that reaches it unless it is overloaded, performs each request
 * once, refuses one only for a reason, and answers with the value that the operations define.
 */
import type { KvClock } from "../record.ts";
import type { KeyClock, Numbers, Operation, ServiceWire } from "./boundary.ts";
import { linesOf, type MapValues } from "./map-values.ts";
import type { NodeModel } from "./node.ts";
import { covers, equalClocks, joined, shown } from "./values.ts";

export type MapLimits = Numbers<"pendingMax" | "rejectBytes"> & { readonly topic: string };

type Offer = KeyClock & { readonly name: string };

/** A request that awaits its answer. `clock` is set once it has a result, and `id` once it was multicast. */
type Open = { readonly request: ServiceWire; readonly refusals: readonly string[]; clock?: KvClock; id?: string };

/** The requests that a node remembers, to recognize copies. */
const SEEN_MAX = 1_000;

export function mapRules(node: NodeModel, limits: MapLimits, values: MapValues): void {
  const rules = node.rules("membership-map");
  const obligations = node.obligations("membership-map");
  const merge = rules.duties((name) => `merge the value of ${name}`);
  const store = rules.duties(() => "make its changes durable");
  const answer = rules.duties((command) => `answer the request ${command}`);
  const seen = new Set<string>();
  const open = new Map<string, Open>();
  /** Changes in memory that are not durable. */
  let unsynced = 0;
  /** Durable own changes that were multicast but not acknowledged yet. */
  let multicasts = 0;
  /** Remote values of this instant. They are merged in events of their own, and count as pending until then. */
  let offers: Offer[] = [];
  let offeredUs = 0;

  const currentOffers = (): Offer[] => {
    if (node.hasFired(offeredUs)) offers = [];
    return offers;
  };
  const mayOverflow = (): boolean => unsynced + currentOffers().length >= limits.pendingMax;

  const offer = ({ key, clock }: KeyClock): void => {
    if (unsynced >= limits.pendingMax) return;
    const isOwed = !mayOverflow() && !covers(node.held.get(key), clock);
    const name = isOwed ? `${key} at ${JSON.stringify(clock)}` : "";
    if (isOwed) merge.owe(0, name);
    offers.push({ key, clock, name });
    offeredUs = node.nowUs;
  };
  node.on("delivered", ({ entry }) => entry !== undefined && offer(entry));
  node.onReceived("entropy", (message) => {
    if (message.type === "entry") offer(message);
  });

  /** The reason for which the operation must be refused, apart from overload. */
  const flawOf = ({ key, context, updates }: Operation): string | null => {
    if (context !== null && !equalClocks(context, node.held.get(key) ?? {})) return "concurrency-violation";
    if (updates.some((update) => update.kind === "increment" && !Number.isInteger(update.amount))) return "invalid";
    if (updates.some((it) => it.kind === "add" && it.members.some((one) => typeof one !== "string"))) return "invalid";
    return updates.some((update) => update.kind === "assign" && update.value.length > limits.rejectBytes)
      ? "too-large"
      : null;
  };

  let current: Open | null = null;
  /** Why the request that is being handled may change nothing. */
  let obstacle = { rules, text: "" };
  node.onReceived("service", (request) => {
    const { command } = request;
    obstacle = { rules, text: "had performed" };
    if (seen.has(command)) return undefined;
    if (seen.add(command).size > SEEN_MAX) seen.delete(seen.values().next().value!); // it is not empty
    const flaw = request.type === "update" ? flawOf(request) : null;
    obstacle = { rules: flaw === null ? rules : obligations, text: `had to refuse (${flaw ?? "overflow"})` };
    const isFull = unsynced >= limits.pendingMax;
    const refusals = [...(mayOverflow() ? ["overflow"] : []), ...(flaw === null || isFull ? [] : [flaw])];
    const one: Open = { request, refusals: request.type === "update" ? refusals : [] };
    if (request.type === "read") one.clock = node.held.get(request.key) ?? {};
    open.set(command, one);
    current = flaw === null && !(isFull && request.type === "update") ? one : null;
    return () => {
      current = null;
      if (request.type === "update" && one.clock !== undefined) answer.oweAfterDisk(command);
      else answer.owe(0, command);
    };
  });

  node.on("taken", ({ key, clock, before = {} }) => {
    unsynced += 1;
    store.oweAfterDisk();
    if (node.step?.layer === "service") {
      if (current?.request.type !== "update")
        obstacle.rules.fail(`changed ${key} for a request that it ${obstacle.text}`);
      else {
        current.clock = values.apply(
          current.request.key,
          `${node.self}#${node.incarnation}`,
          before,
          current.request.updates,
        );
        rules.equal({ key, clock }, { key: current.request.key, clock: current.clock }, "gave a change a wrong clock");
      }
      return;
    }
    const ofKey = currentOffers().filter((one) => one.key === key);
    const causes = ofKey.filter((one) => !covers(before, one.clock) && equalClocks(joined(before, one.clock), clock));
    if (causes.length === 0) rules.fail(`changed ${key} from ${shown(before)} to ${shown(clock)} without a cause`);
    for (const one of ofKey) if (covers(clock, one.clock)) merge.settle(one.name);
  });

  node.on("durable", () => {
    store.settle();
    if (--unsynced > 0) store.oweAfterDisk();
  });

  node.on("multicast", ({ kind, id, topic }) => {
    if (kind !== "sent") return;
    if (current?.request.type === "send") current.id = id;
    else if (topic === limits.topic) multicasts += 1;
  });

  node.onSent("service", (reply) => {
    const one = open.get(reply.command);
    open.delete(reply.command);
    answer.settle(reply.command);
    if (one === undefined) rules.fail(`answered the request ${reply.command} twice`);
    else if (one.clock !== undefined && reply.type === "value") {
      if (!equalClocks(reply.context, one.clock))
        rules.fail(`answered with the clock ${shown(reply.context)} instead of ${shown(one.clock)}`);
      rules.equal(
        linesOf(reply.value),
        values.linesAt(reply.key, one.clock),
        `answered with a wrong value of ${reply.key}`,
      );
      if (one.request.type === "update" && --multicasts < 0)
        rules.fail(`acknowledged a change of ${reply.key} that it did not multicast`);
    } else {
      const isRefused = reply.type === "refused" && one.clock === undefined && one.refusals.includes(reply.error);
      const isSent = reply.type === "sent" && one.id !== undefined && reply.multicast === one.id;
      if (!isRefused && !isSent) rules.fail(`answered ${shown(one.request)} with ${shown(reply)} without a reason`);
    }
  });
}
