/**
 * Validates the values that a scenario's functions return. Each `require…` function returns the value, or throws a
 * ScenarioError that names the function, the path in its result, what was expected and what was found.
 */
import type { PlainJson } from "../../checkers/history.ts";
import type { Mismatch } from "../../checkers/differences.ts";
import type { Verdict } from "../../checkers/verdict.ts";
import {
  complain,
  type Fields,
  requireFields,
  requireInteger,
  requireJson,
  requireList,
  requireObject,
  requireText,
} from "./value-checks.ts";
import type { Client, Eventually, GivenOutcome, Outcome, PlannedOperation, Watch } from "../scenario.ts";
import { ScenarioError } from "./scenario-error.ts";
import type { Traits } from "../states.ts";
import { warn } from "../warnings.ts";

/**
 * Maximum number of operations that one function of a scenario may return. A run of the default length can execute a
 * few thousand.
 */
export const OPERATIONS_MAX = 1_000_000;
/** Maximum pause or deadline, in microseconds. It keeps simulated times within the range of exact integers. */
const AFTER_US_MAX = 1_000_000_000_000_000;

export function requireFunction(value: unknown, part: string, expected: string): void {
  if (typeof value !== "function") complain(part, expected, value);
}

const OPERATION_FIELDS = ["process", "afterUs", "atUs", "f", "key", "value", "isShared", "isConcurrent"];

/** Validates a list of workload, liveness or final operations for this many processes, and returns a deep copy. */
export function requireOperations(value: unknown, part: string, processes: number): readonly PlannedOperation[] {
  const list = requireList(value, part, "a list of operations");
  if (list.length > OPERATIONS_MAX)
    throw new ScenarioError(part, `expected at most ${OPERATIONS_MAX} operations, found ${list.length}.`);
  return list.map((item, i) => {
    try {
      // Building a path for each of thousands of operations costs more than checking them, so build it only after an
      // error.
      return requireOperation(item, "", processes);
    } catch {
      return requireOperation(item, `${part}[${i}]`, processes);
    }
  });
}

function requireOperation(value: unknown, part: string, processes: number): PlannedOperation {
  const found = requireObject(value, part, "an operation, { process, afterUs, f, key, value }");
  requireFields(found, part, OPERATION_FIELDS);
  const key = found["key"];
  if (key !== undefined && typeof key !== "string") complain(`${part}.key`, "a string", key);
  const process = requireInteger(found["process"], `${part}.process`, 0, processes - 1);
  const afterUs = requireInteger(found["afterUs"], `${part}.afterUs`, 0, AFTER_US_MAX);
  const f = requireText(found["f"], `${part}.f`);
  const copy = requireJson(found["value"], `${part}.value`);
  const { isShared = false, isConcurrent = false } = found;
  if (typeof isShared !== "boolean") complain(`${part}.isShared`, "true or false", isShared);
  if (typeof isConcurrent !== "boolean") complain(`${part}.isConcurrent`, "true or false", isConcurrent);
  const own = key === undefined ? { process, afterUs, f, value: copy } : { process, afterUs, f, key, value: copy };
  if (found["atUs"] !== undefined)
    Object.assign(own, { atUs: requireInteger(found["atUs"], `${part}.atUs`, 0, AFTER_US_MAX) });
  return isShared || isConcurrent
    ? { ...own, ...(isShared && { isShared: true }), ...(isConcurrent && { isConcurrent: true }) }
    : own;
}

export function requireClient(value: unknown, part: string): Client {
  const found = requireObject(value, part, "a client, { invoke(operation) }");
  requireFunction(found["invoke"], `${part}.invoke`, "a function that takes an operation");
  return value as Client;
}

/** Validates the outcome that a client returned, and returns a copy with its JSON values cloned. */
export function requireOutcome(value: unknown, part: string): GivenOutcome {
  const found = requireObject(value, part, 'an outcome, such as { type: "ok", value: 1 }');
  const { type } = found;
  if (type === "ok") {
    requireFields(found, part, ["type", "value", "result"]);
    const copy: { type: "ok"; value?: PlainJson; result?: PlainJson } = { type };
    if (found["value"] !== undefined) copy.value = requireJson(found["value"], `${part}.value`);
    if (found["result"] !== undefined) copy.result = requireJson(found["result"], `${part}.result`);
    return copy;
  }
  if (type !== "fail" && type !== "info") return complain(`${part}.type`, '"ok", "fail" or "info"', type);
  requireFields(found, part, ["type", "error", "late", "isThrown"]);
  const { error, late, isThrown } = found;
  if (isThrown !== undefined && isThrown !== true) complain(`${part}.isThrown`, "true", isThrown);
  if (late !== undefined && typeof Object(late).then !== "function") complain(`${part}.late`, "a promise", late);
  const rest = {
    ...(late !== undefined && { late: late as Promise<Outcome> }),
    ...(isThrown === true && ({ isThrown } as const)),
  };
  if (error === undefined) return { type, ...rest };
  return { type, error: typeof error === "string" ? error : complain(`${part}.error`, "a string", error), ...rest };
}

