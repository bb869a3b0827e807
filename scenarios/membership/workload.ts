/**
 * The workload of the membership scenarios: clients update and read the replicated map through any node, and send
 * multicasts.
 */
import type { AcknowledgedRecord } from "../../checkers/membership/record.ts";
import type { Host } from "../../sim/host.ts";
import type { Random } from "../../sim/random.ts";
import type { KvUpdate } from "../../systems/membership/membership.ts";
import { createMembershipClient, type MembershipClient, type PlainContext } from "../../systems/membership/service.ts";
import { MEMBERSHIP_TOPIC } from "./program.ts";
import { MULTICAST_US_MAX } from "./watch.ts";
import { paced } from "../pace.ts";
import { UNTIDY_TEXTS } from "../untidy.ts";
import type { MembershipContext } from "./settings.ts";
import type { Client, Outcome, PlannedOperation } from "../../run/scenario.ts";

/** The maximum size of a value that nodes accept. Only the operation `oversize` exceeds it. */
export const VALUE_BYTES_MAX = 16_384;

const ATTEMPT_TIMEOUT_US = 300_000;
const READ_ATTEMPTS = 3;
/** The number of operations planned per client. It is more than fit into a chaos phase; the rest are not run. */
const OPERATIONS_PER_PROCESS = 60;
/** The approximate duration of one operation: a round trip and a disk write. */
const OPERATION_US = 10_000;

/** The number of distinct set members. It is small so that removals often match additions. */
const ITEMS = 6;

/**
 * The common operations. `add` and `remove` change a set, `increment` a counter, and `assign` a register. `swap`
 * assigns with compare-and-set, and `send` multicasts.
 */
const FUNCTIONS = ["add", "add", "add", "remove", "increment", "assign", "swap", "read", "send"] as const;

/**
 * The rare operations, which replace one operation in four. `drop` removes a field, and `batch` has several updates.
 * Nodes must refuse `oversize` and `fraction`.
 */
const RARE_FUNCTIONS = [
  "enable",
  "enable",
  "disable",
  "drop",
  "drop",
  "batch",
  "batch",
  "oversize",
  "fraction",
] as const;
/**
 * The rare operations in runs with `hasUntidyData`. `leap` adds almost 2^31 to a counter. Nodes must refuse `numbers`,
 * whose members are not strings.
 */
const UNTIDY_FUNCTIONS = [...RARE_FUNCTIONS, "leap", "leap", "leap", "numbers"] as const;
const FIELDS = [
  { of: "set", field: "members" },
  { of: "counter", field: "count" },
  { of: "register", field: "last" },
  { of: "flag", field: "on" },
] as const;

export function membershipOperations(random: Random, context: MembershipContext): PlannedOperation[] {
  const { nodes, clients, settings } = context;
  const operations: PlannedOperation[] = [];
  const rare = random.fork("rare");
  const isUntidy = "hasUntidyData" in settings && settings.hasUntidyData === true;
  const named = (prefix: string, i: number): string => (isUntidy ? UNTIDY_TEXTS[i] : null) ?? prefix + i;
  const vary = (f: string): string =>
    rare.chance(250_000) ? rare.pick(isUntidy ? UNTIDY_FUNCTIONS : RARE_FUNCTIONS) : f;
  for (let i = 0; i < OPERATIONS_PER_PROCESS; i++) {
    for (let process = 0; process < clients.length; process++) {
      const value = { node: random.pick(nodes), item: named("item", random.below(ITEMS)) };
      operations.push({
        process,
        afterUs: random.between(1_000, settings.thinkUsMax),
        f: vary(random.pick(FUNCTIONS)),
        key: named("k", keyOf(random, i, settings)),
        value,
      });
    }
  }
  // Use `clientPace` for the workload, because in this scenario the setting `pace` scales the system's timers.
  const clientPace = { pace: settings.clientPace, chaosUs: settings.chaosUs };
  return paced(operations, random, clientPace, {
    operationUs: OPERATION_US,
    asRead: ({ key, value }) => ({ f: "read", key: key!, value }), // every drawn operation has a key
  });
}

/**
 * Returns the index of the key for a client's `i`th operation. With `keysDrift`, keys are used in sequence, so early
 * keys stop changing and only anti-entropy can restore them to a node that lost them.
 */
function keyOf(random: Random, i: number, { keys, keysDrift }: MembershipContext["settings"]): number {
  return keysDrift ? Math.floor((i * keys) / OPERATIONS_PER_PROCESS) : random.below(keys);
}

/**
 * Returns a client's operations after healing: an update and a read through its own node. With `healing: core`, the
 * client tries other nodes if that node is down.
 */
export function livenessOperations(process: number, { nodes }: MembershipContext): PlannedOperation[] {
  const value = { node: nodes[process % nodes.length]!, item: `live.${process}` };
  return (["add", "read"] as const).map((f) => ({ process, afterUs: 0, f, key: "k0", value }));
}

/**
 * Returns the final operations: each client sends a multicast, then waits for the delivery bound before a last read.
 */
