/** Divides the requests of a test suite into flows, and removes those that add nothing. */
import type { PlainJson } from "../../checkers/history.ts";
import { STEPS_MAX } from "../flows/file.ts";
import { type Flow, namesOf, referencesOf, routeOfStep, type Step } from "../flows/flow.ts";
import type { Placeholders } from "../project/placeholders.ts";
import { browserSteps } from "./browser.ts";
import { barePathOf, fieldsOf, isLogin, isSignUp, isWrite } from "./fields.ts";
import { type Exchange, hasForeignToken, type LinkedStep, linked } from "./links.ts";
import { accountsOf, renamed, repeatable, signUpAmong, loginsWithoutSignUp } from "./repeatable.ts";
import { Omissions } from "./requests.ts";
import { Secrets } from "./secrets.ts";

export type ImportedFlows = {
  readonly flows: readonly Flow[];
  readonly notices: readonly string[];
  /** The routes of the write requests that had to be left out of the flows. */
  readonly omitted?: readonly string[];
};

type Shaped = { readonly steps: readonly Step[]; readonly shapes: readonly string[] };

/**
 * Maximum number of writes of one shape (same route and fields) that a flow keeps, unless later steps depend on more.
 */
const REPEATS_MAX = 2;

/**
 * Converts the requests of a test suite to flows. `sequences` has the exchanges of each process, in order. `duplicates`
 * counts the flows that were dropped as redundant.
 */
export function recordedFlows(
  sequences: readonly (readonly Exchange[])[],
  source: string,
  placeholders?: Placeholders,
): ImportedFlows & { duplicates: number } {
  const omissions = new Omissions();
  const all = sequences.map((exchanges) => linked(exchanges, omissions));
  const groups = all.flatMap(groupsOf).map(withoutRepeats);
  const signUp = signUpAmong(byShapes(groups).flatMap(({ steps }) => steps));
  const kept: Shaped[] = [];
  const secrets = groups.map(() => new Secrets(placeholders));
  for (const each of byShapes(groups.map((steps, i) => withNamedJars(repeatable(steps, signUp, secrets[i]!)))))
    if (!kept.some(({ shapes }) => isSubsequence(each.shapes, shapes))) kept.push(each);
  const isLoneRead = (steps: readonly Step[]): boolean => steps.length === 1 && !isWrite(steps[0]!);
  const lists = kept.map(({ steps }) => steps);
  const reads = lists.filter(isLoneRead).flat().slice(0, STEPS_MAX);
  const flows = withUniqueNames(
    [...lists.filter((steps) => !isLoneRead(steps)), ...(reads.length === 0 ? [] : [reads])].map((steps) => {
      const last = steps.findLast(isWrite);
      return { name: last === undefined ? "reads" : routeOfStep(last), source, steps };
    }),
  );
  const notices = [...omissions.lines, ...secretNotices(flows, secrets)];
  return { flows, notices, duplicates: groups.length - kept.length };
}

/**
 * Converts a browser recording to a single flow, because each page shows the effects of all earlier writes. Values stay
 * as they were typed: the flow runs against a database that is prepared as it was for the recording, and a seeded
 * account would reject a placeholder.
 */
export function clickedFlows(exchanges: readonly Exchange[], host: string, source: string): ImportedFlows {
  const omissions = new Omissions();
  const all = browserSteps(exchanges, host, omissions, false);
  for (const { request } of all.slice(STEPS_MAX)) omissions.add(`after the first ${STEPS_MAX} steps`, request);
  // Requests before the first cookie belong to the first client.
  const start = all.findIndex(({ as }) => as !== undefined);
  const jars = [...new Set(all.slice(start).map(({ as }) => as))];
  const steps = renamed(all.slice(0, STEPS_MAX)).map(({ as, ...step }, i) =>
    i < start || as === jars[0] ? step : { ...step, as: `client${jars.indexOf(as) + 1}` },
  );
  const listed = (what: string, names: string[]): string[] =>
    names.length === 0 ? [] : [`${what}: ${[...new Set(names)].join(", ")}`];
  const last = steps.findLast(isWrite) ?? steps.at(-1);
  return {
    flows: last === undefined ? [] : [{ name: routeOfStep(last), source, steps }],
    notices: [
      ...omissions.lines,
      ...listed(
        "these may fail in a replay, because no response gave their token",
        all.filter(hasForeignToken).map(routeOfStep),
      ),
    ],
  };
}

/** Appends " (2)", " (3)" and so on to the name of a flow if an earlier flow has the same name. */
export function withUniqueNames(flows: readonly Flow[]): Flow[] {
  const taken = new Set<string>();
  return flows.map((flow) => {
    let name = flow.name;
    for (let i = 2; taken.has(name); i++) name = `${flow.name} (${i})`;
    taken.add(name);
    return { ...flow, name };
  });
}

/**
 * Returns notices that list the fields whose secrets were replaced, and the logins to accounts that their flow does not
 * create.
 */
export function secretNotices(flows: readonly Flow[], secrets: readonly Secrets[]): string[] {
  const names = [...new Set(secrets.flatMap((each) => each.names))].join(", ");
  if (names === "" || flows.length === 0) return [];
  const routes = new Set(flows.flatMap(({ steps }) => loginsWithoutSignUp(steps)).map(routeOfStep));
  const advice = "its password is a placeholder: put that of a seeded account into the flows file";
  return [
    ...[...routes].map((route) => `${route} logs in to an account that no request creates, and ${advice}`),
    `replaced possible secrets in ${names} by placeholders. To keep one, write it into the flows file.`,
  ];
}

