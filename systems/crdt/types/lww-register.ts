/**
 * The last-writer-wins register: the write with the greatest timestamp (time, then actor) wins.
 *
 * If an actor breaks the contract and writes two values with the same timestamp, their encoded bytes break the tie, so
 * replicas still converge. Validation reports that case. A write's time is always above that of the value it replaces,
 * so a slow or backward clock cannot lose a write that has seen the current value. A fast clock would win forever, so
 * validation rejects timestamps more than `aheadUsMax` ahead of the local clock, and `write` refuses to overwrite one.
 */
import { refuseUnknown } from "../../../sim/unknown-options.ts";
import { type ByteReader, ByteWriter, equalBytes } from "../../kit/bytes.ts";
import { compareText } from "../../kit/text.ts";
import type { Actor } from "../causal/clock.ts";
import { type CrdtType, TYPE_TAG } from "../crdt.ts";
import { readMarker, writeMarker } from "../extensions.ts";
import { copyIn, copyOut, validateValue, type ValueCodec } from "../value-codec.ts";
import { assertWhole, CrdtError, type Violation, violation } from "../violation.ts";
import { codecName, demandActor, validateCount } from "../arguments.ts";

export type LwwOp<T> = {
  /** The time of the write in microseconds. */
  readonly timeUs: number;
  /** The writer, whose name breaks ties between equal times. */
  readonly actor: Actor;
  /** The written value. */
  readonly value: T;
  /** True if a document's undo has taken back the register's first write. `value` is then undefined. */
  readonly isUnset?: true;
};
/** The state of a last-writer-wins register. `current` is the winning write, or null until the first write. */
export type LwwRegister<T> = { current: LwwOp<T> | null };

export type LwwOptions<T> = {
  /** The codec of the register's values. */
  readonly codec: ValueCodec<T>;
  /** Returns the local wall-clock time in microseconds. */
  readonly nowUs: () => number;
  /**
   * How many microseconds a write's timestamp may be ahead of the local clock. A `CrdtDocument` applies no such limit.
   */
  readonly aheadUsMax: number;
};

export type LwwRegisterType<T> = CrdtType<LwwRegister<T>, LwwOp<T>> & {
  /**
   * Prepares a write. Throws CrdtError "clock-abuse" if overwriting the current value needs a timestamp more than
   * `aheadUsMax` ahead.
   */
  write(state: LwwRegister<T>, actor: Actor, value: T): LwwOp<T>;
  /** Returns the value, or undefined before the first write. */
  read(state: LwwRegister<T>): T | undefined;
};

/** A last-writer-wins register. The actor name breaks ties between equal timestamps. */
export function lwwRegister<T>(options: LwwOptions<T>): LwwRegisterType<T> {
  refuseUnknown("lwwRegister", options, { names: "codec nowUs aheadUsMax" });
  const { codec } = options;
  if (typeof options.nowUs !== "function" || typeof options.aheadUsMax !== "number" || !(options.aheadUsMax >= 0))
    throw new RangeError("lwwRegister needs a codec, a function nowUs, and a number aheadUsMax of at least 0.");
  const take = (state: LwwRegister<T>, op: LwwOp<T> | null): void => {
    if (op !== null && (state.current === null || compareWrites(codec, op, state.current) > 0)) state.current = op;
  };
  // A document reads `codec`, to decode the unknown fields that use the same codec.
  const type: LwwRegisterType<T> & Pick<LwwOptions<T>, "codec"> = {
    codec,
    name: `lww-register(${codecName(codec)})`,
    signature: [TYPE_TAG.lwwRegister, codec.tag],
    create: () => ({ current: null }),
    validateMerge: (state, other) => (other.current === null ? null : validate(options, state, other.current)),
    merge: (state, other) => take(state, other.current),
    validateOp: (state, op) => validate(options, state, op),
    apply: take,
    deltaOf: (_state, op) => ({ current: op }),
    writeState: (writer, state) => {
      writer.byte(state.current === null ? 0 : 1);
      if (state.current !== null) writeWrite(codec, writer, state.current);
    },
    readState: (reader) => {
      const flag = reader.byte("the presence of a value");
      if (flag > 1) reader.fail(`the presence of a value is ${flag}, expected 0 or 1.`);
      return { current: flag === 0 ? null : readWrite(codec, reader) };
    },
    writeOp: (writer, op) => writeWrite(codec, writer, op),
    readOp: (reader) => readWrite(codec, reader),
    write: (state, actor, value) => {
      const nowUs = Math.floor(options.nowUs());
      const timeUs = Math.max(nowUs, (state.current?.timeUs ?? -1) + 1);
      assertWhole(timeUs, 0, "the time of the write");
      if (timeUs <= nowUs + options.aheadUsMax)
        return { timeUs, actor: demandActor(actor), value: copyIn(codec, value) };
      throw new CrdtError(
        violation("clock-abuse", `a write at ${timeUs} us would be ${timeUs - nowUs} us ahead of the local clock.`),
      );
    },
    read: (state) => copyOut<T | undefined>(codec, state.current?.value),
  };
  return type;
}

function validate<T>(options: LwwOptions<T>, state: LwwRegister<T>, op: LwwOp<T>): Violation | null {
  const unfit =
    validateCount(op.actor, op.timeUs, "time", 0) ?? (op.isUnset ? null : validateValue(options.codec, op.value));
  if (unfit !== null) return unfit;
  const { current } = state;
  if (current?.timeUs === op.timeUs && current.actor === op.actor && compareWrites(options.codec, current, op) !== 0)
    return violation("conflicting-marker", `"${op.actor}" wrote two values at ${op.timeUs} us.`);
  // Check for a future timestamp last. Documents ignore this violation, so it must not mask another one.
  const aheadUs = op.timeUs - options.nowUs();
  if (aheadUs > options.aheadUsMax) {
    return violation(
      "clock-abuse",
      `"${op.actor}" wrote ${aheadUs} us ahead of the local clock; the limit is ${options.aheadUsMax} us.`,
    );
  }
  return null;
}

function compareWrites<T>(codec: ValueCodec<T>, a: LwwOp<T>, b: LwwOp<T>): number {
  return a.timeUs - b.timeUs || compareText(a.actor, b.actor) || compareEncoded(codec, a, b);
}

function compareEncoded<T>(codec: ValueCodec<T>, a: LwwOp<T>, b: LwwOp<T>): number {
  const [left, right] = [a, b].map(({ value, isUnset }) => {
    const writer = new ByteWriter();
    if (!isUnset) codec.write(writer, value);
    return writer.finish();
  }) as [Uint8Array, Uint8Array];
  if (equalBytes(left, right)) return 0;
  for (let i = 0; i < left.length && i < right.length; i++) {
    if (left[i] !== right[i]) return left[i]! - right[i]!;
  }
  return left.length - right.length;
}

function writeWrite<T>(codec: ValueCodec<T>, writer: ByteWriter, op: LwwOp<T>): void {
  if (op.isUnset) writeMarker(writer, 1);
  writer.uint(op.timeUs);
  writer.name(op.actor);
  if (!op.isUnset) codec.write(writer, op.value);
}

function readWrite<T>(codec: ValueCodec<T>, reader: ByteReader): LwwOp<T> {
  const isUnset = readMarker(reader, "the marker of a write", 1) === 1;
  const timeUs = reader.uint("the time");
  const actor = reader.name("the actor");
  return isUnset ? { timeUs, actor, value: undefined as T, isUnset } : { timeUs, actor, value: codec.read(reader) };
}
