/**
 * Validates the definition that is passed to `application()`. Unknown fields are rejected, because plain JavaScript has
 * no compiler that finds a misspelt field.
 */
import { z } from "zod";
import { describeIssue, formatPath, showValue, suggestion, valueAt } from "../nemesis/issue.ts";
import { OUTSIDE_KINDS } from "../nemesis/kinds/outside.ts";
import { KNOWN_KINDS } from "../nemesis/kinds/registry.ts";
import { parseDuration } from "../runtime/text/duration.ts";
import { bsonOf } from "../servers/mongodb/json.ts";
import { CHECKS } from "../run/episodes/episodes.ts";
import { isNodeName, NODE_NAMES } from "../run/definition/node-names.ts";
import { needsDisk } from "../run/verdict/undecided.ts";
import { NAME_PGLITE } from "../servers/postgres/engine.ts";
import { SERVERS } from "../servers/kinds.ts";
import { hasEpisodesByDefault } from "./defaults.ts";
import {
  type Application,
  type Complain,
  isOutside,
  isServer,
  type ProgramHost,
  REPLICAS_MAX,
  routeOf,
  isReal,
} from "./definition.ts";
import { CALL_PATTERN } from "./outside/call.ts";
import { requireQueries } from "./definition-queries.ts";
import { requireUpgrade } from "./upgrade.ts";
import { RULE_FIELDS, UNTESTED } from "./gaps.ts";
import { JOBS } from "./jobs/schema.ts";

const HOSTS_MAX = 20;
const DURATION_MS_MAX = 3_600_000;
const SEE = "docs/services/services.md lists the fields.";

const text = z.string().min(1);
const texts = z.array(text);
const duration = z
  .string()
  .refine((given) => (parseDuration(given) ?? 0) > 0, 'expected a duration such as "500ms", "30s" or "2m"')
  .refine((given) => (parseDuration(given) ?? 0) <= DURATION_MS_MAX, 'expected at most "1h"');
const at = z.array(z.string().refine((given) => /^[\w.-]+:[1-9]\d{0,4}$/.test(given), 'expected "name:port"'));
const anyFunction = z.custom((value) => typeof value === "function", "expected a function");
const strings = z.record(text, z.string());

const server = z.strictObject({
  server: z.enum(Object.keys(SERVERS)),
  engine: z.enum(["pglite", "seedbed", "installed"]).optional(),
  at: at.optional(),
  argv: texts.optional(),
  queues: z.record(text, z.record(text, z.unknown())).optional(),
});
const outside = server.pick({ server: true, at: true }).extend({
  handler: anyFunction.optional(),
  recorded: text.optional(),
  openapi: texts.optional(),
  guesses: z.boolean().optional(),
  strict: z.boolean().optional(),
});
const program = z.strictObject({
  entry: text,
  env: strings.optional(),
  argv: z.array(z.string()).optional(),
  preload: texts.optional(),
  root: z.string().optional(),
  files: texts.optional(),
  sqlite: text.optional(),
  seesProject: z.boolean().optional(),
  port: z.int().min(1).max(65_535).optional(),
  at: at.optional(),
  replicas: z.int().min(1).max(REPLICAS_MAX).optional(),
  after: texts.optional(),
  mustRun: z.boolean().optional(),
});
const step = program.pick({ entry: true, argv: true, env: true, preload: true });
const request = z.strictObject({
  to: text.optional(),
  headers: strings.optional(),
  body: z.json().optional(),
  retry: z.boolean().optional(),
  idempotent: z.boolean().optional(),
  f: text.optional(),
  value: z.json().optional(),
});
const mongodbDocument = z.record(z.string(), z.json()).superRefine((given, context) => {
  try {
    bsonOf(given);
  } catch (error) {
    context.addIssue((error as RangeError).message);
  }
});
const mongodbQuery = z.strictObject({
  collection: text,
  filter: mongodbDocument.optional(),
  pipeline: z.array(mongodbDocument).optional(),
});
const invariant = z.strictObject({
  name: text,
  sql: text.optional(),
  mongodb: z.looseObject({}).optional(),
  redis: z.array(z.string()).min(1).optional(),
  calls: z
    .string()
    .refine((given) => CALL_PATTERN.test(given), 'expected a call such as "POST api.stripe.com/v1/charges"')
    .optional(),
  database: z.int().min(0).optional(),
  inDatabase: text.optional(),
  on: text.optional(),
  holds: anyFunction.optional(),
  always: anyFunction.optional(),
});
const steps = z.array(
  z.custom(
    (given) => (typeof given === "object" ? given !== null : text.safeParse(given).success),
    "expected a file name or { entry }",
  ),
);
const upgrade = z.strictObject({
  from: z.record(z.string(), z.unknown()),
  migrations: steps.optional(),
  allowsRollbacks: z.boolean().optional(),
});
const application = z.strictObject({
  name: text,
  title: text.optional(),
  hosts: z.record(z.string(), z.looseObject({})),
  setup: steps.optional(),
  upgrade: z.looseObject({}).optional(),
  requests: z.record(text, z.looseObject({})).optional(),
  flows: text.optional(),
  generatedFlows: text.optional(),
  episodes: z.boolean().optional(),
  searchesStates: z.boolean().optional(),
  ignore: texts.optional(),
  compare: texts.optional(),
  accept: texts.optional(),
  client: text.optional(),
  operations: z.int().min(1).max(10_000).optional(),
  invariants: z.array(z.looseObject({})).optional(),
  checks: z.array(z.looseObject({ name: text, check: anyFunction })).optional(),
  comesToRest: z.boolean().optional(),
  findsLostUpdates: z.boolean().optional(),
  faults: z.array(z.enum(KNOWN_KINDS)).optional(),
  timeouts: z.array(duration).max(20).optional(),
  longOutages: z.boolean().optional(),
  aimsFaults: z.boolean().optional(),
  mustWrite: z.boolean().optional(),
  skipped: strings.optional(),
  routes: z.record(z.string(), z.strictObject({ gap: text.optional() })).optional(),
  mustCover: z.boolean().optional(),
  ...RULE_FIELDS,
  jobs: JOBS.optional(),
  spareReplica: z.boolean().optional(),
  startup: duration.optional(),
  settle: duration.optional(),
});

