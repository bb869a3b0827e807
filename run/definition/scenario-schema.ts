/**
 * Validates a scenario when it is defined: every field, its type and its range. Unknown fields are rejected, because in
 * plain JavaScript nothing else would catch a typo such as `chekcs`.
 */
import { z } from "zod";
import { problemWithLayout } from "../machines/layout.ts";
import { describeIssue, fieldsAt, formatPath, showValue, suggestion, valueAt } from "../../nemesis/issue.ts";
import { KNOWN_KINDS } from "../../nemesis/kinds/registry.ts";
import { COMMON_RULES, HOSTS_MAX } from "./setting-rules.ts";
import { anyFunction, faultsSchema, requireFaults } from "./faults-schema.ts";
import { floorsSchema, gapsSchema, limitsSchema, resourceBoundsSchema } from "./floors-schema.ts";
import { RESOURCES } from "../leaks.ts";
import { isWatched, missingPart } from "./optional-parts.ts";
import { isNodeName, NODE_NAMES } from "./node-names.ts";
import { requireUpgrade, upgradeSchema } from "../upgrade/upgrade-schema.ts";

const SEE = "docs/api/scenarios.md lists the fields.";
const NAME = /^[a-z0-9][a-z0-9-]*$/;

const text = z.string().min(1);
const texts = z.array(text);
const about = { about: z.string() };
const choices = z.array(z.union([z.boolean(), z.string(), z.number()], "expected a string, a number, true or false"));
const runNumber = z.string().regex(/^\d+$/, "expected the number of a run");

const setting = z.discriminatedUnion("kind", [
  z.strictObject({
    kind: z.literal("integer"),
    min: z.int().min(0),
    max: z.int().min(0),
    isLogarithmic: z.boolean().optional(),
    isExtensible: z.boolean().optional(),
    ...about,
  }),
  z.strictObject({
    kind: z.literal("boolean"),
    truePerMillion: z.int().min(0).max(1_000_000).optional(),
    inOlderRepros: z.boolean().optional(),
    inProfile: z.boolean().optional(),
    inRuns: z.record(runNumber, z.boolean()).optional(),
    isCovered: z.boolean().optional(),
    requires: z.record(text, choices).optional(),
    ...about,
  }),
  z.strictObject({
    kind: z.literal("choice"),
    of: choices.min(1),
    others: choices.optional(),
    inOlderRepros: choices.element.optional(),
    inRuns: z.record(runNumber, choices.element).optional(),
    isCovered: z.boolean().optional(),
    isLoad: z.boolean().optional(),
    isSize: z.boolean().optional(),
    ...about,
  }),
]);

const check = z.strictObject({
  name: text,
  check: anyFunction,
  needsFinal: z.boolean().optional(),
  needsInsight: z.boolean().optional(),
});

const oneSpecification = z.strictObject({
  folder: text,
  module: text,
  config: anyFunction,
  mapping: z.custom<object>((value) => typeof value === "object" && value !== null),
  observe: anyFunction,
  isBatched: z.boolean().optional(),
  variant: anyFunction.optional(),
});

const specification = oneSpecification.extend({ also: z.array(oneSpecification).optional() });

const service = z.strictObject({
  realTime: anyFunction.optional(),
  flows: z.strictObject({ file: text, names: z.array(text), scenarioOf: anyFunction }).optional(),
  episodes: z
    .strictObject({ count: z.int().min(0), scenarioOf: anyFunction, exhaustive: anyFunction.optional() })
    .optional(),
  verdictOf: anyFunction.optional(),
});