/**
 * Drops repeated requests. Keeps the first requests of each shape (same route and fields), and the steps that kept
 * steps depend on.
 */
export function withoutRepeats(steps: readonly LinkedStep[]): LinkedStep[] {
  const counts = new Map<string, number>();
  const isEarly = steps.map((step) => {
    const shape = shapeOf(step);
    counts.set(shape, (counts.get(shape) ?? 0) + 1);
    return counts.get(shape)! <= (isWrite(step) ? REPEATS_MAX : 1);
  });
  const needs = needsOf(steps);
  const needed = new Set(steps.filter((_, i) => isEarly[i]).map(({ name }) => name));
  for (const { name } of steps.toReversed())
    if (needed.has(name)) for (const other of needs.get(name)!) needed.add(other);
  return steps.filter(({ name }) => needed.has(name)).slice(0, STEPS_MAX);
}

/**
 * Groups the steps that share a token, an id, a cookie or an account. This recovers the individual tests without help
 * from the test runner.
 */
function groupsOf(steps: readonly LinkedStep[]): LinkedStep[][] {
  const parents = new Map<string, string>();
  const rootOf = (name: string): string => {
    let root = name;
    while (parents.has(root)) root = parents.get(root)!;
    if (root !== name) parents.set(name, root);
    return root;
  };
  for (const [name, others] of needsOf(steps))
    for (const other of others) if (rootOf(other) !== rootOf(name)) parents.set(rootOf(name), rootOf(other));
  const groups = new Map<string, LinkedStep[]>(steps.map(({ name }) => [rootOf(name), []]));
  for (const step of steps) groups.get(rootOf(step.name))!.push(step);
  return [...groups.values()];
}

/** For each step, the names of the earlier steps that it depends on. */
function needsOf(steps: readonly LinkedStep[]): Map<string, string[]> {
  /** Maps an email address or username, or the path of a PUT, to the name of the step that created it. */
  const creators = new Map<unknown, string>();
  return new Map(
    steps.map((step) => {
      const accounts = accountsOf(step).map(({ value }) => value);
      // A sign-up does not depend on an earlier one with the same email address: tests that empty their database reuse
      // addresses.
      if (isSignUp(step)) for (const account of accounts) creators.delete(account);
      const path = barePathOf(step);
      const used = [path, ...fieldsOf(step).map(({ value }) => value)].flatMap((value) => creators.get(value) ?? []);
      if (isSignUp(step) || (!isLogin(step) && used.length > 0))
        for (const each of accounts) creators.set(each, step.name);
      if (step.request.startsWith("PUT ") && !creators.has(path)) creators.set(path, step.name);
      return [step.name, [...referencesOf(step), ...used, ...(step.as === undefined ? [] : [step.as])]];
    }),
  );
}

/**
 * Pairs each list of steps with the shapes of its requests, and sorts the lists, longest first. Ties are broken by
 * content, so the result does not depend on the arbitrary order of the test processes.
 */
function byShapes(lists: readonly (readonly Step[])[]): Shaped[] {
  const all = lists.map((steps) => ({ steps, shapes: steps.map(shapeOf) }));
  const keyed = all.map((each) => ({ ...each, key: JSON.stringify([each.shapes, each.steps]) }));
  return keyed.sort((x, y) => y.steps.length - x.steps.length || Number(x.key > y.key) - Number(x.key < y.key));
}

/** Returns a request's shape: a key that is equal for requests that differ only in their values. */
function shapeOf(step: Step): string {
  const keysOf = (value: PlainJson | undefined): unknown =>
    typeof value !== "object" || value === null
      ? 0
      : Array.isArray(value)
        ? [keysOf(value[0])]
        : Object.entries(value)
            .map(([key, item]) => `${key}:${keysOf(item)}`)
            .sort();
  const route = routeOfStep(step).replace(/(?<=\/)(?!v\d+(?:\/|$))[^/]*[\d$][^/]*/g, ":n");
  const query = fieldsOf(step).flatMap(({ place, name }) => (place === "query" ? name : []));
  // Include the GraphQL operation, because all operations share one path.
  const operation = namesOf({ ...step, route: "" }).join();
  const headers = Object.keys(step.headers ?? {}).filter((name) => /^authorization$|idempoten/.test(name));
  return JSON.stringify([route, query, operation, headers, keysOf(step.body), step.status]);
}

function isSubsequence(part: readonly string[], whole: readonly string[]): boolean {
  return whole.reduce((found, shape) => found + Number(shape === part[found]), 0) === part.length;
}

/**
 * Renames the steps' cookie jars to "client1", "client2" and so on. If only one jar is used by several steps, it needs
 * no name.
 */
function withNamedJars(steps: readonly Step[]): Step[] {
  const jars = [...new Set(steps.flatMap(({ as }) => as ?? []))];
  const shared = jars.filter((jar) => steps.filter(({ as }) => as === jar).length > 1);
  return steps.map(({ as, ...step }) =>
    as === undefined || (shared.length === 1 && shared[0] === as)
      ? step
      : { ...step, as: `client${jars.indexOf(as) + 1}` },
  );
}
