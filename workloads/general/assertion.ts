/** Makes a check of a workload's `assert`, and finds the result that a failure is about. */
import { type HistoryEvent, pairOperations } from "../../checkers/history.ts";
import { copyOf } from "../../checkers/linearizability/plain/data.ts";
import { argumentsIn } from "../../checkers/linearizability/plain/model.ts";
import { withDefaults } from "../../checkers/verdict.ts";
import { isThenable } from "../../nemesis/issue.ts";
import { invalidVerdict, unknownVerdict, validVerdict } from "../../run/checks.ts";
import type { Check } from "../../run/scenario.ts";
import type { RecordedCall, WorkloadDefinition } from "./definition.ts";

type Assertion = NonNullable<WorkloadDefinition["assert"]>;

export function asserting(assert: Assertion): Check {
  const name = "assert";
  const check: Check["check"] = ({ history, clients, witness: finalUs }) => {
    if (typeof finalUs !== "number") return unknownVerdict(name, 0, "the assertion needs the workload's own watch");
    const participantOf = (process: number): string => clients[process % clients.length]!;
    const all = pairOperations(history).map(
      ({ f, input, output, process, isPending, callUs, returnUs }): RecordedCall => ({
        ...copyOf({ f, args: [...argumentsIn(input)], result: isPending ? undefined : output }),
        participant: participantOf(process),
        isPending,
        startUs: callUs,
        endUs: isPending ? Infinity : returnUs,
      }),
    );
    const calls = all.filter(({ startUs }) => startUs < finalUs);
    const finals = all.slice(calls.length);
    const failure = failureOf(assert, calls, finals);
    if (failure === null) return validVerdict(name, all.length);
    const { error, message } = failure;
    // These are mistakes in the assertion itself.
    if (error instanceof TypeError || error instanceof ReferenceError) throw error;
    const reads = witnessesAmong(finals, (some) => failureOf(assert, calls, some)?.message === message);
    const isWitness = ({ process, timeUs }: HistoryEvent): boolean =>
      reads.some(({ participant, endUs }) => participant === participantOf(process) && endUs === timeUs);
    const entries = reads.length === 0 ? history : history.filter(isWitness);
    const entry = blamedEntry(entries, finalUs, message);
    const verdict = invalidVerdict(name, all.length, message.split("\n").filter(Boolean).slice(0, 10));
    return withDefaults(verdict, entry ? { entry: entry.index } : {});
  };
  return { name, needsFinal: true, check };
}

/**
 * The single read, or else the reads of one participant, with which the assertion fails in the same way. A lost item is
 * only in the correct results, so the message alone would blame those.
 */
function witnessesAmong(
  finals: readonly RecordedCall[],
  fails: (some: readonly RecordedCall[]) => boolean,
): readonly RecordedCall[] {
  if (finals.length < 2) return [];
  const participants = [...new Set(finals.map(({ participant }) => participant))];
  const own = participants.map((name) => finals.filter(({ participant }) => participant === name)).find(fails) ?? [];
  const single = fails([]) ? undefined : own.find((read) => fails([read]));
  return single === undefined ? own : [single];
}

function failureOf(
  assert: Assertion,
  calls: readonly RecordedCall[],
  finals: readonly RecordedCall[],
): { readonly message: string; readonly error?: unknown } | null {
  try {
    const returned = assert([...calls], [...finals]);
    if (!isThenable(returned)) return returned === false ? { message: "assert returned false" } : null;
    returned.then(undefined, () => {});
    throw new TypeError("assert must be synchronous.");
  } catch (error) {
    return { message: Object(error).message || String(error), error };
  }
}

/** The first final read that has a value of an assertion's message, or else the last result. */
function blamedEntry(history: readonly HistoryEvent[], finalUs: number, message: string): HistoryEvent | undefined {
  const valuesIn = (text = ""): string[] => (text.match(/\w{2,}/g) ?? []).filter((word) => /\d/.test(word));
  const named = new Set(valuesIn(message));
  const results = history.filter(({ type }) => type === "ok");
  const finals = results.filter(({ timeUs }) => timeUs >= finalUs);
  const hasValue = ({ value, result }: HistoryEvent): boolean =>
    valuesIn(JSON.stringify([value, result])).some((word) => named.has(word));
  return finals.find(hasValue) ?? (finals.length === 0 ? results.findLast(hasValue) : undefined) ?? results.at(-1);
}
