/** `replicas`: copies that accept edits while offline, and must agree later. */
import { z } from "zod";
import type { Difference } from "../checkers/differences.ts";
import type { PlainJson } from "../checkers/history.ts";
import { canonicalText } from "../checkers/values.ts";
import { LATENCIES } from "../run/latencies.ts";
import { listenTo } from "../run/monitors.ts";
import type { Client, Scenario } from "../run/scenario.ts";
import { assemble, spread, stepsOf } from "./assemble.ts";
import type { Awaitable, Definition } from "./definition.ts";
import { type Participant, toJson, uniqueAttempts } from "./participant.ts";
import { type Poll, type Problem, polled, some } from "./polling.ts";

export type ReplicaFunctions = {
  /** Adds a new item, such as "e7". It is acknowledged when the function returns. */
  readonly edit: (item: string) => unknown;
  /** The items that this replica has, in any order. */
  readonly read: () => Awaitable<Iterable<string>>;
  /** Removes an item that `read` has returned. */
  readonly remove?: (item: string) => unknown;
  /** Overwrites one of the keys "k0" to "k2", which replicas edit concurrently. `state` must show the result. */
  readonly update?: (key: string, value: string) => unknown;
  /** Anything else that must become equal on all replicas, as JSON: the order of a list, or whole documents. */
  readonly state?: () => unknown;
};

export type ReplicasDefinition = Definition<ReplicaFunctions> & {
  /** With "durable", an acknowledged edit survives a crash of its participant. Default: "convergent". */
  readonly guarantee?: "convergent" | "durable";
};

type Edit = { readonly item: string; readonly action: "add" | "remove"; readonly stage: "begun" | "done" | "refused" };
type Entry = { readonly host: string; readonly timeUs: number; isCertain: boolean };
type Ledger = { readonly add: Map<string, Entry[]>; readonly remove: Map<string, Entry[]> };
type Report = { readonly items: readonly PlainJson[]; readonly state: PlainJson };

const KEYS = 3;
const STRAY = "an item was never added";

/** After healing, all replicas must agree without a further edit, and have each acknowledged edit once. */
export function replicas(definition: ReplicasDefinition): Scenario {
  const isDurable = definition?.guarantee === "durable";
  return assemble(definition, {
    workload: "replicas",
    fields: { guarantee: z.enum(["convergent", "durable"]).optional() },
    signatures: { edit: "item", read: "", "remove?": "item", "update?": "key, value", "state?": "" },
    problemWith: ({ update, state }) => (update && !state ? "update() needs state(), which shows its result." : null),
    killsParticipants: isDurable,
    invoker,
    scenario: {
      title: "replicas converge, and no acknowledged edit is lost or doubled",
      settings: { latencyUs: LATENCIES.internet },
      operations: spread(12, (_, id) => ({ f: "edit", value: `e${id}` })),
      livenessOperations: (process) => stepsOf(process, { f: "edit", value: `last${process + 1}` }),
      watch: (control, context) => {
        const ledger: Ledger = { add: new Map(), remove: new Map() };
        const listeners = {
          "replica.edit": ({ item, action, stage }: Edit, { host, timeUs }: Omit<Entry, "isCertain">): void => {
            const entries = ledger[action].get(item) ?? [];
            const own = entries.findLastIndex((entry) => entry.host === host);
            if (stage !== "begun") entries.splice(own, 1);
            if (stage !== "refused") entries.push({ host, timeUs, isCertain: stage === "done" });
            ledger[action].set(item, entries);
          },
          "host.down": (host: string): void => {
            if (isDurable) return;
            const entries = [...ledger.add.values(), ...ledger.remove.values()].flat();
            for (const entry of entries) if (entry.host === host) entry.isCertain = false;
          },
        };
        listenTo(control, listeners, context.clients);
        const poll = { name: "replicas-converge", ask, problemWith: problemWith.bind(null, ledger) };
        const stage = { control, context, definition };
        return { silently: [polled(stage, poll)], eventually: [polled(stage, poll)] };
      },
      sentences: () => ({
        "replica.update": ({ key, item }: { key: string; item: string }) => ({
          text: `sets ${key} to "${item}"`,
          about: [key, `"${item}"`],
        }),
        "replica.edit": ({ item, action, stage }: Edit) =>
          stage === "done" ? { text: `${action}s "${item}"`, about: [`"${item}"`] } : null,
      }),
    },
  });
}

