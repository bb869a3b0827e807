/** The argument of `maelstrom()`: its fields, their defaults and their validation. */
import { z } from "zod";
import type { Invariants } from "../../run/invariants/definition.ts";
import { MODELS, modelName } from "../../checkers/isolation/lattice.ts";
import { describeIssue, formatPath, suggestion, valueAt } from "../../nemesis/issue.ts";
import type { FaultKind } from "../../nemesis/kinds/registry.ts";
import { isNodeName, NODE_NAMES } from "../../run/definition/node-names.ts";
import { quoted, UsageError } from "../../runtime/command/errors.ts";
import { SERVICE_NAMES } from "./services.ts";
import { TOPOLOGY_NAMES, type Topology } from "./topologies.ts";

const TRANSACTION_FIELDS = ["consistencyModels", "keyCount", "maxTxnLength", "maxWritesPerKey"];

/** For each workload, the optional fields that it uses and that some other workloads do not. */
const OWN_FIELDS: { readonly [workload in MaelstromWorkload]: readonly string[] } = {
  broadcast: ["topology"],
  echo: [],
  "g-counter": [],
  "g-set": [],
  kafka: ["keyCount", "maxWritesPerKey"],
  "lin-kv": [],
  "pn-counter": [],
  "txn-list-append": TRANSACTION_FIELDS,
  "txn-rw-register": TRANSACTION_FIELDS,
  "unique-ids": [],
};

export type MaelstromWorkload =
  | "broadcast"
  | "echo"
  | "g-counter"
  | "g-set"
  | "kafka"
  | "lin-kv"
  | "pn-counter"
  | "txn-list-append"
  | "txn-rw-register"
  | "unique-ids";

/**
 * The program of a node: a JavaScript or TypeScript file, a Go package's folder or a Go module, as a path relative to
 * the calling file.
 */
export type MaelstromNode =
  | string
  | URL
  | {
      readonly file: string | URL;
      readonly argv?: readonly string[];
      readonly env?: { readonly [name: string]: string };
    };

/** The argument of `maelstrom()`. The fields have the meanings and defaults of Maelstrom's flags. */
export type MaelstromDefinition = {
  readonly workload: MaelstromWorkload;
  readonly node: MaelstromNode;
  /** The scenario's name. Default: "maelstrom-" followed by the workload. */
  readonly name?: string;
  /** The number of nodes, which are then named n0, n1, …, or a list of their names. Default: n1 to n5. */
  readonly nodes?: number | readonly string[];
  /** The number of clients; "2n" is two for each node. Default: "1n". */
  readonly concurrency?: number | `${number}n`;
  /** Operations per second, of all clients together. Default: 5. */
  readonly rate?: number;
  /** How long operations and faults continue. Default: 60 s. */
  readonly timeLimitUs?: number;
  /** The mean latency between nodes, and to the services. Default: 0. */
  readonly latencyUs?: number;
  /** The distribution of the latency. Default: "constant". */
  readonly latencyDist?: "constant" | "uniform" | "exponential";
  /** The kinds of fault to inject. Default: none. */
  readonly nemesis?: readonly FaultKind[];
  /** The mean duration of a fault, and of the pause before the next fault of its kind. Default: 10 s. */
  readonly nemesisIntervalUs?: number;
  /** The share of operations that must succeed. Default: none. */
  readonly availability?: number | "total";
  /** The topology that the broadcast workload suggests to the nodes. Default: "grid". */
  readonly topology?: Topology;
  /** The consistency models that transactions must satisfy. Default: strict-serializable. */
  readonly consistencyModels?: readonly string[];
  /** How many keys are in use at a time. Default: 10. */
  readonly keyCount?: number;
  /** The maximum number of steps in a transaction. Default: 4. */
  readonly maxTxnLength?: number;
  /** The number of writes after which a key is replaced by a new one. Default: 16. */
  readonly maxWritesPerKey?: number;
  /**
   * The maximum number of messages in a run; beyond it, the verdict is unknown. Default: 200,000 plus 500 per
   * operation, and a sustained flood of messages ends the run sooner.
   */
  readonly maxMessages?: number;
  /** Conditions on the states that the nodes expose, checked after every event (docs/guide/invariants.md). */
  readonly invariants?: Invariants;
};

/** A Maelstrom definition with all defaults filled in. */
export type Test = Required<Omit<MaelstromDefinition, "nodes" | "concurrency" | "availability" | "invariants">> & {
  readonly nodes: readonly string[];
  readonly concurrency: number;
  readonly availability: number | null;
  /** Maximum number of consecutive messages at a rate that would exceed `maxMessages` within the time limit. */
  readonly surgeMax: number;
};

/** The fault kinds that can affect a Maelstrom node, which has only its messages, its clock and its disk. */
const KINDS: readonly FaultKind[] = [
  ...(["partition", "loss", "delay", "duplicate", "reorder", "hold", "pause", "kill", "power-loss"] as const),
  ...(["clock-step", "clock-drift", "clock-strobe", "clock-freeze", "clock-backward"] as const),
  ...(["disk-stall", "disk-slow"] as const),
];

const NODES_MAX = 500;
const CLIENTS_MAX = 2_000;
const OPERATIONS_MAX = 200_000;
const DAY_US = 86_400_000_000;

