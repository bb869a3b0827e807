/** What the definitions of all workloads have in common, and its validation. See docs/simulation/workloads.md. */
import { z } from "zod";
import { describeIssue, formatPath, suggestion, valueAt } from "../nemesis/issue.ts";
import { type FaultKind, isLasting, KNOWN_KINDS } from "../nemesis/kinds/registry.ts";
import type { Spared } from "../nemesis/reach.ts";
import { isOnlyForNodes } from "../run/definition/faults-schema.ts";
import { LATENCIES, type LatencyPreset } from "../run/definition/latencies.ts";
import type { Scenario } from "../run/scenario.ts";
import { UsageError } from "../runtime/command/errors.ts";
import type { GuestOptions } from "../runtime/guests/boot.ts";
import type { Host } from "../sim/host.ts";
import { EDITIONS } from "./editions.ts";

export type Awaitable<T> = T | PromiseLike<T>;

/** A function returns this if it certainly did nothing, as a follower that accepts no writes. */
export type Refused = "refused";

/** A Node program or module: its path from the calling file, alone or with the options of a guest. */
export type GuestFile = string | URL | ({ readonly file: string | URL } & GuestOptions);

/** The host names that a program needs. Guests find them in the variables PEERS and SERVERS, separated by commas. */
export type Neighbors = {
  /** For a participant the other participants, and for a server the other servers. */
  readonly peers: readonly string[];
  /** The names of all servers. */
  readonly servers: readonly string[];
};

/**
 * A Node program, an emulator such as `redisServer` or `etcd()`, or a program that uses a `Host`. What that returns is
 * its handle in a script.
 */
export type Server =
  | GuestFile
  | ((host: Host, neighbors: Neighbors) => void | Promise<void>)
  | ((host: Host, neighbors: Neighbors) => void);

/** What every participant may have besides the functions of its workload. */
export type Startable = {
  /**
   * Asynchronous set-up, called once at each boot. No other function is called before it has finished. If it throws,
   * the process restarts after 1 s.
   */
  readonly start?: () => unknown;
  /**
   * Returns what is still wrong once all is quiet after healing, such as a leaked connection, or nothing. An error that
   * it throws counts as something wrong. It is called after the workload's own conditions have come true, and again
   * until it returns nothing or `withinUs` has passed. For example: `() => pool.totalCount > pool.idleCount && "a
   * connection is checked out"`.
   */
  readonly atRest?: () => unknown;
  /**
   * Further things to do during the faults, such as a compaction. Each must preserve the guarantee. A server can have
   * them too. See docs/simulation/workload-faults.md#actions.
   */
  readonly actions?: { readonly [name: string]: () => unknown };
};

/** The fault kinds that the system claims to survive. A list replaces the workload's default. */
export type Survived = {
  /** Exactly these kinds reach the servers. */
  readonly servers?: readonly FaultKind[];
  /** Exactly these kinds reach the participants. */
  readonly participants?: readonly FaultKind[];
  /** More kinds, besides the default: `{ servers: ["kill"] }` for a server that keeps its data on disk. */
  readonly also?: Pick<Survived, "servers" | "participants">;
  /** Hosts that faults never target, or for each host the kinds that do not: `{ db: ["kill"] }`. */
  readonly spared?: Spared;
  /** On how many hosts of a run `wipe` and the kinds that damage a disk are injected, if any is named. Default: 1. */
  readonly lastingHarmMax?: number;
};

const PASSED = [
  "name",
  "title",
  "settings",
  "limits",
  "network",
  "disk",
  "clocks",
  "uncaughtIsFailure",
  "acceptedGaps",
  "checksLeaks",
  "aimsFaults",
  "hasProductionLimits",
] as const;