/**
 * Validates an application's definition. Throws a TypeError that names the first invalid field and how to correct it.
 */
export function requireApplication(definition: Application): void {
  const name = valueAt(definition, ["name"]);
  const complain: Complain = (path, what, next = SEE) => {
    const of = typeof name === "string" ? `application ${showValue(name)}` : "application";
    throw new TypeError(`${of}: ${path === "" ? "" : `${path}: `}${what}\n${next}`);
  };
  const conform = (schema: z.ZodObject, place: readonly PropertyKey[]): void => {
    const value = valueAt(definition, place);
    const issue = schema.safeParse(value).error?.issues[0];
    if (issue === undefined) return;
    const path = formatPath([...place, ...issue.path]);
    const found = valueAt(value, issue.path);
    if (issue.code === "custom") complain(path, `${issue.message}, found ${showValue(found)}.`);
    if (issue.code !== "unrecognized_keys") complain(path, describeIssue(issue, found));
    const key = issue.keys[0]!; // an "unrecognized_keys" issue lists at least one key
    complain(path, `unknown field ${showValue(key)}.`, suggestion(key, Object.keys(schema.shape), "Fields"));
  };
  conform(application, []);
  for (const [key, host] of Object.entries(definition.hosts))
    conform(isOutside(host) ? outside : isServer(host) ? server : program, ["hosts", key]);
  for (const [i, each] of (definition.setup ?? []).entries()) if (typeof each !== "string") conform(step, ["setup", i]);
  if (definition.upgrade !== undefined) conform(upgrade, ["upgrade"]);
  for (const [i, each] of (definition.upgrade?.migrations ?? []).entries())
    if (typeof each !== "string") conform(step, ["upgrade", "migrations", i]);
  for (const key of Object.keys(definition.requests ?? {})) conform(request, ["requests", key]);
  for (const [i, { mongodb }] of (definition.invariants ?? []).entries()) {
    conform(invariant, ["invariants", i]);
    if (mongodb !== undefined) conform(mongodbQuery, ["invariants", i, "mongodb"]);
  }
  requireHosts(definition, complain);
  requireRequests(definition, complain);
  requireEpisodes(definition, complain);
  requireQueries(definition, complain);
  requireUpgrade(definition, complain);
}

