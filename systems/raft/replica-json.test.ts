/** A state that was restored from a snapshot must take later commands as its original does. */
import fc from "fast-check";
import { expect, test } from "vitest";
import { concatenate } from "../kit/bytes.ts";
import { Chunks } from "./chunks.ts";
import { decodeAtOnce, PieceReader } from "./pieces.ts";
import { jsonPieces, jsonState } from "./replica-json.ts";

type Node = { [key: string]: unknown };

const KEYS = ["a", "b", "1", "constructor", "line\nbreak"] as const;
const codec = jsonState<Node>();

const encoded = (state: unknown, pieceBytes: number): Uint8Array =>
  concatenate([...jsonPieces().encode(state, pieceBytes)]);
const decoded = (bytes: Uint8Array, pieceBytes: number): Node =>
  decodeAtOnce(jsonPieces<Node>().decode(new PieceReader()), [...new Chunks([bytes]).blocks(pieceBytes)]);
const sizes = fc.integer({ min: 1, max: 200 });

const paths = fc.array(fc.constantFrom(...KEYS), { maxLength: 2 });
const commands = fc.record({
  path: paths,
  key: fc.constantFrom(...KEYS),
  value: fc.constantFrom("object", "no-prototype", "array", "link", undefined, null, -0, 1),
  target: paths,
  isRestored: fc.boolean(),
});
type Command = typeof commands extends fc.Arbitrary<infer T> ? T : never;

/** The object at the path, or the last one on the way. An array stands for the object in it. */
function find(state: Node, path: readonly string[]): Node {
  let node = state;
  for (const key of path) {
    const next = Array.isArray(node[key]) ? node[key][0] : node[key];
    if (typeof next === "object" && next !== null) node = next;
  }
  return node;
}

/** Returns what the command has found. */
function apply(state: Node, { path, key, value, target }: Command): unknown {
  const node = find(state, path);
  const found = [Object.keys(node), key in node, typeof node[key] === "object" ? "object" : node[key]];
  const made: Node = { object: {}, "no-prototype": Object.create(null), array: [{}], link: find(state, target) };
  node[key] = typeof value === "string" ? made[value] : value;
  return found;
}

test("a restored state gives the same results as its original, whatever the commands have built", () => {
  const property = fc.property(fc.array(commands, { maxLength: 40, size: "max" }), sizes, (script, size) => {
    const original: Node = {};
    let restored: Node = {};
    for (const command of script) {
      if (command.isRestored) restored = decoded(encoded(restored, size), size);
      expect(apply(restored, command)).toEqual(apply(original, command));
    }
    expect(codec.encode(restored)).toEqual(codec.encode(original));
  });
  fc.assert(property, { numRuns: 200 });
});

test("pieces of any size give the text of JSON.stringify, and the value of JSON.parse", () => {
  const text = fc.string({ unit: fc.constantFrom(...'"\\,:[]{}\né😀', "\ud800", "\ufeff") });
  const keys = fc.oneof(text, fc.constantFrom("__proto__", "2", "1", "toJSON"));
  const { value } = fc.letrec((tie) => ({
    value: fc.oneof(text, fc.jsonValue(), fc.array(tie("value")), fc.dictionary(keys, tie("value"))),
  }));
  const property = fc.property(value, sizes, fc.boolean(), (inner, size, isIndented) => {
    const json = JSON.stringify([inner]);
    expect(new TextDecoder().decode(encoded(JSON.parse(json), size))).toBe(json);
    const input = isIndented ? `${JSON.stringify([inner], null, 1)}\n` : json;
    expect(JSON.stringify(decoded(new TextEncoder().encode(input), size))).toBe(json);
  });
  fc.assert(property, { numRuns: 300 });
});

test("the corrections have the format of earlier versions", () => {
  const shared = Object.assign(Object.create(null), { zero: -0 });
  const text = '2\n[[2,"no-prototype"],[3,"-0"],[4,2],[5,"undefined"]]\n{"a":[{"zero":null},null],"b":null}';
  expect(new TextDecoder().decode(encoded({ a: [shared, shared], b: undefined }, 8))).toBe(text);
});

test.each([
  ["many records", Object.fromEntries(Array.from({ length: 5_000 }, (_, id) => [`k${id}`, { id, gone: undefined }]))],
  ["a long string", { text: "x".repeat(100_000) }],
  ["a deep list", Array.from({ length: 20_000 }).reduce((next) => ({ next }), null)],
])("no piece of a state with %s is much longer than requested", (_, state) => {
  const pieces = [...jsonPieces().encode(state, 1_000)];
  expect(Math.max(...pieces.map(({ length }) => length))).toBeLessThan(2_000);
  const bytes = concatenate(pieces);
  expect(Buffer.compare(encoded(decoded(bytes, 1_000), 1_000), bytes)).toBe(0);
});

test.each(["", '{"a":[1', "[1}", "[1]]", "1,2", '{"a" 1}', "\0\x01"])("the bytes of %j are refused", (text) => {
  for (const size of [1, 100]) expect(() => decoded(new TextEncoder().encode(text), size)).toThrow(SyntaxError);
});

test("a job in both a queue and an index is still one job after a restore", () => {
  const job = { isDone: false };
  const { queue, byId } = codec.decode(codec.encode({ queue: [job], byId: { j1: job } }));
  expect((queue as Node[])[0]).toBe((byId as Node)["j1"]);
});

test("a state of plain JSON data is stored as its JSON, as earlier versions stored it", () => {
  const text = '{"a":[1,null,{"b":"2\\n"}]}';
  expect(new TextDecoder().decode(codec.encode(JSON.parse(text)))).toBe(text);
  expect(codec.decode(new TextEncoder().encode(text))).toEqual(JSON.parse(text));
});

test.each([[Number.NaN], [Object.create({ x: 1 })], [Object.assign([], { "-1": 1 })], [{ toJSON: () => 1 }]])(
  "a state with %o is refused with its path",
  (value) => expect(() => codec.encode({ a: { z: [1] }, b: [{}, { value }] })).toThrow('at "b.1.value"'),
);
