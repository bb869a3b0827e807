/** Makes a check of a workload's `assert`, and finds the result that a failure is about. */
import { pairOperations } from "../../checkers/history.ts";
import { copyOf } from "../../checkers/linearizability/plain/data.ts";
import { argumentsIn } from "../../checkers/linearizability/plain/model.ts";
import { withDefaults } from "../../checkers/verdict.ts";
import { isThenable } from "../../nemesis/issue.ts";
import { invalidVerdict, unknownVerdict, validVerdict } from "../../run/checks.ts";
import type { Check } from "../../run/scenario.ts";
import type { RecordedCall, WorkloadDefinition } from "./definition.ts";

type Assertion = NonNullable<WorkloadDefinition["assert"]>;
/** Whether the assertion fails in the same way with other calls and final reads. */
type Fails = (calls: readonly RecordedCall[], finals: readonly RecordedCall[]) => boolean;

export function asserting(assert: Assertion): Check {
  const name = "assert";
  const check: Check["check"] = ({ history, clients, witness: finalUs }) => {
    if (typeof finalUs !== "number") return unknownVerdict(name, 0, "the assertion needs the workload's own watch");
    const operations = pairOperations(history);
    const all = operations.map(
      ({ f, input, output, process, isPending, callUs, returnUs }): RecordedCall => ({
        ...copyOf({ f, args: [...argumentsIn(input)], result: isPending ? undefined : output }),
        participant: clients[process % clients.length]!,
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
    const fails: Fails = (some, reads) => failureOf(assert, some, reads)?.message === message;
    const blamed = blamedCall(calls, finals, fails) ?? blamedRead(calls, finals, fails, message);
    const verdict = invalidVerdict(name, all.length, message.split("\n").filter(Boolean).slice(0, 10));
    return withDefaults(verdict, blamed ? { entry: operations[all.indexOf(blamed)]!.return } : {});
  };
  return { name, needsFinal: true, check };
}

/**
 * If the assertion fails without looking at a final result: the call with which it begins to fail. Leaving out the final
 * reads would not tell, because every item is then lost.
 */
function blamedCall(
  calls: readonly RecordedCall[],
  finals: readonly RecordedCall[],
  fails: Fails,
): RecordedCall | undefined {
  let isRead = false;
  const watched = finals.map((read) => ({
    ...read,
    get result(): RecordedCall["result"] {
      isRead = true;
      return read.result;
    },
  }));
  if (!fails(calls, watched) || isRead || fails([], finals)) return undefined;
  let wrong = calls.length;
  for (let right = 0; wrong - right > 1; ) {
    const middle = (right + wrong) >> 1;
    if (fails(calls.slice(0, middle), finals)) wrong = middle;
    else right = middle;
  }
  return calls.slice(0, wrong).findLast(({ isPending }) => !isPending);
}

/**
 * The single read, or else the reads of one participant, with which the assertion fails. Of those, the first that has a
 * value of the message. A lost item is only in the correct results, so the message alone would blame those.
 */
function blamedRead(
  calls: readonly RecordedCall[],
  finals: readonly RecordedCall[],
  fails: Fails,
  message: string,
): RecordedCall | undefined {
  const own = [...new Set(finals.map(({ participant }) => participant))]
    .map((name) => finals.filter(({ participant }) => participant === name))
    .find((reads) => fails(calls, reads));
  const single = fails(calls, []) ? undefined : own?.find((read) => fails(calls, [read]));
  const done = (some: readonly RecordedCall[]): RecordedCall[] =>
    some.filter(({ isPending }) => !isPending).sort((x, y) => x.endUs - y.endUs);
  const suspects = done(single ? [single] : (own ?? finals));
  const valuesIn = (text: string): string[] => (text.match(/\w{2,}/g) ?? []).filter((word) => /\d/.test(word));
  const named = new Set(valuesIn(message));
  const hasValue = ({ args, result }: RecordedCall): boolean =>
    valuesIn(JSON.stringify([args, result])).some((word) => named.has(word));
  return suspects.find(hasValue) ?? suspects.at(-1) ?? done([...calls, ...finals]).at(-1);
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