function requireHosts({ hosts, findsLostUpdates, faults = [] }: Application, complain: Complain): void {
  const names = Object.keys(hosts);
  if (names.length > HOSTS_MAX) complain("hosts", `at most ${HOSTS_MAX} are supported, found ${names.length}.`);
  if (Object.values(hosts).every(isServer)) complain("hosts", 'has no program, such as api: { entry: "./server.js" }.');
  if (findsLostUpdates === true && !Object.values(hosts).some((host) => isServer(host) && host.engine === "seedbed"))
    complain("findsLostUpdates", 'needs a postgres server with engine: "seedbed".');
  const ofDisks = faults.find(needsDisk);
  const real = Object.values(hosts).filter(isServer).find(isReal);
  if (ofDisks !== undefined && real !== undefined)
    complain(
      "faults",
      `${ofDisks} cannot apply to an installed ${SERVERS[real.server].title}.`,
      real.server === "postgres" ? `Leave it out, or use engine: "seedbed". ${NAME_PGLITE}` : "Leave it out.",
    );
  const [first, second] = names.filter((name) => isOutside(hosts[name]!));
  if (second !== undefined) complain(`hosts.${second}`, `${first} already answers for all outside services.`);
  const ofCalls = faults.find((kind) => OUTSIDE_KINDS.some((each) => each === kind));
  if (ofCalls !== undefined && first === undefined)
    complain("faults", `${ofCalls} needs outside services.`, 'Add a host with { server: "http" }.');
  const addresses = new Set<string>();
  const visit = (name: string, path: readonly string[]): void => {
    if (path.includes(name)) complain(`hosts.${name}.after`, `${[...path, name].join(" waits for ")}.`);
    for (const other of (hosts[name] as ProgramHost).after ?? []) {
      if (!Object.hasOwn(hosts, other))
        complain(`hosts.${name}.after`, `no host ${showValue(other)}.`, suggestion(other, names, "Hosts"));
      visit(other, [...path, name]);
    }
  };
  for (const [name, host] of Object.entries(hosts)) {
    if (!isNodeName(name)) complain("hosts", `${showValue(name)} cannot name a host.`, NODE_NAMES);
    if (isServer(host) && host.server !== "postgres" && host.engine !== undefined)
      complain(`hosts.${name}.engine`, "applies only to postgres.");
    if (isServer(host) && host.server !== "aws" && host.queues !== undefined)
      complain(`hosts.${name}.queues`, "applies only to aws.");
    if (isServer(host) && host.server === "aws" && host.argv !== undefined)
      complain(`hosts.${name}.argv`, "aws takes no flags.");
    if (!isServer(host) && host.sqlite !== undefined && (host.replicas ?? 1) > 1)
      complain(`hosts.${name}.replicas`, "cannot share a SQLite database: each host has a disk of its own.");
    if (!isServer(host) && host.at !== undefined && host.port === undefined)
      complain(`hosts.${name}.at`, "needs the port that the program listens on.");
    for (const address of host.at ?? []) {
      if (addresses.has(address)) complain(`hosts.${name}.at`, `${address} leads to two hosts.`);
      addresses.add(address);
    }
    visit(name, []);
  }
}

function requireRequests(
  { hosts, requests = {}, client, mustWrite, skipped, routes = {}, mustCover }: Application,
  complain: Complain,
): void {
  if (mustWrite === true && client !== undefined)
    complain("mustWrite", "cannot recognize the writes of a client file.");
  if (mustCover === true && client !== undefined && Object.keys(routes).length === 0)
    complain("mustCover", "cannot recognize the routes of a client file.");
  for (const name of Object.keys(routes).filter((each) => !/^[A-Z-]+ \S/.test(each)))
    complain(formatPath(["routes", name]), 'expected a method and a path, such as "POST /orders/:id".');
  if (skipped !== undefined && mustWrite !== true) complain("skipped", "has no effect without mustWrite: true.");
  const listening = Object.keys(hosts).filter((name) => (hosts[name] as ProgramHost).port !== undefined);
  if (client !== undefined && Object.keys(requests).length === 0)
    complain("requests", "must name the operations of your client, such as { read: {} }.");
  for (const [name, given] of Object.entries(requests)) {
    const path = formatPath(["requests", name]);
    const unused = Object.keys(given).find(
      (key) => key !== "to" && (key === "value" || key === "f") === (client === undefined),
    );
    if (unused !== undefined)
      complain(path, `${unused} has no effect ${client === undefined ? "without" : "with"} a client file.`);
    if (given.to !== undefined && !listening.includes(given.to))
      complain(path, `${showValue(given.to)} is no program with a port.`);
    if (client !== undefined) continue;
    if (routeOf(name) === null) complain(path, 'expected a method and a URL-encoded path, such as "POST /orders".');
    if (listening.length === 0) complain(path, "no program has a port to send it to.", "Add port: 3000 to its host.");
    if (given.idempotent === true && given.retry === false) complain(path, "idempotent needs retries to compare.");
  }
}

function requireEpisodes(definition: Application, complain: Complain): void {
  const { hosts, flows, generatedFlows, searchesStates, ignore, compare, accept, requests = {}, client } = definition;
  const { episodes = hasEpisodesByDefault(definition) } = definition;
  const finding = accept?.find((entry) => !entry.startsWith(UNTESTED));
  for (const [field, given] of Object.entries({ ignore, compare, searchesStates, accept: finding }))
    if (given !== undefined && !episodes) complain(field, "has no effect without episodes: true.");
  for (const [i, entry] of (accept ?? []).entries())
    if (!entry.startsWith(UNTESTED) && !CHECKS.some((check) => entry.startsWith(`${check}: `)))
      complain(
        `accept[${i}]`,
        "must begin with a check and a colon, as a finding prints it.",
        suggestion(entry.split(":")[0]!, CHECKS, "Checks"),
      );
  if (flows === undefined && generatedFlows !== undefined) complain("generatedFlows", "needs flows.");
  if (flows !== undefined && Object.values(hosts).every((host) => (host as ProgramHost).port === undefined))
    complain("flows", "no program has a port to send them to.", "Add port: 3000 to its host.");
  if (episodes && flows === undefined && (client !== undefined || Object.keys(requests).length === 0))
    complain("episodes", "needs flows, or requests without a client file.");
}
