/**
 * The version vector and the causal context as standalone CRDTs. An operation is a dot, and a delta is a state that
 * holds that dot.
 *
 * Use `versionVector` if each actor's operations arrive in order, since it rejects a gap. Otherwise use
 * `causalContext`.
 */
import { Clock, type Dot, readDot, writeDot } from "./clock.ts";
import { type CrdtType, TYPE_TAG } from "../crdt.ts";
import { DotContext } from "./dot-context.ts";
import { type Violation, violation } from "../violation.ts";
import { validateCount } from "../arguments.ts";

/** A version vector as a CRDT. A merge takes the pointwise maximum. */
export const versionVector: CrdtType<Clock, Dot> = {
  name: "version-vector",
  signature: [TYPE_TAG.clock],
  create: () => new Clock(),
  validateMerge: () => null,
  merge: (state, other) => state.merge(other),
  validateOp: (state, dot) => missingBefore(dot, state.get(dot.actor)),
  apply: (state, dot) => state.raise(dot.actor, dot.counter),
  deltaOf: (_state, dot) => Clock.of([dot]),
  writeState: (writer, state) => state.write(writer),
  readState: (reader) => Clock.read(reader),
  writeOp: writeDot,
  readOp: readDot,
};

/** A set of dots as a CRDT. A merge takes the union. */
export const causalContext: CrdtType<DotContext, Dot> = {
  name: "causal-context",
  signature: [TYPE_TAG.context],
  create: () => new DotContext(),
  validateMerge: () => null,
  merge: (state, other) => state.merge(other),
  validateOp: (_state, dot) => validateCount(dot.actor, dot.counter),
  apply: (state, dot) => state.add(dot.actor, dot.counter),
  deltaOf: (_state, dot) => {
    const delta = new DotContext();
    delta.add(dot.actor, dot.counter);
    return delta;
  },
  writeState: (writer, state) => state.write(writer),
  readState: (reader) => DotContext.read(reader),
  writeOp: writeDot,
  readOp: readDot,
};

/**
 * Returns a violation if the dot is malformed or skips a counter, or else null. `have` is the number of its actor's
 * updates that were seen without a gap.
 */
export function missingBefore(dot: Dot, have: number): Violation | null {
  const unfit = validateCount(dot.actor, dot.counter);
  if (unfit !== null || dot.counter <= have + 1) return unfit;
  return violation(
    "missing-dots",
    `dot ${dot.counter} of "${dot.actor}" came before ${have + 1} to ${dot.counter - 1}.`,
  );
}
