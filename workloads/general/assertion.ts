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

type Failure = {
  readonly calls: readonly RecordedCall[];
  readonly finals: readonly RecordedCall[];
  /** Whether the assertion fails in the same way with other calls and final reads. */
  readonly fails: (calls: readonly RecordedCall[], finals: readonly RecordedCall[]) => boolean;
  /** The words of its message. */
  readonly words: ReadonlySet<string>;
};

export function asserting(assert: Assertion): Check {
  const name = "assert";
  const check: Check["check"] = ({ history, clients, witness: finalUs, isTraced }) => {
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
    const verdict = invalidVerdict(name, all.length, message.split("\n").filter(Boolean).slice(0, 10));
    // The search calls the assertion once for each final read, which campaigns and shrinking need not pay for.
    if (!isTraced) return verdict;
    const fails: Failure["fails"] = (some, reads) => failureOf(assert, some, reads)?.message === message;
    const found = { calls, finals, fails, words: new Set(wordsIn(message)) };
    const blamed = blamedCall(found) ?? blamedRead(found);
    return withDefaults(verdict, blamed ? { entry: operations[all.indexOf(blamed)]!.return } : {});
  };
  return { name, needsFinal: true, check };
}

/**
 * The call with which the assertion begins to fail, whatever the final reads return. Without those reads every item is
 * lost, so it must either not look at their results, or name that call as a read.
 */
function blamedCall({ calls, finals, fails, words }: Failure): RecordedCall | undefined {
  let isRead = false;
  const watched = finals.map((read) => {
    const get = (): RecordedCall["result"] => {
      isRead = true;
      return read.result;
    };
    return Object.defineProperty({ ...read }, "result", { get });
  });
  if (!fails(calls, watched) || !fails(calls, []) || fails([], [])) return undefined;
  let wrong = calls.length;
  for (let right = 0; wrong - right > 1; ) {
    const middle = (right + wrong) >> 1;
    if (fails(calls.slice(0, middle), [])) wrong = middle;
    else right = middle;
  }
  const call = calls.slice(0, wrong).findLast(({ isPending }) => !isPending);
  return !isRead || finals.some(({ f }) => f === call?.f && words.has(f)) ? call : undefined;
}

/**
 * One of the final reads that the failure needs, of one participant if possible. The message only chooses among those: a
 * lost item is in the correct results alone.
 */
function blamedRead({ calls, finals, fails, words }: Failure): RecordedCall | undefined {
  const own =
    [...new Set(finals.map(({ participant }) => participant))]
      .map((name) => finals.filter(({ participant }) => participant === name))
      .find((reads) => fails(calls, reads)) ?? finals;
  const isNeeded = (_: RecordedCall, i: number): boolean => !fails(calls, own.toSpliced(i, 1));
  const isNamed = ({ f }: RecordedCall): boolean => words.has(f);
  const hasValue = ({ args, result }: RecordedCall): boolean =>
    wordsIn(JSON.stringify([args, result])).some((word) => /\d/.test(word) && words.has(word));
  const done = (some: readonly RecordedCall[]): RecordedCall[] =>
    some.filter(({ isPending }) => !isPending).sort((x, y) => x.endUs - y.endUs);
  const suspects = done(preferring(preferring(own, isNeeded), isNamed));
  return suspects.find(hasValue) ?? suspects.at(-1) ?? done([...calls, ...finals]).at(-1);
}

function preferring<T>(all: readonly T[], isBetter: (each: T, i: number) => boolean): readonly T[] {
  const better = all.filter(isBetter);
  return better.length > 0 ? better : all;
}

function wordsIn(text: string): string[] {
  return text.match(/\w{2,}/g) ?? [];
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
