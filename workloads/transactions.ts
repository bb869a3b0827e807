/**
 * The `transactions` workload: participants append to lists and read them, and the history is checked against an
 * isolation level.
 */
import { z } from "zod";
import type { PlainJson } from "../checkers/history.ts";
import { satisfies } from "../run/named-checks.ts";
import type { Outcome, Scenario } from "../run/scenario.ts";
import type { Random } from "../sim/random.ts";
import { assemble, byEach, stepsOf } from "./assemble.ts";
import type { Awaitable, Definition, Refused } from "./definition.ts";
import { hasVolleys, spreadWithReserve } from "./load.ts";
import type { Step } from "./stress.ts";
import { floorsOf, KEYS, LOAD_MAX, OPERATIONS } from "./models.ts";

export type TransactionStep =
  | { readonly f: "append"; readonly key: string; readonly value: number }
  | { readonly f: "read"; readonly key: string };

export type TransactionFunctions = {
  /**
   * Runs the steps in one transaction. Each key holds a list of numbers. Returns one entry for each step: for a read the
   * list, or null if it is empty. Returns "refused" for a transaction that was aborted.
   */
  readonly transact: (steps: readonly TransactionStep[]) => Awaitable<readonly unknown[] | Refused>;
};

const LEVELS = [
  "strict-serializable",
  "serializable",
  "snapshot-isolation",
  "repeatable-read",
  "read-committed",
] as const;

export type TransactionsDefinition = Definition<TransactionFunctions> & {
  /** The isolation level. Default: "serializable". */
  readonly guarantee?: (typeof LEVELS)[number];
};

/**
 * Start of the elements appended after the final reads. It is above the elements of all planned and forwarded
 * transactions.
 */
const LAST_FROM = 100_000_000;
/**
 * Matches the error of an aborted transaction. It can be broad, because every call in this workload is a transaction.
 */
const ABORT = /abort|conflict|serializ|deadlock|roll(ed)?.?back|retry|busy|locked|concurrent/i;

type Micro = readonly ["append" | "r", string, PlainJson];

/**
 * Builds a scenario that tests transactions, which append to lists and read them. The history must show no anomaly that
 * the isolation level forbids.
 *
 * @throws {UsageError} If a field is unknown or invalid.
 * @example
 * ```ts
 * import { rpc } from "seedbed";
 * import { type TransactionStep, transactions } from "seedbed/workloads";
 *
 * const api = rpc<{ transact(steps: readonly TransactionStep[]): number[][] }>(7000, ["transact"]);
 *
 * export const database = transactions({
 *   server: (host) => {
 *     const lists = new Map<string, number[]>();
 *     const execute = (step: TransactionStep): number[] => {
 *       const list = lists.get(step.key) ?? [];
 *       if (step.f === "append") lists.set(step.key, [...list, step.value]);
 *       return list;
 *     };
 *     api.serve(host, { transact: (steps) => steps.map(execute) });
 *   },
 *   participant: (host) => api.client(host, "n1"),
 *   guarantee: "strict-serializable",
 * });
 * ```
 */
export function transactions(definition: TransactionsDefinition): Scenario {
  const { guarantee = "serializable" } = definition ?? {};
  const readAll: Step = { f: "txn", value: KEYS.map((key) => ["r", key, null]) };
  const draw = (keys: readonly string[], random: Random, id: number): Step => ({
    f: "txn",
    value: Array.from({ length: random.between(1, 4) }, (_, i) =>
      random.chance(500_000) ? ["append", random.pick(keys), 4 * id + i] : ["r", random.pick(keys), null],
    ),
  });
  return assemble(definition, {
    workload: "transactions",
    fields: { guarantee: z.enum(LEVELS).optional() },
    operationNames: ["txn"],
    writes: ["txn"],
    signatures: { transact: "steps" },
    lastWrites: {
      transact: (id) => ({ f: "txn", value: KEYS.map((key, i) => ["append", key, LAST_FROM + 4 * id + i]) }),
    },
    conflicts: [ABORT],
    killsParticipants: false,
    coldStarts: {},
    usualCalls: OPERATIONS / 2,
    loadMax: LOAD_MAX,
    renew: (micros) => (micros as Micro[]).map(([f, key, element]) => [f, key, element && Number(element) + 1_000_000]),
    readFor: ({ value }) => ({ f: "txn", value: (value as Micro[]).map(([, key]) => ["r", key, null]) }),
    invoker:
      (participant) =>
      ({ value }): Promise<Outcome> => {
        const micros = value as readonly Micro[];
        const steps = micros.map(
          ([f, key, element]): TransactionStep => (f === "r" ? { f: "read", key } : { f, key, value: Number(element) }),
        );
        return participant.call(async (functions) => {
          const found = await functions.transact(steps);
          if (found === "refused") return found;
          const results = participant.listOf("transact", found);
          if (results.length !== steps.length)
            throw participant.mistake("transact() must return one entry for each step.");
          const listAt = (i: number): PlainJson => participant.listOf("transact", results[i] ?? []).map(Number);
          return micros.map(([f, key, element], i) => [f, key, f === "r" ? listAt(i) : element]);
        });
      },
    scenario: {
      title: `transactions satisfy ${guarantee}`,
      operations: (random, context) => {
        // Even with volleys of simultaneous calls, usually keep several keys, because most anomalies need two.
        const keys = hasVolleys(context) ? KEYS.slice(0, random.between(1, KEYS.length)) : KEYS;
        return spreadWithReserve(OPERATIONS / 2, draw.bind(null, keys))(random, context);
      },
      livenessOperations: (process) => stepsOf(process, readAll),
      finalOperations: (context) => byEach(context, readAll),
      checksNeedFinal: false,
      checks: [satisfies("list-append", { "consistency-models": guarantee })],
      floors: floorsOf("txn"),
    },
  });
}
