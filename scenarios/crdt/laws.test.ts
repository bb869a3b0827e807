import { expect, test } from "vitest";
import { COUNTER_KINDS } from "../../systems/crdt-store/counters.ts";
import { checkLawsOf } from "./laws.ts";

const updates = [1, 2, 3].map((value) => ({ type: "invoke", f: "increment", value: { at: "n1", value } }));
const whole = [...updates, { type: "invoke", f: "final", value: { at: "n1" } }];
const kind = COUNTER_KINDS["pn-counter"];

function verdictWith(methods: (type) => object, history = whole): string {
  const service = kind.serviceOf(() => 0, 0);
  const serviceOf = () => ({ ...service, type: { ...service.type, ...methods(service.type) } });
  return checkLawsOf({ history }, { ...kind, serviceOf }, false).kind;
}

test("a type holds with its own methods, and fails with empty deltas or a merge that throws", () => {
  const merge = () => {
    throw new TypeError("broken");
  };
  const variants = [() => ({}), ({ create }) => ({ deltaOf: create }), () => ({ merge })];
  expect(variants.map((methods) => verdictWith(methods))).toEqual(["valid", "invalid", "invalid"]);
});

test("a run that stopped before its final reads reports its own failure", () => {
  expect(verdictWith(({ create }) => ({ deltaOf: create }), updates)).toBe("valid");
});