/** The number of an edit decides which function it calls, among those that the participant has. */
function invoker(participant: Participant<ReplicaFunctions>): Client["invoke"] {
  const unique = uniqueAttempts();
  const recorded = async (action: Edit["action"], item: string, task: () => unknown): Promise<string> => {
    const report = (stage: Edit["stage"]): void =>
      participant.host.observe("replica.edit", () => ({ item, action, stage }));
    report("begun");
    const isRefused = (await task()) === "refused";
    report(isRefused ? "refused" : "done");
    return isRefused ? "refused" : `${action} ${item}`;
  };
  return async ({ value }) => {
    const item = unique(value);
    const id = Number(item.slice(1));
    const answer = await participant.call(async (functions) => {
      const key = `k${id % KEYS}`;
      if (functions.update && id % 5 < 2) {
        if ((await functions.update(key, item)) === "refused") return "refused";
        participant.host.observe("replica.update", () => ({ key, item }));
        return `update ${key}`;
      }
      const found = functions.remove && id % 5 === 3 ? await functions.read() : [];
      const items = found === "refused" ? [] : participant.listOf("read", found);
      const old = items.at(-1 - (id % Math.min(4, items.length)));
      if (typeof old === "string") return recorded("remove", old, () => functions.remove!(old));
      return recorded("add", item, () => functions.edit(item));
    });
    return answer.type === "ok" ? { type: "ok", result: answer.value } : answer;
  };
}

const ask: Poll<ReplicaFunctions>["ask"] = (participant) =>
  participant.read(async (functions) => {
    const items = await functions.read();
    if (items === "refused") return items;
    return { items: participant.listOf("read", items), state: toJson(await functions.state?.()) };
  });

function problemWith({ add, remove }: Ledger, answers: ReadonlyMap<string, PlainJson>): Problem | null {
  const reports = [...answers].map(([host, report]) => ({ host, ...(report as Report) }));
  const hostsWith = (item: PlainJson, isWanted: (times: number) => boolean): string[] =>
    reports.filter(({ items }) => isWanted(items.filter((each) => each === item).length)).map(({ host }) => host);
  const at = ({ host, timeUs }: Entry): string => `${host} acknowledged at ${Math.round(timeUs / 1000)} ms`;
  const problems = [...add].flatMap(([item, [added]]) => {
    const removals = remove.get(item) ?? [];
    const removed = removals.find(({ isCertain }) => isCertain);
    const [holders, others] = [hostsWith(item, (n) => n > 0), hostsWith(item, (n) => n === 0)];
    const [having, lacking, doubling] = [holders, others, hostsWith(item, (n) => n > 1)].map((all) => all.join(", "));
    const problem = (text: string, kind: string) => ({ item: `"${item}"`, text: `"${item}" ${text}.`, kind });
    const reach = removals.length > 0 ? reachOf("a removal", removals, others) : reachOf("an item", [added], holders);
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
  const differences = unequal(reports, "state()", ({ state }) => state);
  return differences.length === 0 ? null : { text: "the replicas differ.", differences, kinds: ["the states differ"] };
}

/** How far an edit has travelled, which tells a loss on its way from the author from one on its way to the others. */
function reachOf(edit: string, authors: readonly (Entry | undefined)[], reached: readonly string[]): string {
  if (reached.length === 0) return `${edit} is on no replica`;
  const isOwn = reached.every((host) => authors.some((author) => author?.host === host));
  return isOwn ? `${edit} is only on its author` : `${edit} reached another replica, but is missing on some`;
}

/** Between the first replica and the first other one with another value. */
function unequal(
  reports: readonly (Report & { readonly host: string })[],
  about: string,
  of: (report: Report) => PlainJson,
): Difference[] {
  const one = reports[0]!; // there is at least one participant
  const other = reports.find((each) => canonicalText(of(each)) !== canonicalText(of(one)));
  return other === undefined
    ? []
    : [{ about, actual: of(one), expected: of(other), sides: [`on ${one.host}`, `on ${other.host}`] }];
}
