/**
 * The convergence check of the `replicas` workload: compares what the replicas report with each other, and with the
 * edits that were made.
 */
import type { Difference } from "../checkers/differences.ts";
import type { PlainJson } from "../checkers/history.ts";
import { canonicalText, countsOf } from "../checkers/values.ts";
import { lostUpdates } from "./lost-updates.ts";
import { type Problem, some } from "./polling.ts";

export type Entry = { readonly host: string; readonly timeUs: number; isCertain: boolean };
export type Ledger = {
  readonly add: Map<string, Entry[]>;
  readonly remove: Map<string, Entry[]>;
  /** For each item that may have been updated, the names of its fields before the first update. */
  readonly updated: Map<string, readonly string[]>;
  /** For each key or item, the values of all attempted updates. `overwrite` lists the acknowledged updates. */
  readonly offered: Map<string, readonly string[]>;
  readonly overwrite: Map<string, Entry[]>;
};

export const LEDGER = {
  state: (): Ledger => ({
    add: new Map(),
    remove: new Map(),
    updated: new Map(),
    offered: new Map(),
    overwrite: new Map(),
  }),
};

export type Records = { readonly [item: string]: { readonly [field: string]: PlainJson } };

/**
 * What one replica reports when it is polled. An optional field is absent if the participant lacks that function, or
 * the run does not use it.
 */
export type Report = {
  readonly items: readonly PlainJson[];
  readonly state: PlainJson;
  readonly records?: Records;
  readonly isSettled?: boolean;
  readonly serverItems?: readonly PlainJson[];
};

type Named = Report & { readonly host: string };

const STRAY = "an item was never added";

/**
 * Returns what is wrong with the replicas' reports, or null. The text describes the first problem, and `kinds` lists
 * all of them.
 */
export function problemWith(ledger: Ledger, answers: ReadonlyMap<string, PlainJson>): Problem | null {
  const reports = [...answers].map(([host, report]) => ({ host, ...(report as Report) }));
  const ofData = divergence(ledger, reports) ?? recordProblem(ledger, reports) ?? serverProblem(reports);
  const problems = [ofData ?? lostUpdates(ledger, reports[0]!), unsettled(reports)].filter((each) => each !== null);
  return problems[0] === undefined
    ? null
    : { ...problems[0], kinds: [...new Set(problems.flatMap(({ kinds }) => kinds))] };
}

function unsettled(reports: readonly Named[]): Problem | null {
  const hosts = reports.filter(({ isSettled }) => isSettled === false).map(({ host }) => host);
  const text = `isSettled() is still false on ${hosts.join(", ")}.`;
  return hosts.length === 0 ? null : { text, about: hosts, kinds: ["a replica does not settle"] };
}

/** Checks that each item is either fully removed or complete, and has the same record on every replica. */
function recordProblem({ add, updated }: Ledger, reports: readonly Named[]): Problem | null {
  for (const { host, items, records } of reports) {
    if (records === undefined) return null;
    const listed = new Set(items);
    for (const item of add.keys()) {
      const record = records[item];
      const lost = record && updated.get(item)?.find((field) => !Object.hasOwn(record, field));
      if (lost === undefined && listed.has(item) === (record !== undefined)) continue;
      const shown = record ? `its record is ${JSON.stringify(record).slice(0, 80)}` : "it has no record";
      const why = lost ? `without the field "${lost}"` : `but read() ${record ? "omits" : "returns"} it`;
      const text = `"${item}" is neither gone nor whole on ${host}: ${shown}, ${why}.`;
      return { text, about: [`"${item}"`], kinds: ["an item is neither gone nor whole"] };
    }
  }
  const differences = unequal(reports, "readRecords()", ({ records }) => records!);
  return differences.length === 0 ? null : { text: "the replicas differ.", differences, kinds: ["the records differ"] };
}

/** Compares the server's items with the replicas' items. The replicas must already agree with each other. */
function serverProblem(reports: readonly Named[]): Problem | null {
  const { items, serverItems = items } = reports[0]!; // There is at least one participant.
  const own = countsOf(items);
  const server = countsOf(serverItems);
  const wrong = [...new Set([...items, ...serverItems])].filter((item) => own.get(item) !== server.get(item));
  const [first, ...rest] = wrong.map((item) => JSON.stringify(item));
  if (first === undefined) return null;
  const isMissing = (item: PlainJson | undefined): boolean => !server.has(item!);
  const what = isMissing(wrong[0])
    ? "is on every replica, and is missing on the server"
    : `is on the server ${own.has(wrong[0]!) ? "more than once" : "and on no replica"}`;
  return {
    text: `${first} ${what}.${rest.length === 0 ? "" : ` Also wrong: ${some(rest)}.`}`,
    about: [first],
    kinds: wrong.map((item) => `the server's copy ${isMissing(item) ? "lacks an item" : "has an extra item"}`),
  };
}

