/** Turns a workload's `assert` function into a check, and finds the call whose result made it fail. */
import { pairOperations } from "../../checkers/history.ts";
import { copyOf } from "../../checkers/linearizability/plain/data.ts";
import { argumentsIn } from "../../checkers/linearizability/plain/model.ts";
import { withDefaults } from "../../checkers/verdict.ts";
import { isThenable } from "../../nemesis/issue.ts";
import { invalidVerdict, unknownVerdict, validVerdict } from "../../run/checks.ts";
import type { Check } from "../../run/scenario.ts";
import type { FinalSpan } from "./calls.ts";
import type { RecordedCall, WorkloadDefinition } from "./definition.ts";

type Assertion = NonNullable<WorkloadDefinition["assert"]>;

type Failure = {
  readonly calls: readonly RecordedCall[];
  readonly finals: readonly RecordedCall[];
  /** Returns whether the assertion fails with the same message when given these calls and final reads. */
  readonly fails: (calls: readonly RecordedCall[], finals: readonly RecordedCall[]) => boolean;
  /** The words in the assertion's failure message. */
  readonly words: ReadonlySet<string>;
};

/** The arguments of one call of the user's `assert`. */
type Round = Pick<Failure, "calls" | "finals">;
/** A call of `assert` that has failed, with the message to report, and the error if the function has thrown one. */
type Failed = Round & { readonly message: string; readonly error?: unknown };

export function asserting(assert: Assertion): Check {
  const name = "assert";
  const check: Check["check"] = ({ history, clients, witness, isTraced }) => {
    if (!Array.isArray(witness)) return unknownVerdict(name, 0, "the assertion needs the workload's own watch");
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
    // Omit reads that began after this history ends. The history is cut short if the run could not complete them.
    const spans = witness.filter(({ startUs }: FinalSpan) => startUs <= (history.at(-1)?.timeUs ?? 0));
    let failure: Failed | null = null;
    for (const { calls, finals } of roundsOf(all, spans)) failure ??= failureOf(assert, calls, finals);
    if (failure === null) return validVerdict(name, all.length);
    const { error, message, calls, finals } = failure;
    // A TypeError or ReferenceError is a bug in the assertion itself, not a failure of the system.
    if (error instanceof TypeError || error instanceof ReferenceError) throw error;
    const verdict = invalidVerdict(name, all.length, message.split("\n").filter(Boolean).slice(0, 10));
    // Search for the call to blame only in traced runs. The search reruns the assertion for each final read, which
    // would slow campaigns and shrinking.
    if (!isTraced) return verdict;
    const fails: Failure["fails"] = (some, reads) => failureOf(assert, some, reads)?.message === message;
    const found = { calls, finals, fails, words: new Set(wordsIn(message)) };
    const blamed = blamedCall(found) ?? blamedRead(found);
    return withDefaults(verdict, blamed ? { entry: operations[all.indexOf(blamed)]!.return } : {});
  };
  return { name, needsFinal: true, check };
}

/**
 * Returns the arguments for each call of the user's `assert`. It is called once with the first final reads, and again
 * with those after each cold start and after the last writes. The rounds are separate because an assertion may add up
 * its final reads.
 */
function roundsOf(all: readonly RecordedCall[], spans: readonly FinalSpan[]): Round[] {
  if (spans.length === 0) return [{ calls: all, finals: [] }];
  const isIn = (call: RecordedCall, { startUs, endUs }: FinalSpan): boolean =>
    call.startUs >= startUs && call.startUs < endUs;
  const others = all.filter((call) => !spans.some((span) => isIn(call, span)));
  return spans.map((span) => ({
    calls: others.filter(({ startUs }) => startUs < span.startUs),
    finals: all.filter((call) => isIn(call, span)),
  }));
}

/**
 * Returns the first call with which the assertion fails, if it fails regardless of the final reads. Without final reads
 * every item looks lost, so the call is blamed only if the assertion ignores their results, or its message names that
 * call's function and that function is a read.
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
 * Returns a final read that the failure needs, searching one participant's reads if those suffice. The failure message
 * only breaks ties, because a lost item that it names appears only in the correct results.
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

function failureOf(assert: Assertion, calls: readonly RecordedCall[], finals: readonly RecordedCall[]): Failed | null {
  try {
    const returned = assert([...calls], [...finals]);
    if (!isThenable(returned)) return returned === false ? { calls, finals, message: "assert returned false" } : null;
    returned.then(undefined, () => {});
    throw new TypeError("assert must be synchronous.");
  } catch (error) {
    return { calls, finals, message: Object(error).message || String(error), error };
  }
}
