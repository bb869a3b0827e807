import { expect, test, vi } from "vitest";
import { accessOf } from "./record-access.ts";

function forbidden(): never {
  throw new EvalError("Code generation from strings is disallowed.");
}

test.each([true, false])("a record is the list of its values, in order (code generation: %s)", (isAllowed) => {
  if (!isAllowed) vi.stubGlobal("Function", forbidden);
  const { recordOf, valuesOf } = accessOf(["b", 'a"]']);
  vi.unstubAllGlobals();
  expect(JSON.stringify(recordOf([1, null]))).toBe(JSON.stringify({ b: 1, 'a"]': null }));
  expect(valuesOf({ 'a"]': null, c: 2, b: 1 })).toEqual([1, null]);
});