export function membershipFinalOperations({ nodes, clients }: MembershipContext): PlannedOperation[] {
  return clients.flatMap((_, process): PlannedOperation[] => {
    const value = { node: nodes[process % nodes.length]!, item: `last.${process}` };
    return [
      { process, afterUs: 0, f: "send", value },
      { process, afterUs: MULTICAST_US_MAX + 100_000, f: "read", key: "k0", value },
    ];
  });
}

type Request = { readonly node: string; readonly item: string };

/**
 * Creates a client process, which runs one operation at a time. If a node does not respond, the next operation goes to
 * another node.
 */
export function createProcess(
  host: Host,
  options: { readonly port: number; readonly nodes: readonly string[] },
): Client {
  const client = createMembershipClient(host, {
    port: options.port,
    attemptTimeoutUs: ATTEMPT_TIMEOUT_US,
    readAttempts: READ_ATTEMPTS,
  });
  return new Process(host, client, options.nodes);
}

class Process implements Client {
  readonly #host: Host;
  readonly #client: MembershipClient;
  readonly #nodes: readonly string[];
  /** The vector clock last seen for each key, which a compare-and-set passes as its context. */
  readonly #contexts: Map<string, PlainContext> = new Map();
  /**
   * An offset added to the index of each operation's planned node. It is incremented whenever a node does not respond.
   */
  #shift = 0;
  #asks = 0;
  #invokedUs = 0;

  constructor(host: Host, client: MembershipClient, nodes: readonly string[]) {
    this.#host = host;
    this.#client = client;
    this.#nodes = nodes;
  }

  async invoke({ f, key, value }: PlannedOperation): Promise<Outcome> {
    const { node: wanted, item } = value as Request;
    const node = this.#nodes[(this.#nodes.indexOf(wanted) + this.#shift) % this.#nodes.length]!; // a valid index
    this.#invokedUs = this.#host.clock.monotonicUs();
    if (f === "send") return this.#send(node, item);
    if (f === "read") return this.#read(node, key!); // reads have a key
    return this.#update(node, key!, f, item);
  }

  async #send(node: string, text: string): Promise<Outcome> {
    const answer = await this.#client.send(node, MEMBERSHIP_TOPIC, text);
    if (answer?.type === "sent") return { type: "ok", value: { node, id: answer.multicast } };
    return this.#unanswered("info");
  }

  async #read(node: string, key: string): Promise<Outcome> {
    const answer = await this.#client.read(node, key);
    if (answer?.type !== "value") return this.#unanswered("fail");
    this.#contexts.set(key, answer.context);
    return { type: "ok", value: { node, ...answer.value } };
  }

  async #update(node: string, key: string, f: string, item: string): Promise<Outcome> {
    const context = f === "swap" ? (this.#contexts.get(key) ?? {}) : undefined;
    const ask = ++this.#asks;
    this.#host.observe("membership.asked", () => ask);
    const request = { key, updates: updatesOf(f, item), ...(context === undefined ? {} : { context }) };
    const answer = await this.#client.update(node, request);
    // A refusal leaves the outcome unknown: a duplicate of the request may have taken effect in an earlier boot that
    // crashed before responding.
    if (answer?.type === "refused") return { type: "info", error: answer.error };
    if (answer?.type !== "value") return this.#unanswered("info");
    const { context: clock } = answer;
    this.#contexts.set(key, clock);
    const expected = context === undefined ? {} : { expected: context };
    this.#host.observe("membership.acknowledged", (): AcknowledgedRecord => ({ ask, node, key, clock, ...expected }));
    return { type: "ok", value: { node, item } };
  }

  #unanswered(type: "fail" | "info"): Outcome {
    const waitedUs = this.#host.clock.monotonicUs() - this.#invokedUs;
    const timeoutUs = ATTEMPT_TIMEOUT_US * (type === "fail" ? READ_ATTEMPTS : 1);
    this.#host.always(waitedUs >= timeoutUs, "membership-client-waits", () => ({ waitedUs, timeoutUs }));
    this.#shift += 1;
    return { type, error: "no answer in time" };
  }
}

function updatesOf(f: string, item: string): KvUpdate[] {
  if (f !== "batch") return [updateOf(f, item)];
  const members = [item, "item0", "item1"];
  return [
    { kind: "add", field: "members", members },
    { kind: "remove", field: "members", members: members.slice(1) },
    { kind: "increment", field: "members", amount: -2 },
  ];
}

function updateOf(f: string, item: string): KvUpdate {
  switch (f) {
    case "enable":
    case "disable":
      return { kind: f, field: "on" };
    case "drop":
      return {
        kind: f,
        ...FIELDS[(UNTIDY_TEXTS.indexOf(item) + 1 || item.charCodeAt(item.length - 1)) % FIELDS.length]!,
      }; // the index is in range
    case "oversize":
      return { kind: "assign", field: "last", value: "x".repeat(VALUE_BYTES_MAX + 1) };
    case "numbers":
      return { kind: "add", field: "members", members: [80, 443] as never };
    case "leap":
      return { kind: "increment", field: "count", amount: 0x7fff_ffff };
    case "fraction":
      return { kind: "increment", field: "count", amount: 0.5 };
    case "add":
    case "remove":
      return { kind: f, field: "members", members: [item] };
    case "increment":
      return { kind: "increment", field: "count", amount: 1 };
    default:
      return { kind: "assign", field: "last", value: item };
  }
}
