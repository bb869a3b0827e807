/** Registers that keep the largest, or the smallest, value ever written, in the order of the codec's keys. */
import { type CrdtType, TYPE_TAG } from "../crdt.ts";
import { compareKeys, copyIn, validateValue, type ValueCodec } from "../value-codec.ts";
import { codecName } from "../arguments.ts";

/** The state of a max or min register. `value` is undefined until the first write. */
export type ExtremumRegister<T> = { value: T | undefined };
export type ExtremumOp<T> = { readonly value: T };
export type ExtremumRegisterType<T> = CrdtType<ExtremumRegister<T>, ExtremumOp<T>>;

/** A register that keeps the largest value written. */
export function maxRegister<T>(codec: ValueCodec<T>): ExtremumRegisterType<T> {
  return extremumRegister(codec, `max-register(${codecName(codec)})`, TYPE_TAG.maxRegister, 1);
}

/** A register that keeps the smallest value written. */
export function minRegister<T>(codec: ValueCodec<T>): ExtremumRegisterType<T> {
  return extremumRegister(codec, `min-register(${codecName(codec)})`, TYPE_TAG.minRegister, -1);
}

function extremumRegister<T>(codec: ValueCodec<T>, name: string, tag: number, sign: 1 | -1): ExtremumRegisterType<T> {
  const take = (state: ExtremumRegister<T>, value: T | undefined): void => {
    if (value === undefined) return;
    const key = codec.keyOf(value); // Called first, so that even the first value is validated.
    if (state.value === undefined || sign * compareKeys(key, codec.keyOf(state.value)) > 0) state.value = value;
  };
  return {
    name,
    signature: [tag, codec.tag],
    create: () => ({ value: undefined }),
    validateMerge: () => null,
    merge: (state, other) => take(state, other.value),
    validateOp: (_state, op) => validateValue(codec, op.value),
    apply: (state, op) => take(state, op.value && copyIn(codec, op.value)),
    deltaOf: (_state, op) => ({ value: op.value && copyIn(codec, op.value) }),
    writeState: (writer, state) => {
      writer.byte(state.value === undefined ? 0 : 1);
      if (state.value !== undefined) codec.write(writer, state.value);
    },
    readState: (reader) => {
      const flag = reader.byte("the presence of a value");
      if (flag > 1) reader.fail(`the presence of a value is ${flag}, expected 0 or 1.`);
      return { value: flag === 0 ? undefined : codec.read(reader) };
    },
    writeOp: (writer, op) => codec.write(writer, op.value),
    readOp: (reader) => ({ value: codec.read(reader) }),
  };
}
