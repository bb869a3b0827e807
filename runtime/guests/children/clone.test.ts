import fc from "fast-check";
import { expect, test } from "vitest";
import { clone, makeTransferable } from "./clone.ts";

const values = fc.anything({ withMap: true, withSet: true, withTypedArray: true, withDate: true, maxDepth: 2 });
const WRAPPERS = [
  (inner, other) => ({ other, inner }),
  (inner, other) => [other, inner],
  (inner, other) => new Map([[inner, other]]),
  (inner, other) => new Map([[other, inner]]),
  (inner, other) => new Set([other, inner]),
];

function makePort() {
  const port = {};
  makeTransferable(port);
  return port;
}

test("a transferred port is replaced at any depth, and the rest is a structured clone", () => {
  const layers = fc.array(fc.tuple(fc.constantFrom(...WRAPPERS), values), { maxLength: 4 });
  const property = fc.property(layers, (all) => {
    const around = (core) => all.reduce((inner, [wrap, other]) => wrap(inner, other), core);
    const [port, received] = [makePort(), { isReceived: true }];
    expect(clone(around(port), [port], []).open([received])).toEqual(structuredClone(around(received)));
    expect(() => clone(around(port), [], [])).toThrow("not listed in transferList");
  });
  fc.assert(property, { seed: 1, numRuns: 60 });
});

test("shared memory is found in a message with a cycle", () => {
  const message = { cells: new Int32Array(new SharedArrayBuffer(8)), plain: new Uint8Array(4) };
  const { shared } = clone(Object.assign(message, { message }), [], []);
  expect(shared.map(({ byteLength }) => byteLength)).toEqual([8]);
});
