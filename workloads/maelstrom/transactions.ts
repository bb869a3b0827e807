/** The workloads txn-list-append and txn-rw-register. */
import type { PlainJson } from "../../checkers/history.ts";
import { satisfies } from "../../run/named-checks.ts";
import { listIn, type Result } from "./client.ts";
import type { Test } from "./definition.ts";
import { Keys } from "./keys.ts";
import { stateless, type Workload } from "./workload.ts";

type Micro = readonly [f: string, key: number, value: PlainJson];

export function transactions(test: Test): Workload {
  const hasLists = test.workload === "txn-list-append";
  const options = { "consistency-models": test.consistencyModels.join() };
  return {
    title: `transactions satisfy ${test.consistencyModels.join(", ")}`,
    generator: (random) => {
      const keys = new Keys(random, test);
      const draw = (): Micro =>
        random.chance(500_000) ? ["r", keys.toRead(), null] : [hasLists ? "append" : "w", ...keys.toWrite()];
      return () => ({ f: "txn", value: Array.from({ length: random.between(1, test.maxTxnLength) }, draw) });
    },
    start: stateless((caller, { value }) =>
      caller.call({ type: "txn", txn: value }, completed(value as readonly Micro[], hasLists)),
    ),
    checks: [hasLists ? satisfies("list-append", options) : satisfies("rw-register", { ...options, "wfr-keys": true })],
  };
}

/**
 * Extracts a transaction's result from a reply: the requested steps, with the values that the reply gives for the
 * reads.
 */
function completed(asked: readonly Micro[], hasLists: boolean): Result {
  return {
    name: "txn",
    expected: `the steps of the request in "txn"${hasLists ? ", with a list or null for each read" : ""}`,
    from: ({ txn }) => {
      const given = listIn(txn) ?? [];
      const steps = asked.flatMap(([f, key, written], i): Micro[] => {
        const [givenF, givenKey, read = null] = listIn(given[i]) ?? [];
        const isRight = givenF === f && givenKey === key && (f !== "r" || !hasLists || listIn(read) !== undefined);
        return isRight ? [[f, key, f === "r" ? read : written]] : [];
      });
      return given.length === asked.length && steps.length === asked.length ? steps : undefined;
    },
  };
}