/** Validates that `value` is a list of names from `hosts`, and returns it. */
export function requireHosts(value: unknown, part: string, hosts: ReadonlySet<string>): readonly string[] {
  requireList(value, part, "a list of host names").forEach((host, i) => {
    if (typeof host === "string" && hosts.has(host)) return;
    complain(`${part}[${i}]`, `one of the hosts ${[...hosts].slice(0, 12).join(", ")}`, host);
  });
  return value as readonly string[];
}

const WATCH_FIELDS =
  "targets monitors eventually silently canRecover replicas counts witness states sometimes episodes".split(" ");

function requireConditions(value: unknown, part: string): void {
  requireList(value, part, "a list").forEach((claim, i) => {
    const at = `${part}[${i}]`;
    const {
      name,
      withinUs,
      withinUsMax = withinUs,
      measuredUs = 0,
      pending,
    } = requireObject(claim, at, "a liveness property, { name, withinUs, pending() }") as Fields & Partial<Eventually>;
    requireText(name, `${at}.name`);
    requireInteger(withinUs, `${at}.withinUs`, 1, AFTER_US_MAX);
    requireInteger(withinUsMax, `${at}.withinUsMax`, Number(withinUs), AFTER_US_MAX);
    requireInteger(measuredUs, `${at}.measuredUs`, 0, AFTER_US_MAX);
    requireFunction(pending, `${at}.pending`, "a function that returns what is still pending, or null");
  });
}

/** Validates the result of a scenario's `watch` function, which must have a resolver for each name in `targets`. */
export function requireWatch(value: unknown, part: string, targets: readonly string[]): Watch {
  const found = requireObject(value, part, "an object with targets, monitors, eventually, counts, witness and states");
  if (Object.getPrototypeOf(found) === Object.prototype) requireFields(found, part, WATCH_FIELDS);
  const watch = value as Watch;
  const given =
    watch.targets === undefined ? {} : requireObject(watch.targets, `${part}.targets`, "an object of functions");
  for (const name of new Set([...targets, ...Object.keys(given)]))
    requireFunction(given[name], `${part}.targets.${name}`, "a function that returns host names");
  requireList(watch.monitors ?? [], `${part}.monitors`, "a list").forEach((monitor, i) => {
    const at = `${part}.monitors[${i}]`;
    const { name, verdict } = requireObject(monitor, at, "a monitor, { name, verdict() }");
    requireText(name, `${at}.name`);
    requireFunction(verdict, `${at}.verdict`, "a function that returns a verdict");
  });
  requireConditions(watch.eventually ?? [], `${part}.eventually`);
  requireConditions(watch.silently ?? [], `${part}.silently`);
  if (watch.counts !== undefined) requireFunction(watch.counts, `${part}.counts`, "a function that returns numbers");
  if (watch.canRecover !== undefined) requireFunction(watch.canRecover, `${part}.canRecover`, "a function");
  if (watch.sometimes !== undefined) requireFunction(watch.sometimes, `${part}.sometimes`, "a function");
  if (watch.witness !== undefined) requireFunction(watch.witness, `${part}.witness`, "a function");
  for (const [kind, read] of Object.entries(
    requireObject(watch.states ?? {}, `${part}.states`, "an object of functions"),
  ))
    requireFunction(read, `${part}.states.${kind}`, "a function that returns traits");
  return watch;
}

export function requireTraits(value: unknown, part: string): Traits {
  for (const [name, trait] of Object.entries(requireObject(value, part, "an object of traits")))
    if (!["boolean", "number", "string"].includes(typeof trait))
      complain(`${part}.${name}`, "a boolean, a number or a string", trait);
  return value as Traits;
}

export function requireBoolean(value: unknown, part: string): boolean {
  return typeof value === "boolean" ? value : complain(part, "true or false", value);
}

export function requireBooleans(value: unknown, part: string): { readonly [name: string]: boolean } {
  for (const [name, each] of Object.entries(requireObject(value, part, "an object of booleans")))
    requireBoolean(each, `${part}.${name}`);
  return value as { readonly [name: string]: boolean };
}

export function requirePending(value: unknown, part: string): string | null {
  return value === null || typeof value === "string"
    ? value
    : complain(part, "a string, or null if the property holds", value);
}