const path = z.union([z.string(), z.instanceof(URL)]);
const count = z.int().min(1);
const SHAPE = {
  workload: z.enum(Object.keys(OWN_FIELDS)),
  node: z.union(
    [
      path,
      z.strictObject({
        file: path,
        argv: z.array(z.string()).optional(),
        env: z.record(z.string(), z.string()).optional(),
      }),
    ],
    "expected a path, or { file, argv, env }",
  ),
  name: z.string(),
  invariants: z.unknown(),
  nodes: z.union(
    [count.max(NODES_MAX), z.array(z.string()).min(1).max(NODES_MAX)],
    `expected 1 to ${NODES_MAX} nodes, as a count or as names`,
  ),
  concurrency: z.custom(
    (value) => /^[1-9]\d*n?$/.test(`${value}`),
    'expected a count, or a multiple of the nodes such as "2n"',
  ),
  rate: z.number().min(0),
  timeLimitUs: count.max(DAY_US),
  latencyUs: z.int().min(0).max(DAY_US),
  latencyDist: z.enum(["constant", "uniform", "exponential"]),
  nemesis: z.array(z.enum(KINDS)),
  nemesisIntervalUs: count.max(DAY_US),
  availability: z.custom(
    (value) => value === "total" || (typeof value === "number" && value >= 0 && value <= 1),
    'expected "total" or a number from 0 to 1',
  ),
  topology: z.enum(TOPOLOGY_NAMES),
  consistencyModels: z.array(z.string()).min(1),
  keyCount: count.max(1_000),
  maxTxnLength: count.max(1_000),
  maxWritesPerKey: count,
  maxMessages: count,
};
const SCHEMA = z.strictObject(SHAPE).partial().required({ workload: true, node: true });

/** Throws an error that reports the mistake `what` in `field`. */
export type Complain = (field: string, what: string) => never;

const complainOfField: Complain = (field, what) => {
  throw new UsageError(`maelstrom(): ${field && `${field}: `}${what}\ndocs/simulation/maelstrom.md lists the fields.`);
};

/** Returns the fields that the definition sets but that would have no effect, each with the reason. */
export function idleFields(definition: MaelstromDefinition): (readonly [field: string, reason: string])[] {
  const { workload, nemesis = [] } = definition;
  const isForeign = (field: string): boolean =>
    Object.values(OWN_FIELDS).flat().includes(field) && OWN_FIELDS[workload]?.includes(field) === false;
  return Object.entries(definition).flatMap(([field, value]): [string, string][] => {
    if (value === undefined) return [];
    if (isForeign(field)) return [[field, `the workload ${workload} does not use it.`]];
    const isIdle = field === "nemesisIntervalUs" && nemesis.length === 0;
    return isIdle ? [[field, "no fault is injected."]] : [];
  });
}

/** Validates the definition, and adds the defaults. */
export function testOf(definition: MaelstromDefinition, complain: Complain = complainOfField): Test {
  const issues = SCHEMA.safeParse(definition).error?.issues ?? [];
  // Report an unknown field first, because it may be a misspelling of a missing field.
  const issue = issues.find(({ code, path }) => code === "unrecognized_keys" && path.length === 0) ?? issues[0];
  if (issue?.code === "unrecognized_keys" && issue.path.length === 0)
    complain("", `no field ${quoted(issue.keys[0])}. ${suggestion(issue.keys[0]!, Object.keys(SHAPE), "Fields")}`);
  if (issue !== undefined)
    complain(formatPath(issue.path.slice(0, 1)), describeIssue(issue, valueAt(definition, issue.path)));
  for (const [field, reason] of idleFields(definition)) complain(field, reason);
  const { workload, rate = 5, timeLimitUs = 60_000_000, availability = null, concurrency = "1n" } = definition;
  const nodes = namesOf(definition, complain);
  const clients = Number.parseInt(`${concurrency}`, 10) * (`${concurrency}`.endsWith("n") ? nodes.length : 1);
  if (clients > CLIENTS_MAX) complain("concurrency", `expected at most ${CLIENTS_MAX} clients, found ${clients}.`);
  const operations = Math.ceil((rate * timeLimitUs) / 1_000_000);
  if (operations > OPERATIONS_MAX)
    complain("rate", `a run has at most ${OPERATIONS_MAX} operations, and this time limit gives ${operations}.`);
  const { consistencyModels = ["strict-serializable"] } = definition;
  for (const model of consistencyModels.filter((each) => modelName(each) === undefined))
    complain("consistencyModels", `there is no model ${quoted(model)}. ${suggestion(model, MODELS, "Models")}`);
  return {
    workload,
    node: definition.node,
    name: definition.name ?? `maelstrom-${workload}`,
    nodes,
    concurrency: clients,
    rate,
    timeLimitUs,
    latencyUs: definition.latencyUs ?? 0,
    latencyDist: definition.latencyDist ?? "constant",
    nemesis: [...new Set(definition.nemesis)],
    nemesisIntervalUs: definition.nemesisIntervalUs ?? 10_000_000,
    availability: availability === "total" ? 1 : availability,
    topology: definition.topology ?? "grid",
    consistencyModels,
    keyCount: definition.keyCount ?? 10,
    maxTxnLength: definition.maxTxnLength ?? 4,
    maxWritesPerKey: definition.maxWritesPerKey ?? 16,
    maxMessages: definition.maxMessages ?? 200_000 + 500 * operations,
    // The default allows all nodes to resend every value at once when a partition heals.
    surgeMax: definition.maxMessages ?? 20_000 + 10 * operations * nodes.length,
  };
}

function namesOf(
  { nodes = ["n1", "n2", "n3", "n4", "n5"] }: MaelstromDefinition,
  complain: Complain,
): readonly string[] {
  if (typeof nodes === "number") return Array.from({ length: nodes }, (_, i) => `n${i}`);
  for (const [i, name] of nodes.entries()) {
    if (nodes.indexOf(name) < i) complain("nodes", `${quoted(name)} is given twice.`);
    if (SERVICE_NAMES.includes(name)) complain("nodes", `${quoted(name)} is the name of a service.`);
    if (!isNodeName(name)) complain("nodes", `${quoted(name)} cannot be the name of a node. ${NODE_NAMES}`);
  }
  return nodes;
}