/** The fields that every workload takes. `Functions` are what its participant supplies. */
export type Definition<Functions> = Partial<Pick<Scenario, (typeof PASSED)[number]>> & {
  /**
   * Selects the defaults that this release recommends. Set it in every new test. With "0.8", `stress` and
   * `hasProductionLimits` default to true, a call that throws or never returns fails a run without faults, and most
   * runs are small. "0.9" also requires calls to end and writes to work again after faults, reorders file calls, and
   * varies the length of values. "0.10" also calls a library in the tick in which it was created.
   */
  readonly edition?: "0.8" | "0.9" | "0.10";
  /**
   * About how many calls each participant makes in every run. The chaos phase is scaled alike, and no run draws a load
   * or a bulk. Default: the workload's usual number, and with an `edition` also fewer.
   */
  readonly calls?: number;
  /**
   * The errors that are correct even without a fault. Each entry is searched for in an error's name, class, message,
   * code and causes, and in a text such as "take() threw Error: empty".
   */
  readonly expectedErrors?: readonly (string | RegExp)[];
  /** The functions that may wait forever, such as one that takes from an empty queue. */
  readonly mayWait?: readonly string[];
  /** The program of the servers n1, n2, …. Without any server, the participants are the cluster. */
  readonly server?: Server;
  /**
   * How many run `server` (default 1). Or, without `server`, a program for each host name: `{ db: redisServer, api:
   * "./api.js" }`.
   */
  readonly servers?: number | { readonly [name: string]: Server };
  /** A module that exports the functions, a Go program, or a function of a `Host` that returns them. Each boot loads it again. */
  readonly participant: GuestFile | ((host: Host, neighbors: Neighbors) => Awaitable<Functions & Startable>);
  /** How many participants there are. Default: 3; for a `queue` with servers, 1 to 3. */
  readonly participants?: number;
  /** What the system claims to survive. docs/simulation/workload-faults.md#faults has the defaults. */
  readonly faults?: Survived;
  /**
   * The system keeps working while a minority of its servers stays down, which half of the runs then require. Without
   * servers, this is about the participants. A list names the replicas among the servers. Default: not tested.
   */
  readonly survivesMinorityDown?: boolean | readonly string[];
  /**
   * The latency of the network (docs/simulation/nemesis.md#latency). Default: 0.2 to 4 ms from the setting `latencyUs`,
   * or "internet" for `replicas`.
   */
  readonly latency?: LatencyPreset;
  /** After this time, the participant goes on with its next operation. A late answer is still checked. Default: 2 s. */
  readonly timeoutUs?: number;
  /** How long the system may need to recover after the faults have ended. Default: 120 s. */
  readonly withinUs?: number;
  /**
   * Some runs also have concurrent calls of one participant, thousands of items at once, and restarts of `postgres()`
   * and `etcd()`. Default: true with an `edition`, and otherwise false.
   */
  readonly stress?: boolean;
  /**
   * In some runs, a TCP connection stays open and carries no more data, until one end closes it. Default: false. Set it
   * if your client has heartbeats.
   */
  readonly hasSilentConnections?: boolean;
  /**
   * Whether the `actions` that a program exports are meant for Seedbed. Default: they are, unless one of them needs
   * arguments, or has the name of one of the workload's functions.
   */
  readonly hasActions?: boolean;
  /**
   * Whether the `state` that a program exports must become equal on all replicas. Default: it must, unless it needs
   * arguments or is one of `writes` and `reads`, or the workload is `election`.
   */
  readonly hasState?: boolean;
};

export const TIMEOUT_US = 2_000_000;
export const WITHIN_US = 120_000_000;
const CALLS_MAX = 10_000;

export function passedOn(definition: object): Partial<Scenario> {
  return Object.fromEntries(Object.entries(definition).filter(([name]) => PASSED.some((each) => each === name)));
}

const isPath = (value: unknown): boolean => typeof value === "string" || value instanceof URL;
const isPattern = (value: unknown): boolean => value instanceof RegExp || (typeof value === "string" && value !== "");
const program = z.custom(
  (value) => typeof value === "function" || isPath(value) || isPath(valueAt(value, ["file"])),
  "expected the path of a file, { file, …options }, or a function of a host",
);
const count = z.int().min(1).max(16);
const kinds = z.array(z.enum(KNOWN_KINDS)).optional();
const sides = { servers: kinds, participants: kinds };
const NESTED: { readonly [path: string]: z.ZodRawShape } = {
  faults: {
    ...sides,
    also: z.strictObject(sides).optional(),
    spared: z.unknown().optional(),
    lastingHarmMax: count.optional(),
  },
  "faults.also": sides,
};

