import { expect, test } from "vitest";
import { COUNTER_KINDS } from "../../systems/crdt-store/counters.ts";
import { checkLawsOf } from "./laws.ts";

const history = [1, 2, 3].map((value) => ({ type: "invoke", f: "increment", value: { at: "n1", value } }));
const kind = COUNTER_KINDS["pn-counter"];

function verdictWith(methods: (type) => object): string {
  const service = kind.serviceOf(() => 0, 0);
  const serviceOf = () => ({ ...service, type: { ...service.type, ...methods(service.type) } });
  return checkLawsOf({ history }, { ...kind, serviceOf }, false).kind;
}

test("a type holds with its own methods, and fails with empty deltas or a merge that throws", () => {
  const merge = () => {
    throw new TypeError("broken");
  };
  const variants = [() => ({}), ({ create }) => ({ deltaOf: create }), () => ({ merge })];
  expect(variants.map(verdictWith)).toEqual(["valid", "invalid", "invalid"]);
});
