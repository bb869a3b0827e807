/**
 * Workloads whose transactions are lists of reads, writes and appends, in the format of the checkers `list-append`,
 * `rw-register` and `long-fork`.
 */
import type { PlainJson } from "../../checkers/history.ts";
import { satisfies } from "../../run/named-checks.ts";
import type { Outcome, Scenario } from "../../run/scenario.ts";
import type { Random } from "../../sim/random.ts";
import { type AttemptContext, type TxnVariant, txnScenario } from "./base.ts";
import { listed } from "./index.ts";
import { allowedAnomalies, isolated, seesCompletedAppends } from "./isolation.ts";
import { readKeys } from "./reading.ts";
import { keysOf, LOCKING, type TxnContext } from "./settings.ts";
import { ALL_PATHS, LOCKING_PATHS } from "./watch.ts";

type Micro = readonly [f: "r" | "w" | "append", key: string, value: PlainJson];

const read = (key: string): Micro => ["r", key, null];

/**
 * Executes the reads, writes and appends of one transaction. Values are stored as JSON. Consecutive reads of ascending
 * keys may be executed as one scan.
 */
async function perform({ value }: { readonly value: PlainJson }, attempt: AttemptContext): Promise<Outcome> {
  const { txn, pause } = attempt;
  const planned = value as unknown as readonly Micro[];
  const done: Micro[] = [];
  while (done.length < planned.length) {
    const [f, key, argument] = planned[done.length]!;
    if (f === "w") txn.put(key, JSON.stringify(argument));
    if (f === "append") await txn.update(key, (list) => JSON.stringify([...JSON.parse(list ?? "[]"), argument]));
    if (f === "r") {
      const rest = planned.slice(done.length);
      const end = rest.findIndex(([g, next], i) => g !== "r" || (i > 0 && next <= rest[i - 1]![1]));
      const keys = rest.slice(0, end < 0 ? undefined : end).map((micro) => micro[1]);
      const values = await readKeys(attempt, keys);
      done.push(...keys.map((each, i): Micro => ["r", each, JSON.parse(values[i] ?? "null")]));
    } else done.push([f, key, argument]);
    await pause();
  }
  return { type: "ok", value: done };
}

const SHARED = {
  perform,
  asRead: ({ value }) => ({ f: "txn", value: (value as unknown as Micro[]).map(([, key]) => read(key)) }),
  finalRead: (context) => ({ f: "txn", value: keysOf(context).map(read) }),
} satisfies Partial<TxnVariant>;

/**
 * Returns a workload whose transactions have one to four steps. Each step is a write, a read, a read and write of one
 * key, or reads of adjacent keys.
 */
function drawing(f: "w" | "append"): TxnVariant["workload"] {
  return (random: Random, context: TxnContext) => {
    const keys = keysOf(context);
    const steps = ["write", "read", "both", "neighbours"].flatMap((step) =>
      new Array<string>(random.between(1, 3)).fill(step),
    );
    let written = 0;
    const drawStep = (): Micro[] => {
      const step = random.pick(steps);
      const at = random.below(keys.length);
      if (step === "neighbours") return keys.slice(Math.max(0, at - random.between(1, 3)), at + 1).map(read);
      const reads = step === "write" ? [] : [read(keys[at]!)];
      return step === "read" ? reads : [...reads, [f, keys[at]!, ++written]];
    };
    return () => ({ f: "txn", value: Array.from({ length: random.between(1, 4) }, drawStep).flat() });
  };
}

export const APPENDING: Pick<TxnVariant, "perform" | "asRead" | "finalRead" | "workload" | "checks"> = {
  ...SHARED,
  workload: drawing("append"),
  checks: [isolated("list-append"), seesCompletedAppends],
};

export const txn: Scenario = txnScenario({
  ...listed("txn"),
  ...APPENDING,
  settings: {
    nodes: { kind: "choice", of: [3], about: "nodes" },
    clients: { kind: "choice", of: [3], about: "client processes" },
    firstRanges: { kind: "choice", of: [2], about: "ranges at the start, besides the metadata range" },
    chaosUs: { kind: "choice", of: [1_000_000], about: "length of the chaos phase, in microseconds" },
  },
  paths: ["one-phase", "commit"],
});

export const txnAppend: Scenario = txnScenario({
  ...listed("txn-append"),
  ...APPENDING,
  // This workload cannot reach "late-intent": a delayed duplicate of an append conflicts with the version that the
  // original committed.
  paths: ALL_PATHS.filter((path) => path !== "late-intent"),
  sometimes: allowedAnomalies("list-append"),
});

export const txnLocks: Scenario = txnScenario({
  ...listed("txn-locks"),
  ...APPENDING,
  settings: LOCKING,
  paths: LOCKING_PATHS,
});

export const txnRegister: Scenario = txnScenario({
  ...listed("txn-register"),
  ...SHARED,
  workload: drawing("w"),
  checks: [isolated("rw-register")],
  sometimes: allowedAnomalies("rw-register"),
});

/**
 * The long-fork scenario. Keys form groups that span the ranges. Each key is written at most once, and each read covers
 * a whole group.
 */
export const txnLongFork: Scenario = txnScenario({
  ...listed("txn-long-fork"),
  ...SHARED,
  isolations: ["serializable", "snapshot"],
  hasMovingKeys: true,
  workload: (random, context) => (turn, process) => {
    const group = keysOf(context).map((key) => `${key}/${Math.floor(turn / 8)}`);
    const isWriting = turn % 8 === process % 8 && process < group.length;
    return { f: "txn", value: isWriting ? [["w", group[process]!, 1]] : random.shuffle(group).map(read) };
  },
  checks: [satisfies("long-fork")],
  paths: ["one-phase", "uncertainty", "ambiguous"],
});
