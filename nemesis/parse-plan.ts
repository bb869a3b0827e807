/**
 * Parses JSON into a plan that the scenario can execute, or throws an error that says what to change. Nothing in a plan
 * is silently ignored. An unknown kind, field, host, group or target is an error, and so is a kind that the scenario
 * does not allow.
 */
import type { z } from "zod";
import { hostsOf } from "./reach.ts";
import { OPERATIONS } from "../sim/disk/service-queue.ts";
import { BUSIEST } from "./execute/busiest.ts";
import { isAfterReads } from "./execute/endings.ts";
import { describeIssue, fieldsAt, formatPath, showValue as show, suggestion, valueAt as at } from "./issue.ts";
import { checkFields, PLAN_KINDS, type FaultKind, familyOf, isFaultKind } from "./kinds/registry.ts";
import type { Fault, Plan } from "./plan.ts";
import { planSchema } from "./plan-schema.ts";
import type { Versions } from "./draw/rollout.ts";
import { nearest } from "../sim/suggest.ts";
import { BUILT_IN_TARGETS, RANDOM_TARGETS } from "./execute/targets.ts";

export type PlanContext = {
  /** Every host that a fault may name: nodes and clients. */
  readonly hosts: readonly string[];
  readonly groups: readonly string[];
  /** Targets that the scenario resolves, besides the built-in ones. */
  readonly targets: readonly string[];
  /** The fault kinds that the scenario allows. */
  readonly kinds: readonly FaultKind[];
  /** The nodes that may be upgraded, and whether rollbacks are allowed. Default: no restriction. */
  readonly versions?: Versions;
  /** The scenario's name, for error messages. */
  readonly scenario?: string;
  /** Returns the setting that would add this host, such as "nodes=3"; null if there is none. */
  readonly settingFor?: (host: string) => string | null;
  /** The declared bound on clock drift, which a `clock-drift` fault must not exceed. Default: 200. */
  readonly driftPpmMax?: number;
  /** Where the plan came from, for messages; "plan.json" if absent. */
  readonly source?: string;
};

/** An invalid plan. The message gives the location, the problem and a suggested fix. */
export class PlanError extends Error {
  /**
   * The location of the problem in the plan, such as "faults[2].hosts[0]". Empty if the problem concerns the whole
   * plan.
   */
  readonly path: string;
  /** Where the plan came from, such as its file. */
  readonly source: string;
  /** A description of the problem, followed on a second line by a suggested fix. */
  readonly problem: string;
  constructor(source: string, path: string, what: string, next: string) {
    super(`${source}: ${path === "" ? "" : `${path}: `}${what}\n${next}`);
    this.name = "PlanError";
    this.source = source;
    this.path = path;
    this.problem = `${what}\n${next}`;
  }
}

type Complain = (path: string, what: string, next: string) => never;

/** Validates a plan against a scenario. Throws PlanError for the first problem. */
export function parsePlan(json: unknown, context: PlanContext): Plan {
  const complain: Complain = (path, what, next) => {
    throw new PlanError(context.source ?? "plan.json", path, what, next);
  };
  const result = planSchema.safeParse(json);
  if (!result.success) {
    checkComplete(result.error.issues, json, complain);
    return complainAbout(result.error.issues[0]!, json, complain); // A failure has an issue.
  }
  result.data.faults.forEach((fault, index) => {
    checkFault(fault, `faults[${index}]`, context, complain);
  });
  return result.data;
}

/** The trigger points that a scenario declares, by type. */
export type DeclaredPoints = { readonly [on in "disk" | "message" | "mark" | "state"]?: readonly string[] };

/**
 * Returns a warning for each trigger on a message, mark or state that is not in `faults.points`. It is not an error,
 * because the point may still occur. Types of point with no declarations are not checked.
 */
export function undeclaredTriggers(plan: Plan, points: DeclaredPoints): string[] {
  return plan.faults.flatMap(({ when }, index) => {
    if (when?.on !== "message" && when?.on !== "mark" && when?.on !== "state") return [];
    if (when.on === "state" && when.name === BUSIEST) return [];
    const declared = points[when.on] ?? [];
    if (declared.length === 0 || declared.includes(when.name)) return [];
    const next = suggestion(when.name, declared, "It declares");
    return [
      `faults[${index}].when.name: the scenario declares no ${when.on} ${show(when.name)}. ${next.replace("It declares are", "It declares")}`,
    ];
  });
}

/** The bound on clock drift if the scenario declares none. */
const DRIFT_PPM_MAX = 200;

const UNIT = "Times are in microseconds: a second is 1000000.";
const SEE = "docs/simulation/faults.md lists the kinds and their fields.";
const SEE_UPGRADES = "docs/services/upgrades.md shows how to add an old version.";
const FILL = "Add a value, or omit the field.";

/**
 * Reports all missing fields of a fault in one error. It does so only if the first validation issue is a missing field,
 * and the same fault lacks further fields.
 */
