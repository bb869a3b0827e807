import { expect, test, vi } from "vitest";
import { Random } from "../../sim/random.ts";
import { DecodeError } from "./decode-error.ts";
import { BLOB, bytesUpTo, decode, encode, FLAG, listOf, nullable, oneOf, struct, TEXT, UINT, union } from "./shape.ts";

type Leaf = { readonly key: string; readonly side: "left" | "right" };
type Value =
  | { readonly kind: "empty" }
  | { readonly kind: "plain"; readonly count: number; readonly isSet: boolean; readonly text: string }
  | { readonly kind: "nested"; readonly leaves: readonly Leaf[]; readonly blob: Uint8Array | null };

const LEAF = struct<Leaf>({ key: bytesUpTo(3), side: oneOf(["left", "right"]) });
const VALUE = union<Value>({
  empty: {},
  plain: { count: UINT, isSet: FLAG, text: TEXT },
  nested: { leaves: listOf(LEAF), blob: nullable(BLOB) },
});

function draw(random: Random): Value {
  const leaf = (): Leaf => ({ key: random.pick(["", "\0\xff", "abc"]), side: random.pick(["left", "right"]) });
  const count = random.pick([0, 127, 128, 2 ** 31, Number.MAX_SAFE_INTEGER]);
  return random.pick<Value>([
    { kind: "empty" },
    { kind: "plain", count, isSet: random.chance(500_000), text: random.pick(["", "é€😀"]) },
    {
      kind: "nested",
      leaves: Array.from({ length: random.below(4) }, leaf),
      blob: random.pick([null, Uint8Array.of(7)]),
    },
  ]);
}

test("values come back from bytes of the stated size, and changed bytes are refused or are another value's", () => {
  const random = new Random("1", "shapes");
  for (let i = 0; i < 300; i++) {
    const value = draw(random);
    const bytes = encode(VALUE, value);
    expect([decode(VALUE, bytes), bytes.length]).toEqual([value, VALUE.size(value)]);
    expect(() => decode(VALUE, bytes.subarray(0, -1))).toThrow(DecodeError);
    bytes[random.below(bytes.length)] = random.below(256);
    let other: Value;
    try {
      other = decode(VALUE, bytes);
    } catch (error) {
      expect(error).toBeInstanceOf(DecodeError);
      continue;
    }
    expect(encode(VALUE, other)).toEqual(bytes);
  }
});

test.each([
  null,
  { kind: "other" },
  { kind: "plain", count: -1, isSet: true, text: "" },
  { kind: "plain", count: 0.5, isSet: true, text: "" },
  { kind: "plain", count: 0, isSet: 1, text: "" },
  { kind: "plain", count: 0, isSet: true },
  { kind: "nested", leaves: "ab", blob: null },
  { kind: "nested", leaves: [], blob: [1] },
  { kind: "nested", leaves: [{ key: "€", side: "left" }], blob: null },
  { kind: "nested", leaves: [{ key: "abcd", side: "left" }], blob: null },
])("%j does not have the shape", (value) => {
  expect(() => encode(VALUE, value as Value)).toThrow(RangeError);
});

test("a process that forbids code generation reads and writes the same bytes", () => {
  const variants = { empty: {}, plain: { count: UINT, isSet: FLAG, text: TEXT } };
  vi.stubGlobal(
    "Function",
    class {
      constructor() {
        throw new EvalError("disallowed");
      }
    },
  );
  const interpreted = union<Value>(variants as never);
  vi.unstubAllGlobals();
  const value: Value = { kind: "plain", count: 300, isSet: true, text: "é" };
  expect(encode(interpreted, value)).toEqual(encode(VALUE, value));
  expect(decode(interpreted, encode(VALUE, value))).toEqual(value);
  expect(() => interpreted.size({ kind: "plain" } as Value)).toThrow(RangeError);
});

test("names of fields and kinds stay text", () => {
  const name = '"]); throw 1; //\n';
  const shape = union({ [name]: { [name]: UINT } });
  expect(decode(shape, encode(shape, { kind: name, [name]: 7 }))).toEqual({ kind: name, [name]: 7 });
});