const scenarioSchema = z.strictObject({
  name: z.string(),
  title: text,
  default: z.boolean().optional(),
  settings: z.record(text, setting).optional(),
  nodeNames: z.array(z.string()).min(1).max(HOSTS_MAX).optional(),
  node: anyFunction,
  upgrade: upgradeSchema.optional(),
  client: anyFunction.optional(),
  nodesAreClients: z.boolean().optional(),
  operations: anyFunction.optional(),
  livenessOperations: anyFunction.optional(),
  finalOperations: anyFunction.optional(),
  faults: faultsSchema,
  targets: texts.optional(),
  watch: anyFunction.optional(),
  invariants: z.record(text, anyFunction).optional(),
  checks: z.array(check).optional(),
  checksNeedFinal: z.boolean().optional(),
  acceptedGaps: gapsSchema.optional(),
  optionalMonitors: z.union([z.literal(true), texts], "expected true or a list of names").optional(),
  leftOut: z.array(z.strictObject({ what: text, unless: text.optional(), applies: anyFunction.optional() })).optional(),
  specification: specification.optional(),
  sentences: anyFunction.optional(),
  plan: anyFunction.optional(),
  script: z.strictObject({ play: anyFunction, withinUs: z.int().min(1), search: z.boolean() }).optional(),
  service: service.optional(),
  floors: floorsSchema.optional(),
  limits: limitsSchema.optional(),
  network: anyFunction.optional(),
  disk: z.union([anyFunction, z.record(z.string(), z.unknown())]).optional(),
  clocks: anyFunction.optional(),
  clockStart: anyFunction.optional(),
  groups: anyFunction.optional(),
  machines: z
    .union([anyFunction, z.record(text, z.array(text).min(1))], 'expected lists of hosts, such as { m1: ["n1", "n2"] }')
    .optional(),
  uncaughtIsFailure: z.boolean().optional(),
  hasProductionLimits: z.boolean().optional(),
  copyingRunsPerMillion: z.number().int().min(0).max(1_000_000).optional(),
  checksLeaks: z
    .union(
      [z.boolean(), resourceBoundsSchema, anyFunction],
      `expected true, a function, or counts of ${RESOURCES.join(", ")}`,
    )
    .optional(),
  aimsFaults: z.boolean().optional(),
  drawsIndependently: z.union([z.boolean(), text], "expected true, false or the name").optional(),
  covers: z.array(z.record(text, choices.min(1))).optional(),
  goals: z.array(z.looseObject({})).optional(),
});

type Shape = z.infer<typeof scenarioSchema>;
type SettingShape = z.infer<typeof setting>;

/**
 * Validates a scenario definition. Throws TypeError for the first problem, naming the scenario, the field, what was
 * expected, what was found, and what to do.
 */
export function requireScenario(definition: unknown): void {
  const result = scenarioSchema.safeParse(definition);
  const name = valueAt(definition, ["name"]);
  const of = typeof name === "string" ? `scenario ${showValue(name)}` : "scenario";
  const complain = (path: string, what: string, next: string): never => {
    throw new TypeError(`${of}: ${path === "" ? "" : `${path}: `}${what}\n${next}`);
  };
  if (result.success) requireConsistency(result.data, complain);
  else {
    const { issues } = result.error;
    // Report an unknown field first. It may be a misspelling of a missing field, and a suggestion helps more than "is
    // missing".
    const issue = issues.find(({ code, path }) => code === "unrecognized_keys" && path.length === 0) ?? issues[0]!;
    complainAbout(issue, definition, complain); // a failed parse has at least one issue
  }
}

type Complain = (path: string, what: string, next: string) => never;

function complainAbout(issue: z.core.$ZodIssue, definition: unknown, complain: Complain): never {
  const path = formatPath(issue.path);
  const found = valueAt(definition, issue.path);
  const last = issue.path.at(-1);
  const next = NEXT[formatPath(issue.path.filter((part) => typeof part === "string"))] ?? SEE;
  switch (issue.code) {
    case "unrecognized_keys": {
      const key = issue.keys[0]!; // this kind of issue lists at least one key
      return complain(
        path,
        `unknown field ${showValue(key)}.`,
        suggestion(key, fieldsAt(scenarioSchema, issue.path, definition), "Fields"),
      );
    }
    case "invalid_union": {
      if (last !== "kind") return complain(path, `${issue.message}, found ${showValue(found)}.`, next);
      const kinds = ["integer", "boolean", "choice"];
      if (found === undefined) return complain(path, "is missing.", `Kinds of settings are ${kinds.join(", ")}.`);
      return complain(path, `unknown kind of setting ${showValue(found)}.`, suggestion(String(found), kinds, "Kinds"));
    }
    case "invalid_value": {
      if (issue.path[0] !== "faults" || issue.path[1] === "conditions" || typeof found !== "string") break;
      return complain(path, `unknown kind of fault ${showValue(found)}.`, suggestion(found, KNOWN_KINDS, "Kinds"));
    }
    case "custom": {
      const expected = last === "mapping" ? "an object" : "a function";
      return complain(path, `expected ${expected}, found ${showValue(found)}.`, next);
    }
    default:
  }
  return complain(path, describeIssue(issue, found), next);
}