function divergence({ add, remove, updated }: Ledger, reports: readonly Named[]): Problem | null {
  const counted = reports.map(({ host, items }) => ({ host, times: countsOf(items) }));
  const hostsWith = (item: PlainJson, isWanted: (times: number) => boolean): string[] =>
    counted.filter(({ times }) => isWanted(times.get(item) ?? 0)).map(({ host }) => host);
  const onServer = reports[0]?.serverItems && new Set(reports[0].serverItems);
  const at = ({ host, timeUs }: Entry): string => `${host} acknowledged at ${Math.round(timeUs / 1000)} ms`;
  const problems = [...add].flatMap(([item, [added]]) => {
    const removals = remove.get(item) ?? [];
    // An updated item may survive its removal, because an update may win over a removal.
    const removed = !updated.has(item) && removals.find(({ isCertain }) => isCertain);
    const holders = hostsWith(item, (n) => n > 0);
    const others = hostsWith(item, (n) => n === 0);
    const [having, lacking, doubling] = [holders, others, hostsWith(item, (n) => n > 1)].map((all) => all.join(", "));
    const problem = (text: string, kind: string) => ({ item: `"${item}"`, text: `"${item}" ${text}.`, kind });
    const reach =
      removals.length > 0
        ? reachOf("a removal", removals, others, onServer && !onServer.has(item))
        : reachOf("an item", [added], holders, onServer?.has(item));
    if (doubling) return problem(`appears more than once on ${doubling}`, "an item appears more than once");
    if (having && removed) return problem(`is still on ${having}, after a removal that ${at(removed)}`, reach);
    if (having && lacking) return problem(`is on ${having}, and is missing on ${lacking}`, reach);
    const isLost = !having && added?.isCertain && removals.length === 0;
    return isLost ? problem(`is on no replica, but ${at(added)}`, reach) : [];
  });
  const kinds = problems.map(({ kind }) => kind);
  for (const { host, items } of reports) {
    const stray = JSON.stringify(items.find((item) => !add.get(item as string)?.length));
    if (stray !== undefined)
      return { text: `${host} has ${stray}, which no edit added.`, about: [stray], kinds: [STRAY, ...kinds] };
  }
  const [first, ...rest] = problems;
  if (first !== undefined) {
    const more = rest.length === 0 ? "" : ` Also wrong: ${some(rest.map(({ item }) => item))}.`;
    return {
      text: first.text + more,
      about: [first.item],
      kinds,
      differences: unequal(reports, "read()", ({ items }) => items.toSorted()),
    };
  }
  return stateProblem(reports);
}

export function stateProblem(reports: readonly Pick<Named, "host" | "state">[]): Problem | null {
  const differences = unequal(reports, "state()", ({ state }) => state);
  return differences.length === 0 ? null : { text: "the replicas differ.", differences, kinds: ["the states differ"] };
}

/**
 * Describes how far an edit has propagated. This distinguishes a loss at its author from a loss on the way to other
 * replicas.
 */
function reachOf(
  edit: string,
  authors: readonly (Entry | undefined)[],
  reached: readonly string[],
  isOnServer = false,
): string {
  const isOwn = reached.every((host) => authors.some((author) => author?.host === host));
  if (isOwn && isOnServer) return `${edit} reached the server, and no other replica`;
  if (reached.length === 0) return `${edit} is on no replica`;
  return isOwn ? `${edit} is only on its author` : `${edit} reached another replica, but is missing on some`;
}

/**
 * Returns the difference between the first replica and the first other replica with a different value. Empty if all
 * agree.
 */
function unequal<T extends { host: string }>(
  reports: readonly T[],
  about: string,
  of: (it: T) => PlainJson,
): Difference[] {
  const one = reports[0]!; // There is at least one participant.
  const other = reports.find((each) => canonicalText(of(each)) !== canonicalText(of(one)));
  return other === undefined
    ? []
    : [{ about, actual: of(one), expected: of(other), sides: [`on ${one.host}`, `on ${other.host}`] }];
}