const COMMON = {
  ...Object.fromEntries(PASSED.map((name) => [name, z.unknown().optional()])),
  edition: z.enum(Object.keys(EDITIONS)).optional(),
  calls: z.int().min(1).max(CALLS_MAX).optional(),
  expectedErrors: z.array(z.custom(isPattern, "expected a regular expression, or a text that is not empty")).optional(),
  mayWait: z.array(z.string()).optional(),
  server: program.optional(),
  servers: z
    .union([count, z.record(z.string(), program)], 'expected a count, or programs by name, as in { db: "./db.js" }')
    .optional(),
  participant: program,
  participants: count.optional(),
  faults: z.strictObject(NESTED["faults"]!).optional(),
  survivesMinorityDown: z.union([z.boolean(), z.array(z.string())], "expected true, false or host names").optional(),
  latency: z.enum(Object.keys(LATENCIES)).optional(),
  timeoutUs: z.int().min(1).optional(),
  withinUs: z.int().min(1).optional(),
  stress: z.boolean().optional(),
  hasSilentConnections: z.boolean().optional(),
  hasActions: z.boolean().optional(),
  hasState: z.boolean().optional(),
};

/** Throws UsageError for the first mistake. `own` has the fields that only this workload has. */
export function requireDefinition(workload: string, definition: Definition<never>, own: z.ZodRawShape): void {
  const complain = (path: string, what: string): never => {
    throw new UsageError(`${workload}(): ${path && `${path}: `}${what}\ndocs/api/workloads.md lists the fields.`);
  };
  const shape = { ...COMMON, ...own };
  const issues = z.strictObject(shape).safeParse(definition).error?.issues ?? [];
  // A misspelt field may be the one that is missing.
  const issue = issues.find(({ code }) => code === "unrecognized_keys") ?? issues[0];
  const path = formatPath(issue?.path ?? []);
  if (issue?.code === "unrecognized_keys") {
    const key = issue.keys[0]!; // the issue is about at least one key
    complain(path, `no field "${key}". ${suggestion(key, Object.keys(NESTED[path] ?? shape), "Fields")}`);
  }
  if (issue !== undefined) complain(path, describeIssue(issue, valueAt(definition, issue.path)));
  const { server, servers, faults } = definition;
  if (typeof servers === "number" && server === undefined) complain("server", "is missing, and servers is a count.");
  if (typeof servers === "object" && server !== undefined) complain("server", "is not used if servers has names.");
  if (!hasServers(definition) && (faults?.servers ?? faults?.also?.servers) !== undefined)
    complain("faults", "names faults of servers, but there is no server.");
  requireKinds(definition, complain);
  if (faults?.lastingHarmMax !== undefined && !namesDamage(faults))
    complain("faults.lastingHarmMax", 'needs a kind that causes permanent damage, such as "wipe" or "disk-rot".');
  const nodes = nodesOf(definition);
  const claim = definition.survivesMinorityDown;
  const named = claim === true ? nodes : claim || [];
  if (claim && nodes.filter((node) => named.includes(node)).length < Math.max(3, named.length))
    complain("survivesMinorityDown", `needs at least three of the nodes, which are ${nodes.join(", ")}.`);
}

/** The scenario would refuse these kinds too, but it would name fields that a workload does not have. */
function requireKinds(definition: Definition<never>, complain: (path: string, what: string) => never): void {
  const { faults } = definition;
  for (const [path, named] of Object.entries({ faults, "faults.also": faults?.also }))
    for (const side of ["servers", "participants"] as const)
      for (const [i, kind] of (named?.[side] ?? []).entries()) {
        const place = `${path}.${side}[${i}]`;
        if (kind === "upgrade")
          complain(place, '"upgrade" needs a scenario with an old version (docs/services/upgrades.md).');
        if (side === "participants" && hasServers(definition) && isOnlyForNodes(kind))
          complain(place, `"${kind}" applies only to servers.`);
      }
}

/** The servers, or without any the participants. */
export function nodesOf(definition: Pick<Definition<never>, "server" | "servers" | "participants">): string[] {
  const { servers = 1, participants = 3 } = definition;
  const length = hasServers(definition) ? servers : participants;
  return typeof length === "object" ? Object.keys(length) : Array.from({ length }, (_, i) => `n${i + 1}`);
}

export function hasServers({ server, servers = {} }: Pick<Definition<never>, "server" | "servers">): boolean {
  return server !== undefined || Object.keys(servers).length > 0;
}

export function namedKinds(faults: Survived, side: "servers" | "participants"): FaultKind[] {
  return [...(faults[side] ?? []), ...(faults.also?.[side] ?? [])];
}

export function namesDamage(faults: Survived): boolean {
  return [...namedKinds(faults, "servers"), ...namedKinds(faults, "participants")].some(isLasting);
}
