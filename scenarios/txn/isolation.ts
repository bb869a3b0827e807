/**
 * Checks of the guarantees of each isolation level, and detection of the anomalies that the weaker levels should
 * exhibit in a campaign.
 */
import { type HistoryEvent, type Operation, type PlainJson, pairOperations } from "../../checkers/history.ts";
import { invalidVerdict, validVerdict } from "../../run/checks.ts";
import { satisfies } from "../../run/named-checks.ts";
import type { Check, RunData } from "../../run/scenario.ts";
import type { IsolationSetting, TxnContext } from "./settings.ts";

type Model = "list-append" | "rw-register";

/**
 * The consistency model to check for each isolation setting. Each client's timestamps increase, so the strong-session
 * variant of each level must hold.
 */
const LEVELS: { readonly [Setting in IsolationSetting]: string } = {
  serializable: "strong-session-serializable",
  snapshot: "strong-session-snapshot-isolation",
  "read-committed": "strong-session-read-committed",
  mixed: "strong-session-read-committed",
};

export const WRITE_SKEW = "txn: snapshot isolation allows a write skew";
export const LOST_UPDATE = "txn: read committed allows a lost update";
const ANOMALY_STEPS_MAX = 1_000_000;

function checkWith(
  model: Model,
  options: { readonly [name: string]: string },
  run: RunData,
): ReturnType<Check["check"]> {
  return satisfies(model, model === "rw-register" ? { ...options, "initial-values": "nil" } : options).check(run);
}

/** Returns a check that the history has no anomaly that the run's isolation level forbids. */
export function isolated(model: Model): Check {
  const levelOf = ({ settings }: RunData): string => {
    const level = LEVELS[settings["isolation"] as IsolationSetting];
    // The `rw-register` checker cannot decide strong-session read committed, so check plain read committed.
    return model === "rw-register" && level === LEVELS["read-committed"] ? "read-committed" : level;
  };
  return { name: model, check: (run) => checkWith(model, { "consistency-models": levelOf(run) }, run) };
}

/**
 * Returns a function that reports which permitted anomalies (write skew, lost update) a history shows. Lost updates are
 * expected only for registers, because appends use the atomic `update`.
 */
export function allowedAnomalies(
  model: Model,
): (history: readonly HistoryEvent[], context: TxnContext) => { readonly [name: string]: boolean } {
  return (history, context) => {
    const run = { ...context, history, stepsMax: ANOMALY_STEPS_MAX } as RunData;
    const has = (isolation: IsolationSetting, anomalies: string): boolean =>
      context.settings.isolation === isolation && checkWith(model, { anomalies }, run).kind === "invalid";
    if (model === "list-append") return { [WRITE_SKEW]: has("snapshot", "G2-item") };
    return { [WRITE_SKEW]: has("snapshot", "G2-item"), [LOST_UPDATE]: has("read-committed", "lost-update") };
  };
}

type Micro = readonly [f: string, key: string, value: PlainJson];

/** Checks that, at every isolation level, a transaction sees all appends that completed before it began. */
export const seesCompletedAppends: Check = {
  name: "sees-completed-appends",
  check: ({ history }) => {
    const done = pairOperations(history).filter(({ isPending }) => !isPending);
    const stepsOf = ({ output }: Operation, f: string): Micro[] =>
      (output as unknown as Micro[]).filter((micro) => micro[0] === f);
    const appends = done.flatMap((writer) =>
      stepsOf(writer, "append").map(([, key, value]) => ({ writer, key, value })),
    );
    for (const reader of done) {
      for (const [, key, list] of stepsOf(reader, "r")) {
        const seen = new Set(list as PlainJson[] | null);
        const missed = appends.find(
          (each) => each.key === key && each.writer.return < reader.call && !seen.has(each.value),
        );
        if (missed === undefined) continue;
        const line = `A read of ${key} misses ${missed.value}, whose append had completed before the reader began.`;
        return invalidVerdict("sees-completed-appends", done.length, [line], [missed.writer, reader]);
      }
    }
    return validVerdict("sees-completed-appends", done.length);
  },
};