function checkComplete(issues: readonly z.core.$ZodIssue[], json: unknown, complain: Complain): void {
  const place = issues[0]!.path.slice(0, 2);
  const fault = Object(at(json, place)) as Fault;
  const isMissing = ({ path }: z.core.$ZodIssue): boolean =>
    path.length === 3 && path[1] === place[1] && at(json, path) === undefined;
  // A field that seems to be missing may only be misspelled, so an unknown field is reported by itself.
  const hasUnknown = issues.some(({ code, path }) => code === "unrecognized_keys" && path[1] === place[1]);
  if (!isMissing(issues[0]!) || !isFaultKind(fault.kind) || hasUnknown) return;
  const fields = issues.filter(isMissing).map((issue) => {
    const expected = describeIssue(issue, undefined).replace(/^is missing; expected |\.$/g, "");
    return `${show(issue.path[2])} (${expected})`;
  });
  if (lacksHosts(fault)) fields.unshift('"hosts" or "groups"');
  if (fields.length > 1)
    complain(formatPath(place), `${show(fault.kind)} lacks ${fields.length} fields: ${fields.join("; ")}.`, SEE);
}

/** Returns true if a fault names no host, although its kind needs one. A network fault without one affects all links. */
function lacksHosts(fault: Fault): boolean {
  return hostsOf(fault) === undefined && fault.groups === undefined && familyOf(fault.kind) !== "network";
}

function complainAbout(issue: z.core.$ZodIssue, json: unknown, complain: Complain): never {
  const path = formatPath(issue.path);
  const found = at(json, issue.path);
  switch (issue.code) {
    case "unrecognized_keys": {
      const key = issue.keys[0]!; // This issue always names at least one key.
      const kind = at(json, [...issue.path.slice(0, 2), "kind"]);
      const fields = fieldsAt(planSchema, issue.path, json);
      const of = issue.path.length === 2 ? ` of ${show(kind)}` : "";
      return complain(path, `unknown field ${show(key)}${of}.`, suggestion(key, fields, "Fields"));
    }
    case "invalid_union":
      if (found === undefined) return complain(path, "the kind of the fault is missing.", SEE);
      return complain(path, `unknown kind ${show(found)}.`, suggestion(String(found), PLAN_KINDS, "Kinds"));
    case "too_small":
      return complain(path, describeIssue(issue, found), found === undefined || typeof found === "number" ? SEE : FILL);
    default:
      return complain(path, describeIssue(issue, found), path.endsWith("Us") && found !== undefined ? UNIT : SEE);
  }
}

function checkFault(fault: Fault, path: string, context: PlanContext, complain: Complain): void {
  const isOfScript = fault.step !== undefined && fault.kind !== "upgrade";
  if (!isOfScript && !context.kinds.includes(fault.kind)) {
    const scenario = context.scenario === undefined ? "this scenario" : `scenario ${JSON.stringify(context.scenario)}`;
    complain(
      `${path}.kind`,
      `${scenario} cannot execute ${JSON.stringify(fault.kind)}.`,
      fault.kind === "upgrade" && context.versions === undefined
        ? `Its hosts have only one version. ${SEE_UPGRADES}`
        : context.kinds.length === 0
          ? "It allows no faults: its faults.kinds is empty."
          : `It executes ${list(context.kinds)}.`,
    );
  }
  if ((fault.atUs === undefined) === (fault.when === undefined)) {
    const what = fault.atUs === undefined ? 'has neither "atUs" nor "when".' : 'has both "atUs" and "when".';
    complain(path, what, 'Give either a time ("atUs") or a trigger ("when").');
  }
  if (fault.when?.beforeUs !== undefined && fault.when.beforeUs <= (fault.when.afterUs ?? 0))
    complain(`${path}.when.beforeUs`, 'is not later than "afterUs", so no point would count.', UNIT);
  checkNames(fault, path, context, complain);
  checkTargets(fault, path, complain);
  checkVersions(fault, path, context, complain);
  const complainOf = (field: string, what: string, next = SEE): never =>
    complain(field === "" ? path : `${path}.${field}`, what, next);
  checkFields(fault.kind, fault, complainOf, { driftPpmMax: context.driftPpmMax ?? DRIFT_PPM_MAX });
}

/** The valid names for a disk trigger: an operation, or with "-done", the moment after that operation. */
const DISK_POINTS: readonly string[] = OPERATIONS.flatMap((name) => [name, `${name}-done`]);

const CLIENT_POINTS: readonly string[] = ["write", "final-reads"];