/** The advice that ends the error message for a missing or mistyped field, keyed by the field's path. */
const NEXT: { readonly [path: string]: string } = {
  node: "It must return a node's program: node: () => (host) => { … }.",
  client: "It must return a client: client: (host) => ({ invoke: async (operation) => … }).",
  operations:
    'It must return the workload: operations: (random, context) => [{ process: 0, afterUs: 0, f: "read", value: null }].',
  faults: "For a scenario without faults write faults: { kinds: [] }.",
  "faults.kinds": "For a scenario without faults write kinds: [].",
  checks: 'Add a check, such as checks: [linearizable("register")].',
  sentences: "It must return a function for each kind of observation: sentences: () => ({ commit: (record) => `…` }).",
  invariants: 'Give each a name and a function: invariants: { "one-leader": ({ states }) => … }.',
  title: "It is the one line that `list` shows.",
  "checks.check": 'A check is { name, check: (run) => verdict }, or what linearizable("…") and satisfies("…") return.',
  "checks.name": 'A check is { name, check: (run) => verdict }, or what linearizable("…") and satisfies("…") return.',
  "floors.operationsMin": "The minimum, and the default, is 1: a run that completes no operation tests nothing.",
};

/** Validates what the schema cannot: names, consistency between fields, and that the scenario checks something. */
function requireConsistency(scenario: Shape, complain: Complain): void {
  if (!NAME.test(scenario.name))
    complain(
      "name",
      `${showValue(scenario.name)} is not lower-case words joined by "-".`,
      'Write it as in "my-register".',
    );
  const missing = missingPart(scenario);
  if (missing !== null) complain(missing.field, `is missing, and ${missing.why}.`, NEXT[missing.field]!);
  const names = (scenario.checks ?? []).map(({ name }) => name);
  if (names.length === 0 && !isWatched(scenario) && scenario.service?.realTime === undefined) {
    const what = scenario.checks === undefined ? "missing" : "empty";
    complain("checks", `is ${what}, and there is no watch: nothing would be checked.`, NEXT["checks"]!);
  }
  const twice = names.find((name, i) => names.indexOf(name) !== i);
  if (twice !== undefined)
    complain(
      "checks",
      `two checks are called ${showValue(twice)}.`,
      'Rename one: { ...linearizable("kv"), name: "kv-linearizable" }.',
    );
  const taken = names.find((name) => Object.hasOwn(scenario.invariants ?? {}, name));
  if (taken !== undefined) complain("invariants", `${showValue(taken)} is also the name of a check.`, "Rename one.");
  if ((scenario.targets ?? []).length > 0 && scenario.watch === undefined)
    complain(
      "targets",
      "are declared, but there is no watch to resolve them.",
      'watch returns { targets: { leader: () => ["n1"] } }.',
    );
  scenario.nodeNames?.forEach((name, i, all) => {
    if (isNodeName(name) && all.indexOf(name) === i) return;
    complain(`nodeNames[${i}]`, `${showValue(name)} cannot name a node, or names two.`, NODE_NAMES);
  });
  const misplaced = typeof scenario.machines === "object" && problemWithLayout(scenario.machines, scenario.nodeNames);
  if (misplaced) complain("machines", `is wrong: ${misplaced}.`, 'List the hosts of each: { m1: ["n1", "n2"] }.');
  for (const [name, spec] of Object.entries(scenario.settings ?? {})) requireSetting(name, spec, complain);
  requireFaults(scenario.faults, scenario.nodeNames, complain);
  requireUpgrade(scenario, complain);
}

function requireSetting(name: string, spec: SettingShape, complain: Complain): void {
  const at = `settings.${name}`;
  if (!/^[A-Za-z_][A-Za-z0-9_.-]*$/.test(name))
    complain(at, "is not a valid name for --set.", "Start with a letter, followed by letters, digits, _ . or -.");
  if (spec.kind === "integer") {
    if (spec.min > spec.max) complain(`${at}.min`, `${spec.min} is above max, which is ${spec.max}.`, SEE);
    if (spec.isLogarithmic === true && spec.min < 1)
      complain(
        `${at}.min`,
        `${spec.min} is below 1, the minimum of a logarithmic range.`,
        "Raise it, or leave isLogarithmic out.",
      );
  }
  const rule = COMMON_RULES[name];
  if (rule === undefined) return;
  const isFit =
    spec.kind === "choice"
      ? spec.of.every(rule.fits)
      : spec.kind === "integer"
        ? rule.fits(spec.min) && rule.fits(spec.max)
        : rule.isBoolean === true;
  if (!isFit)
    complain(
      at,
      `every run has this setting: expected ${rule.expected}.`,
      "docs/simulation/scenarios.md describes the common settings.",
    );
}
