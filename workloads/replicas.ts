/** `replicas`: copies that accept edits while offline, and must agree later. */
import { z } from "zod";
import type { PlainJson } from "../checkers/history.ts";
import { LATENCIES } from "../run/definition/latencies.ts";
import { listenTo } from "../run/monitors.ts";
import type { Client, Scenario } from "../run/scenario.ts";
import { assemble, spread, stepsOf } from "./assemble.ts";
import { type Entry, type Ledger, problemWith, type Report } from "./convergence.ts";
import type { Awaitable, Definition } from "./definition.ts";
import { outcomeOf, type Participant, toJson, uniqueAttempts } from "./participant.ts";
import { type Poll, polled } from "./polling.ts";

export type ReplicaFunctions = {
  /** Adds a new item, such as "e7". It is acknowledged when the function returns, which may be before it is sent. */
  readonly edit: (item: string) => unknown;
  /** The items that this replica has, in any order. */
  readonly read: () => Awaitable<Iterable<string>>;
  /** Removes an item that `read` has returned. */
  readonly remove?: (item: string) => unknown;
  /**
   * Overwrites one of the keys "k0" to "k2", which replicas edit concurrently. `state` must show the result. `read`
   * must omit these keys.
   */
  readonly update?: (key: string, value: string) => unknown;
  /** Anything else that must become equal on all replicas, as JSON: the order of a list, or whole documents. */
  readonly state?: () => unknown;
  /**
   * Whether the library says that this replica has nothing left to send or to receive. After healing, it must become
   * true.
   */
  readonly isSettled?: () => Awaitable<boolean>;
  /** The items of the server's own copy, for example from its database. They must become those of the replicas. */
  readonly readServer?: () => Awaitable<Iterable<string>>;
};

export type ReplicasDefinition = Definition<ReplicaFunctions> & {
  /** With "durable", an acknowledged edit survives a crash of its participant. Default: "convergent". */
  readonly guarantee?: "convergent" | "durable";
};

type Edit = { readonly item: string; readonly action: "add" | "remove"; readonly stage: "begun" | "done" | "refused" };

const KEYS = 3;

/** After healing, all replicas must agree without a further edit, and have each acknowledged edit once. */
export function replicas(definition: ReplicasDefinition): Scenario {
  const isDurable = definition?.guarantee === "durable";
  return assemble(definition, {
    workload: "replicas",
    fields: { guarantee: z.enum(["convergent", "durable"]).optional() },
    signatures: {
      edit: "item",
      read: "",
      "remove?": "item",
      "update?": "key, value",
      "state?": "",
      "isSettled??": "",
      "readServer??": "",
    },
    problemWith: ({ update, state }) => (update && !state ? "update() needs state(), which shows its result." : null),
    killsParticipants: isDurable,
    bulks: ["add", "remove"].map((f) => (item) => ({ f, value: `b${item}` })),
    invoker: (participant) => invoker(participant, definition.stress === true),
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

/**
 * The number of an "edit" decides which function it calls, among those that the participant has. The operations of a
 * bulk name their function, and one that has no item to remove adds one.
 */
function invoker(participant: Participant<ReplicaFunctions>, isStressed: boolean): Client["invoke"] {
  const unique = uniqueAttempts();
  const recorded = async (action: Edit["action"], item: string, task: () => unknown): Promise<string> => {
    const report = (stage: Edit["stage"]): void =>
      participant.host.observe("replica.edit", () => ({ item, action, stage }));
    report("begun");
    const isRefused = (await task()) === "refused";
    report(isRefused ? "refused" : "done");
    return isRefused ? "refused" : `${action} ${item}`;
  };
  const itemsOf = (found: unknown): PlainJson[] => (found === "refused" ? [] : participant.listOf("read", found));
  // Concurrent removals must not choose the same item, and those of a bulk share one read.
  const chosen = new Set<PlainJson | undefined>();
  let reading: Promise<ReadonlySet<PlainJson>> | null = null;
  const ofBulk = async (functions: ReplicaFunctions, item: PlainJson): Promise<PlainJson | undefined> => {
    reading ??= (async () => new Set(itemsOf(await functions.read())))().finally(() => (reading = null));
    return (await reading).has(item) ? item : undefined;
  };
  return async ({ f, value }) => {
    const item = unique(value);
    const id = Number(item.slice(1));
    const answer = await participant.call(async (functions) => {
      const key = `k${id % KEYS}`;
      if (f === "edit" && functions.update && id % 5 < 2) {
        if ((await functions.update(key, item)) === "refused") return "refused";
        participant.host.observe("replica.update", () => ({ key, item }));
        return `update ${key}`;
      }
      const items = f === "edit" && functions.remove && id % 5 === 3 ? itemsOf(await functions.read()) : [];
      const isOfBulk = f === "remove" && functions.remove !== undefined;
      const old = isOfBulk ? await ofBulk(functions, value) : items.at(-1 - (id % Math.min(4, items.length)));
      if (typeof old !== "string" || chosen.has(old)) return recorded("add", item, () => functions.edit(item));
      if (isStressed) chosen.add(old);
      return recorded("remove", old, () => functions.remove!(old));
    });
    return outcomeOf(answer, (result) => ({ type: "ok", result }));
  };
}

const ask: Poll<ReplicaFunctions>["ask"] = (participant) =>
  participant.read(async (functions) => {
    const items = await functions.read();
    if (items === "refused") return items;
    const report: Report = { items: participant.listOf("read", items), state: toJson(await functions.state?.()) };
    const ofServer = typeof functions.readServer === "function" ? await functions.readServer() : null;
    if (ofServer === "refused") return ofServer;
    return {
      ...report,
      ...(typeof functions.isSettled === "function" && { isSettled: Boolean(await functions.isSettled()) }),
      ...(typeof functions.readServer === "function" && { serverItems: participant.listOf("readServer", ofServer) }),
    };
  });
