/** A state that was restored from a snapshot must take later commands as its original does. */
import fc from "fast-check";
import { expect, test } from "vitest";
import { jsonState } from "./replica-json.ts";

type Node = { [key: string]: unknown };

const KEYS = ["a", "b", "1", "constructor", "line\nbreak"] as const;
const codec = jsonState<Node>();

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
  const property = fc.property(fc.array(commands, { maxLength: 40, size: "max" }), (script) => {
    const original: Node = {};
    let restored: Node = {};
    for (const command of script) {
      if (command.isRestored) restored = codec.decode(codec.encode(restored));
      expect(apply(restored, command)).toEqual(apply(original, command));
    }
    expect(codec.encode(restored)).toEqual(codec.encode(original));
  });
  fc.assert(property, { numRuns: 200 });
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