function checkNames(fault: Fault, path: string, context: PlanContext, complain: Complain): void {
  const known = [...context.hosts, ...context.targets, ...BUILT_IN_TARGETS];
  const checkEntry = (entry: string, where: string): void => {
    if (context.hosts.includes(entry)) return;
    if (entry === "trigger") {
      if (fault.when === undefined)
        complain(where, `"trigger" means the host of a "when", and this fault has "atUs".`, SEE);
      return;
    }
    if (known.includes(entry)) return;
    if (entry === "sender") {
      if (fault.when?.on !== "message" || where.endsWith(".when.target"))
        complain(where, `"sender" means the sender of the message that fires a "when" with "on": "message".`, SEE);
      return;
    }
    const guess = nearest(entry, known);
    const targets = [...context.targets, ...BUILT_IN_TARGETS];
    const setting = context.settingFor?.(entry) ?? null;
    const next =
      setting !== null
        ? `Add --set ${setting}, so that every run has this host, or name a target (${list(targets)}).`
        : guess !== null && targets.includes(guess)
          ? `Did you mean ${JSON.stringify(guess)}?`
          : `Name one of these hosts or a target (${list(targets)}).`;
    complain(where, `no host ${show(entry)} (hosts are ${list(context.hosts)})${inScenario(context)}.`, next);
  };
  hostsOf(fault)?.forEach((entry, i) => {
    checkEntry(entry, `${path}.hosts[${i}]`);
  });
  const links = "links" in fault ? fault.links : undefined;
  links?.forEach((entry, i) => {
    for (const side of entry.split(">")) checkEntry(side, `${path}.links[${i}]`);
  });
  const { when } = fault;
  if (when?.on === "disk" && !DISK_POINTS.includes(when.name)) {
    const next = suggestion(when.name, DISK_POINTS, "Operations");
    complain(`${path}.when.name`, `no disk operation ${show(when.name)}.`, next);
  }
  if (when?.on === "clients" && !CLIENT_POINTS.includes(when.name))
    complain(`${path}.when.name`, `no point ${show(when.name)}.`, suggestion(when.name, CLIENT_POINTS, "Points"));
  if (isAfterReads(fault) && fault.kind !== "kill" && fault.kind !== "power-loss")
    complain(`${path}.kind`, `${show(fault.kind)} cannot follow the final reads.`, 'Use "kill" or "power-loss".');
  const target = when?.target;
  if (target !== undefined) {
    checkEntry(target, `${path}.when.target`);
    if (RANDOM_TARGETS.includes(target)) {
      const next = "A trigger cannot use a random target. Use a host name, a target of the scenario, or omit it.";
      complain(`${path}.when.target`, `${show(target)} is drawn again each time.`, next);
    }
  }
  fault.groups?.forEach((group, i) => {
    if (context.groups.includes(group)) return;
    const groups = context.groups.length === 0 ? "it has none" : `groups are ${list(context.groups)}`;
    complain(
      `${path}.groups[${i}]`,
      `no group ${show(group)} (${groups})${inScenario(context)}.`,
      "A scenario names its racks and zones as groups.",
    );
  });
  checkStruck(fault, path, context, complain);
}

function checkStruck(fault: Fault, path: string, context: PlanContext, complain: Complain): void {
  if (fault.struck === undefined) return;
  const { hosts, order, links, at } = fault.struck;
  const sides = (links ?? []).flatMap((entry) => entry.split(">"));
  for (const host of [...hosts, ...(order ?? []), ...sides, ...(at === undefined ? [] : [at.host])]) {
    if (context.hosts.includes(host)) continue;
    complain(
      `${path}.struck`,
      `no host ${show(host)} (hosts are ${list(context.hosts)})${inScenario(context)}.`,
      'Remove "struck" to resolve the fault again.',
    );
  }
  if (at !== undefined && fault.when === undefined) {
    complain(
      `${path}.struck`,
      `"at" belongs to a fault with "when", and only to one.`,
      'Remove "struck" to resolve the fault again.',
    );
  }
}

function checkTargets(fault: Fault, path: string, complain: Complain): void {
  // The targets that a partition needs depend on its shape, so kinds/partition.ts checks them.
  if (fault.kind === "partition") return;
  const hasHosts = ("hosts" in fault && fault.hosts !== undefined) || fault.groups !== undefined;
  const links = "links" in fault ? fault.links : undefined;
  if ("direction" in fault && fault.direction !== undefined && !hasHosts) {
    complain(`${path}.direction`, "a direction needs hosts or groups.", SEE);
  } else if (links !== undefined && hasHosts) {
    complain(path, `has both "links" and hosts or groups.`, 'Use either "links", or hosts and groups.');
  } else if (lacksHosts(fault)) {
    complain(path, 'needs "hosts" or "groups".', SEE);
  }
}

function checkVersions(fault: Fault, path: string, { hosts, versions }: PlanContext, complain: Complain): void {
  if (fault.kind !== "upgrade" || versions === undefined) return;
  if (fault.to === "old" && !versions.allowsRollbacks)
    complain(`${path}.to`, "the scenario does not allow rollbacks.", "Add allowsRollbacks: true to its upgrade.");
  fault.hosts?.forEach((entry, i) => {
    if (versions.nodes.includes(entry) || !(hosts.includes(entry) || entry === "clients")) return;
    const next = `The hosts with two versions are ${list(versions.nodes)}.`;
    complain(`${path}.hosts[${i}]`, `${show(entry)} cannot be upgraded: it has only one version.`, next);
  });
}

function inScenario({ scenario }: PlanContext): string {
  return scenario === undefined ? "" : ` in scenario ${JSON.stringify(scenario)}`;
}

function list(words: readonly string[]): string {
  return words.join(", ");
}
