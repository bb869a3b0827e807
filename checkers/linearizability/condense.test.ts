import * as fc from "fast-check";
import { expect, test } from "vitest";
import { checkHistory } from "../check.ts";
import type { RecordedHistory } from "../formats/read-history.ts";
import type { EventType, HistoryEvent, PlainJson } from "../history.ts";
import { condenseHistory } from "./condense.ts";

type Step = { process: number; f: string; key: string | undefined; value: number; outcome: EventType; damage: number };

/** Each step invokes or completes an operation of a register. A `damage` below 4 makes the history malformed. */
function historyOf(steps: readonly Step[]): RecordedHistory {
  const open = new Map<number, HistoryEvent>();
  const state = new Map<string | undefined, PlainJson>();
  const events = steps.map(({ process, f, key, value, outcome, damage }, index): HistoryEvent => {
    const call = open.get(process);
    if (call === undefined || damage === 0) {
      const inputs: Record<string, PlainJson> = {
        get: null,
        cas: [0, value],
        txn: [[value > 0 ? "write" : "w", 0, index]],
      };
      const event = { index, timeUs: index, process, f, ...(key && { key }), value: f in inputs ? inputs[f]! : value };
      open.set(process, { ...event, type: "invoke" });
      return { ...event, type: damage === 1 ? "ok" : "invoke" };
    }
    open.delete(process);
    if (call.f === "put" && outcome === "ok") state.set(call.key, call.value);
    const read = call.f === "get" && { value: state.get(call.key) ?? null };
    const damaged = [{}, {}, { f: "other" }, { value }][damage];
    return { ...call, index, type: outcome, ...read, ...(call.f === "cas" && { result: value > 0 }), ...damaged };
  });
  return { format: "history-jsonl", events, operations: undefined, model: undefined, init: undefined };
}

function outcomeOf(history: RecordedHistory, model: string | undefined): unknown {
  try {
    return checkHistory(history, model === undefined ? {} : { model });
  } catch (error) {
    return String(error);
  }
}

const mostly = <T>(usual: T[], ...rare: T[]): fc.Arbitrary<T> =>
  fc.oneof({ weight: 40, arbitrary: fc.constantFrom(...usual) }, fc.constantFrom(...rare));

test.each([
  [
    ["put", "get"],
    ["cas", "delete", "append", "transfer"],
  ],
  [["cas", "get", "delete"], ["put"]],
  [["txn"], ["put"]],
])("a condensed history of %j has the verdict or the error of the whole one", (usual, rare) => {
  const step = fc.record({
    process: fc.nat(3),
    f: mostly(usual, ...rare),
    key: mostly<string | undefined>([undefined], "k"),
    value: fc.nat(9),
    outcome: mostly<EventType>(["ok", "ok", "fail"], "info"),
    damage: mostly([4], 0, 1, 2, 3),
  });
  const models = fc.constantFrom(undefined, "kv", "multi-register", "stats", "no such model");
  fc.assert(
    fc.property(fc.array(step, { maxLength: 60, size: "max" }), models, (steps, model) => {
      const whole = historyOf(steps);
      expect(outcomeOf(condenseHistory(whole, model), model)).toEqual(outcomeOf(whole, model));
    }),
    { numRuns: 300 },
  );
});

test("the number of events that are kept does not grow with the history", () => {
  const step: Step = { process: 0, f: "put", key: "k", value: 1, outcome: "ok", damage: 4 };
  const whole = historyOf(Array.from({ length: 2_000 }, (_, i) => ({ ...step, f: i < 1_000 ? "put" : "get" })));
  const { events, operations } = condenseHistory(whole, undefined);
  expect(events.map(({ index }) => index)).toEqual([0, 1, 1_000, 1_001]);
  expect(operations).toHaveLength(1_000);
});
