/**
 * Validates the definition of a live target. Unknown fields are rejected, because in plain JavaScript nothing else
 * would catch a misspelt field.
 */
import { z } from "zod";
import { describeIssue, fieldsAt, formatPath, showValue, suggestion, valueAt } from "../../nemesis/issue.ts";
import { isNodeName, NODE_NAMES } from "../definition/node-names.ts";
import { requireScenario } from "../definition/scenario-schema.ts";
import { US_MAX } from "../definition/setting-rules.ts";
import { LIVE_FAULT_KINDS, type LiveTarget } from "./target.ts";

export const NODES_MAX = 32;
export const RATE_MAX = 100_000;

const SEE = "docs/services/live.md lists the fields.";
const WORKLOAD_FIELDS = [
  ...["title", "settings", "client", "operations", "livenessOperations", "finalOperations"],
  ...["checks", "floors", "limits"],
];

const anyFunction = z.custom((value) => typeof value === "function", "expected a function");
const name = z.string().regex(/^[a-z0-9][a-z0-9-]*$/, 'is not lower-case words joined by "-"');
const timeUs = z.int().min(1_000).max(US_MAX);

const targetSchema = z.strictObject({
  name,
  title: z.string().min(1).optional(),
  nodes: z
    .union(
      [z.int().min(1).max(NODES_MAX), z.array(z.string()).min(1).max(NODES_MAX)],
      `expected a number from 1 to ${NODES_MAX}, or a list of names`,
    )
    .optional(),
  requires: z.record(z.string(), z.string()).optional(),
  start: anyFunction,
  isHealthy: anyFunction,
  setUp: anyFunction.optional(),
  roles: z.record(z.string(), anyFunction).optional(),
  workloads: z.record(z.string(), z.looseObject({})),
  faults: z.array(z.enum(LIVE_FAULT_KINDS)).optional(),
  faultUs: z.strictObject({ min: timeUs, max: timeUs }).optional(),
  rate: z.int().min(1).max(RATE_MAX).optional(),
  operationUsMax: timeUs.optional(),
  healthyUsMax: timeUs.optional(),
});

type Complain = (path: string, what: string, next?: string) => never;

/** Validates a target and returns it. Throws a TypeError that names the first unknown or invalid field. */
export function target(definition: LiveTarget): LiveTarget {
  const given = valueAt(definition, ["name"]);
  const of = typeof given === "string" ? `target ${showValue(given)}` : "target";
  const complain: Complain = (path, what, next = SEE) => {
    throw new TypeError(`${of}: ${path === "" ? "" : `${path}: `}${what}\n${next}`);
  };
  const result = targetSchema.safeParse(definition);
  if (!result.success) {
    const { issues } = result.error;
    complainAbout(issues.find(({ code }) => code === "unrecognized_keys") ?? issues[0]!, definition, complain);
  }
  const { nodes, faultUs, workloads } = definition;
  if (typeof nodes === "object")
    nodes.forEach((node, i) => {
      if (isNodeName(node) && nodes.indexOf(node) === i) return;
      complain(`nodes[${i}]`, `${showValue(node)} cannot name a node, or names two.`, NODE_NAMES);
    });
  if (faultUs !== undefined && faultUs.min > faultUs.max)
    complain("faultUs.min", `${faultUs.min} is above max, which is ${faultUs.max}.`);
  if (Object.keys(workloads).length === 0)
    complain("workloads", "is empty.", "Add one: workloads: { register: { client, operations, checks } }.");
  for (const [key, workload] of Object.entries(workloads)) requireWorkload(key, workload, complain);
  return definition;
}

function complainAbout(issue: z.core.$ZodIssue, definition: unknown, complain: Complain): never {
  const path = formatPath(issue.path);
  const found = valueAt(definition, issue.path);
  if (issue.code === "unrecognized_keys") {
    const key = issue.keys[0]!;
    const fields = fieldsAt(targetSchema, issue.path, definition);
    return complain(path, `unknown field ${showValue(key)}.`, suggestion(key, fields, "Fields"));
  }
  if (issue.code === "custom" || issue.code === "invalid_union")
    return complain(path, `${issue.message}, found ${showValue(found)}.`);
  return complain(path, describeIssue(issue, found).replace("expected record", "expected an object"));
}

/** Validates a workload of a live target, by completing it to a scenario and validating that. */
function requireWorkload(key: string, workload: object, complain: Complain): void {
  const path = `workloads.${key}`;
  if (!name.safeParse(key).success) complain(path, 'its name is not lower-case words joined by "-".');
  const stray = Object.keys(workload).find((field) => !WORKLOAD_FIELDS.includes(field));
  if (stray !== undefined && !("node" in workload))
    complain(path, `unknown field ${showValue(stray)}.`, suggestion(stray, WORKLOAD_FIELDS, "Fields"));
  const own = Object.fromEntries(Object.entries(workload).filter(([field]) => WORKLOAD_FIELDS.includes(field)));
  try {
    requireScenario({ name: key, title: key, node: () => {}, faults: { kinds: [] }, ...own });
  } catch (error) {
    if (!(error instanceof TypeError)) throw error;
    const [what = "", next] = error.message.replace(/^scenario "[^"]*": /, "").split("\n");
    complain("", `${path}.${what.replace(", and there is no watch", "")}`, next);
  }
}