export function requireMismatch(value: unknown, part: string): Mismatch {
  const { about = [], differences = [], kinds = [] } = requireObject(value, part, "an object, { about, differences }");
  for (const [field, names] of Object.entries({ about, kinds }))
    for (const [i, name] of requireList(names, `${part}.${field}`, "a list of strings").entries())
      requireText(name, `${part}.${field}[${i}]`);
  for (const [i, each] of requireList(differences, `${part}.differences`, "a list of differences").entries()) {
    const at = `${part}.differences[${i}]`;
    requireText(requireObject(each, at, "a difference, { about, actual, expected }")["about"], `${at}.about`);
  }
  return value as Mismatch;
}

export function requireCounts(value: unknown, part: string): { readonly [name: string]: number } {
  for (const [name, count] of Object.entries(requireObject(value, part, "an object of numbers")))
    if (typeof count !== "number" || !Number.isFinite(count)) complain(`${part}.${name}`, "a number", count);
  return value as { readonly [name: string]: number };
}

/** Validates that `value` is a verdict, as checkers/verdict.ts defines it, and returns it. */
export function requireVerdict(value: unknown, part: string): Verdict {
  const expected = "a verdict: validVerdict(…), invalidVerdict(…) or unknownVerdict(…)";
  const found = requireObject(value, part, expected);
  const { kind } = found;
  if (kind !== "valid" && kind !== "invalid" && kind !== "unknown") return complain(`${part}.kind`, expected, kind);
  requireInteger(found["operations"], `${part}.operations`, 0, Number.MAX_SAFE_INTEGER);
  requireText(found["checker"], `${part}.checker`);
  if (kind === "unknown") requireText(found["reason"], `${part}.reason`);
  if (kind === "invalid") requireEvidence(found["evidence"], `${part}.evidence`);
  return value as Verdict;
}

function requireEvidence(value: unknown, part: string): void {
  const found = requireObject(value, part, "evidence, { property, lines, proof }");
  requireText(found["property"], `${part}.property`);
  const { sort = "safety", entry = 0 } = found;
  // Only warn about `sort` and `entry`, because an older check may use those field names for its own data.
  if (sort !== "safety" && sort !== "liveness") warn(`${part}.sort: explanations need "safety" or "liveness"`);
  if (!Number.isInteger(entry)) warn(`${part}.entry: explanations need the index of an entry of the history`);
  requireMismatch({ kinds: found["kinds"] }, part);
  requireList(found["lines"], `${part}.lines`, "a list of strings").forEach((line, i) => {
    if (typeof line !== "string") complain(`${part}.lines[${i}]`, "a string", line);
  });
  requireList(found["proof"], `${part}.proof`, "a list of operations").forEach((operation, i) => {
    const at = `${part}.proof[${i}]`;
    const { f, process, callUs, returnUs } = requireObject(operation, at, "an operation from pairOperations(history)");
    requireText(f, `${at}.f`);
    for (const [name, number] of Object.entries({ process, callUs, returnUs }))
      if (typeof number !== "number") complain(`${at}.${name}`, "a number", number);
  });
  if (found["details"] !== undefined) requireJson(found["details"], `${part}.details`);
}

/** Validates the result of a scenario's `groups` function: an object that maps node names to lists of group names. */
export function requireGroups(
  value: unknown,
  part: string,
  nodes: readonly string[],
): { readonly [node: string]: readonly string[] } {
  const found = requireObject(value, part, "an object that maps nodes to lists of group names");
  for (const [node, groups] of Object.entries(found)) {
    if (!nodes.includes(node)) complain(part, `names of nodes (${nodes.slice(0, 12).join(", ")})`, node);
    requireList(groups, `${part}.${node}`, "a list of group names").forEach((group, i) => {
      requireText(group, `${part}.${node}[${i}]`);
    });
  }
  return value as { readonly [node: string]: readonly string[] };
}

/**
 * Validates that an options object has only known fields. `known` gives the nested fields of each, or null. The values
 * are validated by the code that uses them.
 */
export function requireOptions<T>(
  value: unknown,
  part: string,
  known: { readonly [name: string]: readonly string[] | null },
): T {
  const found = requireObject(value, part, "an object of options");
  requireFields(found, part, Object.keys(known));
  for (const [name, fields] of Object.entries(known)) {
    if (fields === null || found[name] === undefined) continue;
    requireFields(requireObject(found[name], `${part}.${name}`, "an object of options"), `${part}.${name}`, fields);
  }
  return value as T;
}

export function requireCount(value: unknown, part: string): number {
  return requireInteger(value, part, 0, Number.MAX_SAFE_INTEGER);
}
